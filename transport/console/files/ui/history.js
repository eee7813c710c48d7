// The changes of a record, each of which can be rolled back.
import catalog from "../catalog.js";
import { Titles } from "../names.js";
import { holds, me } from "../session.js";
import { href } from "../url.js";
import { entryLayout, entrySentence } from "./entries.js";
import { h } from "./dom.js";
import { rollbackButton } from "./rollback.js";
import { List } from "./table.js";
import { ago, prefixOf } from "./text.js";

/**
 * @param {View} screen
 * @param {string} id
 * @param {boolean} manages whether the principal may roll back
 * @param {boolean} [seesEntries] whether it may open the entries of others
 */
export function historyOf(screen, id, manages, seesEntries = false) {
  const { signal } = screen;
  const entity = catalog.entities[prefixOf(id)];
  if (!entity || (!manages && entity !== "object")) {
    return new List(signal, { tall: true, load: screen.pages("audit.entries", { target_id: id, changes: true, order: "-sequence" }), empty: () => "There are no changes that you can see." }, entryLayout("History", signal));
  }
  const titles = new Titles();
  return new List(signal, {
    tall: true,
    load: screen.pages("temporal.history", { entity, id, order: "-sequence", sharing: entity === "object" || undefined }),
    empty: () => "There are no changes until this moment.",
  }, {
    label: "History",
    link: (c) => (holds("audit.read") || (seesEntries && c.entity === entity) || c.actor_id === me.id) && href("audit", c.sequence),
    columns: [
      { title: "Change", cell: (c) => [entrySentence(c, titles, signal), c.reversed_by && h("span", { class: "tag" }, "rolled back")], wrap: true },
      { title: "Operation", cell: (c) => h("code", { class: "secondary" }, c.operation), width: 180, minor: true },
      { title: "Version", cell: (c) => c.entity === entity && c.version, width: 80, numeric: true, minor: true },
      { title: "Time", cell: (c) => ago(c.timestamp), width: 112, minor: true },
      { title: "", cell: (c) => manages && c.entity === entity && !c.reversed_by && rollbackButton({ ...c, id: c.trace_id }, "link"), width: 92 },
    ],
  });
}
