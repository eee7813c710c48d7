// Names for IDs. A lookup makes only calls that the API allows, since each refusal would be an entry in the audit trail.
import { call, Problem } from "./api.js";
import { holds } from "./session.js";
import { h } from "./ui/dom.js";
import { shortID } from "./ui/text.js";
import { href } from "./url.js";

/** @typedef {{name: string, opens: boolean}} Name opens: the principal may open its screen */

/** The number of names at which a cache is emptied, and its maximum age in milliseconds. */
const [maxNames, maxAge] = [2000, 60_000];

/** The names of one kind of record. One list covers most of them. */
class Directory {
  /** @type {Map<string, Promise<Name | undefined>>} */
  #names = new Map();
  /** @type {Promise<Map<string, string>> | undefined} */
  #listed;
  #since = 0;

  /**
   * @param {string} screen
   * @param {() => Promise<[string, string][]>} list returns the first IDs with their names
   * @param {(id: string) => Promise<Name | undefined>} find
   */
  constructor(screen, list, find) {
    this.screen = screen;
    this.list = list;
    this.find = find;
  }

  /** Returns the names of the first records by ID. */
  listed() {
    if (this.#names.size > maxNames || Date.now() - this.#since > maxAge) {
      this.#names.clear();
      [this.#listed, this.#since] = [undefined, Date.now()];
    }
    return (this.#listed ??= this.list().catch(withoutName).then((list) => new Map(list)));
  }

  /** @param {string} id */
  lookup(id) {
    const listed = this.listed();
    const name = this.#names.get(id) ?? listed.then((names) => {
      const name = names.get(id);
      return name ? { name, opens: true } : this.find(id).catch(withoutName);
    });
    this.#names.set(id, name);
    return name;
  }

  /**
   * Returns the name as text. It shows the ID until the name is known.
   * @param {string} id
   */
  text(id) {
    const element = h("bdi", { title: id }, shortID(id));
    this.lookup(id).then((found) => found && element.replaceChildren(found.name));
    return element;
  }

  /**
   * Returns the name, as a link if the principal may follow it.
   * @param {string} id
   */
  link(id) {
    const text = this.text(id);
    const element = h("span", {}, text);
    this.lookup(id).then((found) => found?.opens && element.replaceChildren(h("a", { href: href(this.screen, id) }, text)));
    return element;
  }
}

/**
 * Ignores the refusal of a lookup: the ID is shown instead.
 * @param {unknown} error
 */
function withoutName(error) {
  if (!(error instanceof Problem)) throw error;
  return undefined;
}

/** @param {{id: string, display_name: string}} principal */
export const nameOf = (principal) => principal.display_name || principal.id;

export const principals = new Directory("principals",
  async () => (await call("principal.list", { limit: 200 })).items.map((p) => [p.id, nameOf(p)]),
  async (id) => {
    if (id === "system" || id === "") return { name: id ? "System" : "Not signed in", opens: false };
    const found = holds("user.read", "cluster.admin")
      ? await call("principal.get", { id })
      : (await call("principal.list", { q: id })).items.find((p) => p.id === id);
    return found && { name: nameOf(found), opens: true };
  });

export const scopes = new Directory("scopes",
  async () => (await call("scope.list", { limit: 200 })).items.map((s) => [s.id, s.name || s.id]),
  async (id) => {
    if (holds("cluster.admin") || (await mayRead({ scope_id: id }))) return { name: (await call("scope.get", { id })).name, opens: true };
    const name = holds("audit.read") && (await call("temporal.reconstruct", { entity: "scope", id })).state?.name;
    return name ? { name, opens: false } : undefined;
  });

/**
 * @param {{object_id: string} | {scope_id: string}} target
 * @param {AbortSignal} [signal]
 */
export const mayRead = async (target, signal) => (await call("access.check", { action: "read", ...target }, { signal })).allowed;

/**
 * Returns the title of an object: a member of its data that names it, or else its ID.
 * @param {StoredObject} object
 * @returns {string}
 */
export function titleOf(object) {
  const title = (object.parent_id ? ["key"] : ["title", "name", "subject", "label"]).map((member) => object.data?.[member]).find((v) => typeof v === "string" && v.trim());
  return title?.slice(0, 200) ?? shortID(object.id);
}

/**
 * Returns the ID of an object, as a link if the principal may follow it.
 * @param {string} id
 */
export function objectLink(id) {
  const text = h("code", { title: id }, shortID(id));
  const element = h("span", {}, text);
  const opens = holds("audit.read") ? Promise.resolve(true) : mayRead({ object_id: id }).catch(withoutName);
  opens.then((yes) => yes && element.replaceChildren(h("a", { href: href("objects", id) }, text)));
  return element;
}

/**
 * Returns any ID, as a link if it has a screen that the principal may open.
 * @param {string} id
 * @param {string} entity the kind of its record
 */
export function recordLink(id, entity) {
  if (/^obj_[0-9a-f]{32}$/.test(id)) return objectLink(id);
  if (/^(scp|org)_[0-9a-f]{32}$/.test(id)) return scopes.link(id);
  return entity === "principal" ? principals.link(id) : h("code", { title: id }, shortID(id));
}

/** @typedef {{title: string, type: string, owner: string, opens: boolean}} Summary */

/** Reads the titles of objects. Each read leaves a trace, so a screen reads an object once. */
export class Titles {
  /** @type {Map<string, Summary>} */
  #known = new Map();

  /** Returns the objects that were read, by ID. */
  all() {
    return [...this.#known];
  }

  /**
   * Returns items with the summaries of their objects.
   * @template {{object_id: string}} T
   * @param {T[]} items
   * @param {{at: string, signal: AbortSignal, readable?: boolean, review?: boolean}} options readable: the principal can read all of them
   * now. review: the user has asked about these objects, so audit.read may be used
   * @returns {Promise<(T & Summary)[]>}
   */
  async add(items, { readable = false, review = false, ...options }) {
    if (this.#known.size > maxNames) this.#known.clear();
    const missing = [...new Set(items.map((item) => item.object_id))].filter((id) => !this.#known.has(id));
    /** @type {(StoredObject | undefined)[]} */
    let objects = [];
    if (!readable && review && holds("audit.read") && missing.length > 0) {
      const states = await call("temporal.reconstruct_many", { targets: missing.map((id) => ({ entity: "object", id })) }, options).catch(withoutName);
      objects = states?.items.map((item) => item.state) ?? [];
    } else {
      objects = await Promise.all(missing.map(async (id) =>
        readable || (await mayRead({ object_id: id }, options.signal)) ? call("object.get", { id, include: "tombstoned" }, options).catch(withoutName) : undefined));
    }
    for (const o of objects) {
      if (o) this.#known.set(o.id, { title: titleOf(o), type: o.type, owner: o.owner_id, opens: true });
    }
    return items.map((item) => ({ ...item, ...(this.#known.get(item.object_id) ?? { title: shortID(item.object_id), type: "", owner: "", opens: holds("audit.read") }) }));
  }
}
