// Lists of the changes of the user or an agent, each with its Undo.
import { Changes, isReversible, Rollbacks, selectionOf } from "../changes.js";
import { Titles } from "../names.js";
import { me } from "../session.js";
import { href, param } from "../url.js";
import { button, fill, h } from "./dom.js";
import { entrySentence } from "./entries.js";
import { empty, region } from "./states.js";
import { table } from "./table.js";
import { ago, count } from "./text.js";

/** @typedef {import("../changes.js").Change} Change */

/**
 * Opens the preview of the undo of the request that has made an entry.
 * @param {Entry} entry
 * @param {AbortSignal} signal
 */
export async function undoRequestOf(entry, signal) {
  const { openPreview } = await import("./undo-dialog.js");
  const intro = h("p", { class: "secondary" }, entrySentence(entry, new Titles(), signal), ", ", ago(entry.timestamp), ".");
  openPreview({ selections: [selectionOf(entry)], actor: entry.actor_id, intro });
}

/**
 * Returns the Undo of a request, or the mark that it is undone.
 * @param {Entry[]} entries some of its reversible entries, newest first
 * @param {number} size the number of all its entries
 * @param {Rollbacks} rollbacks
 */
function undoCell(entries, size, rollbacks) {
  const [entry] = entries;
  const undo = button("Undo", () => undoRequestOf(entry, rollbacks.signal), { class: "link", "aria-label": `Undo the request of entry ${entry.sequence}` });
  const cell = h("span", { class: "undo-cell", "aria-busy": "true" });
  rollbacks.markOf(entries, size).catch(() => "").then((mark) => { // without a mark, the preview shows the state
    fill(cell, mark && h("span", { class: "tag" }, mark), mark !== "undone" && undo);
    cell.ariaBusy = null;
  });
  return cell;
}

/**
 * Adds the Undo of the user's own changes to a list of audit entries.
 * @param {Layout<Entry>} layout
 * @param {AbortSignal} signal
 * @returns {Layout<Entry>}
 */
export function withUndo(layout, signal) {
  if (param("at")) return layout;
  const rollbacks = new Rollbacks(signal);
  const cell = (/** @type {Entry} */ e) => e.actor_id === me.id && isReversible(e) && undoCell([e], 1, rollbacks);
  return { ...layout, columns: [...layout.columns, { title: "", cell, width: 84 }] };
}

/**
 * Returns the entries of a request that are about the same kind of record as its first one. The others are side effects.
 * @param {Change} change
 */
function mainEntries({ entries }) {
  const first = entries[entries.length - 1];
  return entries.filter((e) => e.entity === first.entity);
}

/**
 * @param {string} label
 * @param {boolean} undoes
 * @param {AbortSignal} signal
 * @returns {Layout<Change>}
 */
function changeLayout(label, undoes, signal) {
  const [titles, rollbacks] = [new Titles(), new Rollbacks(signal)];
  /** @param {Change} change */
  const what = ({ entries, size }) => {
    const rest = size === Infinity ? "many more changes" : count(size - 1, "more change");
    return [entrySentence(entries[entries.length - 1], titles, signal), size > 1 && h("span", { class: "secondary" }, `, and ${rest}`)];
  };
  /** @param {Change} change */
  const undo = (change) => {
    const reversible = mainEntries(change).filter(isReversible);
    if (reversible.length === 0) return h("span", { class: "note", title: "No rollback can undo this" }, "final");
    return undoCell(reversible, change.size, rollbacks);
  };
  /** @param {Change} change */
  const link = ({ entries: [e], size }) => (size > 1 && e.request_id ? href("audit", "", { request_id: e.request_id }) : href("audit", e.sequence));
  return { label, link, columns: [
    { title: "Change", cell: what, wrap: true },
    { title: "Time", cell: ({ entries }) => ago(entries[0].timestamp), width: 112, minor: true },
    { title: "", cell: (change) => undoes && !param("at") && undo(change), width: 112, wrap: true },
  ] };
}

/**
 * Returns the requests of a principal that have changed something, newest first.
 * @param {View} screen
 * @param {string} actor
 * @param {{label: string, rows: number, isShort?: boolean, undoes?: boolean}} how isShort: no button shows further rows
 */
export function changeList(screen, actor, { label, rows, isShort = false, undoes = true }) {
  const changes = new Changes(screen, actor);
  const layout = changeLayout(label, undoes, screen.signal);
  /** @type {Change[]} */
  const shown = [];
  const body = h("div");
  const more = button("Show more", () => list.reload());
  /** @type {ReturnType<typeof region>} */
  const list = region(screen.signal, async (signal) => {
    shown.push(...(await changes.next(rows, signal)));
    more.hidden = isShort || !changes.hasMore;
    const none = changes.hasMore ? "The newest entries contain no such change." : "There are no changes yet that you can see.";
    fill(body, shown.length > 0 ? table(shown, layout) : empty(none));
    return [body, more];
  });
  list.classList.add("changes");
  return list;
}
