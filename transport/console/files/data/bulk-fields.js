// The fields of a change of many rows. Each one is kept, set or removed.
import { isObject } from "../api.js";
import { mergePatch } from "../ui/difference.js";
import { button, fill, h } from "../ui/dom.js";
import { select } from "../ui/form.js";
import { fieldInput } from "./editor.js";
import { fieldOfValue, pathOf, valueAt } from "./fields.js";

/** @typedef {import("./fields.js").DataField} DataField */
/** @typedef {import("./view.js").DataView} DataView */

/** @typedef {{names: string[], value: unknown}} FieldChange null removes the field */

/** The depth up to which the members of maps have rows of their own, and the number of members up to which they do. */
const [maxDepth, maxMembers] = [3, 30];

/**
 * Returns the row of a field. Using its input selects Set.
 * @param {DataField} field
 * @param {string} label
 * @param {ReturnType<typeof fieldInput>} [input] a map whose members have rows has none
 */
function fieldRow(field, label, input) {
  const modes = { keep: "Keep", ...(input && { set: "Set to" }), ...(!field.required && { remove: "Remove" }) };
  /** @param {string} value */
  const choose = (value) => {
    mode.value = value;
    element.dataset.mode = value;
  };
  /** @type {HTMLSelectElement} */
  const mode = select(modes, "keep", choose, { "aria-label": `What to do with ${label}` });
  /** @type {HTMLElement} */
  const element = h("div", { class: "bulk-field", "data-mode": "keep", "data-field": field.names.join(".") },
    h("bdi", {}, label), mode, h("div", { oninput: () => choose("set"), onchange: () => choose("set") }, input?.element));

  /** Returns the new value: null to remove the field, and undefined to keep it. */
  const read = () => {
    if (mode.value !== "set") return mode.value === "remove" ? null : undefined;
    const value = input?.read();
    if (value === undefined) throw new Error("enter a value, or select Keep or Remove");
    if (value === null || (isObject(value) && !mergePatch({}, value))) throw new Error("null cannot be set in many rows; remove the field instead");
    return value;
  };
  return { field, label, element, read };
}

export class FieldChanges {
  #list = h("div", { class: "bulk-fields" });
  #name = h("input", { "aria-label": "Name of another field", placeholder: "Another field", spellcheck: "false" });

  /**
   * @param {DataField[]} fields
   * @param {DataView} view
   * @param {AbortSignal} signal
   */
  constructor(fields, view, signal) {
    this.view = view;
    this.signal = signal;
    this.rows = fields.flatMap((field) => this.#rowsOf(field, field.label));
    fill(this.#list, this.rows.map((row) => row.element));
    this.#name.addEventListener("keydown", (event) => {
      if (event.key !== "Enter") return;
      event.preventDefault();
      this.#add();
    });
    this.element = [this.#list, h("div", { class: "row" }, this.#name, button("Add field", () => this.#add()))];
  }

  /**
   * Returns a row for a field and for each of its members, so that one of them can change without the others.
   * @param {DataField} field
   * @param {string} label
   * @returns {ReturnType<typeof fieldRow>[]}
   */
  #rowsOf(field, label) {
    const members = field.kind === "object" ? field.fields() : [];
    if (members.length > 0 && members.length <= maxMembers && field.names.length < maxDepth) {
      return [fieldRow(field, label), ...members.flatMap((member) => this.#rowsOf(member, `${label} › ${member.label}`))];
    }
    const kind = field.kind === "object" ? "json" : field.kind;
    return [fieldRow(field, label, fieldInput({ ...field, kind, label }, undefined, this.signal, this.view))];
  }

  #add() {
    const name = this.#name.value.trim();
    if (!name) return this.#name.focus();
    let row = this.rows.find(({ field }) => field.path === pathOf(name));
    if (!row) {
      [row] = this.#rowsOf({ ...fieldOfValue([name], ""), kind: "text" }, name);
      this.rows.push(row);
      this.#list.append(row.element);
    }
    this.#name.value = "";
    return /** @type {HTMLElement | null} */ (row.element.querySelector(":scope > div :is(input, select, textarea)"))?.focus();
  }

  read() {
    /** @type {FieldChange[]} */
    const changes = [];
    for (const { field, label, read } of this.rows) {
      try {
        const value = read();
        if (value !== undefined) changes.push({ names: field.names, value });
      } catch (error) {
        throw new Error(`${label}: ${/** @type {Error} */ (error).message}`);
      }
    }
    if (changes.length === 0) throw new Error("set or remove at least one field");
    return changes;
  }
}

/**
 * Returns the merge patch that makes some changes to the data of a row.
 * @param {unknown} data
 * @param {FieldChange[]} changes a map comes before its members
 */
export function patchOf(data, changes) {
  const patch = Object.create(null); // a member may be named __proto__
  for (const { names, value } of changes) {
    const old = valueAt(data, names);
    const parents = names.slice(0, -1);
    const isGone = value === null && old === undefined;
    if (isGone || parents.some((_, i) => valueAt(patch, parents.slice(0, i + 1)) === null)) continue;
    let place = patch;
    for (const name of parents) {
      place[name] ??= Object.create(null);
      place = place[name];
    }
    place[names[parents.length]] = isObject(value) && isObject(old) ? mergePatch(old, value) : value;
  }
  return patch;
}
