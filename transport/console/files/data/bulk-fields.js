// The fields of a change of many rows. Each one is kept, set or removed.
import { call, isObject } from "../api.js";
import { mergePatch } from "../ui/difference.js";
import { button, fill, h } from "../ui/dom.js";
import { select } from "../ui/form.js";
import { fieldInput } from "./editor.js";
import { fieldOfValue, valueAt } from "./fields.js";
import { callOptions } from "./view.js";

/** @typedef {import("./fields.js").DataField} DataField */

/** The objects that one list reads. */
const pageSize = 100;

/**
 * Returns the row of a field. Using its input selects Set.
 * @param {DataField} field
 * @param {AbortSignal} signal
 */
function fieldRow(field, signal) {
  const input = fieldInput(field, undefined, signal);
  const modes = { keep: "Keep", set: "Set to", ...(!field.required && { remove: "Remove" }) };
  /** @param {string} value */
  const choose = (value) => {
    mode.value = value;
    element.dataset.mode = value;
  };
  /** @type {HTMLSelectElement} */
  const mode = select(modes, "keep", choose, { "aria-label": `What to do with ${field.label}` });
  /** @type {HTMLElement} */
  const element = h("div", { class: "bulk-field", "data-mode": "keep", "data-field": field.name },
    h("bdi", {}, field.label), mode, h("div", { oninput: () => choose("set"), onchange: () => choose("set") }, input.element));

  /** Returns the new value: null to remove the field, and undefined to keep it. */
  const read = () => {
    if (mode.value !== "set") return mode.value === "remove" ? null : undefined;
    const value = input.read();
    if (value === undefined) throw new Error("enter a value, or select Keep or Remove");
    if (value === null || (isObject(value) && !mergePatch({}, value))) throw new Error("null cannot be set in many rows; remove the field instead");
    return value;
  };
  return { field, element, read };
}

export class FieldChanges {
  #list = h("div", { class: "bulk-fields" });
  #name = h("input", { "aria-label": "Name of another field", placeholder: "Another field", spellcheck: "false" });

  /**
   * @param {DataField[]} fields
   * @param {AbortSignal} signal
   */
  constructor(fields, signal) {
    this.signal = signal;
    this.rows = fields.map((field) => fieldRow(field, signal));
    fill(this.#list, this.rows.map((row) => row.element));
    this.#name.addEventListener("keydown", (event) => {
      if (event.key !== "Enter") return;
      event.preventDefault();
      this.#add();
    });
    this.element = [this.#list, h("div", { class: "row" }, this.#name, button("Add field", () => this.#add()))];
  }

  #add() {
    const name = this.#name.value.trim();
    if (!name) return this.#name.focus();
    let row = this.rows.find(({ field }) => field.name === name);
    if (!row) {
      row = fieldRow(fieldOfValue([name], ""), this.signal);
      this.rows.push(row);
      this.#list.append(row.element);
    }
    this.#name.value = "";
    return /** @type {HTMLElement | null} */ (row.element.querySelector(":scope > div :is(input, select, textarea)"))?.focus();
  }

  /**
   * Returns the new values by name; null removes a field.
   * @returns {Map<string, unknown>}
   */
  read() {
    const changes = new Map();
    for (const { field, read } of this.rows) {
      try {
        const value = read();
        if (value !== undefined) changes.set(field.name, value);
      } catch (error) {
        throw new Error(`${field.label}: ${/** @type {Error} */ (error).message}`);
      }
    }
    if (changes.size === 0) throw new Error("set or remove at least one field");
    return changes;
  }
}

/**
 * Returns the merge patch for each row, by ID. A patch merges maps, so one that replaces a map needs the members that the row has.
 * @param {Map<string, unknown>} changes
 * @param {import("./bulk.js").Selection} selection
 * @param {AbortSignal} signal
 */
export async function patchesFor(changes, { objects, view }, signal) {
  const hasMaps = [...changes.values()].some(isObject);
  const data = hasMaps ? await dataOf(objects, view, signal) : new Map();
  /** @param {string} id */
  const patchOf = (id) => Object.fromEntries([...changes].map(([name, value]) => {
    const old = valueAt(data.get(id), [name]);
    return [name, isObject(value) && isObject(old) ? mergePatch(old, value) : value];
  }));
  return new Map(objects.map((o) => [o.id, patchOf(o.id)]));
}

/**
 * Returns the whole data of rows by ID. The table reads only its columns.
 * @param {StoredObject[]} objects
 * @param {import("./view.js").DataView} view
 * @param {AbortSignal} signal
 */
export async function dataOf(objects, view, signal) {
  /** @type {Map<string, unknown>} */
  const data = new Map();
  for (let i = 0; i < objects.length; i += pageSize) {
    const filter = `id IN (${objects.slice(i, i + pageSize).map((o) => `'${o.id}'`).join(",")})`;
    let cursor = "";
    do {
      const page = await call("object.list", { filter, limit: pageSize, cursor }, { ...callOptions(view), signal });
      for (const o of page.items) data.set(o.id, o.data);
      cursor = page.next_cursor ?? "";
    } while (cursor);
  }
  return data;
}
