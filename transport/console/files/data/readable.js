// The data of an object for reading: its fields with their labels, or JSON.
import { call, isObject } from "../api.js";
import { objectLink, Titles } from "../names.js";
import { fill, h } from "../ui/dom.js";
import { empty, region } from "../ui/states.js";
import { viewSwitch } from "../ui/switch.js";
import { json, timeText } from "../ui/text.js";
import { param, update } from "../url.js";
import { isReference, localID } from "./columns.js";
import { fieldsOf, kindOf, valueAt } from "./fields.js";

/** @typedef {import("./fields.js").DataField} DataField */

/** Larger and deeper values are shown as JSON. */
const [maxMembers, maxItems, maxDepth] = [200, 50, 4];

/** The number of references whose titles are read. Each read is an entry in the audit trail. */
const maxTitles = 50;

/** The limit of object.get for the paths of references. */
const maxExpanded = 8;

/** @param {string} text */
const remark = (text) => h("span", { class: "secondary" }, text);

class Reading {
  #titles = new Titles();
  #references = 0;

  /**
   * @param {StoredObject} object
   * @param {AbortSignal} signal
   * @param {string} branch
   */
  constructor(object, signal, branch) {
    this.object = object;
    this.signal = signal;
    this.branch = branch;
  }

  /**
   * @param {DataField[]} fields
   * @param {Row} data
   * @param {number} depth
   * @returns {HTMLElement}
   */
  members(fields, data, depth) {
    if (fields.length > maxMembers) return json("Data", data);
    const shown = fields.filter((field) => Object.hasOwn(data, field.name) || (field.declared && depth === 0));
    return h("dl", { class: "fields" }, shown.map((field) => h("div", {},
      h("dt", { title: field.path }, h("bdi", {}, field.label)),
      h("dd", {}, this.#value(field, valueAt(data, [field.name]), depth + 1)))));
  }

  /**
   * @param {DataField} field
   * @param {any} value
   * @param {number} depth
   * @returns {Child}
   */
  #value(field, value, depth) {
    if (value === undefined) return remark("not set");
    if (value === null) return remark("null");
    if (value === "") return remark("empty text");
    if (Array.isArray(value) || isObject(value)) return this.#nested(field, value, depth);
    switch (kindOf(value)) {
      case "boolean":
        return value ? "Yes" : "No";
      case "number":
        return JSON.stringify(value);
      case "time":
        return timeText(value);
      case "reference":
        return this.#reference(field, value);
      default:
        return h("bdi", { class: "text" }, value);
    }
  }

  /**
   * @param {DataField} field
   * @param {string} value
   */
  #reference(field, value) {
    const id = localID(this.object, value);
    this.#references++;
    if (!id || this.#references > maxTitles) return h("code", {}, value);
    return objectLink(id, this.#titles.text(id, this.signal, field.references || undefined), this.branch);
  }

  /**
   * @param {DataField} field
   * @param {Row | unknown[]} value
   * @param {number} depth
   * @returns {Child}
   */
  #nested(field, value, depth) {
    const isList = Array.isArray(value);
    if (Object.keys(value).length === 0) return remark(isList ? "empty list" : "empty object");
    if (depth > maxDepth || (isList && value.length > maxItems)) return json(field.label, value);
    if (!isList) return this.members(field.fields(), value, depth);
    const item = field.item();
    const isFlat = value.every((one) => !/^(list|object|long)$/.test(kindOf(one)));
    return h("ul", { class: isFlat ? "items flat" : "items" }, value.map((one) => h("li", {}, this.#value(item, one, depth + 1))));
  }
}

/**
 * Returns an object with origin.references for its top-level fields, if it is a copy from a partner.
 * @param {StoredObject} o
 * @param {DataField[]} fields
 * @param {AbortSignal} signal
 * @returns {Promise<StoredObject>}
 */
async function withReferences(o, fields, signal) {
  const referring = fields.filter((field) => [valueAt(o.data ?? {}, [field.name])].flat().some(isReference));
  if (!o.origin || referring.length === 0) return o;

  const expand = referring.slice(0, maxExpanded).map((field) => field.path).join(",");
  const input = { id: o.id, expand, fields: "id", expand_fields: "id" };
  const expanded = await call("object.get", input, { at: param("at"), signal }).catch(() => o); // the IDs remain
  return { ...o, origin: expanded.origin };
}

/**
 * Returns the data of an object. The parameter "as" selects JSON.
 * @param {StoredObject} o
 * @param {AbortSignal} signal
 * @param {string} branch the one in which references open; empty for live data
 */
export function dataView(o, signal, branch) {
  const data = o.data ?? {};
  const body = h("div");
  const fields = () => region(signal, async (s) => {
    const all = await fieldsOf(o.type, { samples: [o], signal: s });
    if (all.length === 0) return empty("The object has no fields.");
    return new Reading(await withReferences(o, all, s), signal, branch).members(all, data, 0);
  });
  const show = () => {
    const asJSON = param("as") === "json";
    choice.select(asJSON ? "JSON" : "Fields");
    fill(body, asJSON ? json("Data", data) : fields());
  };
  const choice = viewSwitch("Form of the data", ["Fields", "JSON"], (name) => {
    update({ as: name === "JSON" ? "json" : "" });
    show();
  });
  show();
  return h("div", { class: "readable" }, choice.element, body);
}
