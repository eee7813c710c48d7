// The progress of work in steps, and the report of the records that it has left out.
import { href } from "../url.js";
import { openDialog } from "./dialog.js";
import { button, fill, h } from "./dom.js";
import { List } from "./table.js";
import { number, prefixOf } from "./text.js";

/** The rows that a report shows at first, and with each further click. */
const pageSize = 20;

/** @param {...Child} children */
export const warning = (...children) => h("p", { class: "band warning" }, children);

export class Progress {
  #bar = h("progress", { "aria-label": "Progress" });
  #text = h("p", { class: "note", role: "status" });
  /** A dialog covers the band of the connection, so the last line repeats it. */
  element = h("div", { hidden: true }, this.#bar, this.#text, h("p", { class: "note waiting" }));

  /**
   * @param {number} total
   * @param {string} nouns
   */
  constructor(total, nouns) {
    this.total = total;
    this.nouns = nouns;
  }

  /** @param {number} done */
  show(done) {
    const total = Math.max(this.total, done, 1);
    this.element.hidden = false;
    this.#bar.value = done / total;
    fill(this.#text, `${number(done)} of ${number(total)} ${this.nouns}`);
  }
}

/**
 * Returns a table of records, each with a reason. A name is made only when its row is shown, since it can need calls.
 * @param {string} label
 * @param {{id: string, name: () => Child, reason: string}[]} rows
 * @param {AbortSignal} signal
 */
export function reasonTable(label, rows, signal) {
  /** @param {string} cursor */
  const load = async (cursor) => {
    const end = Number(cursor) + pageSize;
    return { items: rows.slice(Number(cursor), end), has_more: end < rows.length, next_cursor: end < rows.length ? String(end) : null };
  };
  return new List(signal, { load, empty: () => "" }, {
    label,
    link: (row) => prefixOf(row.id) === "obj" && href("objects", row.id),
    columns: [
      { title: label, cell: (row) => row.name(), wrap: true },
      { title: "Reason", cell: (row) => row.reason, wrap: true },
    ],
  });
}

/**
 * Opens a report. Unlike a task, it leaves the band with its Undo.
 * @param {string} title
 * @param {(signal: AbortSignal) => Child} render
 */
export function openReport(title, render) {
  const closed = new AbortController();
  const done = button("Done", () => dialog.close(), { class: "primary" });
  /** @type {HTMLDialogElement} */
  const dialog = openDialog(title, render(closed.signal), h("div", { class: "row" }, done));
  dialog.classList.add("task");
  dialog.addEventListener("close", () => closed.abort());
  addEventListener("popstate", () => dialog.close(), { signal: closed.signal });
}

/**
 * Returns the button of a band that opens a report.
 * @param {string} title
 * @param {(signal: AbortSignal) => Child} render
 */
export const reportButton = (title, render) => button("Show why", () => openReport(title, render), { class: "link" });
