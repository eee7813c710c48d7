// The changes of a record, each of which can be rolled back.
import { call } from "../api.js";
import catalog from "../catalog.js";
import { isReversible } from "../changes.js";
import { Titles } from "../names.js";
import { holds, me } from "../session.js";
import { href, param } from "../url.js";
import { undoRequestOf, UndoRights, withUndo } from "./changes.js";
import { entrySentence } from "./entries.js";
import { button, h } from "./dom.js";
import { rollbackButton } from "./rollback.js";
import { List } from "./table.js";
import { ago, prefixOf } from "./text.js";
import { entryLayout } from "./trail.js";

/**
 * Returns the button that undoes the whole request of one of the user's own entries.
 * @param {Item<"temporal.history">} change
 * @param {UndoRights} rights
 */
function ownUndo({ sequence, trace_id: id = "" }, rights) {
  const { signal } = rights;
  const open = async () => undoRequestOf(await call("audit.get", { sequence }, { signal }), signal);
  const undo = button("Undo", open, { class: "link", "aria-label": `Undo the request of entry ${sequence}` });
  undo.style.visibility = "hidden"; // it keeps its room, so that the button beside it does not move under the pointer
  rights.any([id]).then((isAllowed) => {
    if (isAllowed) undo.style.visibility = "";
  });
  return undo;
}

/**
 * @param {View} screen
 * @param {string} id
 * @param {Rights} rights
 */
export function historyOf(screen, id, rights) {
  const { signal } = screen;
  const entity = catalog.entities[prefixOf(id)];
  if (!entity || !rights.has("temporal.history")) {
    const load = screen.pages("audit.entries", { target_id: id, changes: true, order: "-sequence" });
    const layout = withUndo(entryLayout("History", signal), signal);
    return new List(signal, { tall: true, load, empty: () => "There are no changes that you can see." }, layout);
  }
  const rollsBack = rights.has("rollback.create");
  const [titles, undoRights] = [new Titles(), new UndoRights(signal)];
  /** @param {Item<"temporal.history">} c */
  const commands = (c) => !c.reversed_by && h("span", { class: "undo-cell" },
    !param("at") && c.actor_id === me.id && isReversible(c) && ownUndo(c, undoRights),
    rollsBack && c.entity === entity && rollbackButton({ ...c, id: c.trace_id }, "link"));
  return new List(signal, {
    tall: true,
    load: screen.pages("temporal.history", { entity, id, order: "-sequence", sharing: entity === "object" || undefined }),
    empty: () => "There are no changes until this moment.",
  }, {
    label: "History",
    link: (c) => (holds("audit.read") || (rights.has("audit.entries") && c.entity === entity) || c.actor_id === me.id) && href("audit", c.sequence),
    columns: [
      { title: "Change", cell: (c) => [entrySentence(c, titles, signal), c.reversed_by && h("span", { class: "tag" }, "rolled back")], wrap: true },
      { title: "Operation", cell: (c) => h("code", { class: "secondary" }, c.operation), width: 180, minor: true },
      { title: "Version", cell: (c) => c.entity === entity && c.version, width: 80, numeric: true, minor: true },
      { title: "Time", cell: (c) => ago(c.timestamp), width: 112, minor: rollsBack },
      { title: "", cell: commands, width: rollsBack ? 136 : 56 },
    ],
  });
}
