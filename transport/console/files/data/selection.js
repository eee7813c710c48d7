// The selected rows of the table, and the bar with the commands for them.
import { collect, pages } from "../pages.js";
import { announce, button, fill, h } from "../ui/dom.js";
import { messageOf } from "../ui/form.js";
import { Loader } from "../ui/states.js";
import { count, number } from "../ui/text.js";
import { bulkActions, maxRows as maxSelected } from "./bulk.js";
import { callOptions } from "./view.js";

/** @type {{address: string, objects: Map<string, StoredObject>} | undefined} The selection of a table that the user has left, for Back. */
let left;

export class Selection {
  /** @type {Map<string, StoredObject>} */
  #objects = new Map();
  /** @type {StoredObject[]} The rows around the anchor in their order, also those that the table has dropped. */
  #trail = [];
  /** The ID of the row at which a range starts. */
  #anchor = "";
  /** @type {import("../ui/table.js").List<StoredObject> | undefined} */
  #list;
  #total = Infinity;
  #summary = h("span", { class: "chosen" });
  #commands = h("span", { class: "commands" });
  bar = h("div", { class: "bulk", role: "group", "aria-label": "Selected rows", hidden: true }, this.#summary, this.#commands,
    button("✕", () => this.#close(), { class: "icon", "aria-label": "Clear the selection", title: "Clear the selection" }));

  /**
   * @param {View} screen
   * @param {import("./view.js").DataView} view
   * @param {boolean} returns whether the user returns to a table
   */
  constructor(screen, view, returns) {
    this.view = view;
    this.loader = new Loader(this.bar, screen.signal);
    if (returns && left?.address === location.href) this.#objects = left.objects;
    left = undefined;
    let address = location.href;
    addEventListener("weir-query", () => {
      address = location.href;
    }, { signal: screen.signal });
    // A change shows the same address again, and ends the selection.
    screen.signal.addEventListener("abort", () => {
      left = address === location.href ? undefined : { address, objects: this.#objects };
    });
  }

  /** @param {import("../ui/table.js").List<StoredObject>} list */
  attach(list) {
    this.#list = list;
    list.addEventListener("keydown", (event) => this.#press(event));
    list.addEventListener("mousedown", (event) => event.shiftKey && event.preventDefault()); // it would select text
  }

  /** @param {number} total the number of objects in the view; Infinity if it is unknown */
  setTotal(total) {
    this.#total = total;
    this.#drawSummary();
  }

  /**
   * Returns the check box of a row.
   * @param {StoredObject} o
   * @param {string} name
   */
  box(o, name) {
    return checkBox(`Select ${name}`, (event) => {
      this.#toggle(o, event.shiftKey);
      // The keys of the table work on the link of a row.
      if (event.detail > 0) focusRow(/** @type {Element} */ (event.target).closest("tr"));
    });
  }

  boxForShown() {
    return checkBox("Select all shown", () => this.#set(this.#shown, !this.#shown.every((o) => this.#objects.has(o.id))));
  }

  clear() {
    this.#objects.clear();
    this.#anchor = "";
    this.#changed();
  }

  #close() {
    focusRow(this.#list?.querySelector("tr.selected"));
    this.clear();
  }

  get #shown() {
    return this.#list?.items ?? [];
  }

  /** Forgets the order of the rows, so that a range has only rows of their next order. */
  forgetOrder() {
    this.#trail = [];
  }

  /** Follows a change of the rows. */
  follow() {
    const shown = this.#shown;
    const ids = new Set(shown.map((o) => o.id));
    const overlaps = this.#trail.map((o) => ids.has(o.id));
    const first = overlaps.indexOf(true);
    const isKept = this.#anchor && first >= 0 && this.#trail.length < 2 * maxSelected;
    this.#trail = isKept ? [...this.#trail.slice(0, first), ...shown, ...this.#trail.slice(overlaps.lastIndexOf(true) + 1)] : shown;
    const outdated = shown.filter((o) => this.#objects.has(o.id) && this.#objects.get(o.id)?.version !== o.version);
    for (const o of outdated) this.#objects.set(o.id, o);
    const isRestored = this.bar.hidden && this.#objects.size > 0;
    if (outdated.length > 0 || isRestored) this.#changed();
    else this.#drawRows();
  }

  /**
   * @param {StoredObject} o
   * @param {boolean} range whether the rows between the anchor and this one change too
   */
  #toggle(o, range) {
    const [from, to] = [this.#anchor, o.id].map((id) => this.#trail.findIndex((other) => other.id === id));
    const objects = range && from >= 0 ? this.#trail.slice(Math.min(from, to), Math.max(from, to) + 1) : [o];
    this.#anchor = o.id;
    this.#trail = this.#shown;
    this.#set(objects, !this.#objects.has(o.id));
  }

  /**
   * @param {StoredObject[]} objects
   * @param {boolean} selected
   */
  #set(objects, selected) {
    for (const o of objects) {
      if (!selected) this.#objects.delete(o.id);
      else if (this.#objects.size < maxSelected) this.#objects.set(o.id, o);
    }
    this.#changed();
    announce(`${count(this.#objects.size, "row")} selected`);
  }

  /** @param {KeyboardEvent} event */
  #press(event) {
    const link = /** @type {Element} */ (event.target).closest("a.opens");
    const row = link?.closest("tr");
    const objectOf = (/** @type {Element | null | undefined} */ tr) => this.#shown.filter((o) => o.id === tr?.getAttribute("data-key"));
    if (event.key === "Escape" && this.#objects.size > 0) {
      this.clear();
    } else if (row && event.key === " ") {
      this.#toggle(objectOf(row)[0], event.shiftKey);
    } else if (row && event.key === "a" && (event.ctrlKey || event.metaKey)) {
      this.#set(this.#shown, true);
    } else if (row && event.shiftKey && /^Arrow(Up|Down)$/.test(event.key)) {
      const next = event.key === "ArrowUp" ? row.previousElementSibling : row.nextElementSibling;
      this.#set([...objectOf(row), ...objectOf(next)], true);
      /** @type {HTMLElement | null | undefined} */ (next?.querySelector("a.opens"))?.focus();
    } else {
      return;
    }
    event.preventDefault();
  }

  #changed() {
    this.bar.hidden = this.#objects.size === 0;
    this.#drawRows();
    this.#drawSummary();
    const selected = () => [...this.#objects.values()];
    // The loader also ends a "Select all" that still reads.
    this.loader.run((signal) => bulkActions(selected, this.view, signal),
      (commands) => this.#drawCommands(commands), (error) => this.#fail(error));
  }

  /** @param {unknown} error */
  #fail(error) {
    this.#drawCommands([h("span", { class: "message", role: "alert" }, messageOf(error))]);
  }

  /** @param {HTMLElement[]} commands */
  #drawCommands(commands) {
    this.#commands.inert = false;
    // Equal buttons stay, since a click on one may have begun.
    if (commands.map((command) => command.textContent).join("") !== this.#commands.textContent) fill(this.#commands, commands);
  }

  #drawRows() {
    for (const row of this.#list?.body.rows ?? []) {
      const selected = this.#objects.has(row.dataset.key ?? "");
      const input = row.querySelector("input");
      row.classList.toggle("selected", selected);
      if (input) input.checked = selected;
    }
    const all = this.#list?.table.tHead?.querySelector("input");
    if (!all) return;
    all.checked = this.#shown.every((o) => this.#objects.has(o.id));
    all.indeterminate = !all.checked && this.#objects.size > 0;
  }

  #drawSummary() {
    const { size } = this.#objects;
    const hasMore = size < this.#total && this.#total <= maxSelected;
    fill(this.#summary, h("strong", {}, `${number(size)} selected`),
      size === maxSelected && h("span", { class: "secondary" }, "This is the limit."),
      hasMore && button(`Select all ${number(this.#total)}`, () => this.#selectAll(), { class: "link" }));
  }

  #selectAll() {
    const load = pages("object.list", { ...this.view.query, limit: 200 }, callOptions(this.view));
    this.#commands.inert = true;
    focusRow(this.#list?.querySelector("tr.selected"));
    this.loader.run((signal) => collect(load, { signal, want: maxSelected, maxPages: maxSelected }),
      ({ items }) => this.#set(items, true), (error) => this.#fail(error));
  }
}

/** @param {Element | null | undefined} row */
function focusRow(row) {
  /** @type {HTMLElement | null | undefined} */ (row?.querySelector("a.opens"))?.focus({ preventScroll: true });
}

/**
 * @param {string} label
 * @param {(event: MouseEvent) => void} onclick
 */
const checkBox = (label, onclick) => h("label", { class: "box" }, h("input", { type: "checkbox", "aria-label": label, onclick }));
