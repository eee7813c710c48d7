import { holds } from "../session.js";
import { h } from "../ui/dom.js";
import { entryLayout } from "../ui/entries.js";
import { filterBar, Filters } from "../ui/form.js";
import { principalField } from "../ui/picker.js";
import { List } from "../ui/table.js";
import { here, param } from "../url.js";

/** @type {Record<string, {action?: string, entity?: string, outcome?: string}>} Common selections. */
const views = {
  All: {},
  Sharing: { action: "projection,revoke,membership_change,share_create,share_revoke,tuple_create,tuple_delete,ownership_transfer", outcome: "ok" },
  "Object changes": { entity: "object", action: "create,update,delete,restore,rollback", outcome: "ok" },
  Logins: { action: "login" },
  Refusals: { outcome: "denied" },
};

const parameters = ["actor_id", "target_id", "operation", "action", "entity", "outcome", "since", "until", "request_id", "scope_id"];

/** @param {import("../screen.js").Screen} screen */
export default function audit(screen) {
  const filters = new Filters(() => list.reload());
  const list = new List(screen.signal, {
    tall: true,
    load: screen.pages("audit.entries", () => ({ ...Object.fromEntries(parameters.map((name) => [name, param(name)])), order: "-sequence" })),
    empty: () => (parameters.some(param) ? "No entry matches these filters. Change or clear them." : "There are no entries about you yet."),
  }, entryLayout("Entries", screen.signal));

  const tabs = Object.entries(views).map(([name, { action = "", entity = "", outcome = "" }]) => {
    const link = h("a", { "aria-current": param("action") === action && param("entity") === entity && param("outcome") === outcome && "page" }, name);
    const point = () => (link.href = here({ action, entity, outcome, request_id: "", scope_id: "" }));
    addEventListener("weir-query", point, { signal: screen.signal });
    point();
    return link;
  });
  return [
    screen.header("Audit", { below: !holds("audit.read") && "You see the entries about your actions, your objects, and the scopes that you administer." }),
    h("nav", { class: "tabs", "aria-label": "Kinds of entries" }, tabs),
    filterBar(
      principalField("Actor", param("actor_id"), "Any principal", filters.setter("actor_id"), screen.signal),
      filters.text("Target", "target_id", "An ID"),
      filters.text("Operation", "operation", "Any operation"),
      param("request_id") && filters.text("Request", "request_id", "An ID"),
      param("scope_id") && filters.text("Scope", "scope_id", "An ID"),
      filters.day("From", "since", "start"),
      filters.day("Until", "until", "end")),
    list,
  ];
}
