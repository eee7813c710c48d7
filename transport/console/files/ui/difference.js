// The difference between two JSON values, member by member.
import { isObject } from "../api.js";
import { button, h } from "./dom.js";
import { excerpt, visibleText } from "./excerpt.js";
import { empty } from "./states.js";
import { table } from "./table.js";
import { count } from "./text.js";

/** The number of differences that are shown at once. */
const maxRows = 200;

/**
 * Returns the name of a member in a path. It has quotes if it could be taken for several members, or for none.
 * @param {string} name
 */
const segment = (name) => visibleText(/^$|^\s|\s$|[."]/.test(name) ? JSON.stringify(name) : name);

/**
 * @param {unknown} before
 * @param {unknown} after
 * @param {string[]} path
 * @returns {{path: string, before?: string, after?: string}[]}
 */
function compare(before, after, path) {
  if (isObject(before) && isObject(after)) {
    const [old, next] = [new Map(Object.entries(before)), new Map(Object.entries(after))];
    return [...new Set([...old.keys(), ...next.keys()])].sort().flatMap((name) => compare(old.get(name), next.get(name), [...path, name]));
  }
  const change = { path: path.map(segment).join("."), before: JSON.stringify(before), after: JSON.stringify(after) };
  return change.before === change.after ? [] : [change];
}

/**
 * @param {ReturnType<typeof compare>} changes
 * @param {[string, string]} titles
 * @returns {HTMLElement[]}
 */
function changeTable(changes, titles) {
  const first = table(changes.slice(0, maxRows), { label: "Differences", columns: [
    { title: "Field", cell: (c) => h("code", {}, c.path), wrap: true },
    { title: titles[0], cell: (c) => excerpt("del", c.before, c.after), wrap: true },
    { title: titles[1], cell: (c) => excerpt("ins", c.after, c.before), wrap: true },
  ] });
  if (changes.length <= maxRows) return [first];
  const showRest = () => {
    const next = changeTable(changes.slice(maxRows), titles);
    rest.replaceWith(...next);
    next[0].tabIndex = -1;
    next[0].focus({ preventScroll: true });
  };
  /** @type {HTMLElement} */
  const rest = empty(`${count(changes.length - maxRows, "more difference")} not shown. `, button("Show more differences", showRest));
  return [first, rest];
}

/**
 * @param {unknown} before
 * @param {unknown} after
 * @param {[string, string]} titles
 */
export function difference(before, after, titles) {
  const changes = compare(before ?? {}, after ?? {}, []);
  return changes.length === 0 ? empty("Both are equal.") : changeTable(changes, titles);
}

/**
 * Returns the fields of a comparison, as object.diff returns it, before or after the change.
 * @param {Row} fields
 * @param {"old" | "new"} side
 */
export function sideOf(fields, side) {
  const changed = Object.entries(fields.changed).map(([name, values]) => [name, values[side]]);
  return Object.fromEntries([...Object.entries(side === "old" ? fields.removed : fields.added), ...changed]);
}

/**
 * Returns the merge patch (RFC 7396) between two objects; undefined if it would have to set null, which it cannot.
 * @param {Row} before
 * @param {Row} after
 * @returns {Row | undefined}
 */
export function mergePatch(before, after) {
  const [old, patch] = [new Map(Object.entries(before)), new Map()];
  for (const name of old.keys()) if (!Object.hasOwn(after, name)) patch.set(name, null);
  for (const [name, value] of Object.entries(after)) {
    if (JSON.stringify(value) === JSON.stringify(old.get(name))) continue;
    const part = isObject(value) ? mergePatch(isObject(old.get(name)) ? old.get(name) : {}, value) : value;
    if (part === null || part === undefined) return undefined;
    patch.set(name, part);
  }
  return Object.fromEntries(patch);
}
