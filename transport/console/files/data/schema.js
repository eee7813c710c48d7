// Reads what a JSON Schema states about one value. It serves forms and columns; only the node validates.
import { isObject } from "../api.js";

/** @typedef {{schema: unknown, root: Row}} Source a subschema, and the schema in which its references are resolved */

/**
 * @typedef {object} Outline
 * @property {Row} keywords from all subschemas that apply; the outermost one wins
 * @property {string[]} types without null
 * @property {boolean} nullable
 * @property {unknown[]} [choices] without null
 * @property {Map<string, Source[]>} properties
 * @property {Set<string>} required
 * @property {Source[]} items
 */

/** @param {unknown} value */
const listOf = (value) => (Array.isArray(value) ? value : []);

/**
 * Returns the subschema that a reference names, by a JSON Pointer, or by the anchor or ID of a definition.
 * @param {string} reference
 * @param {Row} root
 * @returns {unknown}
 */
function resolve(reference, root) {
  const [base, fragment = ""] = reference.split("#");
  const definitions = Object.values({ ...root.definitions, ...root.$defs });
  const resource = base === "" || base === root.$id ? root : definitions.find((d) => d?.$id === base);
  if (fragment !== "" && !fragment.startsWith("/")) return definitions.find((d) => d?.$anchor === fragment || d?.$id === reference);
  let found = resource;
  for (const token of fragment.split("/").slice(1)) {
    const name = new URLSearchParams("n=" + token.replace(/[+&]/g, encodeURIComponent)).get("n") ?? ""; // never throws
    found = found?.[name.replaceAll("~1", "/").replaceAll("~0", "~")];
  }
  return found;
}

/**
 * @param {Outline} outline
 * @param {string} name
 * @param {Source[]} sources
 */
function addProperty(outline, name, sources) {
  outline.properties.set(name, [...(outline.properties.get(name) ?? []), ...sources]);
}

/**
 * Narrows an outline to some types.
 * @param {Outline} outline
 * @param {string[]} types
 */
function addTypes(outline, types) {
  const isFirst = outline.types.length === 0;
  outline.nullable = types.includes("null") && (isFirst || outline.nullable);
  const named = types.filter((type) => type !== "null");
  const common = outline.types.filter((type) => named.includes(type));
  outline.types = common.length > 0 ? common : named;
}

/**
 * Narrows an outline to some values.
 * @param {Outline} outline
 * @param {unknown[]} values
 */
function addChoices(outline, values) {
  const allowed = new Set(values.map((value) => JSON.stringify(value)));
  outline.nullable ||= allowed.has("null");
  outline.choices = (outline.choices ?? values).filter((value) => value !== null && allowed.has(JSON.stringify(value)));
}

/**
 * Adds the alternatives of anyOf or oneOf. Generators write a nullable value as a schema or null.
 * @param {Outline} outline
 * @param {Source[]} alternatives
 * @param {Set<unknown>} seen
 */
function addAlternatives(outline, alternatives, seen) {
  const others = alternatives.filter(({ schema }) => !isObject(schema) || schema.type !== "null");
  if (others.length === 1) {
    add(outline, others[0], seen);
  } else if (others.length > 1) {
    const all = others.map((source) => outlineOf([source], seen));
    if (all.every((one) => one.choices)) addChoices(outline, all.flatMap((one) => one.choices));
    if (all.every((one) => one.types.length > 0)) addTypes(outline, [...new Set(all.flatMap((one) => one.types))]);
    for (const name of new Set(all.flatMap((one) => [...one.properties.keys()]))) {
      const owners = all.filter((one) => one.properties.has(name));
      const variants = owners.flatMap((one) => one.properties.get(name) ?? []);
      addProperty(outline, name, [{ schema: { anyOf: variants.map((variant) => variant.schema) }, root: variants[0].root }]);
    }
  }
  outline.nullable ||= others.length < alternatives.length;
}

/**
 * @param {Outline} outline
 * @param {Source} source
 * @param {Set<unknown>} seen ends cycles, and keeps the work linear
 */
function add(outline, { schema, root }, seen) {
  if (!isObject(schema) || seen.has(schema)) return;
  seen.add(schema);
  const sourceOf = (/** @type {unknown} */ part) => ({ schema: part, root });
  outline.keywords = { ...schema, ...outline.keywords };
  if (schema.type) addTypes(outline, [schema.type].flat());
  if (Array.isArray(schema.enum)) addChoices(outline, schema.enum);
  if (schema.const !== undefined) addChoices(outline, [schema.const]);
  if (typeof schema.$ref === "string") add(outline, sourceOf(resolve(schema.$ref, root)), seen);
  for (const part of listOf(schema.allOf)) add(outline, sourceOf(part), seen);
  for (const [name, part] of Object.entries(isObject(schema.properties) ? schema.properties : {})) {
    if (part !== false) addProperty(outline, name, [sourceOf(part)]);
  }
  for (const name of listOf(schema.required)) {
    outline.required.add(name);
    addProperty(outline, name, []);
  }
  if (isObject(schema.items) && !schema.prefixItems) outline.items.push(sourceOf(schema.items));
  addAlternatives(outline, listOf(schema.anyOf).map(sourceOf), seen);
  addAlternatives(outline, listOf(schema.oneOf).map(sourceOf), seen);
}

/**
 * Returns what some subschemas that all apply to a value state about it.
 * @param {Source[]} sources
 * @param {Set<unknown>} [seen]
 */
export function outlineOf(sources, seen = new Set()) {
  /** @type {Outline} */
  const outline = { keywords: {}, types: [], nullable: false, properties: new Map(), required: new Set(), items: [] };
  for (const source of sources) add(outline, source, seen);
  return outline;
}
