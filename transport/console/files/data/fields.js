// The fields of a type, from its contracts or from the values of its objects, and their paths and values in filters.
import { isObject, Problem } from "../api.js";
import { namesOf } from "../labels.js";
import { collect, pages } from "../pages.js";
import { holds, me } from "../session.js";
import { capital, prefixOf } from "../ui/text.js";
import { outlineOf } from "./schema.js";

/** @typedef {"text" | "long" | "number" | "boolean" | "choice" | "date" | "time" | "reference" | "list" | "object" | "json"} Kind */

/**
 * @typedef {object} DataField
 * @property {string} name the member
 * @property {string[]} names the members from the top of the data to this one
 * @property {string} path as in filters, such as data.status
 * @property {string} label
 * @property {Kind} kind json stands for a value of any kind
 * @property {boolean} declared a contract names it
 * @property {boolean} required
 * @property {boolean} nullable the contract allows null
 * @property {boolean} integer
 * @property {unknown[]} [choices] the allowed values; for a list, the allowed items
 * @property {string} [references] the type of the objects whose IDs it or its items contain; empty if it is unknown
 * @property {Row} keywords the keywords of its schema, such as description and default
 * @property {() => DataField[]} fields returns the members of an object. A schema can nest them without end
 * @property {() => DataField} item returns the field for the items of a list
 */

/** @typedef {import("./schema.js").Source} Source */
/** @typedef {{ranks: Map<string, number>, targets: Map<string, string>}} Declarations the order and the references of contracts, by path */

/**
 * Returns the path of a member, with backquotes where filters need them.
 * @param {...string} names from the top of the data
 */
export const pathOf = (...names) =>
  ["data", ...names.map((name) => (/^[a-z_]\w*$/i.test(name) ? name : "`" + name.replaceAll("`", "``") + "`"))].join(".");

/**
 * Returns the members below data that the paths in the member redacted can name. Such a path can omit data, or have it.
 * @param {string[]} redacted
 * @returns {string[][]}
 */
export const hiddenNames = (redacted) => redacted.flatMap((path) => {
  const plain = path.replaceAll("[*]", "");
  return [plain.split("."), namesOf(plain.startsWith("data.") ? plain : `data.${plain}`)];
});

/**
 * Returns a value as a filter writes it. A number keeps its digits.
 * @param {unknown} value
 */
export function literalOf(value) {
  const isPlainText = typeof value === "string" && !/[\\\p{Cc}]/u.test(value);
  return isPlainText ? `'${value.replaceAll("'", "''")}'` : JSON.stringify(value);
}

/**
 * Returns the value at some members. Unlike data[name], it finds nothing that objects inherit, such as constructor.
 * @param {unknown} data
 * @param {string[]} names
 * @returns {unknown}
 */
export const valueAt = (data, names) =>
  names.reduce((value, name) => (isObject(value) && Object.hasOwn(value, name) ? value[name] : undefined), data);

/**
 * Returns the kind that a value suggests.
 * @param {unknown} value
 * @returns {Kind}
 */
export function kindOf(value) {
  if (typeof value === "number" || JSON.isRawJSON?.(value)) return "number";
  if (typeof value === "boolean") return "boolean";
  if (Array.isArray(value)) return "list";
  if (isObject(value)) return "object";
  if (typeof value !== "string") return "json";
  if (prefixOf(value) === "obj") return "reference";
  if (isDate(value)) return "date";
  if (isDate(value.slice(0, 10)) && /^.{10}T\d\d:\d\d:\d\d(\.\d+)?(Z|[-+]\d\d:\d\d)$/.test(value) && !Number.isNaN(Date.parse(value))) return "time";
  return value.length > 100 || /[\r\n]/.test(value) ? "long" : "text";
}

/** @param {string} text */
const isDate = (text) => /^[1-9]\d{3}-\d\d-\d\d$/.test(text) && new Date(text).toJSON()?.startsWith(text);

/** @type {Kind[]} */
const textKinds = ["text", "long", "date", "time", "reference"];

/**
 * Returns the kind that fits all of some values. Null and empty texts fit any.
 * @param {unknown[]} values
 * @returns {Kind}
 */
function commonKind(values) {
  const kinds = [...new Set(values.filter((value) => value !== null && value !== "").map(kindOf))];
  if (kinds.length === 1) return kinds[0];
  if (!kinds.every((kind) => textKinds.includes(kind))) return "json";
  return kinds.includes("long") ? "long" : "text";
}

/** @type {Map<string, Kind>} The kinds by the type or the format of a schema. */
const schemaKinds = new Map([
  ["number", "number"], ["integer", "number"], ["boolean", "boolean"], ["array", "list"], ["object", "object"],
  ["string date", "date"], ["string date-time", "time"],
]);

/**
 * @param {import("./schema.js").Outline} outline
 * @param {string} name
 * @param {unknown[]} values
 * @param {boolean} refers a contract declares a reference at this path
 * @returns {Kind}
 */
function kindOfField({ types, choices, keywords, properties, items }, name, values, refers) {
  const seen = commonKind(values);
  const kinds = new Set(types.map((type) => schemaKinds.get(`${type} ${keywords.format}`) ?? schemaKinds.get(type) ?? "text"));
  if (kinds.size === 0 && properties.size > 0) return "object";
  if (kinds.has("list") || (kinds.size === 0 && (items.length > 0 || seen === "list"))) return "list";
  if (refers) return "reference";
  if (choices && !kinds.has("boolean")) return "choice";
  if (kinds.size > 1) return "json";
  const [kind = seen] = kinds;
  if (kind !== "text") return kind;
  if (textKinds.includes(seen) && seen !== "text") return seen;
  return keywords.maxLength > 500 || /^(description|body|text|notes?|comment|content)$/.test(name) ? "long" : "text";
}

/**
 * @param {string[]} names
 * @param {Source[]} sources
 * @param {unknown[]} values
 * @param {Declarations} declarations
 * @returns {DataField}
 */
function fieldAt(names, sources, values, declarations) {
  const outline = outlineOf(sources);
  const name = names.at(-1) ?? "";
  const path = pathOf(...names);
  const target = declarations.targets.get(path);
  const kind = kindOfField(outline, name, values, target !== undefined);
  const elements = values.filter(Array.isArray).flat();
  const refers = kind === "reference" || (kind === "list" && commonKind(elements) === "reference");
  const { title } = outline.keywords;
  return {
    name, names, path, kind,
    label: typeof title === "string" && title.trim() ? title : capital(name.replace(/(?<=[^_])_(?=[^_])/g, " ")) || '""',
    declared: sources.length > 0 || target !== undefined,
    required: false,
    nullable: outline.nullable,
    integer: outline.types.includes("integer") && !outline.types.includes("number"),
    choices: kind === "list" ? outlineOf(outline.items).choices : outline.choices,
    references: target ?? (refers ? "" : undefined),
    keywords: outline.keywords,
    fields: () => membersOf(names, outline, values, declarations),
    item: () => fieldAt(names, outline.items, elements, declarations),
  };
}

/**
 * Returns the fields of an object: first the declared ones in their order, then the others by frequency.
 * @param {string[]} parent
 * @param {import("./schema.js").Outline} outline
 * @param {unknown[]} objects
 * @param {Declarations} declarations
 */
function membersOf(parent, outline, objects, declarations) {
  /** @type {Map<string, unknown[]>} */
  const values = new Map();
  for (const [name, value] of objects.filter(isObject).flatMap((object) => Object.entries(object))) {
    if (!values.has(name)) values.set(name, []);
    values.get(name)?.push(value);
  }
  const referring = [...declarations.targets.keys()].map(namesOf)
    .filter((names) => names.length > parent.length && parent.every((name, i) => name === names[i]));
  const declared = new Set([...outline.properties.keys(), ...referring.map((names) => names[parent.length])]);
  const rank = (/** @type {string} */ name) => declarations.ranks.get(pathOf(...parent, name)) ?? declarations.ranks.size;
  const weight = (/** @type {string} */ name) => (/^(title|name|subject|label)$/i.test(name) ? objects.length + 1 : values.get(name)?.length ?? 0);
  const others = [...values.keys()].filter((name) => !declared.has(name)).sort((a, b) => weight(b) - weight(a));
  return [...[...declared].sort((a, b) => rank(a) - rank(b)), ...others].map((name) => ({
    ...fieldAt([...parent, name], outline.properties.get(name) ?? [], values.get(name) ?? [], declarations),
    declared: declared.has(name),
    required: outline.required.has(name),
  }));
}

/**
 * @param {unknown} value
 * @param {string[]} names
 * @returns {unknown}
 */
function withNullAt(value, names) {
  if (names.length === 0) return null;
  const [name, ...rest] = names;
  return isObject(value) && Object.hasOwn(value, name) ? { ...value, [name]: withNullAt(value[name], rest) } : value;
}

/**
 * Returns the data of an object as a sample. Hidden values become null, since a mask may have another kind.
 * @param {{data?: unknown, redacted?: string[]}} o
 */
export const sampleOf = ({ data, redacted = [] }) =>
  hiddenNames(redacted).reduce(withNullAt, data);

/**
 * Returns the fields that some contracts declare, and then the further members of some data.
 * @param {Row[]} contracts
 * @param {unknown[]} data
 */
export function fieldsFrom(contracts, data) {
  const order = new Set(contracts.flatMap((c) => c.field_order ?? []).map((path) => pathOf(...namesOf(path))));
  const declarations = {
    ranks: new Map([...order].map((path, i) => [path, i])),
    targets: new Map(contracts.flatMap((c) => c.references ?? []).map((r) => [pathOf(...namesOf(r.path)), r.type])),
  };
  return membersOf([], outlineOf(contracts.map((c) => ({ schema: c.schema, root: c.schema }))), data, declarations);
}

/**
 * Returns the field for a value that no contract describes.
 * @param {string[]} names
 * @param {unknown} value
 */
export const fieldOfValue = (names, value) => fieldAt(names, [], [value], { ranks: new Map(), targets: new Map() });

/**
 * Returns an organization if the caller may name it in calls, and otherwise nothing. An object can be shared beyond its organization.
 * @param {string} org an ID, or none for personal objects
 */
export const joinedOrg = (org) => (org === "none" || me.tenants.some((t) => t.id === org && t.accepted !== false) ? org : "");

/**
 * Returns the active contracts of a type that the caller can read: the cluster's, and an organization's.
 * @param {string} type
 * @param {string} org empty for the only organization of the caller; none for personal objects
 * @param {AbortSignal} [signal]
 * @returns {Promise<Row[]>}
 */
export async function contractsOf(type, org, signal) {
  if (!type) return [];
  const joined = me.tenants.filter((t) => t.accepted !== false).map((t) => t.id);
  const named = org || (joined.length === 1 ? joined[0] : "");
  const readable = joined.includes(named) || (named.startsWith("org_") && holds("cluster.admin"));
  for (const candidate of readable ? [named, ""] : [""]) {
    try {
      return (await collect(pages("contract.list", { type }, { org: candidate }), { signal })).items;
    } catch (error) { // a restricted key, or an organization that has ended
      if (!(error instanceof Problem)) throw error;
    }
  }
  return [];
}

/**
 * Returns the organization of some objects, as contractsOf takes it.
 * @param {{org_id?: string}[]} samples
 */
export const orgOfSamples = (samples) => (samples.length > 0 ? samples.find((o) => o.org_id)?.org_id ?? "none" : "");

/**
 * Returns the fields of a type: the declared ones in their order, and then the further members of some of its objects.
 * @param {string} type empty for objects of several types
 * @param {{org?: string, samples?: {data?: unknown, redacted?: string[], org_id?: string}[], signal?: AbortSignal}} options org: by default the samples' organization
 */
export async function fieldsOf(type, { org = "", samples = [], signal } = {}) {
  return fieldsFrom(await contractsOf(type, org || orgOfSamples(samples), signal), samples.map(sampleOf));
}
