// The widths of the columns, and the sideways scrolling of a table that is wider than its screen.
// The window scrolls the rows, so the head and the foot of the table stick to it. They and the body therefore scroll sideways separately.
import { isOwnTime, isPrincipal } from "./cells.js";
import { kindOf } from "./fields.js";

const ruler = /** @type {CanvasRenderingContext2D} */ (document.createElement("canvas").getContext("2d"));
ruler.font = "14px system-ui, sans-serif";

/**
 * Returns the width of a text in the font of the page, in pixels.
 * @param {string} text
 */
export const widthOf = (text) => Math.ceil(ruler.measureText(text).width);

/** Widths in pixels: of the padding of a cell, of the arrow in a title, of the check box, and of the padding of a pill. */
const [padding, arrow, checkBox, pill] = [26, 12, 28, 20];

/** The limits for the width of a column of texts, in pixels. Numbers are not cut before maxNumber. */
const [minText, maxText, maxNumber] = [48, 280, 480];

/** The characters of a text that are measured. */
const maxMeasured = 60;

/**
 * @param {import("./columns.js").DataColumn} column
 * @param {StoredObject} item
 * @param {import("./cells.js").Cells} cells
 */
function contentWidth(column, item, cells) {
  const hasPills = column.categories || /^(list|boolean)$/.test(column.field.kind);
  const extra = (hasPills ? pill * cells.values(column, item).length : 0) + (item.redacted ? 3 * pill : 0);
  return widthOf(cells.text(column, item).slice(0, maxMeasured)) + extra;
}

/**
 * Reports whether the content of a cell is certain to fit into a width.
 * @param {import("./columns.js").DataColumn} column
 * @param {StoredObject} item
 * @param {import("./cells.js").Cells} cells
 * @param {number} width
 */
export function fits(column, item, cells, width) {
  if (isOwnTime(column)) return true;
  const values = cells.values(column, item);
  const isMeasured = !isPrincipal(column) && !item.redacted && values.length <= 1 && !/^(object|list|json)$/.test(kindOf(values[0] ?? ""));
  return isMeasured && cells.text(column, item).length <= maxMeasured && contentWidth(column, item, cells) + padding <= width;
}

/**
 * Returns the width that the values of some rows need in a column.
 * @param {import("./columns.js").DataColumn} column
 * @param {StoredObject[]} items
 * @param {import("./cells.js").Cells} cells
 */
export function neededWidth(column, items, cells) {
  const title = Math.min(widthOf(column.label) + arrow, maxText);
  if (isPrincipal(column)) return Math.max(title, 112) + padding;
  if (isOwnTime(column)) return Math.max(title, widthOf("28 May 2027")) + padding;
  if (column.field.kind === "number") {
    const digits = Math.max(0, ...items.map((item) => cells.text(column, item).length));
    return Math.max(title, Math.min(digits * widthOf("0"), maxNumber)) + padding;
  }
  const widths = items.map((item) => contentWidth(column, item, cells));
  const choices = column.field.choices?.map((choice) => widthOf(String(choice)) + pill) ?? [];
  return Math.min(Math.max(title, minText, ...widths, ...choices), maxText) + padding;
}

/**
 * Gives the columns of a table their least widths. They share the rest in proportion.
 * @param {HTMLTableElement} table
 * @param {number[]} widths
 */
export function setWidths(table, widths) {
  const [first = 0, ...others] = widths;
  const least = `min(${first + checkBox}px, 55vw)`; // a narrow window also shows that there are further columns
  const tracks = [`minmax(${least}, ${first + checkBox}fr)`, ...others.map((width) => `minmax(${width}px, ${width}fr)`)].join(" ");
  if (table.style.getPropertyValue("--columns") === tracks) return;
  table.style.setProperty("--columns", tracks);
  table.style.setProperty("--width", `calc(${least} + ${others.reduce((sum, width) => sum + width, 0)}px)`);
  table.style.setProperty("--first", least);
}

/**
 * Keeps the head, the body and the foot of a table at the same position.
 * @param {HTMLTableElement} table
 */
export function scrollTogether(table) {
  let left = 0;
  table.addEventListener("scroll", (event) => {
    const { scrollLeft } = /** @type {Element} */ (event.target);
    if (scrollLeft === left) return; // the part has followed another one
    left = scrollLeft;
    for (const part of table.children) {
      if (part !== event.target) part.scrollLeft = left;
    }
    table.classList.toggle("shifted", left > 0);
  }, { capture: true, passive: true });
}

/**
 * Keeps the height of an element in a property of another one while the first sticks to the window.
 * @param {HTMLElement | null} element
 * @param {HTMLElement} target
 * @param {string} property
 * @param {AbortSignal} signal
 */
export function leaveRoomFor(element, target, property, signal) {
  if (!element) return;
  const observer = new ResizeObserver(() => {
    target.style.setProperty(property, `${getComputedStyle(element).position === "sticky" ? element.offsetHeight : 0}px`);
  });
  observer.observe(element);
  signal.addEventListener("abort", () => observer.disconnect());
}
