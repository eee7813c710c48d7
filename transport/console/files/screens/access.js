// What a principal can see at a moment, and why.
import { call } from "../api.js";
import { principals, scopes, Titles } from "../names.js";
import { me, reviewsAccess } from "../session.js";
import { fill, h, sticky } from "../ui/dom.js";
import { dayInput, field, filterBar, select } from "../ui/form.js";
import { momentOn } from "../ui/moment.js";
import { picker, principalField } from "../ui/picker.js";
import { readerLayout } from "../ui/readers.js";
import { Slider } from "../ui/slider.js";
import { region, replace } from "../ui/states.js";
import { List } from "../ui/table.js";
import { shortID } from "../ui/text.js";
import { localDay } from "../ui/zone.js";
import { here, param, update } from "../url.js";
import { changeList, loadChanges, why } from "./why.js";

const actions = ["read", "write", "delete", "share", "rollback"];

/** In a narrow window, the reasons follow the list. */
const isWide = () => innerWidth >= 900;

const question = () => ({ principal_id: param("principal") || me.id, object_id: param("object"), action: param("action") || "read" });

const inOrganization = () => param("org") && (param("org") === "none" ? " outside of organizations" : [" in ", scopes.text(param("org"))]);

/** @param {View} screen */
export default function access(screen) {
  const { signal } = screen;
  // Administrators of one object may ask about others, but only for that object.
  const oneObject = !reviewsAccess() && question().principal_id !== me.id && param("object") !== "";
  const titles = new Titles();

  /** @param {Query} query */
  const change = (query) => {
    update(query);
    if ("principal" in query || "at" in query) replace(list);
    if (!("at" in query)) {
      slider.clear();
      replace(changes);
    }
    replace(explanation);
    showSelection();
    if (!isWide() && !("at" in query)) explanation.scrollIntoView();
  };
  const setMoment = (/** @type {string} */ at) => change({ at });

  const slider = new Slider(setMoment);
  const day = dayInput(param("at"), (chosen) => setMoment(momentOn(chosen)));
  const objectField = picker({
    label: "Object", placeholder: "Select a row, or paste an ID", signal, choose: (object) => change({ object }),
    suggest: async (text) => {
      const id = /obj_[0-9a-f]{32}/.exec(text.toLowerCase())?.[0];
      const found = titles.all().filter(([, o]) => o.title.toLowerCase().includes(text.toLowerCase())).slice(0, 20);
      return id ? [{ label: shortID(id), hint: "ID", value: id }] : found.map(([value, o]) => ({ label: o.title, hint: o.type, value }));
    },
  });
  const list = oneObject ? readers(screen, change) : visibleObjects(screen, titles, change);

  const explanation = region(signal, async (s) => {
    const asked = question();
    const [object] = asked.object_id ? await titles.add([asked], { at: "", signal: s, review: true }) : [];
    s.throwIfAborted();
    objectField.setLabel(object?.title ?? "");
    return why(screen, asked, object, s);
  });
  const changes = region(signal, async (s) => {
    const asked = question();
    const [since, found] = await Promise.all([startOf(asked.principal_id, s), asked.object_id ? loadChanges(screen, asked, s) : undefined]);
    // The first change needs some room before it.
    const first = found?.marks[0] ? Date.parse(found.marks[0].timestamp) : Infinity;
    slider.setPeriod(Math.max(since, first === Infinity ? 0 : first - (Date.now() - first) / 5), found?.marks ?? []);
    slider.setMoment(param("at"));
    return found && changeList(found, setMoment);
  });

  const subject = h("h2");
  const showSelection = () => {
    slider.setMoment(param("at"));
    if (document.activeElement !== day) day.value = localDay(param("at"));
    list.mark(oneObject ? question().principal_id : param("object"));
    const name = question().principal_id === me.id ? "you" : principals.text(question().principal_id);
    fill(subject, h("span", {}, oneObject ? "Who can see the object" : ["What ", name, param("at") ? " could see" : " can see", inOrganization()]));
  };
  showSelection();

  return [screen.header("Access"),
    h("div", { class: "split" },
      h("div", {},
        filterBar(
          reviewsAccess() && principalField("Principal", question().principal_id, "A name or an ID", (principal) => change({ principal }), signal),
          !oneObject && field("Object", objectField),
          field("Action", select(Object.fromEntries(actions.map((a) => [a, a])), question().action, (action) => change({ action }))),
          field("Day", day)),
        slider, subject, list),
      sticky(h("aside", { "aria-label": "Why" }, h("h2", {}, "Why"), explanation, changes)))];
}

/**
 * Returns the first time at which a principal may have had access.
 * @param {string} id
 * @param {AbortSignal} signal
 */
async function startOf(id, signal) {
  const known = id === me.id ? me : (await principals.lookup(id))?.opens && (await call("principal.get", { id }, { signal }));
  return Date.parse(known ? known.created_at : (await call("audit.keys", {}, { signal })).keys[0].registered_at) + 1;
}

/**
 * @param {View} screen
 * @param {Titles} titles
 * @param {(query: Query) => void} change
 */
function visibleObjects(screen, titles, change) {
  const pages = screen.pages("access.visible", () => ({ principal_id: param("principal"), order: "-created_at" }));
  return new List(screen.signal, {
    tall: isWide(),
    load: async (cursor, signal) => {
      const [at, self] = [param("at"), question().principal_id === me.id];
      const page = await pages(cursor, signal);
      return { ...page, items: await titles.add(page.items, { at, signal, readable: self && !at, review: true }) };
    },
    empty: () => {
      const holder = question().principal_id === me.id ? "you or shared with you" : "this principal or shared with it";
      return [param("at") ? "Nothing at this moment. Move the slider to another one." : ["No objects are owned by ", holder, inOrganization(), "."],
        reviewsAccess() && !param("principal") && " Select a principal to review its access."];
    },
  }, {
    label: "Visible objects",
    link: (o) => here({ object: o.object_id }),
    select: (o) => change({ object: o.object_id }),
    key: (o) => o.object_id,
    columns: [
      { title: "Object", cell: (o) => h("bdi", {}, o.title) },
      { title: "Type", cell: (o) => o.type, width: 160, minor: true },
      { title: "Level", cell: (o) => o.level, width: 88 },
    ],
  });
}

/**
 * @param {View} screen
 * @param {(query: Query) => void} change
 */
const readers = (screen, change) => new List(screen.signal,
  { tall: isWide(), load: screen.pages("access.who", { id: param("object") }), empty: () => "No principal can see the object at this moment." },
  { ...readerLayout(param("object")), select: (r) => change({ principal: r.principal_id }) });
