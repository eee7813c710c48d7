// The inputs for single values in the data of objects.
import { parse } from "../api.js";
import { parseInput } from "../json.js";
import { h } from "../ui/dom.js";
import { idWidget } from "../ui/inputs.js";
import { findObjects } from "../ui/picker.js";
import { prefixOf } from "../ui/text.js";
import { instantOf, localTime } from "../ui/zone.js";
import { kindOf } from "./fields.js";

/** @typedef {import("./fields.js").DataField} DataField */

/**
 * @typedef {object} Widget
 * @property {HTMLElement} element
 * @property {HTMLElement} [input] the element that a label names; absent if there are several
 * @property {() => string} text changes with the input, and is empty without any
 * @property {() => unknown} read throws the reason why the input is invalid. It requires some input
 * @property {(names: string[], detail: string) => boolean} [fail] shows a mistake at a part, and reports whether it has that part
 */

/**
 * @typedef {object} Surroundings
 * @property {AbortSignal} signal
 * @property {() => import("../api.js").Options} [options] for the calls that find the targets of references
 * @property {string[]} [hidden] the paths that redaction rules hide
 */

/**
 * @param {HTMLInputElement | HTMLTextAreaElement} input
 * @param {string} text
 * @param {(text: string) => unknown} read
 * @returns {Widget}
 */
function typed(input, text, read) {
  input.value = text;
  input.autocomplete = "off";
  return { element: input, input, text: () => input.value.trim(), read: () => read(input.value.trim()) };
}

/**
 * @param {DataField} field
 * @param {string} value
 * @returns {Widget}
 */
function textWidget(field, value = "") {
  const isLong = field.kind === "long" || /[\r\n]/.test(value);
  const input = h(isLong ? "textarea" : "input", { class: isLong && "long", autocomplete: "off", dir: "auto" });
  input.value = value;
  const lineEnd = value.includes("\r\n") && !/(?<!\r)\n/.test(value) ? "\r\n" : "\n"; // the browser knows only one
  return { element: input, input, text: () => input.value, read: () => input.value.replaceAll("\n", lineEnd) };
}

/**
 * Returns the number that a text stands for, with all its digits.
 * @param {string} text
 */
function numberOf(text) {
  const [, sign, whole, fraction, exponent = ""] = /^(?:\+|([-−]))?(\d*)(?:\.(\d*))?([eE][-+]?\d+)?$/.exec(text) ?? [];
  if (!whole && !fraction) throw new Error("must be a number such as 1200 or 0.75, with a decimal point and without separators");
  return parse(`${sign ? "-" : ""}${BigInt(whole)}${fraction ? "." + fraction : ""}${exponent}`);
}

/**
 * @param {unknown[]} choices
 * @param {unknown} value
 * @returns {Widget}
 */
function choiceWidget(choices, value) {
  const texts = [...new Set([...choices, value].filter((choice) => choice !== undefined).map((choice) => JSON.stringify(choice)))];
  const values = texts.map(parse);
  const isPlain = values.every((choice) => typeof choice === "string" && choice.trim() !== "");
  const labelOf = (/** @type {string} */ text) => ({ true: "Yes", false: "No" })[text] ?? text;
  const input = h("select", {}, h("option", { value: "" }, "Select"), texts.map((text, i) => {
    const name = isPlain ? values[i] : text;
    return h("option", { value: name, selected: text === JSON.stringify(value) }, isPlain ? name : labelOf(text));
  }));
  return { element: input, input, text: () => input.value, read: () => values[input.selectedIndex - 1] };
}

/**
 * @param {"date" | "time"} kind
 * @param {string} value
 * @returns {Widget}
 */
function calendarWidget(kind, value = "") {
  const isDate = kind === "date";
  const input = h("input", isDate ? { type: "date", max: "9999-12-31" } : { type: "datetime-local", step: 1, max: "9999-12-31T23:59:59" });
  input.value = isDate ? value : localTime(value);
  const read = () => {
    if (input.validity.badInput) throw new Error(isDate ? "needs a whole date" : "needs a whole date and time");
    return isDate ? input.value : instantOf(input.value, value);
  };
  return { element: input, input, text: () => (input.validity.badInput ? "incomplete" : input.value), read };
}

/**
 * @param {DataField} field
 * @param {string | undefined} value
 * @param {Surroundings} surroundings
 * @returns {Widget}
 */
function referenceWidget({ label, references: type }, value, { signal, options }) {
  /** @type {typeof findObjects} */
  const find = (text, s) => {
    const { org, headers } = options?.() ?? {};
    return findObjects(text, s, org, { type, headers });
  };
  const { element, input, text, write } = idWidget(label, ["obj"], signal, find);
  input.placeholder = type ? `Find ${type} by name or ID` : "Find an object by name or ID";
  write(value ?? "");
  const read = () => {
    if (prefixOf(text()) !== "obj") throw new Error("is not an object; select one of the suggestions, or paste the ID");
    return text();
  };
  return { element, input, text, read };
}

/**
 * @param {unknown} value
 * @returns {Widget}
 */
export const jsonWidget = (value) =>
  typed(h("textarea", { class: "json", spellcheck: "false" }), value === undefined ? "" : JSON.stringify(value, null, 2), parseInput);

/**
 * Returns the kind of the input for a value. A value that does not fit its field gets an input that can show it.
 * @param {DataField} field
 * @param {unknown} value
 * @returns {import("./fields.js").Kind}
 */
export function kindFor({ kind }, value) {
  const own = kindOf(value);
  if (value === undefined || kind === own || kind === "choice") return kind;
  if (typeof value !== "string" || !/^(text|long|date|time|reference)$/.test(kind)) return "json";
  return kind === "long" ? kind : "text";
}

/**
 * Returns the input for a single value. Lists and objects are typed as JSON.
 * @param {DataField} field
 * @param {any} value
 * @param {Surroundings} surroundings
 * @returns {Widget}
 */
export function singleWidget(field, value, surroundings) {
  const kind = kindFor(field, value);
  switch (kind) {
    case "text":
    case "long":
      return textWidget(field, value);
    case "number":
      return typed(h("input", { class: "figure", spellcheck: "false" }), JSON.stringify(value) ?? "", numberOf);
    case "boolean":
      return choiceWidget([true, false], value);
    case "choice":
      return choiceWidget(field.choices ?? [], value);
    case "date":
    case "time":
      return calendarWidget(kind, value);
    case "reference":
      return referenceWidget(field, value, surroundings);
    default:
      return jsonWidget(value);
  }
}
