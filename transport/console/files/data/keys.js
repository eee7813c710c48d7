// Finds the objects that a column names by a key of their own, as imported spreadsheets do: Customer C045 is the customer with the Customer ID C045.
// This only adds names to the table. The values stay as they are, also in filters, orders and exports.
import { call, Problem } from "../api.js";
import { param } from "../url.js";
import { valueOf } from "./columns.js";
import { literalOf, pathOf } from "./fields.js";
import { callOptions } from "./view.js";

/** @typedef {import("./columns.js").DataColumn} DataColumn */
/** @typedef {{type: string, path: string}} Key the type of the targets, and the path of their key */

/** The columns that get names, the members that are tried as a key, and the objects that suggest them. */
const [maxColumns, maxTried, maxSamples] = [4, 3, 5];

/** The values in one filter, and the length of each. */
const [maxValues, maxLength] = [100, 64];

const keyWord = /(id|key|code|number|no|nr)$/;

/** @param {string} name */
const plain = (name) => name.toLowerCase().replace(/[^\p{L}\p{N}]/gu, "");

/**
 * Returns the type that the name of a member stands for, such as customer for "Customer ID".
 * @param {string} name
 * @param {string[]} types
 */
function typeNamedBy(name, types) {
  const names = [plain(name), plain(name).replace(keyWord, "")].filter(Boolean).flatMap((stem) => [stem, stem + "s"]);
  return types.find((type) => names.includes(plain(type)));
}

/**
 * Returns the literal of a value that can be a key; empty for any other.
 * @param {StoredObject} o
 * @param {string} path
 */
function keyAt(o, path) {
  const value = valueOf(o, path);
  const isKey = (typeof value === "number" || (typeof value === "string" && value !== "")) && !o.redacted?.includes(path.slice("data.".length));
  return isKey && literalOf(value).length <= maxLength ? literalOf(value) : "";
}

export class Keys {
  /** @type {Map<string, Key | undefined>} By the path of a column; undefined while or if it has none. */
  #keys = new Map();
  /** @type {WeakMap<StoredObject, Map<string, StoredObject | undefined>>} The targets of a row, by path. */
  #targets = new WeakMap();

  /** @param {import("./view.js").DataView} view */
  constructor(view) {
    this.view = view;
  }

  /**
   * Returns the object that a row names in a column, if exactly one has that key. Each owner has its own keys, so a view of all data shows none.
   * @param {DataColumn} column
   * @param {StoredObject} row
   */
  target(column, row) {
    return column.refers || this.view.all_data ? undefined : this.#targets.get(row)?.get(column.key);
  }

  /**
   * Looks for the keys of the columns that are named after another type, and reports whether it has found a new one.
   * @param {DataColumn[]} columns
   * @param {StoredObject[]} rows
   * @param {string[]} types
   * @param {AbortSignal} signal
   */
  async discover(columns, rows, types, signal) {
    if (this.view.all_data) return false;

    let hasFound = false;
    for (const { key: path, field, refers } of columns) {
      const type = typeNamedBy(field.name, types);
      const isCandidate = type && type !== this.view.type && !refers && path.startsWith("data.") && rows.some((row) => keyAt(row, path));
      if (!isCandidate || this.#keys.has(path) || this.#keys.size === maxColumns) continue;
      this.#keys.set(path, undefined);
      this.#keys.set(path, await this.#keyOf(path, type, rows, signal));
      hasFound ||= !!this.#keys.get(path);
    }
    return hasFound;
  }

  /**
   * @param {string} path
   * @param {string} type
   * @param {StoredObject[]} rows
   * @param {AbortSignal} signal
   */
  async #keyOf(path, type, rows, signal) {
    const samples = await this.#list({ type, limit: maxSamples }, signal);
    const names = new Set(samples.flatMap((o) => Object.keys(o.data ?? {})));
    const isOwnKey = (/** @type {string} */ name) => plain(name).replace(keyWord, "") === "" || !!typeNamedBy(name, [type]);
    for (const name of [...names].filter((name) => keyWord.test(plain(name)) && isOwnKey(name)).slice(0, maxTried)) {
      const key = { type, path: pathOf(name) };
      if (await this.#link(path, key, rows.slice(0, maxValues), signal)) return key;
    }
    return undefined;
  }

  /**
   * Reads the targets of the rows that were not looked up yet.
   * @param {StoredObject[]} rows
   * @param {AbortSignal} signal
   */
  async read(rows, signal) {
    for (const [path, key] of this.#keys) {
      const missing = rows.filter((row) => !this.#targets.get(row)?.has(path));
      for (let i = 0; key && i < missing.length; i += maxValues) await this.#link(path, key, missing.slice(i, i + maxValues), signal);
    }
  }

  /**
   * Gives some rows their targets, and reports whether any has one.
   * @param {string} path
   * @param {Key} key
   * @param {StoredObject[]} rows
   * @param {AbortSignal} signal
   */
  async #link(path, key, rows, signal) {
    const values = new Set(rows.map((row) => keyAt(row, path)).filter(Boolean));
    if (values.size === 0) return false;
    const found = await this.#list({ type: key.type, filter: `${key.path} IN (${[...values].join(", ")})`, limit: 2 * maxValues }, signal);
    for (const row of rows) {
      const value = keyAt(row, path);
      const targets = found.filter((o) => value && keyAt(o, key.path) === value);
      const byPath = this.#targets.get(row) ?? new Map();
      byPath.set(path, targets.length === 1 ? targets[0] : undefined);
      this.#targets.set(row, byPath);
    }
    return found.length > 0;
  }

  /**
   * @param {Input} input
   * @param {AbortSignal} signal
   */
  async #list(input, signal) {
    const options = { ...callOptions(this.view), at: param("at"), signal, once: true };
    try {
      return (await call("object.list", input, options)).items; // one page: a value without a target stays as it is
    } catch (error) {
      if (!(error instanceof Problem)) throw error;
      return [];
    }
  }
}
