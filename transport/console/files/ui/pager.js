// The few pages of a long list that are in memory, and the cursors of the earlier ones.
import { Problem } from "../api.js";

/** The number of items that a pager keeps, and of pages to which it can return. */
const [maxItems, maxCursors] = [200, 400];

/** The number of pages that are read to close a gap which new items have opened. */
const maxGapPages = 3;

/** @typedef {{cursors: string[], pages: number}} Span the cursors from the start of a list, and how many of the last ones are loaded */

/**
 * Each step returns a function that applies its result, so that a step which the user has replaced changes nothing.
 * @template T
 */
export class Pager {
  /** @type {string[]} The cursors of the earlier pages and of the loaded ones. The first page has "". */
  #cursors = [];
  /** @type {T[][]} */
  #pages = [];
  /** @type {Page<T> | undefined} Kept, because new items would move its last ones out of it. */
  #first;
  /** @type {string | null} */
  next = null;
  /** The number of items in the last answer. */
  lastSize = 0;
  /** Whether start has found the pages of its span. */
  resumed = false;

  /**
   * @param {(cursor: string, signal: AbortSignal) => Promise<Page<T>>} load
   * @param {(item: T) => string} [key] with it, an item that has moved to another page appears once
   */
  constructor(load, key) {
    this.load = load;
    this.key = key;
  }

  get items() {
    return this.#pages.flat();
  }

  /** @returns {Span} */
  get span() {
    return { cursors: [...this.#cursors], pages: this.#pages.length };
  }

  get hasEarlier() {
    return this.#cursors.length > this.#pages.length;
  }

  /** Whether the cursors of the first pages were dropped. */
  get hasLostStart() {
    return this.#cursors.length === maxCursors;
  }

  clear() {
    this.#cursors = [];
    this.#pages = [];
    this.#first = undefined;
    this.next = null;
  }

  /**
   * Loads the pages of a span. It loads the first page instead if they have no items now, or if their cursor is no longer valid.
   * @param {Span | undefined} span
   * @param {AbortSignal} signal
   */
  async start(span, signal) {
    const found = span ? await this.#read(span, signal) : [];
    const resumed = found.some(({ cursor, page }) => cursor === "" || page.items.length > 0);
    const pages = resumed ? found : [{ cursor: "", page: await this.load("", signal) }];
    return () => {
      this.clear();
      this.resumed = resumed;
      if (span && resumed) this.#cursors = span.cursors.slice(0, -span.pages);
      if (pages[0].cursor === "") this.#first = pages[0].page;
      for (const { cursor, page } of pages) this.#append(cursor, page);
    };
  }

  /**
   * @param {Span} span
   * @param {AbortSignal} signal
   */
  async #read(span, signal) {
    /** @type {{cursor: string, page: Page<T>}[]} */
    const found = [];
    let cursor = span.cursors.at(-span.pages) ?? null;
    try {
      while (cursor !== null && found.length < span.pages) {
        const page = await this.load(cursor, signal);
        found.push({ cursor, page });
        cursor = page.next_cursor;
      }
    } catch (error) {
      if (!cursor || !(error instanceof Problem) || error.status >= 500) throw error;
    }
    return found;
  }

  /** @param {AbortSignal} signal */
  async forward(signal) {
    const cursor = this.next ?? "";
    const page = await this.load(cursor, signal);
    return () => this.#append(cursor, page);
  }

  /**
   * @param {string} cursor
   * @param {Page<T>} page
   */
  #append(cursor, page) {
    const items = this.#unseen(page.items);
    this.next = page.next_cursor;
    this.lastSize = page.items.length;
    if (items.length === 0) return;
    this.#cursors.push(cursor);
    this.#pages.push(items);
    if (this.#cursors.length > maxCursors) this.#cursors.shift();
    while (this.items.length > maxItems && this.#pages.length > 1) this.#pages.shift();
  }

  /** @param {AbortSignal} signal */
  async backward(signal) {
    const index = this.#cursors.length - this.#pages.length;
    const [cursor, following] = this.#cursors.slice(index - 1);
    let page = (!cursor && this.#first) || (await this.load(cursor, signal));
    const items = this.#unseen(page.items);
    for (let n = 0; this.key && n < maxGapPages; n++) {
      const hasReached = page.next_cursor === following || this.#unseen(page.items).length < page.items.length;
      if (hasReached || !page.next_cursor) break;
      page = await this.load(page.next_cursor, signal);
      items.push(...this.#unseen(page.items));
    }
    return () => {
      this.#pages.unshift(items);
      while (this.items.length > maxItems && this.#pages.length > 2) {
        this.#pages.pop();
        this.next = this.#cursors.pop() ?? null;
      }
    };
  }

  /** @param {T[]} items */
  #unseen(items) {
    const { key } = this;
    if (!key) return [...items];
    const seen = new Set(this.items.map(key));
    return items.filter((item) => !seen.has(key(item)));
  }
}
