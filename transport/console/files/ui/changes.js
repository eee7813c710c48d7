// Lists of the changes of the user or an agent, each with its Undo.
import { actionsOn } from "../available.js";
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
  const intro = h("p", { class: "secondary" }, "The whole request of this change: ", entrySentence(entry, new Titles(), signal), ", ", ago(entry.timestamp), ".");
  openPreview({ selections: [selectionOf(entry)], actor: entry.actor_id, intro });
}

/** Asks the store which entries the user can roll back, in one call for the rows that are drawn together. */
export class UndoRights {
  /** @type {{ids: string[], answer: ReturnType<typeof actionsOn>} | undefined} */
  #next;

  /** @param {AbortSignal} signal */
  constructor(signal) {
    this.signal = signal;
  }

  async #ask() {
    await Promise.resolve(); // the other rows add their entries
    const ids = this.#next?.ids ?? [];
    this.#next = undefined;
    return actionsOn(ids, this.signal, { operations: ["rollback.create"] });
  }

  /**
   * Reports whether the user can roll back at least one of some entries. Without an answer, the preview shows that.
   * @param {string[]} ids
   */
  any(ids) {
    this.#next ??= { ids: [], answer: this.#ask() };
    this.#next.ids.push(...ids);
    return this.#next.answer.then((rights) => ids.some((id) => rights.get(id)?.has("rollback.create")), () => true);
  }
}

/**
 * Returns the IDs of the first and the last entry of a request, which stand for all.
 * @param {Entry[]} entries
 */
const endsOf = (entries) => [entries[0].id, entries[entries.length - 1].id];

/**
 * Returns the Undo of a request, or the mark that it is undone.
 * @param {Entry[]} entries some of its reversible entries, newest first
 * @param {number} size the number of all its entries
 * @param {Rollbacks} rollbacks
 * @param {UndoRights} rights
 */
function undoCell(entries, size, rollbacks, rights) {
  const [entry] = entries;
  const undo = button("Undo", () => undoRequestOf(entry, rollbacks.signal), { class: "link", "aria-label": `Undo the request of entry ${entry.sequence}` });
  const cell = h("span", { class: "undo-cell", "aria-busy": "true" });
  const marking = rollbacks.markOf(entries, size).catch(() => ""); // without a mark, the preview shows the state
  Promise.all([marking, rights.any(endsOf(entries))]).then(([mark, isAllowed]) => {
    // The entries that were asked about may be the undone part.
    const isOffered = mark ? mark === "partly undone" : isAllowed;
    fill(cell, mark && h("span", { class: "tag" }, mark), isOffered && undo);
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
  const [rollbacks, rights] = [new Rollbacks(signal), new UndoRights(signal)];
  const cell = (/** @type {Entry} */ e) => e.actor_id === me.id && isReversible(e) && undoCell([e], 1, rollbacks, rights);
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
 * @param {UndoRights} rights
 * @returns {Layout<Change>}
 */
function changeLayout(label, rights) {
  const { signal } = rights;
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
    return undoCell(reversible, change.size, rollbacks, rights);
  };
  /** @param {Change} change */
  const link = ({ entries: [e], size }) => (size > 1 && e.request_id ? href("audit", "", { request_id: e.request_id }) : href("audit", e.sequence));
  return { label, link, columns: [
    { title: "Change", cell: what, wrap: true },
    { title: "Time", cell: ({ entries }) => ago(entries[0].timestamp), width: 112, minor: true },
    { title: "", cell: (change) => !param("at") && undo(change), width: 128, wrap: true },
  ] };
}

/**
 * Returns the requests of a principal that have changed something, newest first.
 * @param {View} screen
 * @param {string} actor
 * @param {{label: string, rows: number, isShort?: boolean, undoAll?: HTMLElement}} how isShort: no button shows further rows.
 * undoAll is hidden if the list is complete, and the user can undo none of its changes
 */
export function changeList(screen, actor, { label, rows, isShort = false, undoAll }) {
  const changes = new Changes(screen, actor);
  const rights = new UndoRights(screen.signal);
  const layout = changeLayout(label, rights);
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
    if (undoAll) undoAll.hidden = !changes.hasMore && !(await rights.any(shown.flatMap((change) => endsOf(change.entries))));
    return [body, more];
  });
  list.classList.add("changes");
  return list;
}
