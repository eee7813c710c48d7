// The table of the data browser: a List with the columns of a view, check boxes and sums.
import { List } from "../ui/table.js";
import { param, update } from "../url.js";
import { addressOf, Cells } from "./cells.js";
import { directionOf, nextOrder } from "./filter.js";
import { fits, leaveRoomFor, neededWidth, scrollTogether, setWidths, widthOf } from "./sideways.js";
import { Sums } from "./sums.js";

/** @typedef {import("./columns.js").DataColumn} DataColumn */

/**
 * @typedef {object} Parts
 * @property {import("./rows.js").Rows} rows
 * @property {import("./counts.js").Counter} counter
 * @property {import("./selection.js").Selection | undefined} selection
 * @property {(condition: string) => void} narrow adds a condition to the filter
 * @property {Pick<import("../ui/table.js").Source<StoredObject>, "load" | "empty" | "place">} source
 */

/**
 * Returns why the API cannot sort by a column; undefined if it can.
 * @param {DataColumn} column
 * @param {import("./columns.js").Shape} shape
 */
function whyUnsorted(column, shape) {
  const { field, target } = column;
  if (field.kind === "list" || field.kind === "object") return "Lists and maps do not sort";
  if (target && field.kind === "reference") return "This column does not sort, since its values are IDs";
  return shape.orderedPath(column) ? undefined : "This column does not sort, since the objects have no title";
}

export class Grid {
  /** @type {DataColumn[]} Those that are drawn. */
  #columns = [];
  /** @type {number[]} */
  #widths = [];

  /**
   * @param {View} screen
   * @param {Parts} parts
   */
  constructor({ signal, requests }, { rows, counter, selection, narrow, source }) {
    this.rows = rows;
    this.selection = selection;
    this.cells = new Cells(rows, narrow);
    this.sums = new Sums(counter, signal, () => this.#fit());
    /** @type {List<StoredObject>} */
    this.list = new List(signal, { ...source, tall: true, columns: (items) => this.#arrange(items), shown: () => this.#follow() },
      { label: "Objects", link: (o) => addressOf(o, rows.view), key: (o) => o.id, columns: [] });
    this.list.classList.add("data");
    this.list.table.append(this.sums.element);
    selection?.attach(this.list);
    scrollTogether(this.list.table);
    leaveRoomFor(document.querySelector(".bands"), this.list, "--bands", signal);
    leaveRoomFor(requests.element, this.list, "--requests", signal);
  }

  /**
   * @param {StoredObject[]} items
   * @returns {Column<StoredObject>[]}
   */
  #arrange(items) {
    const { cells, selection, rows } = this;
    const measured = [...rows.shape.samples.slice(0, 50), ...items.slice(0, 50)];
    selection?.forgetOrder();
    this.#columns = rows.columns;
    this.#widths = rows.columns.map((column) => neededWidth(column, column.refers ? items : measured, cells));
    this.sums.show(rows.columns, rows.view.query, items);
    const [first, ...others] = rows.columns;
    return [
      {
        title: first.label,
        sort: this.#sort(first),
        hint: whyUnsorted(first, rows.shape),
        wrap: !!param("search"),
        leadTitle: () => selection?.boxForShown(),
        lead: (o) => selection?.box(o, cells.text(first, o) || o.id),
        cell: (o) => cells.first(first, o),
        trail: (o) => cells.firstFunnel(first, o),
      },
      ...others.map((column, i) => ({
        title: column.label,
        sort: this.#sort(column),
        hint: whyUnsorted(column, rows.shape),
        fits: (/** @type {StoredObject} */ o) => fits(column, o, cells, this.#widths[i + 1]),
        numeric: column.field.kind === "number" && !items.some((o) => rows.keys.target(column, o)),
        cell: (/** @type {StoredObject} */ o) => cells.cell(column, o),
      })),
    ];
  }

  /**
   * Returns how a column sorts.
   * @param {DataColumn} column
   * @returns {Column<StoredObject>["sort"]}
   */
  #sort(column) {
    const { shape } = this.rows;
    if (whyUnsorted(column, shape)) return undefined;

    const path = shape.orderedPath(column);
    const isText = path.startsWith("data.") && /^(text|long)$/.test(shape.column(path).field.kind);
    const term = isText ? `lower(${path})` : path;
    const toggle = (/** @type {MouseEvent} */ event) => {
      update({ order: nextOrder(param("order"), term, event.shiftKey) });
      this.rows.arrange();
      this.list.reload();
    };
    return { order: directionOf(param("order"), path), toggle };
  }

  #follow() {
    this.#fit();
    this.selection?.follow();
  }

  /** Widens the columns of numbers, so that each shows all its digits. */
  #fit() {
    const { items, table } = this.list;
    for (const [i, column] of this.#columns.entries()) {
      if (column.field.kind !== "number") continue;
      const sum = Math.min(this.sums.of(column).length, 48) * widthOf("0") * 1.15 + 26; // it is bold
      this.#widths[i] = Math.ceil(Math.max(this.#widths[i], sum, neededWidth(column, items, this.cells)));
    }
    setWidths(table, this.#widths);
  }
}
