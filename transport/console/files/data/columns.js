// The columns that a table can have, those that it has by default, and the user's choice.
import { descend, labelPaths, namesOf } from "../labels.js";
import { titleMember } from "../names.js";
import { me } from "../session.js";
import { prefixOf } from "../ui/text.js";
import { param, update } from "../url.js";
import { fieldOfValue, fieldsFrom, literalOf, pathOf, sampleOf } from "./fields.js";
import { asRoute, partsOf, pathsIn, stepsOf } from "./filter.js";

/** @typedef {import("./fields.js").DataField} DataField */

/**
 * @typedef {object} DataColumn
 * @property {string} key a path, which can have steps, or titleKey
 * @property {string} path in the object of the row; empty if the objects have no title
 * @property {string} target the path after the last step; empty for the value of path itself
 * @property {string[]} references the paths before the last step
 * @property {string} label
 * @property {DataField} field describes the shown values
 * @property {boolean} refers whether path contains the IDs of objects
 * @property {string[]} [categories] the literals of the values, if they are few and repeated
 */

/** The column with the title of each object, whichever member has it. */
export const titleKey = "object";

/** The most columns of a table, the most that values suggest for one type and for all types, and the most members of a map that get their own. */
const [maxColumns, maxSuggested, maxShared, maxNested] = [100, 24, 6, 6];

/** The number of fields that are offered as columns, and their depth. The user can enter the path of any other. */
const [maxKnown, maxDepth] = [500, 4];

/** @type {Map<string, [string, import("./fields.js").Kind]>} */
const propertyColumns = new Map([
  ["type", ["Type", "text"]], ["owner_id", ["Owner", "text"]], ["updated_at", ["Changed", "time"]], ["created_at", ["Created", "time"]],
  ["created_by", ["Created by", "text"]], ["version", ["Version", "number"]], ["id", ["ID", "text"]],
]);

/**
 * Returns the value of an object at a path. As in a filter, the path steps into lists.
 * @param {Row} object
 * @param {string} path
 * @returns {unknown}
 */
export const valueOf = (object, path) => (propertyColumns.has(path) ? object[path] : descend(object.data, namesOf(path)));

/** @param {unknown} value */
export const isReference = (value) => typeof value === "string" && prefixOf(value) === "obj";

/**
 * Returns the ID of the object that a value in the data of an object names; empty for none. A copy has the IDs of its
 * partner, which name only the copies that expand has found.
 * @param {StoredObject} from
 * @param {unknown} value
 * @returns {string}
 */
export function localID({ origin }, value) {
  if (!isReference(value)) return "";
  return origin ? origin.references?.[String(value)] ?? "" : String(value);
}

/** @type {WeakMap<DataField, DataField[]>} */
const members = new WeakMap();

/**
 * Returns the fields of a map, or of the maps in a list.
 * @param {DataField} field
 */
function membersOf(field) {
  const found = members.get(field) ?? (field.kind === "list" ? field.item() : field).fields();
  members.set(field, found);
  return found;
}

/**
 * Returns the literals of the values of a field if they are like states: few, short and repeated.
 * @param {DataField} field
 * @param {unknown[]} values
 */
function categoriesOf(field, values) {
  if (field.choices) return field.choices.map(literalOf);
  const present = values.flat().filter((value) => value !== undefined && value !== null && value !== "");
  const distinct = [...new Set(present)];
  const areWords = distinct.every((value) => typeof value === "string" && value.length <= 24 && !isReference(value));
  const areRepeated = distinct.length > 0 && distinct.length <= Math.min(12, present.length / 2);
  return /^(text|list)$/.test(field.kind) && areWords && areRepeated ? distinct.map(literalOf).sort() : undefined;
}

/**
 * Returns the field for the values that a field has in several objects.
 * @param {DataField} field
 * @returns {DataField}
 */
const listOf = (field) => (field.kind === "list" ? field : { ...field, kind: "list", item: () => field });

/** The columns of some objects, from their contracts and their values. */
export class Shape {
  /**
   * @param {Row[]} contracts
   * @param {StoredObject[]} samples
   * @param {StoredObject[]} [targets] the objects that the samples refer to
   */
  constructor(contracts, samples, targets = []) {
    this.contracts = contracts;
    this.samples = samples;
    this.targets = targets;
    this.fields = fieldsFrom(contracts, samples.map(sampleOf));
  }

  /** The path of the member that names the objects; empty if they have none. */
  get titlePath() {
    const [labeled] = this.#labelKeys();
    if (labeled) return labeled;
    const member = this.samples.map(titleMember).find((name) => name !== "\0");
    return member ? pathOf(member) : "";
  }

  /** Returns the paths of the label, if the objects have one type. */
  #labelKeys() {
    const declared = this.contracts.map((contract) => contract.label).filter(Boolean).pop();
    const hasOneType = new Set(this.samples.map((o) => o.type)).size === 1;
    /** @type {string[]} */
    const paths = declared ?? (hasOneType ? labelPaths(this.samples[0]) : []);
    return paths.map((path) => pathOf(...namesOf(path)));
  }

  /** Returns the keys of the known columns, with the members of maps after each map. */
  keys() {
    let room = maxKnown - this.fields.length;
    /** @type {(field: DataField) => string[]} */
    const below = (field) => {
      const nested = field.names.length < maxDepth && room > 0 ? membersOf(field).slice(0, room) : [];
      room -= nested.length;
      return [field.path, ...nested.flatMap(below)];
    };
    return [...this.fields.slice(0, maxKnown).flatMap(below), ...propertyColumns.keys()];
  }

  /**
   * Returns the keys of the columns of a view for which the user has chosen none.
   * @param {Input} query
   */
  defaultKeys(query) {
    const asked = [...pathsIn(String(query.filter ?? "")), ...pathsIn(param("order"))];
    const own = query.type ? [...this.#labelKeys(), ...this.#keysOfType()] : [titleKey, "type", ...this.#sharedKeys()];
    const last = query.type ? ["updated_at"] : ["owner_id", "updated_at"];
    const shown = [...last, ...own.map((key) => this.orderedPath(this.column(key)))];
    const added = asked.filter((path) => !shown.includes(path));
    return [...new Set([...own.slice(0, maxColumns), ...added, ...last])];
  }

  #keysOfType() {
    // A contract may declare only its references, and one of an earlier feature level has no order.
    const hasSchema = this.contracts.some(({ schema }) => /"(properties|\$ref|allOf)"/.test(JSON.stringify(schema)));
    const hasOrder = this.contracts.some((contract) => contract.field_order?.length > 0);
    const declared = hasSchema ? this.fields.filter((field) => field.declared) : [];
    const fields = declared.length > 0 ? declared : this.#titleFirst(this.fields).slice(0, maxSuggested);
    const keys = (hasOrder ? fields : this.#titleFirst(fields)).flatMap((field) => {
      const nested = field.kind === "object" ? membersOf(field) : [];
      return nested.length > 0 && nested.length <= maxNested ? nested.map((member) => member.path) : [field.path];
    });
    return declared.length > 0 || this.titlePath ? keys : [titleKey, ...keys];
  }

  /** @param {DataField[]} fields */
  #titleFirst(fields) {
    const title = this.titlePath;
    return [...fields].sort((a, b) => Number(b.path === title) - Number(a.path === title));
  }

  /** Returns the paths of the short values that many of the objects have. */
  #sharedKeys() {
    const isCommon = (/** @type {DataField} */ field) =>
      this.samples.filter((o) => field.name !== titleMember(o) && valueOf(o, field.path) !== undefined).length >= this.samples.length / 4;
    return this.fields.filter((field) => !/^(long|object|list)$/.test(field.kind) && isCommon(field)).slice(0, maxShared).map((field) => field.path);
  }

  /**
   * @param {string} key
   * @returns {DataColumn}
   */
  column(key) {
    const plain = { key, target: "", references: [], refers: false };
    if (key === titleKey) return { ...plain, path: this.titlePath, label: "Object", field: fieldOfValue([key], key) };

    const steps = stepsOf(key);
    const [path = "", ...rest] = steps;
    const { field, label } = this.#describe(path);

    if (rest.length > 0) {
      const inner = this.ofTargets(path).column(rest.join("->"));
      return {
        ...inner, key, path, refers: true,
        target: steps[rest.length],
        references: steps.slice(0, -1),
        label: `${label} › ${inner.label}`,
        field: field.kind === "list" ? listOf(inner.field) : inner.field,
      };
    }

    const values = this.samples.map((o) => valueOf(o, path));
    const refers = path !== "id" && (field.references !== undefined || values.flat().some(isReference));
    const categories = propertyColumns.has(path) ? undefined : categoriesOf(field, values);

    return { ...plain, path, label, field, refers, categories };
  }

  /**
   * Returns the path of the values that a column shows: for a reference, the path of its targets' title. It is empty
   * if there is no title.
   * @param {DataColumn} column
   */
  orderedPath({ key, path, target, refers }) {
    if (target) return key;
    if (!refers) return path;

    const title = this.ofTargets(path).titlePath;
    return title && `${path}->${title}`;
  }

  /**
   * Returns the shape of the objects that the samples refer to at a path.
   * @param {string} path
   */
  ofTargets(path) {
    const referred = new Set(this.samples.flatMap((o) => valueOf(o, path)));
    return new Shape([], this.targets.filter((o) => referred.has(o.id)), this.targets);
  }

  /** @param {string} path */
  #describe(path) {
    const property = propertyColumns.get(path);
    if (property) return { label: property[0], field: { ...fieldOfValue([path], ""), label: property[0], kind: property[1] } };
    const names = namesOf(path);
    /** @type {DataField[]} */
    const steps = [];
    for (const [i, name] of names.entries()) {
      const siblings = i === 0 ? this.fields : membersOf(steps[i - 1]);
      steps.push(siblings.find((field) => field.name === name) ?? fieldOfValue(names.slice(0, i + 1), null));
    }
    const field = steps[steps.length - 1];
    const isInList = steps.slice(0, -1).some((step) => step.kind === "list");
    const label = steps.map((step) => step.label).join(" › ");
    return { label, field: isInList ? listOf(field) : field };
  }
}

/**
 * Returns the valid keys in a list with commas.
 * @param {string} text
 */
export function keysIn(text) {
  const keys = partsOf(text).map((key) => (key === titleKey ? key : asRoute(key)));
  return [...new Set(keys.filter(Boolean))].slice(0, maxColumns);
}

const storageKey = () => `weir.columns.${me.id}.${param("type")}`;

/** Puts the user's columns for the type into the URL, so that a link opens the same view. Those of a link take precedence. */
export function recallColumns() {
  const kept = localStorage.getItem(storageKey());
  if (kept && !param("columns")) update({ columns: kept });
}

/** @param {string[]} keys none for the default */
export function keepColumns(keys) {
  update({ columns: keys.join(",") });
  if (keys.length > 0) localStorage.setItem(storageKey(), keys.join(","));
  else localStorage.removeItem(storageKey());
}
