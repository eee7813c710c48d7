// The labels of contracts, which name objects by paths into their data. They are loaded before the objects reach a screen.
import { afterCall, isObject, Problem } from "./api.js";
import { collect, pages } from "./pages.js";
import { me } from "./session.js";

/** @typedef {{type?: string, org_id?: string, data?: unknown}} Labeled */

/** The most types whose contracts are read for one answer, and the time in milliseconds after which they are read again. */
const [maxTypes, maxAge] = [20, 60_000];

/** @type {Map<string, {paths: string[], renamed: [string, string][]}>} By keyOf. */
const labels = new Map();

/** @type {Map<string, {since: number, done: Promise<void>}>} */
const requests = new Map();

/** Whether the key may not read contracts. Each further refusal would be an entry in the audit trail. */
let refused = false;

/**
 * Returns the organization whose contract applies to an object, if the principal can read it.
 * @param {Labeled} object
 */
const orgOf = ({ org_id: org }) => (me?.tenants.some((t) => t.id === org && t.accepted !== false) && org) || "";

/** @param {Labeled} object */
const keyOf = (object) => `${orgOf(object)} ${object.type}`;

/** @param {Labeled} object */
async function load(object) {
  try {
    const { items } = await collect(pages("contract.list", { type: object.type }, { org: orgOf(object) }));
    const paths = items.map((contract) => contract.label).filter(Boolean).pop() ?? []; // the organization's is the last
    labels.set(keyOf(object), { paths, renamed: Object.entries(items[0]?.renamed ?? {}) });
  } catch (error) { // the titles are guessed instead
    refused ||= error instanceof Problem && error.document.code === "insufficient-scope";
  }
}

/**
 * Returns the objects in the output of an operation.
 * @param {string} name
 * @param {any} output
 * @returns {Labeled[]}
 */
function objectsIn(name, output) {
  if (!isObject(output) || !/^(object|environment|deployment|temporal)\./.test(name)) return [];
  const all = [output, ...(Array.isArray(output.items) ? output.items : []), ...Object.values(output.included ?? {})];
  return all.map((item) => (isObject(item?.state) ? item.state : item)).filter((o) => o?.type && /^obj_/.test(o.id) && !o.parent_id);
}

afterCall.run = async (name, output) => {
  if (/^(contract\.(set|archive)|rollback\.create)$/.test(name)) requests.clear();
  const kinds = new Map(refused ? [] : objectsIn(name, output).map((object) => [keyOf(object), object]));
  await Promise.all([...kinds].slice(0, maxTypes).map(([key, object]) => {
    const known = requests.get(key);
    const request = known && Date.now() - known.since < maxAge ? known : { since: Date.now(), done: load(object) };
    requests.set(key, request);
    return request.done;
  }));
};

/**
 * Returns the members that a path names below data; none for a property such as created_at.
 * @param {string} path
 */
export function namesOf(path) {
  const names = [...path.matchAll(/`((?:[^`]|``)*)`|[^.`]+/g)].map(([plain, quoted]) => quoted?.replaceAll("``", "`") ?? plain);
  return names[0] === "data" ? names.slice(1) : [];
}

/**
 * Returns the value below some names. As in a filter, they step into lists.
 * @param {unknown} value
 * @param {string[]} names
 * @returns {unknown}
 */
export function descend(value, names) {
  if (names.length === 0) return value;
  if (Array.isArray(value)) return value.flatMap((item) => descend(item, names) ?? []);
  return isObject(value) && Object.hasOwn(value, names[0]) ? descend(value[names[0]], names.slice(1)) : undefined;
}

/**
 * Returns the paths of the label of an object; none if its contracts have no label.
 * @param {Labeled} object
 */
export const labelPaths = (object) => labels.get(keyOf(object))?.paths ?? [];

/**
 * @param {unknown} value
 * @returns {string}
 */
function textOf(value) {
  if (Array.isArray(value)) return value.map(textOf).filter(Boolean).join(", ");
  if (typeof value === "string") return value.trim();
  return value === undefined || value === null || isObject(value) ? "" : JSON.stringify(value);
}

/**
 * Returns the values of the label of an object, which the node has masked. A field, or its parent, can be renamed.
 * @param {Labeled} object
 */
export function labelOf(object) {
  const renamed = labels.get(keyOf(object))?.renamed ?? [];
  return labelPaths(object).map((path) => {
    const paths = new Set([path]);
    for (const known of paths) {
      for (const entry of renamed) {
        const from = entry.find((end) => `${known}.`.startsWith(`${end}.`));
        if (from) entry.forEach((end) => paths.add(end + known.slice(from.length)));
      }
    }
    return [...paths].map((one) => textOf(descend(object.data, namesOf(one)))).find(Boolean);
  }).filter(Boolean).join(" ");
}
