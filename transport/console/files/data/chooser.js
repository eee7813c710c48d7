// The panel in which the user chooses the columns and their order.
import { announce, button, fill, h, icon, note } from "../ui/dom.js";
import { keysIn, localID, Shape, titleKey, valueOf } from "./columns.js";
import { contractsOf } from "./fields.js";
import { targetsOf } from "./groups.js";

/** The number of further columns that the panel lists at a time, and of targets from which it learns their fields. */
const [maxListed, maxTargets] = [60, 20];

/**
 * Returns the labels of the fields of the objects that a column refers to, by key.
 * @param {import("./columns.js").DataColumn} column
 * @param {Shape} shape
 * @param {import("./view.js").DataView} view
 * @param {AbortSignal} signal
 * @returns {Promise<[string, string][]>}
 */
async function targetColumns(column, shape, view, signal) {
  const ids = shape.samples.flatMap((o) => [valueOf(o, column.path)].flat().map((value) => localID(o, value)));
  const targets = await targetsOf(ids, maxTargets, view, signal);
  const type = column.field.references || targets[0]?.type || "";
  const inner = new Shape(await contractsOf(type, view.org || targets[0]?.org_id || "", signal), targets);
  const keys = inner.keys().filter((key) => key.startsWith("data."));
  return keys.map((key) => [`${column.path}->${key}`, `${column.label} › ${inner.column(key).label}`]);
}

/**
 * Returns the labels of all columns that the user can choose, by key.
 * @param {import("./rows.js").Rows} rows
 * @param {StoredObject[]} items
 * @param {AbortSignal} signal
 */
async function knownColumns({ shape: first, view, columns: shown }, items, signal) {
  const shape = new Shape(first.contracts, [...first.samples, ...items]);
  const own = [...shape.keys(), titleKey].map((key) => shape.column(key));
  const referring = own.filter((column) => column.refers).slice(0, 8);
  const targets = await Promise.all(referring.map((column) => targetColumns(column, shape, view, signal)));
  /** @type {(column: import("./columns.js").DataColumn) => [string, string][]} */
  const entries = (column) => [[column.key, column.label], ...(targets[referring.indexOf(column)] ?? [])];
  return new Map([...own.flatMap(entries), ...shown.flatMap(entries)]);
}

/**
 * Returns the content of the panel.
 * @param {import("./rows.js").Rows} rows
 * @param {StoredObject[]} items those that the table shows
 * @param {(keys: string[]) => void} choose gets no keys for the default
 * @param {AbortSignal} signal
 */
export async function chooser(rows, items, choose, signal) {
  const labels = await knownColumns(rows, items, signal);
  const keys = () => rows.columns.map((column) => column.key);
  const [shown, hidden] = [h("ol", { "aria-label": "Shown columns" }), h("ul", { "aria-label": "Further columns" })];
  const search = h("input", { type: "search", "aria-label": "Find a field", placeholder: "Find a field, or enter a path", oninput: () => draw() });
  let dragged = "";

  /** @param {string[]} next */
  const apply = (next) => {
    const focused = document.activeElement?.getAttribute("data-control");
    choose(next);
    draw();
    const controls = /** @type {HTMLElement[]} */ ([...shown.querySelectorAll("[data-control]"), ...hidden.querySelectorAll("[data-control]")]);
    controls.find((control) => control.dataset.control === focused)?.focus({ preventScroll: true });
  };
  /** @type {(key: string, index: number) => void} */
  const move = (key, index) => {
    const next = keys().filter((other) => other !== key);
    if (index < 0 || index > next.length) return;
    next.splice(index, 0, key);
    apply(next);
    announce(`Column ${index + 1} of ${next.length}`);
  };
  /** @type {(key: string, label: string) => HTMLElement} */
  const box = (key, label) => {
    const checked = keys().includes(key);
    const onchange = () => apply(checked ? keys().filter((other) => other !== key) : [...keys(), key]);
    const input = h("input", { type: "checkbox", checked, disabled: checked && keys().length === 1, "data-control": key, onchange });
    return h("label", { class: "check", title: key }, input, h("span", {}, h("bdi", {}, label)));
  };
  /** @type {(column: import("./columns.js").DataColumn, i: number) => HTMLElement} */
  const movable = ({ key, label }, i) => {
    /** @type {(word: string, path: string, to: number) => HTMLElement} */
    const arrow = (word, path, to) =>
      button(icon(path), () => move(key, to), { class: "icon", "aria-label": `Move ${label} ${word}`, "data-control": `${word} ${key}` });
    const ondragstart = () => {
      dragged = key;
    };
    const ondragover = (/** @type {DragEvent} */ event) => dragged && event.preventDefault();
    return h("li", { draggable: "true", ondragstart, ondragover, ondrop: () => move(dragged, i) },
      box(key, label), arrow("up", "M4 10l4-4 4 4", i - 1), arrow("down", "M4 6l4 4 4-4", i + 1));
  };
  const further = () => {
    const text = search.value.trim();
    const typed = keysIn(text).filter((key) => !labels.has(key)).map((key) => [key, key]);
    const matching = [...labels].filter((entry) => entry.some((part) => part.toLowerCase().includes(text.toLowerCase())));
    return [...matching, ...typed].filter(([key]) => !keys().includes(key));
  };
  const draw = () => {
    const found = further();
    dragged = "";
    fill(shown, rows.columns.map(movable));
    fill(hidden, found.slice(0, maxListed).map(([key, label]) => h("li", {}, box(key, label))),
      found.length > maxListed && h("li", {}, note("Enter a part of a name to find further fields.")),
      found.length === 0 && h("li", {}, note("No further field is known. Enter a path such as data.address.city.")));
  };
  draw();
  return [h("div", { class: "row" }, h("h3", {}, "Shown"), button("Reset", () => apply([]), { class: "link", "aria-label": "Reset the columns" })),
    shown, search, hidden];
}
