// Paths into the data of an object, as a filter writes them.
import { isObject } from "../api.js";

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
