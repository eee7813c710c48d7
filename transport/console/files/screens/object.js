import { call, Problem } from "../api.js";
import { objectLink, principals, scopes, titleOf } from "../names.js";
import { holds, me, reviewsAccess } from "../session.js";
import { difference } from "../ui/difference.js";
import { button, facts, fill, h, note, section } from "../ui/dom.js";
import { targetText } from "../ui/entries.js";
import { field, select } from "../ui/form.js";
import { readerLayout } from "../ui/readers.js";
import { empty, failure, region } from "../ui/states.js";
import { List } from "../ui/table.js";
import { tabs } from "../ui/tabs.js";
import { ago, bytes, hiddenPaths, idText, json, nowMark, number, status } from "../ui/text.js";
import { here, href, param, root, update } from "../url.js";

/** @typedef {import("../screen.js").Screen} Screen */

/**
 * Returns the object. Auditors without a level on it read it from its history; others without one learn nothing.
 * @param {Screen} screen
 * @param {boolean} audited
 * @returns {Promise<StoredObject | undefined>} undefined if it was deleted, or did not exist at the moment
 */
async function read(screen, audited) {
  const { id } = screen;
  if (audited) return (await screen.call("temporal.reconstruct", { entity: "object", id })).state;
  return screen.call("object.get", { id, include: "tombstoned" });
}

/**
 * Reports whether the object has files that the user can list. Those of a deleted object are not found, also in the past.
 * @param {Screen} screen
 */
const hasFiles = ({ id, signal }) => call("file.list", { id, limit: 1 }, { at: param("at"), signal })
  .then((page) => page.items.length > 0 || page.has_more, (error) => (error.status === 403 || error.status === 404 ? false : Promise.reject(error)));

/** @param {Screen} screen */
export default async function object(screen) {
  const { id } = screen;
  if (!/^obj_[0-9a-f]{32}$/.test(id)) throw new Problem(404, {});
  const { level } = await call("access.check", { action: "read", object_id: id }, { signal: screen.signal });
  const audited = level === "none" && holds("audit.read");
  const o = await read(screen, audited);
  const owns = level === "owner";
  const readable = o?.lifecycle === "active" && !audited;
  const withFiles = readable && !o.parent_id && !o.origin && (await hasFiles(screen));

  /** @type {Record<string, false | undefined | (() => Child)>} */
  const parts = {
    Data: () => (o?.data ? [hiddenPaths(o.redacted), json("Data", o.data)] : empty(o?.origin ? "Only members of the incoming scope see the data of an import."
      : "The object is deleted, or did not exist at this moment. Its history shows the earlier data.")),
    Files: withFiles && (() => files(screen)),
    Versions: readable && (() => versions(screen, o)),
    Access: () => access(screen, o?.parent_id ?? id, level === "admin" || owns || reviewsAccess(), owns),
    History: (o?.lifecycle !== "tombstoned" || holds("audit.read") || o.owner_id === me.id) && (() => history(screen, owns || holds("audit.read"))),
  };
  return [
    screen.header(o ? titleOf(o) : "Object", { above: h("a", { href: href("objects") }, "Objects"), beside: o && o.lifecycle !== "active" && status(o.lifecycle) }),
    facts(
      ["ID", idText(id, { full: true })], ["Type", o?.type], ["File of", o?.parent_id && objectLink(o.parent_id)],
      ["Owner", o && principals.link(o.owner_id)], ["Organization", o?.org_id && scopes.link(o.org_id)],
      ["Version", o && number(o.version)], ["Created", ago(o?.created_at)], ["Changed", ago(o?.updated_at)],
      ["Your level", [audited ? "none; shown with audit.read" : level, nowMark()]],
      ["Origin", o?.origin && ["version ", o.origin.version, " of ", idText(o.origin.object_id), " at the partner of ", idText(o.origin.connector_id)]]),
    tabs("Parts of the object", parts),
  ];
}

/** @param {Screen} screen */
function files(screen) {
  const { id, signal } = screen;
  const problem = h("div", { class: "region" });
  /**
   * Lets the browser save a file. A link works also if the tab has an API key, which a navigation cannot send.
   * @param {string} key
   */
  const download = async (key) => {
    fill(problem);
    try {
      const { url } = await call("file.link", { id, key, expires_in: 60 }, { signal });
      h("a", { href: root + url.slice(url.indexOf("/v1/objects/")), download: true }).click(); // at the origin that this browser reaches
    } catch (error) {
      fill(problem, failure(error, () => download(key)));
    }
  };
  return [problem, new List(signal, { load: screen.pages("file.list", { id }), empty: () => "The object has no files." }, {
    label: "Files",
    link: (f) => href("objects", f.id),
    columns: [
      { title: "Key", cell: (f) => h("bdi", {}, f.data?.key) },
      { title: "Size", cell: (f) => bytes(f.data?.size), width: 96, numeric: true },
      { title: "Type", cell: (f) => h("bdi", {}, f.data?.content_type), width: 200, minor: true },
      { title: "Changed", cell: (f) => ago(f.updated_at), width: 112, minor: true },
      { title: "Content", cell: (f) => !param("at") && button("Download", () => download(f.data?.key), { class: "link", "aria-label": `Download ${f.data?.key}` }), width: 104 },
    ],
  }), param("at") && note("Downloads give the newest version. For this moment, use ", h("code", {}, "weir file get --at"), ".")];
}

/**
 * @param {Screen} screen
 * @param {StoredObject} o
 */
function versions(screen, o) {
  const chosen = (/** @type {string} */ name, /** @type {number} */ otherwise) => Math.min(o.version, Math.max(1, Math.trunc(Number(param(name))) || otherwise));
  const pair = () => ({ from: chosen("from", o.version - 1), to: chosen("to", o.version) });
  const changes = region(screen.signal, async (signal) => {
    const { from, to } = pair();
    if (o.version === 1) return empty("There is only one version so far.");
    const { added, removed, changed, redacted } = await screen.call("object.diff", { id: o.id, from, to }, { signal });
    const side = (/** @type {"old" | "new"} */ which) => Object.fromEntries(Object.entries(changed).map(([name, change]) => [name, change[which]]));
    return [hiddenPaths(redacted), difference({ ...removed, ...side("old") }, { ...added, ...side("new") }, [`Version ${from}`, `Version ${to}`])];
  });
  const compare = (/** @type {import("../url.js").Query} */ query) => {
    update(query);
    [from.value, to.value] = [String(pair().from), String(pair().to)];
    list.mark(to.value);
    changes.reload();
  };
  const chooser = (/** @type {"from" | "to"} */ name) => (o.version <= 100
    ? select(Object.fromEntries(Array.from({ length: o.version }, (_, i) => [i + 1, `Version ${i + 1}`])), String(pair()[name]), (value) => compare({ [name]: value }))
    : h("input", { type: "number", min: 1, max: o.version, value: pair()[name], onchange: (event) => compare({ [name]: event.target.value }) }));
  const [from, to] = [chooser("from"), chooser("to")];
  const step = (/** @type {{version: number}} */ v) => ({ from: Math.max(1, v.version - 1), to: Math.max(2, v.version) });
  const list = new List(screen.signal, { load: screen.pages("object.versions", { id: o.id, order: "-version" }), empty: () => "No version exists at this moment." }, {
    label: "Versions",
    link: (v) => here(step(v)),
    select: (v) => compare(step(v)),
    key: (v) => String(v.version),
    columns: [
      { title: "Version", cell: (v) => `Version ${number(v.version)}`, width: 120 },
      { title: "Reason", cell: (v) => h("bdi", {}, v.change_reason), minor: true },
      { title: "By", cell: (v) => principals.text(v.created_by) },
      { title: "Time", cell: (v) => ago(v.created_at), width: 112 },
    ],
  });
  list.mark(to.value);
  return [list, section("Differences", o.version > 1 && h("div", { class: "filters" }, field("From", from), field("To", to)), changes)];
}

/**
 * @param {Screen} screen
 * @param {string} shared the ID of the object, or of the parent of a file
 * @param {boolean} administers
 * @param {boolean} owns
 */
function access(screen, shared, administers, owns) {
  const { id, signal } = screen;
  if (!administers) {
    return empty("Only its owner and administrators see all principals with access. ", h("a", { href: href("access", "", { object: id }) }, "See why you have access"), ".");
  }
  return [
    section("Who can see it", new List(signal, { load: screen.pages("access.who", { id }), empty: () => "No principal can see the object at this moment." }, readerLayout(id))),
    owns && section("Shares", new List(signal, {
      load: screen.pages("scope.of_object", { object_id: shared, active_only: false }),
      empty: () => ["The object was never shared. ", h("code", {}, "weir scope project"), " shares it into a scope."],
    }, {
      label: "Shares",
      columns: [
        { title: "Scope", cell: (p) => scopes.link(p.scope_id) },
        { title: "Level", cell: (p) => p.level, width: 88 },
        { title: "Shared by", cell: (p) => principals.text(p.projected_by), minor: true },
        { title: "Since", cell: (p) => ago(p.revoked_at ?? p.projected_at), width: 112, minor: true },
        { title: "Status", cell: (p) => status(p.status), width: 112 },
      ],
    })),
  ];
}

/**
 * @param {Screen} screen
 * @param {boolean} seesEntries
 */
const history = (screen, seesEntries) => [
  new List(screen.signal, {
    load: screen.pages("temporal.history", { entity: "object", id: screen.id, order: "-sequence", sharing: true }),
    empty: () => "The object has no changes until this moment.",
  }, {
    label: "History",
    link: (c) => (holds("audit.read") || (seesEntries && c.entity === "object") || c.actor_id === me.id) && href("audit", c.sequence),
    columns: [
      { title: "Entry", cell: (c) => number(c.sequence), width: 84, numeric: true },
      { title: "Operation", cell: (c) => [c.operation, c.reversed_by && " (rolled back)"] },
      { title: "Target", cell: (c) => (c.entity === "object" ? `version ${c.version ?? ""}` : c.scope_id ? [c.entity, " in ", scopes.text(c.scope_id)] : targetText(c)), minor: true },
      { title: "By", cell: (c) => principals.text(c.actor_id), width: 160, minor: true },
      { title: "Time", cell: (c) => ago(c.timestamp), width: 112 },
    ],
  }),
  seesEntries && note(h("a", { href: href("audit", "", { target_id: screen.id }) }, "All entries about the object, with refusals")),
];
