import { Titles } from "../names.js";
import { holds, me } from "../session.js";
import { changeList, withUndo } from "../ui/changes.js";
import { h, note } from "../ui/dom.js";
import { entrySentence } from "../ui/entries.js";
import { filterBar, Filters } from "../ui/form.js";
import { principalField } from "../ui/picker.js";
import { List } from "../ui/table.js";
import { ago } from "../ui/text.js";
import { entryLayout } from "../ui/trail.js";
import { here, param } from "../url.js";

/** @type {Record<string, Input>} Common selections. */
const views = {
  Changes: { changes: true },
  Mine: {},
  Sharing: { action: "projection,revoke,membership_change,share_create,share_revoke,tuple_create,tuple_delete,ownership_transfer", outcome: "ok" },
  Reads: {},
  Logins: { action: "login" },
  Refusals: { outcome: "denied" },
  All: {},
};

const parameters = ["actor_id", "target_id", "operation", "action", "entity", "outcome", "since", "until", "request_id", "scope_id"];

/**
 * Returns the recorded reads, which the API lists only in the order of time.
 * @param {View} screen
 */
function reads(screen) {
  const [{ signal }, titles] = [screen, new Titles()];
  const since = () => param("since") || (param("until") ? "" : new Date(Date.now() - 3600_000).toISOString());
  return new List(signal, {
    tall: true,
    load: screen.pages("audit.reads", () => ({ actor_id: param("actor_id"), target_id: param("target_id"), since: since(), until: param("until") })),
    empty: () => "No read that you may see was recorded in this time.",
  }, { label: "Reads", columns: [
    { title: "What happened", cell: (r) => entrySentence({ ...r, action: r.target_id ? "read" : "list" }, titles, signal), wrap: true },
    { title: "Operation", cell: (r) => h("code", { class: "secondary" }, r.operation), width: 200, minor: true },
    { title: "Times", cell: (r) => r.count, width: 72, numeric: true, minor: true },
    { title: "Time", cell: (r) => ago(r.timestamp), width: 112 },
  ] });
}

/**
 * @param {View} screen
 * @param {string} view
 * @returns {HTMLElement & {reload(): unknown}}
 */
function listOf(screen, view) {
  if (view === "Reads") return reads(screen);
  if (view === "Mine") return changeList(screen, me.id, { label: "Your changes", rows: 25 });
  return new List(screen.signal, {
    tall: true,
    load: screen.pages("audit.entries", () => ({ ...Object.fromEntries(parameters.map((name) => [name, param(name)])), ...views[view], order: "-sequence" })),
    empty: () => (parameters.some(param) ? "No entry matches these filters. Change or clear them." : "There are no such entries that you can see."),
  }, withUndo(entryLayout("Entries", screen.signal), screen.signal));
}

/** @param {View} screen */
export default function audit(screen) {
  // A link that selects by action or outcome itself must not be narrowed to changes.
  const view = Object.keys(views).find((name) => name.toLowerCase() === param("view")) ?? (["action", "outcome", "operation", "request_id"].some(param) ? "All" : "Changes");
  const filters = new Filters(() => list.reload());
  const list = listOf(screen, view);

  const tabs = Object.keys(views).map((name) => {
    const link = h("a", { "aria-current": name === view && "page" }, name);
    const point = () => (link.href = here({ view: name.toLowerCase(), action: "", entity: "", outcome: "", request_id: "", scope_id: "" }));
    addEventListener("weir-query", point, { signal: screen.signal });
    point();
    return link;
  });
  return [
    screen.header("Audit", { below: !holds("audit.read") && "You see the entries about your actions, your objects, and the scopes that you administer." }),
    h("nav", { class: "tabs", "aria-label": "Kinds of entries" }, tabs),
    view !== "Mine" && filterBar(
      principalField("Actor", param("actor_id"), "Any principal", filters.setter("actor_id"), screen.signal),
      filters.text("Target", "target_id", "An ID"),
      view !== "Reads" && filters.text("Operation", "operation", "Any operation"),
      param("request_id") && filters.text("Request", "request_id", "An ID"),
      param("scope_id") && filters.text("Scope", "scope_id", "An ID"),
      filters.day("From", "since", "start"),
      filters.day("Until", "until", "end")),
    view === "Reads" && note("Oldest first. Without a date, it shows the last hour."),
    list,
  ];
}
