// Shows the values of objects by their kinds, with the buttons that filter by them.
import { isObject } from "../api.js";
import { namesOf } from "../labels.js";
import { principals, titleOf } from "../names.js";
import { button, h } from "../ui/dom.js";
import { ago, clock, day, shortID, status, timeText } from "../ui/text.js";
import { isInstant } from "../ui/zone.js";
import { href } from "../url.js";
import { isReference, titleKey, valueOf } from "./columns.js";
import { hiddenNames, kindOf, literalOf } from "./fields.js";

/** @typedef {import("./columns.js").DataColumn} DataColumn */

/** The characters of a text and the items of a list that a cell shows. */
const [maxText, maxItems] = [200, 8];

/** The number of colors for the values of a category. */
const hues = 6;

/**
 * Returns a text in which ranges of code points are marked.
 * @param {string} text
 * @param {number[][]} ranges in order
 */
export function marked(text, ranges) {
  const characters = [...text];
  const part = (/** @type {number} */ from, /** @type {number | undefined} */ to) => characters.slice(from, to).join("");
  const parts = ranges.map(([from, to], i) => [part(ranges[i - 1]?.[1] ?? 0, from), h("mark", {}, part(from, to) || " ")]);
  return h("bdi", {}, parts, part(ranges.at(-1)?.[1] ?? 0, undefined));
}

/**
 * Returns a value in one line. A number keeps all its digits.
 * @param {unknown} value
 * @returns {string}
 */
export function textOf(value) {
  if (value === undefined || value === null) return "";
  if (typeof value === "boolean") return value ? "yes" : "no";
  if (kindOf(value) === "number") return JSON.stringify(value);
  if (isInstant(value)) return `${day(String(value))}, ${clock(String(value)).slice(0, 5)}`;
  const text = typeof value === "string" ? value : JSON.stringify(value);
  return text.length > maxText ? text.slice(0, maxText) + "…" : text;
}

/**
 * Returns the address of an object. That of an outside object in a branch names the branch, so that its screen writes drafts.
 * @param {StoredObject} o
 * @param {import("./view.js").DataView} view
 */
export const addressOf = (o, { branch, environment_id: id, all_data: all }) =>
  href("objects", o.id, { environment_id: branch && o.environment_id !== id ? id : "", owner: all ? "all" : "" });

/**
 * Reports whether a redaction rule hides the value at a path, or a part of it.
 * @param {StoredObject} o
 * @param {string} path
 */
export function isHidden(o, path) {
  if (!o.redacted || !path.startsWith("data.")) return false;
  const names = namesOf(path);
  return hiddenNames(o.redacted).some((hidden) => hidden.every((name, i) => i >= names.length || name === names[i]));
}

/** @param {DataColumn} column */
export const isPrincipal = (column) => /^(owner_id|created_by)$/.test(column.target || column.path);

/**
 * Reports whether a column has the times at which its rows were created or changed.
 * @param {DataColumn} column
 */
export const isOwnTime = (column) => /^(cre|upd)ated_at$/.test(column.key);

/**
 * Returns the class of the pill for a value of a category.
 * @param {DataColumn} column
 * @param {unknown} value
 */
export function pillClass(column, value) {
  const index = column.categories?.indexOf(literalOf(value)) ?? -1;
  return index < 0 ? "pill" : `pill hue-${index % hues}`;
}

export class Cells {
  /**
   * @param {import("./rows.js").Rows} rows
   * @param {(condition: string) => void} narrow adds a condition to the filter
   */
  constructor(rows, narrow) {
    this.rows = rows;
    this.narrow = narrow;
  }

  /**
   * Returns the objects from which a column takes the values of a row: the row itself, or its readable targets.
   * @param {DataColumn} column
   * @param {StoredObject} row
   */
  #sources(column, row) {
    const targets = (/** @type {StoredObject} */ from, /** @type {string} */ path) =>
      [valueOf(from, path)].flat().flatMap((id) => this.rows.target(row, id, from) ?? []);
    const follow = (/** @type {StoredObject[]} */ objects, /** @type {string} */ path) =>
      [...new Set(objects.flatMap((o) => targets(o, path)))];

    return column.references.reduce(follow, [row]);
  }

  /**
   * Returns the object that a value of a cell refers to, if the page includes it.
   * @param {DataColumn} column
   * @param {StoredObject} row
   * @param {unknown} value
   */
  #target(column, row, value) {
    if (!isReference(value)) return undefined;
    const path = column.target || column.path;
    const from = this.#sources(column, row).find((o) => [valueOf(o, path)].flat().includes(value));
    return from && this.rows.target(row, value, from);
  }

  /**
   * @param {DataColumn} column
   * @param {StoredObject} row
   * @returns {unknown[]} the items of a list, or else the only value
   */
  values(column, row) {
    if (column.key === titleKey) return [titleOf(row)];
    return this.#sources(column, row).flatMap((o) => valueOf(o, column.target || column.path) ?? []);
  }

  /**
   * Returns the content of a cell as text.
   * @param {DataColumn} column
   * @param {StoredObject} row
   */
  text(column, row) {
    const keyed = this.rows.keys.target(column, row);
    if (keyed) return `${titleOf(keyed)} ${textOf(valueOf(row, column.path))}`;
    return this.values(column, row).slice(0, maxItems).map((value) => this.#name(column, row, value)).join(", ");
  }

  /**
   * @param {DataColumn} column
   * @param {StoredObject} row
   * @param {unknown} value
   */
  #name(column, row, value) {
    const target = this.#target(column, row, value);
    if (target) return titleOf(target);
    return isReference(value) ? shortID(String(value)) : textOf(value);
  }

  /**
   * @param {DataColumn} column
   * @param {StoredObject} row
   */
  #isHidden(column, row) {
    return isHidden(row, column.path) || (!!column.target && this.#sources(column, row).some((o) => isHidden(o, column.target)));
  }

  /**
   * Returns the content of the link that opens a row.
   * @param {DataColumn} column
   * @param {StoredObject} row
   */
  first(column, row) {
    const { match } = row;
    const text = this.text(column, row) || shortID(row.id);
    const isMatch = match?.snippet === text;
    const [value] = this.values(column, row);
    const isNew = this.rows.view.branch && row.environment_id === this.rows.view.environment_id;
    const isSpecial = isInstant(value) || (isPrincipal(column) && value);
    return [
      row.lifecycle !== "active" && [status(row.lifecycle), " "],
      (row.draft || isNew) && h("span", { class: "tag proposed" }, row.draft ? "draft" : "new"),
      isSpecial ? this.#value(column, row, value) : marked(text, isMatch ? match.ranges : []),
      this.#isHidden(column, row) && hiddenMark(),
      match && !isMatch && h("small", {}, h("bdi", {}, match.path.replace("data.", "")), ": ", marked(match.snippet, match.ranges)),
    ];
  }

  /**
   * Returns the button that filters by the value in the first column. It must be outside of the link.
   * @param {DataColumn} column
   * @param {StoredObject} row
   */
  firstFunnel(column, row) {
    const values = this.values(column, row);
    const isSingle = values.length <= 1 && column.field.kind !== "list";
    return isSingle && !this.#isHidden(column, row) && this.#funnel(column, row, values[0]);
  }

  /**
   * Returns the content of any other cell.
   * @param {DataColumn} column
   * @param {StoredObject} row
   * @returns {Child}
   */
  cell(column, row) {
    if (this.#isHidden(column, row)) return [h("bdi", { class: "secondary" }, this.text(column, row)), hiddenMark()];
    const values = this.values(column, row);
    const keyed = this.rows.keys.target(column, row);
    if (keyed) return [this.#link(keyed), " ", h("bdi", { class: "secondary" }, textOf(values[0])), this.#funnel(column, row, values[0])];
    const isList = values.length > 1 || column.field.kind === "list";
    const isPill = (/** @type {unknown} */ value) => (isList || column.categories || typeof value === "boolean") && isWord(value);
    const shown = values.slice(0, maxItems).map((value, i) =>
      (isPill(value) ? this.#pill(column, value) : [i > 0 && ", ", this.#value(column, row, value)]));
    return [
      shown,
      values.length > maxItems && h("span", { class: "secondary" }, ` +${values.length - maxItems}`),
      values.length <= 1 && !isPill(values[0]) && this.#funnel(column, row, values[0]),
    ];
  }

  /**
   * @param {DataColumn} column
   * @param {StoredObject} row
   * @param {unknown} value
   */
  #value(column, row, value) {
    if (isPrincipal(column)) return principals.text(String(value));
    if (isInstant(value)) return isOwnTime(column) ? ago(String(value)) : timeText(String(value), textOf(value));
    const target = this.#target(column, row, value);
    if (target) return this.#link(target);
    if (isReference(value)) return h("code", { title: String(value) }, shortID(String(value)));
    return h(isObject(value) || Array.isArray(value) ? "code" : "bdi", {}, textOf(value));
  }

  /** @param {StoredObject} target */
  #link(target) {
    return h("a", { href: addressOf(target, this.rows.view) }, h("bdi", {}, titleOf(target)));
  }

  /**
   * @param {DataColumn} column
   * @param {unknown} value
   */
  #pill(column, value) {
    const [text, style] = [h("bdi", {}, textOf(value)), pillClass(column, value)];
    if (!canFilter(column, value)) return h("span", { class: style }, text);
    const title = `Show only ${column.label}: ${textOf(value)}`;
    return button(text, (event) => this.#apply(column, value, event), { class: style, title });
  }

  /**
   * @param {DataColumn} column
   * @param {StoredObject} row
   * @param {unknown} value
   */
  #funnel(column, row, value) {
    const shown = isInstant(value) ? day(String(value)) : this.#name(column, row, value) || "empty";
    const label = `Show only this ${isPrincipal(column) ? column.label : `${column.label}: ${shown}`}`;
    const attributes = { class: "funnel", "aria-label": label, title: label };
    return canFilter(column, value) && button("", (event) => this.#apply(column, value, event), attributes);
  }

  /**
   * Adds the condition for the rows with a value.
   * @param {DataColumn} column
   * @param {unknown} value
   * @param {MouseEvent} event with Alt, it excludes the value
   */
  async #apply(column, value, event) {
    const condition = (await import("./conditions.js")).having(column.key, value);
    this.narrow(event.altKey ? `NOT ${condition}` : condition);
  }
}

/**
 * Reports whether a condition can select the rows with a value.
 * @param {DataColumn} column
 * @param {unknown} value
 */
function canFilter(column, value) {
  const isLong = typeof value === "string" && value.length > maxText;
  return column.key !== titleKey && !isObject(value) && !Array.isArray(value) && !isLong;
}

/** @param {unknown} value */
const isWord = (value) => value !== "" && /^(text|number|boolean|date)$/.test(kindOf(value));

const hiddenMark = () => h("span", { class: "tag", title: "A redaction rule hides this value, or a part of it, from you" }, "hidden");
