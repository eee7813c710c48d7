// Tables, and lists that load their pages while the user scrolls the window.
import { announce, button, fill, h } from "./dom.js";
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
 * @property {{order: string, toggle: () => void}} [sort] order is a value of aria-sort
 */

/**
 * @template T
 * @typedef {object} Layout
 * @property {string} label
 * @property {Column<T>[]} columns
 * @property {(item: T) => string | false | undefined} [link] the address that the whole row opens
 * @property {(item: T) => void} [select] is called instead of following the link
 * @property {(item: T) => string} [key] identifies a row, for List.mark
 */

/** @param {Omit<Column<unknown>, "cell">} column */
const classOf = (column) => [column.numeric && "numeric", column.minor && "minor", column.wrap && "wrap", !column.title && "commands"].filter(Boolean).join(" ") || undefined;

/**
 * @template T
 * @param {Layout<T>} layout
 */
const headRow = ({ columns }) => h("tr", {}, columns.map(({ title, sort, width, ...column }) => {
  const head = h("th", { scope: "col", class: classOf({ title, ...column }), "aria-sort": sort?.order },
    sort ? button(title, sort.toggle, { class: "sort" }) : title || h("span", { class: "unseen" }, "Commands"));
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
  if (!link || target.closest("a, button, .menu") || !getSelection()?.isCollapsed) return;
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
  return h("tbody", {}, items.map((item) => {
    const href = link?.(item);
    const onclick = select && ((/** @type {MouseEvent} */ event) => {
      if (event.ctrlKey || event.metaKey || event.shiftKey) return;
      event.preventDefault();
      select(item);
    });
    return h("tr", { "data-key": key?.(item) }, columns.map((column, i) =>
      h("td", { class: classOf(column) }, i === 0 && href ? h("a", { class: "opens", href, onclick }, column.cell(item)) : column.cell(item))));
  }));
}

/**
 * Returns a table of a few items.
 * @template T
 * @param {T[]} items
 * @param {Layout<T>} layout
 */
export function table(items, layout) {
  const element = emptyTable(layout);
  element.append(rows(layout, items));
  return h("div", { class: "table" }, element);
}

/** The number of rows that a list shows at a time, and of pages to which it can scroll back. */
const [maxRows, maxCursors] = [200, 400];

/** The server ends a page early if few items match. A list loads this number of pages below a size in a row, and then asks. */
const [maxShortPages, shortPage] = [10, 10];

/** The distance from an edge at which the next page is loaded, in pixels. */
const margin = 360;

/**
 * @template T
 * @typedef {object} Source
 * @property {(cursor: string, signal: AbortSignal) => Promise<Page<T>>} load
 * @property {() => Child} empty why there are no items, and the next step
 * @property {boolean} [tall] whether the list ends its screen, so that scrolling loads more; others have a button
 * @property {(items: T[]) => Column<T>[]} [columns] derives the columns from the first page
 */

/**
 * A table over a list of any length. It keeps a few pages as rows, and loads a page again when the user scrolls back to it.
 * @template T
 */
export class List extends HTMLElement {
  /** @type {string[]} The cursors of the earlier pages and of those shown. The first page has "". */
  #cursors = [];
  /** @type {string | null} */
  #next = null;
  /** @type {Page<T> | undefined} Kept, because new items would move its last ones out of it. */
  #first;
  #shortPages = 0;
  #marked = "";
  #footer = h("div", {}, skeleton(5));

  /**
   * @param {AbortSignal} signal
   * @param {Source<T>} source
   * @param {Layout<T>} layout
   */
  constructor(signal, source, layout) {
    super();
    this.source = source;
    this.layout = layout;
    this.table = emptyTable(layout);
    this.loader = new Loader(this, signal);
    this.className = source.tall ? "table tall" : "table";
    this.append(this.table, this.#footer);
    addEventListener("scroll", () => this.#extend(), { passive: true, signal });
    this.addEventListener("keydown", (event) => this.#jump(event));
    this.addEventListener("focusin", (event) => this.#makeTabStop(/** @type {HTMLElement} */ (event.target)));
    this.loaded = this.reload({ quiet: true });
  }

  /**
   * Shows the first page. The old rows stay until it arrives.
   * @param {{quiet?: boolean}} how quiet: do not announce the result
   */
  reload({ quiet = false } = {}) {
    this.#shortPages = 0;
    return this.#load("", (page) => {
      const focused = this.#links().indexOf(/** @type {HTMLElement} */ (document.activeElement));
      for (const body of [...this.table.tBodies]) body.remove();
      if (this.source.columns && page.items.length > 0) {
        const sorted = this.querySelector(".sort:focus")?.textContent;
        this.layout.columns = this.source.columns(page.items);
        this.table.tHead?.replaceChildren(headRow(this.layout));
        [...this.querySelectorAll("button")].find((head) => head.textContent === sorted)?.focus();
      }
      [this.#cursors, this.#first] = [[], page];
      this.#append("", page);
      if (this.source.tall && this.#above() > 0) scrollTo(0, 0);
      this.#links()[focused]?.focus({ preventScroll: true });
      if (!quiet) announce(count(page.items.length, "row") + (page.has_more ? " and more" : ""));
    }, true);
  }

  /** Reloads the list, unless the user has left its first page or uses one of its commands. */
  refresh() {
    const inUse = (this.source.tall ? this.#above() > 0 : this.#cursors.length > 1) || document.querySelector("dialog[open]") || this.querySelector(":popover-open, td button:focus");
    return inUse || this.loader.busy ? Promise.resolve() : this.reload({ quiet: true });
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
    for (const row of this.table.rows) row.querySelector("a.opens")?.setAttribute("aria-current", String(row.dataset.key === key));
  }

  #links() {
    return /** @type {HTMLElement[]} */ ([...this.querySelectorAll("a.opens")]);
  }

  /**
   * Loads the page at a cursor.
   * @param {string} cursor
   * @param {(page: Page<T>) => void} show
   * @param {boolean} [replaces] whether the old rows are wrong if this fails
   */
  #load(cursor, show, replaces = false) {
    const load = async (/** @type {AbortSignal} */ signal) => (!cursor && !replaces && this.#first) || this.source.load(cursor, signal);
    return this.loader.run(load, (page) => {
      show(page);
      this.table.hidden = this.table.tBodies.length === 0;
      fill(this.#footer, this.table.hidden && (this.#next ? skeleton(5) : empty(this.source.empty())));
      this.mark(this.#marked);
      this.#makeTabStop(/** @type {HTMLElement | undefined} */ (this.querySelector("a.opens:focus") ?? this.#links()[0]));
      if (this.isConnected) this.#extend();
      else requestAnimationFrame(() => this.#extend());
    }, (error) => {
      this.#next = null;
      if (replaces) {
        for (const body of [...this.table.tBodies]) body.remove();
        this.#cursors = [];
        this.table.hidden = true;
      }
      fill(this.#footer, failure(error, () => this.reload()));
    });
  }

  /**
   * @param {string} cursor
   * @param {Page<T>} page
   */
  #append(cursor, page) {
    this.#next = page.next_cursor;
    this.#shortPages = page.items.length < shortPage ? this.#shortPages + 1 : 0;
    if (page.items.length === 0) return;
    this.#cursors.push(cursor);
    if (this.#cursors.length > maxCursors) this.#cursors.shift();
    this.table.append(rows(this.layout, page.items));
    while (this.table.rows.length > 1 + maxRows) this.#keepPosition(this.table.tBodies[1], () => this.#drop(this.table.tBodies[0]));
  }

  /** @param {Page<T>} page */
  #prepend(page) {
    const first = this.table.tBodies[0];
    this.#keepPosition(first, () => first.before(rows(this.layout, page.items)));
    while (this.table.rows.length > 1 + maxRows) {
      this.#drop(this.table.tBodies[this.table.tBodies.length - 1]);
      this.#next = this.#cursors.pop() ?? null;
    }
  }

  /** @param {HTMLElement} body */
  #drop(body) {
    const focused = body.contains(document.activeElement);
    body.remove();
    if (focused) this.#links()[0]?.focus({ preventScroll: true });
  }

  /**
   * @param {HTMLElement} anchor stays where it is on the screen
   * @param {() => void} change
   */
  #keepPosition(anchor, change) {
    const before = anchor.getBoundingClientRect().top;
    change();
    scrollBy(0, anchor.getBoundingClientRect().top - before);
  }

  /** Loads the page beyond the edge that is near. */
  #extend() {
    if (this.loader.busy || !this.isConnected) return;
    const next = this.#next;
    const previous = this.#cursors[this.#cursors.length - this.table.tBodies.length - 1];
    const [above, below] = [this.#above(), this.getBoundingClientRect().bottom - innerHeight];
    if (next && below < margin) {
      const more = () => this.#load(next, (page) => this.#append(next, page));
      const further = (/** @type {string} */ label) => button(label, () => [(this.#shortPages = 0), more()], { class: "further" });
      if (this.#shortPages < maxShortPages && (this.source.tall || this.#shortPages > 0)) more();
      else if (!this.#footer.querySelector(".further")) fill(this.#footer, this.#shortPages ? empty("There may be more matches. ", further("Search further")) : further("Show more"));
    } else if (above < margin && previous !== undefined && above + below > 2 * margin) {
      this.#load(previous, (page) => this.#prepend(page));
    } else if (above <= 0 && this.#cursors.length === maxCursors) {
      fill(this.#footer, button("Return to the first rows", () => this.reload(), { class: "floating" }));
    }
  }

  /** @param {KeyboardEvent} event */
  #jump(event) {
    if (this.querySelector(":popover-open")) return;
    if (event.key === "End") this.#links().at(-1)?.focus();
    else if (event.key === "Home") this.reload().then(() => this.#links()[0]?.focus());
    else return;
    event.preventDefault();
  }

  /**
   * Makes one row the only stop of the Tab key; the arrow keys reach the others.
   * @param {HTMLElement | undefined} control
   */
  #makeTabStop(control) {
    const row = control?.closest("tr");
    if (!row?.querySelector("a.opens")) return;
    for (const other of this.table.querySelectorAll("td :is(a, button)")) other.setAttribute("tabindex", row.contains(other) ? "0" : "-1");
  }
}

customElements.define("weir-list", List);
