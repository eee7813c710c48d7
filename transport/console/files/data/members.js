// The inputs for objects and lists, which consist of further inputs.
import { isObject } from "../api.js";
import { button, fill, h } from "../ui/dom.js";
import { describeMistake, Mistakes, mistakesOf } from "../ui/inputs.js";
import { sentence } from "../ui/text.js";
import { zoneName } from "../ui/zone.js";
import { fieldOfValue, hiddenNames, valueAt } from "./fields.js";
import { jsonWidget, kindFor, singleWidget } from "./widgets.js";

/** @typedef {import("./fields.js").DataField} DataField */
/** @typedef {import("./widgets.js").Widget} Widget */
/** @typedef {import("./widgets.js").Surroundings} Surroundings */

/** Larger and deeper values are typed as JSON. */
const [maxMembers, maxItems, maxDepth] = [100, 30, 3];

/** @param {Element} element has changed without an input */
const notify = (element) => element.dispatchEvent(new Event("change", { bubbles: true }));

/** @param {Element} element */
export const focusIn = (element) =>
  /** @type {HTMLElement | null} */ (element.querySelector("input, select:not(.without), textarea") ?? element.querySelector("button"))?.focus();

/**
 * Reports whether a value leaves its input empty.
 * @param {unknown} value
 */
const isBlank = (value) => value === undefined || value === null || value === "" ||
  ((Array.isArray(value) || isObject(value)) && Object.keys(value).length === 0);

/**
 * Reads the parts of a value, and throws all their mistakes together.
 * @param {[string, {read: () => unknown}][]} parts by name
 */
function readAll(parts) {
  /** @type {import("../ui/inputs.js").Mistake[]} */
  const mistakes = [];
  const values = parts.map(([name, part]) => {
    try {
      return part.read();
    } catch (error) {
      mistakes.push(...mistakesOf(error).map(({ detail, names = [] }) => ({ detail, names: [name, ...names] })));
      return undefined;
    }
  });
  if (mistakes.length > 0) throw new Mistakes(mistakes);
  return values;
}

/**
 * Returns the input for any value. It reads undefined if it is empty, and the value itself while it is unchanged.
 * @param {DataField} field
 * @param {any} value
 * @param {Surroundings} surroundings
 * @param {number} [depth] the number of lists and objects around it
 * @returns {Widget}
 */
export function valueWidget(field, value, surroundings, depth = 0) {
  const shown = isBlank(value) ? undefined : value;
  const usual = nestedWidget(field, shown, surroundings, depth) ?? singleWidget(field, shown, surroundings);
  const widget = shown !== undefined && usual.text() === "" ? jsonWidget(shown) : usual; // the browser has refused the value
  const first = widget.text();
  const read = () => {
    if (widget.text() === "") return undefined;
    return widget.text() === first ? shown : widget.read();
  };
  return { ...widget, read };
}

/**
 * Returns the inputs for the parts of a list or an object; undefined if the value is neither, or if only JSON can show it.
 * @param {DataField} field
 * @param {any} value
 * @param {Surroundings} surroundings
 * @param {number} depth
 */
function nestedWidget(field, value, surroundings, depth) {
  const kind = kindFor(field, value);
  if (depth >= maxDepth) return undefined;
  if (kind === "list") {
    const items = value ?? [];
    return items.length <= maxItems && !items.some(isBlank) ? listWidget(field, items, surroundings, depth + 1) : undefined;
  }
  // A schema can nest objects without end, so those without a value get their fields only near the top.
  if (kind !== "object" || (value === undefined && depth > 1)) return undefined;
  const fields = field.fields();
  return fields.length <= maxMembers ? membersWidget(fields, value ?? {}, field.names, surroundings, depth + 1) : undefined;
}

/**
 * Returns the place for the mistakes of a widget.
 * @param {() => Widget} widget
 */
function messageFor(widget) {
  const element = h("p", { class: "message" });
  /** @type {(names: string[], detail: string) => true} */
  const fail = (names, detail) => {
    if (names.length > 0 && widget().fail?.(names, detail)) return true;
    element.append(h("span", {}, sentence(describeMistake({ names, detail }))));
    (widget().input ?? widget().element).setAttribute("aria-invalid", "true");
    return true;
  };
  return { element, fail };
}

/**
 * @param {DataField} field
 * @param {unknown[]} values
 * @param {Surroundings} surroundings
 * @param {number} depth
 * @returns {Widget}
 */
function listWidget(field, values, surroundings, depth) {
  const itemField = { ...field.item(), label: field.label };
  /** @type {(Widget & {fail: ReturnType<typeof messageFor>["fail"]})[]} */
  let items = [];
  const rows = h("div", { class: "members" });
  /** @param {unknown} value */
  const add = (value) => {
    const widget = valueWidget(itemField, value, surroundings, depth);
    const message = messageFor(() => widget);
    const item = { ...widget, fail: message.fail };
    const remove = () => {
      items = items.filter((other) => other !== item);
      row.remove();
      adder.focus();
      notify(rows);
    };
    widget.input?.setAttribute("aria-label", `Item of ${field.label}`);
    /** @type {HTMLElement} */
    const row = h("div", { class: "field" },
      h("div", { class: "item" }, widget.element, button("✕", remove, { class: "icon", "aria-label": `Remove the item of ${field.label}` })),
      message.element);
    items.push(item);
    return rows.appendChild(row);
  };
  const adder = button("Add item", () => focusIn(add(undefined)), { class: "link", "aria-label": `Add an item to ${field.label}` });
  values.forEach(add);
  const filled = () => items.filter((item) => item.text() !== "");
  return {
    element: h("div", { class: "members", role: "group", "aria-label": field.label }, rows, adder),
    text: () => filled().map((item) => JSON.stringify(item.text())).join(),
    read: () => readAll(filled().map((item, i) => [String(i), item])),
    fail: ([index, ...rest], detail) => filled()[Number(index)]?.fail(rest, detail) ?? false,
  };
}

/** @type {Record<string, {label: string, value: unknown}>} The empty values by kind. */
const emptyValues = {
  text: { label: "empty text", value: "" },
  long: { label: "empty text", value: "" },
  list: { label: "empty list", value: [] },
  object: { label: "empty object", value: {} },
};

/**
 * Returns the choice of what an empty input stands for: no member, an empty value, or null.
 * @param {DataField} field
 * @param {unknown} value
 */
function blankChoice(field, value) {
  const isEmpty = isBlank(value) && value !== undefined && value !== null;
  const empty = emptyValues[isEmpty ? fieldOfValue([], value).kind : field.kind];
  const takesNull = value === null || field.nullable || !(field.keywords.type || field.choices);
  const element = h("select", { class: "without", "aria-label": `Without a value, ${field.label} is` },
    h("option", { value: "absent" }, "not set"),
    empty && h("option", { value: "empty" }, empty.label),
    takesNull && h("option", { value: "null" }, "null"));
  if (value === null) element.value = "null";
  else if (value !== undefined && empty) element.value = "empty";
  else if (value !== undefined && field.nullable) element.value = "null";
  return { element, read: () => ({ absent: undefined, empty: empty?.value, null: null })[element.value] };
}

/**
 * Reports whether a rule hides a field, or a part of its list, which can only be replaced as a whole.
 * @param {DataField} field
 * @param {string[]} [hidden]
 */
const isHidden = ({ names, kind }, hidden = []) => hiddenNames(hidden).some((parts) => {
  const covers = parts.length === names.length || (parts.length > names.length && kind === "list");
  return covers && names.every((name, i) => name === parts[i]);
});

let members = 0;

/**
 * Returns the label, the input and the mistakes of one member.
 * @param {DataField} field
 * @param {unknown} value
 * @param {Surroundings} surroundings
 * @param {number} depth
 */
function memberRow(field, value, surroundings, depth) {
  const id = `member-${++members}`;
  const locked = isHidden(field, surroundings.hidden);
  let widget = locked ? lockedWidget(value) : valueWidget(field, value, surroundings, depth);
  const blank = blankChoice(field, value);
  const message = messageFor(() => widget);
  message.element.id = `${id}-error`;
  const hint = h("small");
  const show = () => {
    blank.element.hidden = locked || widget.text() !== "";
    remover.hidden = locked || widget.text() === "";
  };
  const attach = () => {
    if (!widget.input) return;
    Object.assign(widget.input, { id, ariaRequired: String(field.required) });
    widget.input.setAttribute("aria-describedby", `${id}-error ${id}-help`);
    const format = widget.input.matches(".json") ? "JSON" : field.kind === "time" && zoneName();
    fill(hint, locked ? "hidden from you by a rule" : [field.required && "required", format].filter(Boolean).join(", "));
  };
  const remove = () => {
    const old = widget.element;
    widget = valueWidget(field, undefined, surroundings, depth);
    old.replaceWith(widget.element);
    blank.element.value = "absent";
    attach();
    notify(element);
    focusIn(element);
  };
  const remover = button("✕", remove, { class: "icon", "aria-label": `Remove ${field.label}`, title: "Remove the value" });
  const { description } = field.keywords;
  /** @type {HTMLElement} */
  const element = h("div", { class: "field member", "data-path": field.path, oninput: show, onchange: show },
    h("div", { class: "row" }, h("label", { for: id, title: field.path }, h("bdi", {}, field.label)), hint),
    widget.element, h("div", { class: "corner" }, blank.element, remover), message.element,
    h("p", { id: `${id}-help`, class: "note" }, typeof description === "string" && description));
  attach();
  show();
  const read = () => {
    if (locked) return value;
    return widget.text() === "" ? blank.read() : widget.read();
  };
  /** Returns an empty text if the member is absent. */
  const text = () => {
    if (widget.text() !== "") return "=" + widget.text();
    return read() === undefined ? "" : blank.element.value;
  };
  return { element, read, text, fail: message.fail };
}

/**
 * @param {unknown} value as the rule shows it
 * @returns {Widget}
 */
function lockedWidget(value) {
  const widget = typeof value === "object" ? jsonWidget(value) : undefined;
  const input = widget?.input ?? h("input", { value: String(value ?? "") });
  input.setAttribute("disabled", "");
  return { element: input, input, text: () => "", read: () => value };
}

/** @type {Record<string, string>} */
const kindLabels = {
  text: "Text", long: "Long text", number: "Number", boolean: "Yes or no", date: "Date", time: "Date and time",
  reference: "Reference", list: "List", object: "Object", json: "JSON",
};

/**
 * Returns the button that asks for the name and the kind of another member.
 * @param {(name: string, kind: any) => string} add returns why it refuses the name
 */
function memberAdder(add) {
  // It belongs to no form, so that Enter submits none.
  const name = h("input", { "aria-label": "Name of the new field", placeholder: "Name", form: "none", spellcheck: "false", autocomplete: "off" });
  const kind = h("select", { "aria-label": "Kind of the new field" }, Object.entries(kindLabels).map(([value, label]) => h("option", { value }, label)));
  const message = h("p", { class: "message", role: "alert" });
  const toggle = (/** @type {boolean} */ open) => {
    inputs.hidden = !open;
    opener.hidden = open;
  };
  const confirm = () => {
    const refusal = name.value.trim() ? add(name.value.trim(), kind.value) : "Enter the name of the field.";
    fill(message, refusal);
    if (refusal) return;
    name.value = "";
    toggle(false);
  };
  /** @param {KeyboardEvent} event */
  const onkeydown = (event) => {
    if (event.key !== "Enter" || event.target !== name) return;
    event.preventDefault(); // the new input would get the key
    confirm();
  };
  const inputs = h("div", { class: "row", hidden: true, onkeydown }, name, kind, button("Add", confirm));
  const opener = button("Add field", () => {
    toggle(true);
    name.focus();
  }, { class: "link" });
  return h("div", { class: "field adder" }, opener, inputs, message);
}

/**
 * Returns the inputs for the members of an object. It reads them in the order of the value, whose other members stay.
 * @param {DataField[]} fields
 * @param {Row} value
 * @param {string[]} parent the members from the top of the data to the object
 * @param {Surroundings} surroundings
 * @param {number} [depth]
 * @returns {Widget}
 */
export function membersWidget(fields, value, parent, surroundings, depth = 0) {
  const rows = new Map(fields.map((field) => [field.name, memberRow(field, valueAt(value, [field.name]), surroundings, depth)]));
  const list = h("div", { class: "members" }, [...rows.values()].map((row) => row.element));
  const adder = memberAdder((name, kind) => {
    const old = rows.get(name);
    if (old && (old.text() !== "" || fields.some((field) => field.name === name && field.declared))) return "This field exists. Choose another name.";
    const row = memberRow({ ...fieldOfValue([...parent, name], undefined), kind }, undefined, surroundings, depth);
    old?.element.remove();
    rows.set(name, row);
    focusIn(list.appendChild(row.element));
    return "";
  });
  const read = () => {
    const values = readAll([...rows]);
    const all = new Map([...Object.entries(value), ...[...rows.keys()].map((name, i) => /** @type {const} */ ([name, values[i]]))]);
    return Object.fromEntries([...all].filter(([, member]) => member !== undefined));
  };
  return {
    element: h("div", { class: parent.length > 0 ? "members nested" : "members", role: "group", "aria-label": parent.at(-1) ?? "Fields" }, list, adder),
    text: () => [...rows].map(([name, row]) => [name, row.text()]).filter(([, text]) => text !== "").map((pair) => JSON.stringify(pair)).join(),
    read,
    fail: ([name, ...rest], detail) => rows.get(name)?.fail(rest, detail) ?? false,
  };
}
