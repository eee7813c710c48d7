// The difference between two JSON values, member by member.
import { isObject } from "../api.js";
import { h } from "./dom.js";
import { empty } from "./states.js";
import { table } from "./table.js";
import { count } from "./text.js";

/** The number of differences that are shown, and of characters of a value. */
const [maxRows, maxText] = [200, 2000];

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
  const change = { path: path.join("."), before: JSON.stringify(before), after: JSON.stringify(after) };
  return change.before === change.after ? [] : [change];
}

/**
 * @param {"del" | "ins"} tag
 * @param {string | undefined} text
 */
const value = (tag, text) => (text === undefined ? h("span", { class: "note" }, "absent") : h(tag, {}, h("code", {}, text.length > maxText ? text.slice(0, maxText) + "…" : text)));

/**
 * @param {unknown} before
 * @param {unknown} after
 * @param {[string, string]} titles
 */
export function difference(before, after, titles) {
  const changes = compare(before ?? {}, after ?? {}, []);
  if (changes.length === 0) return empty("Both are equal.");
  return [table(changes.slice(0, maxRows), { label: "Differences", columns: [
    { title: "Member", cell: (c) => h("code", {}, c.path), wrap: true },
    { title: titles[0], cell: (c) => value("del", c.before), wrap: true },
    { title: titles[1], cell: (c) => value("ins", c.after), wrap: true },
  ] }), changes.length > maxRows && empty(`${count(changes.length - maxRows, "more difference")} not shown.`)];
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
