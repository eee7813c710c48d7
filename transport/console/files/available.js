// The operations that the console offers to the principal. The API decides in the end.
import catalog from "./catalog.js";
import { holds } from "./session.js";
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

/**
 * Returns the operations that the principal may run on each of some records. The ID "" stands for the operations without a target.
 * @param {string[]} ids
 * @param {AbortSignal} [signal]
 * @returns {Promise<Map<string, Set<string>>>}
 */
export async function actionsOn(ids, signal) {
  signal?.throwIfAborted();
  const all = new Set([...known.keys()].filter(permitted));
  return new Map(ids.map((id) => [id, all]));
}

/** @typedef {{level: string, manages: boolean}} Rights manages decides for operations whose handlers check the access */

const levels = ["none", "read", "write", "admin", "owner"];

/**
 * @param {Known} o
 * @param {Rights} rights
 */
export function allowed(o, { level, manages }) {
  if (holds(...o.permissions) || traitsOf(o.name).open) return true;
  return levels.indexOf(o.level) > 1 ? levels.indexOf(level) >= levels.indexOf(o.level) : o.level !== "only" && manages;
}

/**
 * Reports whether an ID can be the target of an operation.
 * @param {Known} o
 * @param {string} id
 * @param {boolean} [principal] whether it is a principal, whose ID may have any form
 */
export const takes = (o, id, principal) => (principal && o.prefixes.includes("principal")) || o.prefixes.some((prefix) => id.startsWith(prefix + "_"));

/** @type {[RegExp, RegExp][]} The statuses in which verbs apply. All others apply until a record ends. */
const statuses = [
  [/^(admin_)?(resume|reinstate|unfreeze|activate)$/, /^(paused|suspended|frozen|disabled|installed)$/],
  [/^(admin_)?(pause|suspend|freeze)$/, /^(active|unreachable)$/],
  [/^(approve|start)$/, /^pending$/],
  [/^cancel$/, /^(pending|queued|running|deploying)$/],
  [/^redrive$/, /^dead$/],
  [/^purge$/, /^tombstoned$/],
];

const ended = /^(archived|revoked|removed|rejected|expired|tombstoned|discarded|uninstalled|cancelled|completed|declined|accepted|erased)$/;

/**
 * Returns the commands that meet a condition and apply to a record in its status.
 * @param {(o: Known) => unknown} condition
 * @param {Row} record
 * @param {Rights} rights
 */
export function commandsFor(condition, record, rights) {
  const status = record.lifecycle ?? record.state ?? record.status;
  const applies = (/** @type {Known} */ o) => typeof status !== "string" || (statuses.find(([verbs]) => verbs.test(o.verb))?.[1].test(status) ?? !ended.test(status));
  const found = [...known.values()].filter((o) => o.kind === "c" && condition(o) && !traitsOf(o.name).ofPrograms && applies(o) && allowed(o, rights));
  return found.filter((o) => !found.some((base) => base !== o && base.name === o.name.replace(".admin_", ".")));
}
