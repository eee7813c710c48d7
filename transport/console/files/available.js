// The operations that the console offers to the principal. The store decides which ones it may run on a record.
import { call, credential, Problem } from "./api.js";
import catalog from "./catalog.js";
import { holds, me } from "./session.js";
import { traitsOf } from "./traits.js";

/** @typedef {{name: string, noun: string, verb: string, kind: string, path: string[], prefixes: string[], level: string, permissions: string[]}} Known */

/** @param {string} text */
const split = (text = "") => (text ? text.split(",") : []);

/** @type {Map<string, Known>} */
export const known = new Map(Object.entries(catalog.nouns).flatMap(([noun, { verbs }]) => Object.entries(verbs).map(([verb, text]) => {
  const [name, [kind, path, prefixes, level = "", permissions]] = [`${noun}.${verb}`, text.split(" ")];
  return [name, { name, noun, verb, kind, path: split(path), prefixes: split(prefixes), level, permissions: split(permissions) }];
})));

/**
 * Reports whether the principal may run an operation on at least some targets.
 * @param {string} name
 */
export function permitted(name) {
  const o = known.get(name);
  return !!o && (o.level !== "only" || holds(...o.permissions));
}

/** @typedef {Set<string>} Rights The names of the operations that the principal may run on a record. */

/**
 * @typedef {object} Question
 * @property {string[]} [operations] those to check, which saves work for a page of rows
 * @property {string} [org]
 * @property {Record<string, string>} [headers] name the branch in which the operations would run
 */

/** The most IDs in one call. */
export const maxIDs = 100;

/** The API key whose permission scopes lack access.actions. Each further call would leave a refusal in the audit trail. */
let refusedKey = "";

/** Replaces an answer that the node does not give. It has all operations, and the API refuses the wrong ones. */
class Unchecked extends Set {}

/**
 * Reports whether rights are an answer of the store.
 * @param {Rights} rights
 */
export const isChecked = (rights) => !(rights instanceof Unchecked);

/**
 * @param {string[]} ids
 * @param {string[] | undefined} operations
 * @param {import("./api.js").Options} options
 * @returns {Promise<[string, Rights][]>}
 */
async function ask(ids, operations, options) {
  const { key } = credential;
  try {
    if (!key || key !== refusedKey) {
      const { items } = await call("access.actions", { ids, operations }, options);
      return items.map((item) => [item.id, new Set(item.operations)]);
    }
  } catch (error) {
    // An older node has no such route, and some records can be too much work for one call.
    if (!(error instanceof Problem) || ![403, 404, 405, 422].includes(error.status)) throw error;
    if (error.status === 403) refusedKey = key;
  }
  const all = new Unchecked([...known.keys()].filter(permitted));
  return ids.map((id) => [id, all]);
}

/**
 * Returns the operations that the principal may run on each of some records. The ID "" stands for the operations without a record.
 * @param {string[]} ids
 * @param {AbortSignal} [signal]
 * @param {Question} [only]
 * @returns {Promise<Map<string, Rights>>}
 */
export async function actionsOn(ids, signal, only = {}) {
  const distinct = [...new Set(ids)];
  const answers = [];
  for (let start = 0; start < distinct.length; start += maxIDs) {
    answers.push(...(await ask(distinct.slice(start, start + maxIDs), only.operations, { signal, org: only.org, headers: only.headers })));
  }
  return new Map(answers);
}

/**
 * Returns the operations that the principal may run on at least one of some records.
 * @param {string | string[]} ids
 * @param {AbortSignal} [signal]
 * @param {Question} [only]
 * @returns {Promise<Rights>}
 */
export async function rightsOn(ids, signal, only) {
  const answers = [...(await actionsOn([ids].flat(), signal, only)).values()];
  return answers.length === 1 ? answers[0] : new Set(answers.flatMap((rights) => [...rights]));
}

/**
 * Returns the given commands whose form the principal can complete: without a record, for itself, or with one of its scopes.
 * @param {Known[]} commands
 * @param {AbortSignal} signal
 * @param {string} org
 * @returns {Promise<Rights>}
 */
export async function rightsAnywhere(commands, signal, org) {
  const byPermission = commands.filter((o) => holds(...o.permissions)).map((o) => o.name);
  const operations = commands.map((o) => o.name).filter((name) => !byPermission.includes(name));
  if (operations.length === 0) return new Set(byPermission);
  const scopes = await call("scope.list", { limit: maxIDs / 2 }, { signal }) // one page: with has_more, all commands are offered
    .catch((error) => (error.status === 403 ? { items: [], has_more: true } : Promise.reject(error)));
  if (scopes.has_more) return new Set([...byPermission, ...operations.filter(permitted)]);
  const ids = ["", me.id, ...[...me.tenants, ...scopes.items].map((scope) => scope.id)];
  return new Set([...byPermission, ...(await rightsOn(ids, signal, { operations, org }))]);
}

/** The rights on the rows of a list, which grow with its pages. */
export class RowRights {
  /** @type {Map<string, Rights>} */
  #byID = new Map();

  /** @param {string[]} operations those that the rows offer */
  constructor(operations) {
    this.operations = operations;
  }

  /**
   * @param {unknown[]} ids values that are not strings are skipped
   * @param {AbortSignal} signal
   */
  async load(ids, signal) {
    if (this.operations.length === 0) return;
    const texts = /** @type {string[]} */ (ids.filter((id) => typeof id === "string"));
    for (const [id, rights] of await actionsOn(texts, signal, { operations: this.operations })) this.#byID.set(id, rights);
  }

  /**
   * Returns the operations that are allowed on at least one of some records.
   * @param {...unknown} ids
   * @returns {Rights}
   */
  of(...ids) {
    return new Set(ids.flatMap((id) => [...(this.#byID.get(String(id)) ?? [])]));
  }
}

/**
 * Reports whether an ID can be the target of an operation.
 * @param {Known} o
 * @param {string} id
 * @param {boolean} [principal] whether it is a principal, whose ID may have any form
 */
export const takes = (o, id, principal) => (principal && o.prefixes.includes("principal")) || o.prefixes.some((prefix) => id.startsWith(prefix + "_"));

/**
 * Returns the commands for people that meet a condition.
 * @param {(o: Known) => unknown} condition
 */
export const commandsWhere = (condition) => [...known.values()].filter((o) => o.kind === "c" && condition(o) && !traitsOf(o.name).ofPrograms);

/**
 * Returns the commands that meet a condition and that the principal may run. It omits the administrative variant of an allowed one.
 * @param {(o: Known) => unknown} condition
 * @param {Rights} rights
 * @param {Row} [record]
 */
export function commandsFor(condition, rights, record) {
  const applies = (/** @type {Known} */ o) => !record || (traitsOf(o.name).applies?.(record) ?? true);
  const found = commandsWhere(condition).filter((o) => rights.has(o.name) && applies(o));
  return found.filter((o) => !found.some((base) => base !== o && base.name === o.name.replace(".admin_", ".")));
}
