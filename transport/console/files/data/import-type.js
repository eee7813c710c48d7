// The type that suits the objects of a file.
import { call } from "../api.js";

/** The rows and the stored objects whose fields are compared. */
const maxSamples = 10;

/** @param {string} word */
function singular(word) {
  if (/[^aeiou]ies$/.test(word) && word.length > 6) return word.slice(0, -3) + "y";
  if (/(ss|x|ch|sh)es$/.test(word)) return word.slice(0, -2);
  return /[^siu]s$/.test(word) ? word.slice(0, -1) : word;
}

/**
 * Returns ticket for "Tickets 2027-03 (1).csv", unless there are objects of the type tickets.
 * @param {string} fileName
 * @param {import("../api.js").Options} options
 */
export async function proposeType(fileName, options) {
  const stem = fileName.toLowerCase().replace(/(\.(csv|tsv|txt|json|jsonl|ndjson|xlsx|xlsm|gz))+$/, "").replace(/[\s_.(-][\d\s_.()-]*$/, "");
  const type = stem.split(/[^\p{L}\p{M}\p{N}_-]+/u).filter(Boolean).join("_").slice(0, 40) || "item";
  if (singular(type) === type) return type;
  const stored = await call("object.count", { type }, options).catch(() => ({ count: 0 })); // the preview reports a failure
  return stored.count > 0 ? type : singular(type);
}

/**
 * Reports whether a file has few of the fields of the stored objects of a type, as a file of other things does.
 * @param {import("./import-rows.js").Parsed} parsed
 * @param {string} type
 * @param {import("../api.js").Options} options
 */
export async function differsFromStored({ rows, format }, type, options) {
  if (!type || format === "package") return false;
  const stored = await call("object.list", { type, limit: maxSamples }, options).catch(() => ({ items: [] })); // one page: any samples will do
  const known = new Set(stored.items.flatMap((o) => Object.keys(o.data ?? {})));
  const names = new Set(rows.slice(0, maxSamples).flatMap((row) => Object.keys(JSON.parse(row.data ?? "{}"))));
  return [...names].filter((name) => known.has(name)).length < Math.min(known.size, names.size) / 2;
}
