// Reads the pages of a view with the objects that they refer to, and learns its columns from them.
import { call } from "../api.js";
import { param } from "../url.js";
import { keysIn, localID, Shape, titleKey } from "./columns.js";
import { contractsOf, orgOfSamples } from "./fields.js";
import { asPath, partsOf } from "./filter.js";
import { Keys } from "./keys.js";
import { callOptions } from "./view.js";

/** @typedef {import("./columns.js").DataColumn} DataColumn */

/** The limit of object.list for the paths of references. */
const maxExpanded = 8;

/** The number of objects from which columns are derived. */
const maxSamples = 100;

/** @type {{address: string, shape: Shape} | undefined} The shape of the last table, so that Back shows the same columns. */
let last;

export class Rows {
  shape = new Shape([], []);
  /** @type {DataColumn[]} */
  columns = [];
  /** @type {string | undefined} The type whose objects shape describes. */
  #type;
  /** @type {WeakMap<StoredObject, Record<string, StoredObject>>} */
  #included = new WeakMap();

  /**
   * @param {View} screen
   * @param {import("./view.js").DataView} view
   * @param {boolean} returns whether the user returns to a table
   */
  constructor(screen, view, returns) {
    this.screen = screen;
    this.view = view;
    this.keys = new Keys(view);
    if (returns && last?.address === location.href) this.shape = last.shape;
  }

  /**
   * Returns an object that a row refers to, if the caller can read it.
   * @param {StoredObject} row
   * @param {unknown} id
   * @param {StoredObject} from the object whose data have the ID: the row, or one of its targets
   */
  target(row, id, from) {
    const included = this.#included.get(row) ?? {};
    const key = localID(from, id);
    return Object.hasOwn(included, key) ? included[key] : undefined;
  }

  /** The shown paths, for the commands on the view. */
  get paths() {
    return this.columns.map((column) => (column.key === titleKey ? column.path || "id" : column.key));
  }

  /** The shown paths, with the path of the name of its targets after each reference. */
  get pathsWithNames() {
    const expanded = partsOf(this.expand);
    return [...new Set(this.paths.flatMap((path) => {
      const title = expanded.includes(path) && asPath(path) && this.shape.ofTargets(path).titlePath;
      return title ? [path, `${path}->${title}`] : [path];
    }))];
  }

  /** Derives the columns from the URL and the shape. */
  arrange() {
    const chosen = keysIn(param("columns"));
    this.columns = (chosen.length > 0 ? chosen : this.shape.defaultKeys(this.view.query)).map((key) => this.shape.column(key));
    last = { address: location.href, shape: this.shape };
  }

  /** The paths whose targets the columns show, as object.list takes them. */
  get expand() {
    const referring = this.columns.filter((column) => column.refers);
    const paths = new Set(referring.map((column) => column.references.join("->") || column.path));
    return [...paths].slice(0, maxExpanded).sort().join(",");
  }

  /**
   * Returns a page. It reads the page again if its objects reveal references.
   * @param {string} cursor
   * @param {AbortSignal} signal
   */
  async load(cursor, signal) {
    const isNewType = this.#type !== this.view.type;
    if (isNewType && this.#type !== undefined) {
      this.shape = new Shape([], []);
      this.keys = new Keys(this.view);
    }
    if (isNewType || !cursor) this.arrange();
    const asked = this.expand;
    const page = await this.#list(cursor, signal);
    if (cursor && !isNewType && this.shape.samples.length > 0) return page;
    const needsContracts = isNewType || this.shape.samples.length === 0;
    const org = this.view.org || orgOfSamples(page.items);
    const contracts = needsContracts ? await contractsOf(this.view.type, org, signal) : this.shape.contracts;
    signal.throwIfAborted();
    this.#type = this.view.type;
    this.#learn(contracts, page);
    if (this.expand === asked || page.items.length === 0) return page;
    const expanded = await this.#list(cursor, signal);
    this.#learn(contracts, expanded);
    return expanded;
  }

  /**
   * @param {string} cursor
   * @param {AbortSignal} signal
   */
  async #list(cursor, signal) {
    const input = { ...this.view.query, expand: this.expand };
    const options = { ...callOptions(this.view), at: param("at"), signal };
    this.screen.requests.show("object.list", input, options); // also if the table starts at a later page
    const page = await call("object.list", { ...input, cursor }, options);
    for (const item of page.items) this.#included.set(item, page.included ?? {});
    await this.keys.read(page.items, signal);
    return page;
  }

  /**
   * Adds a page to the samples. The first ones stay, so that a filter does not move the columns.
   * @param {Row[]} contracts
   * @param {Output<"object.list">} page
   */
  #learn(contracts, page) {
    const known = this.shape.samples;
    const names = new Set(known.flatMap((o) => Object.keys(o.data ?? {})));
    const hasNews = (/** @type {StoredObject} */ o) => Object.keys(o.data ?? {}).some((name) => !names.has(name));
    const samples = known.length > 0 && this.view.type ? [...known, ...page.items.filter(hasNews)] : page.items;
    const targets = new Map([...this.shape.targets.slice(0, maxSamples), ...Object.values(page.included ?? {})].map((o) => [o.id, o]));
    this.shape = new Shape(contracts, samples.slice(0, maxSamples), [...targets.values()]);
    this.arrange();
  }
}
