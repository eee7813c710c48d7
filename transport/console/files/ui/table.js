// Tables, and lists that load their pages while the user scrolls the window.
import { announce, button, fill, h } from "./dom.js";
import { Pager } from "./pager.js";
import { empty, failure, Loader, skeleton } from "./states.js";
import { count } from "./text.js";

/**
 * @template T
 * @typedef {object} Column
 * @property {string} title
 * @property {(item: T) => Child} cell
 * @property {number} [width] in pixels; columns without one share the rest
 * @property {boolean} [numeric]
 * @property {boolean} [minor] hidden if the table is narrow
 * @property {boolean} [wrap]
 * @property {{order: string, toggle: (event: MouseEvent) => void}} [sort] order is a value of aria-sort
 * @property {(item: T) => Child} [lead] a control in front of the content of a cell
 * @property {() => Child} [leadTitle] a control in front of the title
 * @property {(item: T) => Child} [trail] a control after the content of a cell
 * @property {string} [hint] appears over the title on hover
 * @property {(item: T) => boolean} [fits] whether a cell is wide enough for its content, so that it needs no clipping
 */

/**
 * @template T
 * @typedef {object} Layout
 * @property {string} label
 * @property {Column<T>[]} columns
 * @property {(item: T) => string | false | undefined} [link] the address that the whole row opens
 * @property {(item: T) => void} [select] is called instead of following the link
 * @property {(item: T) => string} [key] identifies a row, for List.mark and List.place
 */

/** @param {Omit<Column<unknown>, "cell" | "lead" | "trail" | "fits">} column */
const classOf = (column) => [column.numeric && "numeric", column.minor && "minor", column.wrap && "wrap", !column.title && "commands"].filter(Boolean).join(" ") || undefined;

/**
 * @template T
 * @param {Layout<T>} layout
 */
const headRow = ({ columns }) => h("tr", {}, columns.map(({ title, sort, width, leadTitle, hint, ...column }) => {
  const head = h("th", { scope: "col", class: classOf({ title, ...column }), "aria-sort": sort?.order, title: hint }, leadTitle?.(),
    sort ? button(h("span", {}, title), sort.toggle, { class: "sort" }) : title || h("span", { class: "unseen" }, "Commands"));
  if (width) head.style.width = `${width}px`;
  return head;
}));

/**
 * @template T
 * @param {Layout<T>} layout
 */
const emptyTable = (layout) => h("table", { "aria-label": layout.label, onclick: openRow, onmouseover: titleCell }, h("thead", {}, headRow(layout)));

/** @param {MouseEvent} event */
function openRow(event) {
  const target = /** @type {Element} */ (event.target);
  const link = /** @type {HTMLElement | null | undefined} */ (target.closest("tr")?.querySelector("a.opens"));
  if (!link || target.closest("a, button, label, .menu") || !getSelection()?.isCollapsed) return;
  link.focus({ preventScroll: true });
  link.dispatchEvent(new MouseEvent("click", event));
}

/**
 * Gives a cell whose text is cut the full text as its title.
 * @param {MouseEvent} event
 */
function titleCell(event) {
  const cell = /** @type {Element} */ (event.target).closest("td");
  if (cell && cell.scrollWidth > cell.clientWidth) cell.title = cell.innerText.slice(0, 1000);
}

/**
 * @template T
 * @param {Layout<T>} layout
 * @param {T[]} items
 */
function rows({ columns, link, select, key }, items) {
  const classes = columns.map(classOf);
  return items.map((item) => {
    const href = link?.(item);
    const onclick = select && ((/** @type {MouseEvent} */ event) => {
      if (event.ctrlKey || event.metaKey || event.shiftKey) return;
      event.preventDefault();
      select(item);
    });
    return h("tr", { "data-key": key?.(item) }, columns.map((column, i) => {
      const content = i === 0 && href ? h("a", { class: "opens", href, onclick }, column.cell(item)) : column.cell(item);
      return h("td", { class: classes[i], "data-fits": column.fits?.(item) }, column.lead?.(item), content, column.trail?.(item));
    }));
  });
}

/**
 * Returns a table of a few items.
 * @template T
 * @param {T[]} items
 * @param {Layout<T>} layout
 */
export function table(items, layout) {
  const element = emptyTable(layout);
  element.append(h("tbody", {}, rows(layout, items)));
  return h("div", { class: "table" }, element);
}

/** The server ends a page early if few items match. A list loads this number of pages below a size in a row, and then asks. */
const [maxShortPages, shortPage] = [10, 10];

/** The distance from an edge at which the next page is loaded, in pixels: at first, and once the user scrolls. */
const [firstMargin, scrollMargin] = [360, 1500];

/**
 * @template T
 * @typedef {object} Source
 * @property {(cursor: string, signal: AbortSignal) => Promise<Page<T>>} load
 * @property {() => Child} empty why there are no items, and the next step
 * @property {boolean} [tall] whether the list ends its screen, so that scrolling loads more; others have a button
 * @property {(items: T[]) => Column<T>[]} [columns] derives the columns from the first page
 * @property {() => void} [shown] is called after each change of the rows
 * @property {Place} [place] where the list starts
 */

/**
 * The position of the user in a list whose rows have keys.
 * @typedef {object} Place
 * @property {import("./pager.js").Span} span
 * @property {string} key of the row that last had the focus if that is in the window, or else of the first row in the window
 * @property {number} index of that row, in case it has left the list
 * @property {number} top of that row in the window
 * @property {boolean} focused
 */

/**
 * A table over a list of any length. It keeps a few pages as rows, and loads a page again when the user scrolls back to it.
 * @template T
 */
export class List extends HTMLElement {
  /** @type {Pager<T>} */
  #pager;
  /** @type {Map<T, HTMLTableRowElement>} */
  #rows = new Map();
  /** @type {Element | undefined} The only row at which the Tab key stops; the arrow keys reach the others. */
  #tabStop;
  /** @type {Element | null} The row that last had the focus. A dialog about it may have the focus now. */
  #focused = null;
  #shortPages = 0;
  #marked = "";
  #footer = h("div", {}, skeleton(5));
  body = h("tbody");

  /**
   * @param {AbortSignal} signal
   * @param {Source<T>} source
   * @param {Layout<T>} layout
   */
  constructor(signal, source, layout) {
    super();
    this.source = source;
    this.layout = layout;
    this.#pager = new Pager(source.load, layout.key);
    this.table = emptyTable(layout);
    this.table.append(this.body);
    this.loader = new Loader(this, signal);
    this.className = source.tall ? "table tall" : "table";
    this.append(this.table, this.#footer);
    addEventListener("scroll", () => this.#extend(), { passive: true, signal });
    this.addEventListener("keydown", (event) => this.#jump(event));
    this.body.addEventListener("focusin", (event) => {
      this.#focused = /** @type {Element} */ (event.target).closest("tr");
      this.#makeTabStop(this.#focused);
    });
    this.loaded = this.reload({ quiet: true, place: source.place });
  }

  /** The items that have rows, in their order. */
  get items() {
    return this.#pager.items;
  }

  /**
   * Shows the first page, or the pages of a place. The old rows stay until the new ones arrive.
   * @param {{quiet?: boolean, place?: Place}} how quiet: do not announce the result
   */
  reload({ quiet = false, place } = {}) {
    this.#shortPages = 0;
    return this.#load((signal) => this.#pager.start(place?.span, signal), () => {
      this.#countShortPages();
      this.redraw();
      if (place && this.#pager.resumed) this.#returnTo(place);
      else if (this.source.tall && this.#above() > 0) scrollTo(0, 0);
      if (!quiet) announce(count(this.items.length, "row") + (this.#pager.next ? " and more" : ""));
    }, true);
  }

  /** Reloads the list, unless the user has left its first page or uses one of its commands. */
  refresh() {
    const hasLeft = this.source.tall ? this.#above() > 0 : this.#pager.span.cursors.length > 1;
    const inUse = hasLeft || document.querySelector("dialog[open]") || this.querySelector(":popover-open, td button:focus");
    return inUse || this.loader.busy ? Promise.resolve() : this.reload({ quiet: true });
  }

  /** Derives the columns again, and replaces all rows. */
  redraw() {
    const focused = this.#links().indexOf(/** @type {HTMLElement} */ (document.activeElement));
    if (this.source.columns && this.items.length > 0) {
      const sorted = this.querySelector(".sort:focus")?.textContent;
      this.layout.columns = this.source.columns(this.items);
      this.table.tHead?.replaceChildren(headRow(this.layout));
      [...this.querySelectorAll("button")].find((head) => head.textContent === sorted)?.focus({ preventScroll: true });
    }
    this.#rows.clear();
    this.body.replaceChildren();
    this.#draw();
    this.#links()[focused]?.focus({ preventScroll: true });
  }

  /**
   * Returns the position of the user, for reload.
   * @returns {Place | undefined}
   */
  place() {
    const all = [...this.body.rows];
    const isVisible = (/** @type {Element} */ row) => row.getBoundingClientRect().bottom > 0 && row.getBoundingClientRect().top < innerHeight;
    const focused = all.find((row) => row === this.#focused && isVisible(row));
    const row = focused ?? all.find(isVisible);
    const span = this.#pager.span;
    return row && { span, key: row.dataset.key ?? "", index: all.indexOf(row), top: row.getBoundingClientRect().top, focused: !!focused };
  }

  /** @param {Place} place */
  #returnTo({ key, index, top, focused }) {
    const all = [...this.body.rows];
    const row = all.find((other) => other.dataset.key === key) ?? all[Math.min(index, all.length - 1)];
    if (!row) return;
    scrollBy(0, row.getBoundingClientRect().top - top);
    const isFocusFree = document.activeElement?.matches("body, h1, a.opens");
    if (focused && isFocusFree) /** @type {HTMLElement | null} */ (row.querySelector("a.opens"))?.focus({ preventScroll: true });
  }

  /** Returns the height of the part above the window. */
  #above() {
    return -this.getBoundingClientRect().top;
  }

  /**
   * Marks the row with a key as selected.
   * @param {string} key
   */
  mark(key) {
    this.#marked = key;
    for (const row of this.body.rows) row.querySelector("a.opens")?.setAttribute("aria-current", String(row.dataset.key === key));
  }

  #links() {
    return /** @type {HTMLElement[]} */ ([...this.querySelectorAll("a.opens")]);
  }

  /**
   * Runs a step of the pager.
   * @param {(signal: AbortSignal) => Promise<() => void>} step
   * @param {() => void} show
   * @param {boolean} [replaces] whether the old rows are wrong if this fails
   */
  #load(step, show, replaces = false) {
    return this.loader.run(step, (apply) => {
      apply();
      fill(this.#footer, this.items.length === 0 && (this.#pager.next ? skeleton(5) : empty(this.source.empty())));
      show();
      if (this.isConnected) this.#extend();
      else requestAnimationFrame(() => this.#extend());
    }, (error) => {
      this.#pager.next = null;
      if (replaces) {
        this.#pager.clear();
        this.#draw();
      }
      fill(this.#footer, failure(error, () => this.reload()));
    });
  }

  #countShortPages() {
    this.#shortPages = this.#pager.lastSize < shortPage ? this.#shortPages + 1 : 0;
  }

  /** Adds and removes rows at both ends, so that they match the items. The other rows stay where they are on the screen. */
  #draw() {
    const items = this.items;
    const kept = items.findIndex((item) => this.#rows.has(item));
    const anchor = this.#rows.get(items[kept]);
    const top = anchor?.getBoundingClientRect().top ?? 0;
    const hadFocus = this.body.contains(document.activeElement);
    const current = new Set(items);
    for (const [item, row] of this.#rows) {
      if (current.has(item)) continue;
      row.remove();
      this.#rows.delete(item);
    }
    this.body.prepend(...this.#newRows(items.slice(0, Math.max(kept, 0))));
    this.body.append(...this.#newRows(items.filter((item) => !this.#rows.has(item))));
    this.table.hidden = items.length === 0;
    if (this.#marked) this.mark(this.#marked);
    if (!this.#tabStop?.isConnected) this.#makeTabStop(this.#links()[0]?.closest("tr"));
    this.source.shown?.();
    if (anchor) scrollBy(0, anchor.getBoundingClientRect().top - top);
    if (hadFocus && !this.body.contains(document.activeElement)) {
      this.#links().find((link) => link.getBoundingClientRect().top > innerHeight / 4)?.focus({ preventScroll: true });
    }
  }

  /** @param {T[]} items */
  #newRows(items) {
    const created = rows(this.layout, items);
    for (const [i, row] of created.entries()) {
      this.#rows.set(items[i], row);
      if (row.querySelector("a.opens")) setTabIndex(row, -1);
    }
    return created;
  }

  /** Loads the page beyond the edge that is near. */
  #extend() {
    if (this.loader.busy || !this.isConnected) return;
    const [above, below] = [this.#above(), this.getBoundingClientRect().bottom - innerHeight];
    const margin = this.source.tall && above > 0 ? scrollMargin : firstMargin;
    if (this.#pager.next && below < margin) {
      if (this.#shortPages < maxShortPages && (this.source.tall || this.#shortPages > 0)) this.#loadNext();
      else if (!this.#footer.querySelector(".further")) this.#offerNext();
    } else if (above < margin && this.#pager.hasEarlier && above + below > 2 * margin) {
      this.#load((signal) => this.#pager.backward(signal), () => this.#draw());
    } else if (above <= 0 && this.#pager.hasLostStart) {
      fill(this.#footer, button("Return to the first rows", () => this.reload(), { class: "floating" }));
    }
  }

  #loadNext() {
    this.#load((signal) => this.#pager.forward(signal), () => {
      this.#countShortPages();
      if (this.#rows.size === 0) this.redraw();
      else this.#draw();
    });
  }

  #offerNext() {
    const more = () => {
      this.#shortPages = 0;
      this.#loadNext();
    };
    const further = button(this.#shortPages ? "Search further" : "Show more", more, { class: "further" });
    fill(this.#footer, this.#shortPages ? empty("There may be more matches. ", further) : further);
  }

  /** @param {KeyboardEvent} event */
  #jump(event) {
    if (this.querySelector(":popover-open")) return;
    if (event.key === "End") this.#links().at(-1)?.focus();
    else if (event.key === "Home") this.reload().then(() => this.#links()[0]?.focus());
    else return;
    event.preventDefault();
  }

  /** @param {Element | null | undefined} row */
  #makeTabStop(row) {
    if (!row?.querySelector("a.opens") || row === this.#tabStop) return;
    if (this.#tabStop) setTabIndex(this.#tabStop, -1);
    setTabIndex(row, 0);
    this.#tabStop = row;
  }
}

/**
 * @param {Element} row
 * @param {number} index
 */
function setTabIndex(row, index) {
  for (const control of row.querySelectorAll("a, button, input")) control.setAttribute("tabindex", String(index));
}

customElements.define("weir-list", List);
