// Reads lists beyond their first page. The node limits the rows that one call examines, so a page can be short or empty and have a successor.
import { call } from "./api.js";

/**
 * Returns a function that loads a page of a list. Screen.pages does so as of the moment.
 * @template {string} Name
 * @param {Name} name
 * @param {Input} [input]
 * @param {import("./api.js").Options} [options]
 * @returns {(cursor: string, signal?: AbortSignal) => Promise<Page<Item<Name>>>}
 */
export const pages = (name, input = {}, options = {}) =>
  (cursor, signal) => /** @type {any} */ (call(name, { ...input, cursor }, { signal, ...options }));

/**
 * Returns the first items of a list. If more is true, the list may have further ones, so the caller must state neither "none" nor a total.
 * @template T
 * @param {(cursor: string, signal: AbortSignal) => Promise<Page<T>>} load
 * @param {{signal?: AbortSignal, want?: number, keep?: (item: T) => unknown, maxPages?: number}} how want: the most items to return
 * @returns {Promise<{items: T[], more: boolean}>}
 */
export async function collect(load, { signal = new AbortController().signal, want = Infinity, keep = () => true, maxPages = 10 } = {}) {
  /** @type {T[]} */
  const items = [];
  /** @type {string | null} */
  let cursor = "";
  for (let n = 0; n < maxPages && cursor !== null && items.length < want; n++) {
    /** @type {Page<T>} */
    const page = await load(cursor, signal);
    items.push(...page.items.filter((item) => keep(item)));
    cursor = page.next_cursor ?? null;
  }
  return { items: items.slice(0, want), more: cursor !== null || items.length > want };
}
