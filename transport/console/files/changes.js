// The changes of a principal, grouped by request, and which of them are undone. All of it comes from the audit trail.
import { call } from "./api.js";
import catalog from "./catalog.js";
import { collect, pages } from "./pages.js";

/**
 * @typedef {object} Change the entries of one request
 * @property {Entry[]} entries those that were read, newest first
 * @property {number} size the number of all; Infinity if they were too many to count
 */

/** The entries of a page, and the pages that one search for requests reads. */
const [pageSize, maxPages] = [30, 8];

/** The distance between the first and the last entry of a request up to which its entries are counted. */
const maxCounted = 5000;

const final = new Set(catalog.final);

/**
 * Reports whether an entry records a change that a rollback can undo.
 * @param {Row} entry an item of a history works too
 */
export function isReversible({ operation = "", outcome = "ok", action }) {
  const [noun, verb] = operation.split(".");
  const isCommand = catalog.nouns[noun]?.verbs[verb]?.startsWith("c");
  return !!isCommand && !final.has(operation) && outcome === "ok" && action !== "access_check";
}

/**
 * Returns the input of rollback.create for the request of an entry. An ID that looked like a secret is stored as a digest, which selects nothing.
 * @param {Entry} entry
 * @returns {Input}
 */
export function selectionOf({ request_id: request, id }) {
  return request && !request.startsWith("hmac-sha256:") ? { request_id: request } : { entry_id: id, cascade: true };
}

/**
 * Returns the time one microsecond before another.
 * @param {string} time
 */
function justBefore(time) {
  const [, seconds, fraction = ""] = /^(.{19})(?:\.(\d{1,6}))?/.exec(time) ?? [];
  const micros = Date.parse(seconds + "Z") * 1000 + Number(fraction.padEnd(6, "0")) - 1;
  return `${new Date(Math.floor(micros / 1e6) * 1000).toISOString().slice(0, 19)}.${String(micros % 1e6).padStart(6, "0")}Z`;
}

/** Reads the requests of a principal, newest first. */
export class Changes {
  /** @type {Map<string, Change>} */
  #byRequest = new Map();
  /** @type {Change[]} */
  #unread = [];
  /** @type {string | null} */
  #cursor = "";
  #until = "";
  /** @type {Change | undefined} The request of the last entry, which the next page may continue. */
  #open;

  /**
   * @param {View} screen
   * @param {string} actor
   */
  constructor(screen, actor) {
    this.screen = screen;
    this.filter = { actor_id: actor, changes: true };
  }

  get hasMore() {
    return this.#cursor !== null || this.#unread.some(isListed);
  }

  /**
   * Returns the next requests.
   * @param {number} wanted
   * @param {AbortSignal} signal
   */
  async next(wanted, signal) {
    const complete = () => this.#unread.filter((change) => change !== this.#open && isListed(change));
    for (let n = 0; n < maxPages && this.#cursor !== null && complete().length < wanted; n++) await this.#read(signal);
    const found = complete().slice(0, wanted);
    this.#unread = this.#unread.filter((change) => !found.includes(change));
    return found;
  }

  /** @param {AbortSignal} signal */
  async #read(signal) {
    const input = { ...this.filter, order: "-sequence", limit: pageSize, until: this.#until };
    const page = await this.screen.call("audit.entries", { ...input, cursor: this.#cursor }, { signal });
    for (const entry of page.items) this.#add(entry);
    this.#cursor = page.next_cursor;
    if (!this.#cursor) this.#open = undefined;
    if (this.#open && this.#open.entries.length >= pageSize) await this.#skip(this.#open, signal);
  }

  /** @param {Entry} entry */
  #add(entry) {
    const key = String(selectionOf(entry).request_id ?? `revision ${entry.revision}`);
    let change = this.#byRequest.get(key);
    if (!change) {
      change = { entries: [], size: 0 };
      this.#byRequest.set(key, change);
      this.#unread.push(change);
    }
    change.entries.push(entry);
    change.size++;
    this.#open = change;
  }

  /**
   * Continues before the first entry of a large request, such as an import.
   * @param {Change} change
   * @param {AbortSignal} signal
   */
  async #skip(change, signal) {
    const [newest] = change.entries;
    const { request_id: request } = selectionOf(newest);
    const ofRequest = { ...this.filter, request_id: request, limit: 1 };
    const options = { signal, org: "" };
    const [oldest] = request ? (await collect(pages("audit.entries", ofRequest, options), { signal, want: 1 })).items : [];
    const isCountable = oldest && newest.sequence - oldest.sequence < maxCounted;
    change.size = (isCountable && (await call("audit.entries", { ...ofRequest, count: "exact" }, options)).total) || Infinity; // one page: it counts all
    if (oldest && change.size < Infinity) await this.#readDuring(change, oldest, signal);
    if (oldest) change.entries.push(oldest);
    this.#until = justBefore((oldest ?? newest).timestamp);
    this.#cursor = "";
    this.#open = undefined;
  }

  /**
   * Adds the requests that ran during the unread part of a large one. It reads that part only if a count shows that there are some.
   * @param {Change} change
   * @param {Entry} oldest its first entry
   * @param {AbortSignal} signal
   */
  async #readDuring({ entries, size }, oldest, signal) {
    const during = { ...this.filter, since: oldest.timestamp, until: entries[0].timestamp, order: "-sequence" };
    const { total } = await call("audit.entries", { ...during, limit: 1, count: "exact" }, { signal }); // one page: it counts all
    if (total === size) return;
    const lastRead = entries[entries.length - 1].sequence;
    const keep = (/** @type {Entry} */ e) => e.sequence < lastRead && e.request_id !== oldest.request_id;
    const { items } = await collect(this.screen.pages("audit.entries", { ...during, limit: 200 }), { signal, keep, maxPages: maxCounted / 200 + 1 });
    for (const entry of items) this.#add(entry);
  }
}

/**
 * Reports whether a list shows a request. An undo appears as the mark on the request that it has undone.
 * @param {Change} change
 */
const isListed = ({ entries }) => !entries.some((e) => /** @type {Row} */ (e.metadata)?.rolled_back_request_id);

/**
 * Reports whether a rollback has undone an earlier entry about its target. It undoes a range of entries, including the
 * rollbacks in it. In the mode fields, which gives it a group, it undoes only those that it has selected.
 * @param {Entry} rollback
 * @param {Entry} entry
 */
function covers({ metadata }, entry) {
  const facts = /** @type {Row} */ (metadata) ?? {};
  if (!(facts.from_sequence < entry.sequence)) return false;
  if (!facts.rolled_back_group || facts.rolled_back_trace_id === entry.id) return true;

  const { rolled_back_request_id: request, rolled_back_actor_id: actor, rolled_back_period: period } = facts;
  if (request) return request === entry.request_id;
  return actor ? actor === entry.actor_id : !!period;
}

/**
 * Returns the rollback that has undone an entry and is in effect, if any.
 * @param {Entry} entry
 * @param {Entry[]} rollbacks newest first
 */
function undoing(entry, rollbacks) {
  /** @type {Entry[]} */
  const inEffect = [];
  for (const rollback of rollbacks) {
    if (rollback.sequence <= entry.sequence) break;
    if (rollback.target_id !== entry.target_id || inEffect.some((later) => covers(later, rollback))) continue;
    if (covers(rollback, entry)) return rollback;
    inEffect.push(rollback);
  }
  return undefined;
}

/** Finds the entries that are undone, by the rollbacks that the principal can see. */
export class Rollbacks {
  /** @type {Map<string, Promise<{items: Entry[], more: boolean}>>} By target; "" has the newest of all targets. */
  #lists = new Map();

  /** @param {AbortSignal} signal */
  constructor(signal) {
    this.signal = signal;
  }

  /** @param {string} target */
  #of(target) {
    const load = pages("audit.entries", { action: "rollback", outcome: "ok", target_id: target, order: "-sequence", limit: pageSize });
    const list = this.#lists.get(target) ?? collect(load, { signal: this.signal, maxPages: target ? maxPages : 1 });
    this.#lists.set(target, list);
    return list;
  }

  /**
   * Returns the later rollbacks of all targets; undefined if they are too many.
   * @param {Entry} entry
   */
  async #allAfter(entry) {
    const { items, more } = await this.#of("");
    return !more || items.some((r) => r.sequence <= entry.sequence) ? items : undefined;
  }

  /** @param {Entry} entry */
  async #undoing(entry) {
    return undoing(entry, (await this.#allAfter(entry)) ?? (await this.#of(entry.target_id ?? "")).items);
  }

  /**
   * Reports whether the requests of some rollbacks have restored as many records as another request has changed.
   * @param {Entry} entry one of the request
   * @param {Entry[]} rollbacks
   */
  async #cover({ request_id: request, entity }, rollbacks) {
    /** @param {string | undefined} id */
    const sizeOf = async (id) =>
      (await call("audit.entries", { request_id: id, entity, changes: true, limit: 1, count: "exact" }, { signal: this.signal })).total ?? 0; // one page: it counts all
    const [changed, ...restored] = await Promise.all([request, ...new Set(rollbacks.map((r) => r.request_id))].map(sizeOf));
    return restored.reduce((sum, n) => sum + n) >= changed;
  }

  /**
   * Returns the mark of a request; empty if it is in effect. Of a large one, it looks up only the first and the last change, and counts the rest.
   * @param {Entry[]} entries about one kind of record, newest first
   * @param {number} size see Change
   */
  async markOf(entries, size) {
    const ends = [entries[0], entries[entries.length - 1]];
    const isExact = size < pageSize && (entries.length <= ends.length || !!(await this.#allAfter(ends[1])));
    const found = await Promise.all((isExact ? entries : ends).map((entry) => this.#undoing(entry)));
    const rollbacks = found.flatMap((rollback) => rollback ?? []);
    if (rollbacks.length === 0) return "";
    const isWhole = rollbacks.length === found.length && (isExact || size === Infinity || (await this.#cover(ends[0], rollbacks)));
    return isWhole ? "undone" : "partly undone";
  }
}
