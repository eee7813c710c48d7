// The controls of generated forms.
import { isObject, parse } from "../api.js";
import { parseInput } from "../json.js";
import { directoryOf, principals, scopeOwners, Titles } from "../names.js";
import { me } from "../session.js";
import { mergePatch } from "./difference.js";
import { button, fill, h } from "./dom.js";
import { select } from "./form.js";
import { findObjects, findPrincipals, partial, picker } from "./picker.js";
import { number, prefixOf, sentence, shortID, words } from "./text.js";
import { instantOf, localTime, zoneName } from "./zone.js";

/** @typedef {import("../openapi.js").Field} Field */

/**
 * @typedef {object} Widget
 * @property {HTMLInputElement | HTMLTextAreaElement | HTMLSelectElement} input
 * @property {Child} [element] replaces the input in the form
 * @property {() => string} [text] replaces the value of the input
 * @property {(text: string) => void} [write]
 */

/** @param {Row} schema @param {string} text */
export const fitsID = (schema, text) => new RegExp(schema.pattern ?? "^[\\w.:@-]+$").test(text);

/** @param {string[]} prefixes */
const ofPrincipals = (prefixes) => prefixes.some((prefix) => /^(principal|usr|svc)$/.test(prefix));

/**
 * Returns the name of a record, if the principal can see it.
 * @param {string} id
 * @param {string[]} prefixes those of its field
 * @param {AbortSignal} signal
 */
export async function nameOfID(id, prefixes, signal) {
  const prefix = prefixOf(id);
  if (prefix === "obj") return (await new Titles().add([{ object_id: id }], { at: "", signal }))[0].title;
  const directory = directoryOf(prefix) ?? (ofPrincipals(prefixes) && /^[\w.:@-]+$/.test(id) && principals);
  const found = directory && (await directory.lookup(id));
  return found ? withOwner(id, directory.distinct(id, found.name)) : undefined;
}

/**
 * Adds the owner to the name of another principal's scope, since any principal can give its scope the name of yours.
 * @param {string} id
 * @param {string} name
 */
async function withOwner(id, name) {
  const owner = scopeOwners.get(id);
  return !owner || owner === me.id ? name : `${name}, of ${principals.distinct(owner, (await principals.lookup(owner))?.name ?? shortID(owner))}`;
}

/**
 * Returns a field that finds a record by its name, or takes its ID.
 * @param {string} label
 * @param {string[]} prefixes
 * @param {AbortSignal} signal
 * @param {typeof findObjects} [objects] finds the objects that it offers
 */
export function idWidget(label, prefixes, signal, objects = findObjects) {
  let chosen = { label: "", value: "" };
  /** @type {Parameters<typeof picker>[0]["suggest"]} */
  const suggest = async (text, s) => {
    if (prefixOf(text)) return [{ label: (await nameOfID(text, prefixes, s)) ?? text, hint: shortID(text), value: text }];
    const names = await directoryOf(prefixes[0])?.searchable();
    /** @type {import("./picker.js").Option[]} */
    const named = (names?.items ?? []).map(([value, label]) => ({ label, hint: shortID(value), value }));
    const found = ofPrincipals(prefixes) ? await findPrincipals(text, s) : prefixes[0] === "obj" ? await objects(text, s)
      : named.filter((option) => option.label.toLowerCase().includes(text.toLowerCase()));
    const fitting = found.filter(({ value }) => prefixes.some((prefix) => prefix === "principal" || value.startsWith(prefix + "_")));
    const options = await Promise.all(fitting.slice(0, 20).map(async (option) => ({ ...option, label: await withOwner(option.value, option.label) })));
    return names?.more || found.includes(partial) ? [...options, partial] : options;
  };
  const choose = (/** @type {string} */ value) => {
    chosen = { label: element.input.value, value };
    element.input.dispatchEvent(new Event("change", { bubbles: true }));
  };
  const element = picker({ label, placeholder: "A name or an ID", suggest, choose, signal, free: true });
  const text = () => (element.input.value === chosen.label ? chosen.value : element.input.value.trim());
  const write = async (/** @type {string} */ value) => {
    element.setLabel((chosen = { label: value, value }).label);
    const label = value && (await nameOfID(value, prefixes, signal).catch(() => "")); // the ID remains
    if (label && text() === value) element.setLabel((chosen = { label, value }).label);
  };
  return { input: element.input, element, text, write };
}

/**
 * Returns a password field. It keeps the line ends of a pasted or loaded text, which the field itself would drop.
 * @param {string} label
 * @returns {Widget}
 */
function secretWidget(label) {
  let whole = "";
  const input = h("input", { type: "password", autocomplete: label.startsWith("Current") ? "current-password" : "new-password", oninput: () => (whole = "") });
  const write = (/** @type {string} */ text) => {
    input.value = whole = text.replace(/^\ufeff/, "").replace(/^(.*)\r?\n$/, "$1");
    input.dispatchEvent(new Event("change", { bubbles: true }));
  };
  input.onpaste = (event) => {
    const text = event.clipboardData?.getData("text") ?? "";
    if (/[\r\n]/.test(text)) [event.preventDefault(), write(text)];
  };
  /** @type {HTMLInputElement} */
  const file = h("input", { type: "file", hidden: true, onchange: async () => {
    const text = (await file.files?.[0]?.slice(0, 2 ** 21).text()) ?? "";
    write(text.includes("\ufffd") ? "" : text);
    input.placeholder = text.includes("\ufffd") ? "The file is not UTF-8 text; encode it as base64" : "";
  } });
  const fromFile = !/password|code/i.test(label) && [button("From a file", () => file.click(), { "aria-label": `Read ${label} from a file` }), file];
  return { input, element: h("div", { class: "row" }, input, fromFile), text: () => whole || input.value, write };
}

const roles = ["viewer", "member", "editor", "admin", "owner", "guest"];

/** @param {Row} schema */
const typeOf = (schema) => [schema.type].flat()[0];

/**
 * Returns the form of a field, which selects its control and how its text is read.
 * @param {Field} field
 */
function formOf({ schema }) {
  if (schema.contentMediaType) return schema.contentMediaType.endsWith("json") ? "object" : "file";
  if (schema.format === "date-time") return "time";
  return typeOf(schema) === "array" && schema.items.type === "string" ? "list" : typeOf(schema) ?? "json";
}

/**
 * @param {Field} field
 * @param {string} label
 * @param {AbortSignal} signal
 * @returns {Widget}
 */
function widgetOf(field, label, signal) {
  const [{ name, schema, description, example }, form] = [field, formOf(field)];
  const choices = form === "boolean" ? { true: "Yes", false: "No" }
    : Object.fromEntries((schema.enum ?? (/role$/.test(name) && /viewer/.test(description) ? roles : [])).map((/** @type {string} */ value) => [value, value]));
  if (schema.writeOnly && !schema["x-personal"]) return secretWidget(label);
  if (form === "string" && schema["x-prefixes"]) return idWidget(label, schema["x-prefixes"], signal);
  if (form === "file") return { input: h("input", { type: "file" }) };
  if (form === "time") return { input: h("input", { type: "datetime-local", step: 1, max: "9999-12-31T23:59:59" }) };
  if (form !== "list" && Object.keys(choices).length > 0) {
    const input = select({ "": field.required ? "Select" : "Default", ...choices }, "", () => {});
    return { input, write: (text) => [[...input.options].some((o) => o.value === text) || input.add(new Option(text)), (input.value = text)] };
  }
  const long = !/^(string|integer)$/.test(form) || /^(description|body|text|html|comment)$/.test(name);
  const placeholder = example === undefined || example === "" ? undefined : textOf(field, example, 0);
  return { input: h(long ? "textarea" : "input", { placeholder, class: !/^(string|integer|list)$/.test(form) && "json", spellcheck: "false", autocomplete: "off" }) };
}

/**
 * @param {Field} field
 * @param {unknown} value
 * @returns {string}
 */
function textOf(field, value, indent = 2) {
  const form = formOf(field);
  if (value === undefined || (value === null && form !== "json")) return "";
  if (form === "time") return localTime(String(value));
  if (form === "list" && Array.isArray(value) && value.every((item) => /^[^\s,[]+$/.test(item))) return value.join(", ");
  return typeof value === "string" && form !== "json" ? value : JSON.stringify(value, null, indent);
}

/**
 * Returns the value that a text stands for, or throws the reason why it is invalid.
 * @param {Field} field
 * @param {string} text
 * @param {unknown} written the value that the control was filled with
 */
function valueOf(field, text, written) {
  const [{ schema }, form, trimmed] = [field, formOf(field), text.trim()];
  if (trimmed === "null" && field.required && [schema.type].flat().includes("null")) return null;
  if (form === "boolean") return text === "true";
  if (form === "time") return instantOf(text, String(written ?? ""));
  if (form === "list" && !trimmed.startsWith("[")) return trimmed.split(/\s*[,\n]\s*/).filter(Boolean);
  if (form === "integer") {
    if (!/^[-+]?\d+$/.test(trimmed)) throw new Error("must be a whole number, without separators");
    if (BigInt(trimmed) < schema.minimum || BigInt(trimmed) > schema.maximum) throw new Error("must be " + limitsOf(schema));
    return parse(String(BigInt(trimmed)));
  }
  if (form === "string") {
    if (schema["x-prefixes"] && !fitsID(schema, text)) throw new Error("is not an ID of this kind; select one of the suggestions, or paste the ID");
    if ([...text].length > schema.maxLength) throw new Error("must have " + limitsOf(schema));
    if (field.inPath && /^\.\.?$/.test(text)) throw new Error("must not be . or ..");
    return text;
  }
  const value = parseInput(text, { secret: schema.writeOnly });
  if (form === "object" ? !isObject(value) : form !== "json" && !Array.isArray(value)) throw new Error(form === "object" ? "must be a JSON object, in { }" : "must be a JSON list, in [ ]");
  return value;
}

/** @param {Row} schema */
function limitsOf({ minimum, maximum, maxLength, maxItems }) {
  if (maxLength || maxItems) return `at most ${number(maxLength ?? maxItems)} ${maxLength ? "characters" : "items"}`;
  return maximum ? `${number(minimum ?? 0)} to ${number(maximum)}` : minimum === undefined ? "" : `at least ${number(minimum)}`;
}

/** @type {Record<string, string>} */
const hints = { time: zoneName(), list: "separated by commas", object: "JSON", array: "JSON", json: "JSON", integer: "number" };

/** @type {Record<string, string>} The labels of members named id, by their prefix. */
const targets = { scp: "Scope", org: "Organization", obj: "Object", principal: "Principal", usr: "User", tgt: "Target", lst: "Listing", sref: "Reference" };

/**
 * @param {Field} field
 * @param {string} noun
 */
export const labelOf = ({ name, schema, inPath }, noun) => (name === "id" && inPath ? targets[schema["x-prefixes"]?.[0]] ?? words(noun) : words(name.replace(/_at$/, " at")));

/** @typedef {{detail: string, names?: string[]}} Mistake names lead to a part of the value */

/**
 * What a form needs of the control of a member.
 * @typedef {object} Control
 * @property {Field} field
 * @property {HTMLElement} element
 * @property {HTMLElement} input it gets the focus after a mistake
 * @property {() => string} text changes with the value
 * @property {string} initial the text of the current value of the record
 * @property {(value: unknown) => unknown} write
 * @property {() => any} read returns undefined if the control is empty. It throws the reason why the value is invalid, or Mistakes
 * @property {(value: any, old: any) => unknown} change returns the member of a PATCH that changes a value; undefined clears it
 * @property {(mistakes: Mistake[]) => void} fail
 * @property {(input: Input, org: string, record?: Row) => Promise<void>} [follow] adapts it to the other members and to the record
 */

/** The mistakes in the parts of a value. */
export class Mistakes extends Error {
  /** @param {Mistake[]} list */
  constructor(list) {
    super(list.map(describeMistake).join("; "));
    this.list = list;
  }
}

/**
 * Returns the mistakes that an error of a control stands for.
 * @param {unknown} error
 * @returns {Mistake[]}
 */
export const mistakesOf = (error) => (error instanceof Mistakes ? error.list : [{ detail: /** @type {Error} */ (error).message }]);

/** @param {Mistake} mistake */
export const describeMistake = ({ detail, names = [] }) => (names.length > 0 ? `at /${names.join("/")}: ${detail}` : detail);

let controls = 0;

/**
 * Returns the control of a field, with its label, description and place for errors.
 * @param {Field} field
 * @param {string} label
 * @param {AbortSignal} signal
 * @returns {Control}
 */
export function control(field, label, signal) {
  const [id, form] = [`field-${++controls}`, formOf(field)];
  const { input, element = input, text = () => input.value, write = (value) => (input.value = value) } = widgetOf(field, label, signal);
  Object.assign(input, { id, ariaRequired: String(field.required) });
  input.setAttribute("aria-describedby", `${id}-error ${id}-help`);
  const error = h("p", { id: `${id}-error`, class: "message" });
  const { items, ...schema } = field.schema;
  const shape = items?.properties ?? schema.properties;
  const help = [field.description && sentence(field.description), shape && sentence("fields: " + Object.keys(shape).join(", ")), schema.enum && form === "list" && sentence(schema.enum.join(", "))];
  /** @type {unknown} */
  let written;
  return {
    field, input, text,
    element: h("div", { class: "field", "data-member": field.name },
      h("div", { class: "row" }, h("label", { for: id }, label), h("small", {}, [hints[form], schema.minimum === 0 && !schema.maximum ? "" : limitsOf(schema)].filter(Boolean).join(", "))),
      element, error, h("p", { id: `${id}-help`, class: "note" }, help.filter(Boolean).join(" "))),
    initial: "",
    write(value) {
      written = value;
      if (form !== "file") write(textOf(field, value));
    },
    read() {
      if (form === "file") return /** @type {HTMLInputElement} */ (input).files?.[0];
      if (input.validity.badInput) throw new Error("needs a whole date and time");
      return (field.schema.writeOnly ? text() : text().trim()) === "" ? undefined : valueOf(field, text(), written);
    },
    change(value, old) {
      if (form === "object" && /null (deletes|removes)/.test(field.description)) return mergePatch(old ?? {}, value ?? {}) ?? value;
      const cleared = schema["x-clearable"] ? null : /** @type {Row} */ ({ string: "", list: [], array: [], object: {} })[form];
      if ((value ?? cleared) === undefined) throw new Error("cannot be empty");
      return value ?? cleared;
    },
    fail(mistakes) {
      fill(error, mistakes.map((mistake) => h("span", {}, sentence(describeMistake(mistake).replace(/^(?=and |or )/, label + " ")))));
      input.setAttribute("aria-invalid", String(mistakes.length > 0));
    },
  };
}
