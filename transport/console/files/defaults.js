// What the command line adds to a call. Forms add the same, so that they do what their command lines do.
import { Problem } from "./api.js";
import catalog from "./catalog.js";

/** @type {Record<string, number>} */
const seconds = { s: 1, m: 60, h: 3600, d: 86400, w: 7 * 86400 };

/**
 * Returns a default as the API takes it. A duration such as 7d stands for that time from now.
 * @param {string | boolean} value
 */
function resolve(value) {
  const [, amount, unit] = /^(\d+)([smhdw])$/.exec(String(value)) ?? [];
  return unit ? new Date(Date.now() + 1000 * Number(amount) * seconds[unit]).toISOString().slice(0, 19) + "Z" : value;
}

/**
 * Returns the members that the command line sends without their flags.
 * @param {string} name of the operation
 * @returns {Input}
 */
export const defaultsOf = (name) => Object.fromEntries(Object.entries(catalog.defaults[name] ?? {}).map(([member, value]) => [member, resolve(value)]));

/**
 * Returns the boolean members that the command line switches on, although the API leaves them off.
 * @param {string} name of the operation
 */
export const switchesOf = (name) => Object.entries(catalog.defaults[name] ?? {}).filter(([, value]) => value === true).map(([member]) => member);

/**
 * Reports whether a cluster has refused a call because it is too old for a member.
 * @param {unknown} error
 * @param {string} member
 */
export const isTooNew = (error, member) => error instanceof Problem &&
  (error.document.code === "feature-level" || !!error.document.errors?.some((e) => e.pointer === "/" + member && e.code === "unknown-field"));
