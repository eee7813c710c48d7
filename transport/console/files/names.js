// Names for IDs. A lookup makes only calls that the API allows, since each refusal would be an entry in the audit trail.
import { call, Problem } from "./api.js";
import { labelOf, labelPaths } from "./labels.js";
import { screenOfID } from "./nouns.js";
import { collect, pages } from "./pages.js";
import { holds, me } from "./session.js";
import { fill, h } from "./ui/dom.js";
import { prefixOf, shortID } from "./ui/text.js";
import { href } from "./url.js";

/** @typedef {{name: string, opens: boolean}} Name opens: the principal may open its screen */

/** @typedef {{items: [string, string][], more: boolean}} Names IDs with their names */

/** The number of names at which a cache is emptied, and its maximum age in milliseconds. */
const [maxNames, maxAge] = [2000, 60_000];

/** The pages that a search for a name reads. */
const searchedPages = 10;

let changed = 0;

/** Makes all directories load their names again, after a command. */
export const forgetNames = () => (changed = Date.now() - 1);

/** Returns the time of the last command. */
export const lastChange = () => changed;

/** @param {string} id */
const suffix = (id) => ` (${shortID(id).replace(/^.*…/, "…")})`;

/** The names of one kind of record. One list covers most of them. */
class Directory {
  /** @type {Map<string, Promise<Name | undefined>>} */
  #names = new Map();
  /** @type {Promise<Map<string, string>> | undefined} */
  #listed;
  /** @type {Promise<Names> | undefined} */
  #searched;
  #since = 0;
  /** @type {Map<string, Set<string>>} The IDs by name, as far as they are known. */
  #holders = new Map();

  /**
   * @param {string} screen
   * @param {(maxPages: number) => Promise<Names>} list
   * @param {(id: string) => Promise<Name | undefined>} [find] for a record beyond the first page; by default, further pages are read
   */
  constructor(screen, list, find = (id) => this.#findInList(id)) {
    this.screen = screen;
    this.list = list;
    this.find = find;
  }

  /** Returns the names of the first records by ID. */
  listed() {
    if (this.#names.size > maxNames || Date.now() - this.#since > maxAge || this.#since <= changed) {
      this.#names.clear();
      this.#holders.clear();
      [this.#listed, this.#searched, this.#since] = [undefined, undefined, Date.now()];
    }
    this.#listed ??= this.list(1).catch(withoutName).then((first) => {
      for (const [id, name] of first?.items ?? []) this.distinct(id, name);
      if (first && !first.more) this.#searched ??= Promise.resolve(first);
      return new Map(first?.items);
    });
    return this.#listed;
  }

  /**
   * Returns the names of as many records as a search reads.
   * @returns {Promise<Names>}
   */
  async searchable() {
    await this.listed();
    this.#searched ??= this.list(searchedPages).catch(withoutName).then((all) => all ?? { items: [], more: false });
    return this.#searched;
  }

  /** @param {string} id */
  async #findInList(id) {
    const name = (await this.searchable()).items.find(([other]) => other === id)?.[1];
    return name ? { name, opens: true } : undefined;
  }

  /**
   * Notes the names of principals that a list has returned.
   * @param {{id: string, display_name?: string}[]} items
   */
  learn(items) {
    this.listed();
    for (const { id, display_name: name } of items) if (name) this.distinct(id, name);
  }

  /**
   * Returns a name, with the end of the ID if another principal has it too.
   * @param {string} id
   * @param {string} name
   */
  distinct(id, name) {
    if (this.screen !== "principals") return name;
    const key = name.normalize("NFKC").toLowerCase().replace(/[\s\p{Cf}]|\(\.*[0-9a-f]+\)/gu, ""); // also without a copied suffix
    const ids = this.#holders.get(key) ?? new Set();
    const [first] = ids;
    if (ids.size === 1 && first !== id) for (const shown of document.querySelectorAll("bdi.named")) if (shown.getAttribute("title") === first) shown.append(suffix(first));
    this.#holders.set(key, ids.add(id));
    return ids.size > 1 ? name + suffix(id) : name;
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
   * @param {string} [name] if the caller knows it
   */
  text(id, name) {
    const element = h("bdi", { title: id }, name || shortID(id));
    (name ? this.listed().then(() => ({ name })) : this.lookup(id)).then((found) => {
      if (!found) return;
      fill(element, this.distinct(id, found.name));
      element.className = "named";
    });
    return element;
  }

  /**
   * Returns the name, as a link if the principal may follow it.
   * @param {string} id
   */
  link(id) {
    const text = this.text(id);
    const element = h("span", {}, text);
    this.lookup(id).then((found) => found?.opens && element.replaceChildren(h("a", { href: href(id.startsWith("org_") && this.screen === "scopes" ? "organizations" : this.screen, id) }, text)));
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

/**
 * Returns the list of a Directory.
 * @template {{id: string}} T
 * @param {(cursor: string) => Promise<Page<T>>} load
 * @param {(record: T) => string} name
 * @returns {(maxPages: number) => Promise<Names>}
 */
const namesIn = (load, name) => async (maxPages) => {
  const { items, more } = await collect(load, { maxPages });
  return { items: items.map((record) => [record.id, name(record)]), more };
};

export const principals = new Directory("principals", namesIn(pages("principal.list", { limit: 200 }), nameOf),
  async (id) => {
    if (id === "system" || id === "") return { name: id ? "System" : "Not signed in", opens: false };
    const found = holds("user.read", "cluster.admin")
      ? await call("principal.get", { id })
      : (await collect(pages("principal.list", { q: id }), { want: 1, keep: (p) => p.id === id })).items[0];
    if (found) return { name: nameOf(found), opens: true };
    const name = (await formerMembers.listed()).get(id);
    return name ? { name, opens: false } : undefined;
  });

/** The numbers of scopes and of pages of each in which former members are searched. */
const [maxScopes, maxPages] = [20, 5];

/** The principals that have left a scope of the user. Only the lists of members still name them. */
const formerMembers = new Directory("", async () => {
  const own = await collect(pages("scope.of_principal", { id: me.id, limit: 200 }),
    { maxPages, keep: (m) => m.role !== "guest" && m.status === "active" });
  const ids = [...new Set(own.items.map((m) => m.scope_id))].sort().slice(0, maxScopes); // organizations come first
  /** @type {[string, string][]} */
  const items = [];
  await Promise.all(ids.map(async (id) => {
    if (!(await mayRead({ scope_id: id }))) return;
    const members = await collect(pages("scope.members", { id, names: true, active_only: false, limit: 200 }), { maxPages });
    for (const m of members.items) if (m.display_name) items.push([m.principal_id, m.display_name]);
  }));
  return { items, more: false };
});

/** @type {Map<string, string>} The owners of the scopes whose names were loaded. */
export const scopeOwners = new Map();

const nameOfScope = (/** @type {Scope} */ s) => (scopeOwners.set(s.id, s.owner_id), s.name || s.id);

export const scopes = new Directory("scopes", namesIn(pages("scope.list", { limit: 200 }), nameOfScope),
  async (id) => {
    if (holds("cluster.admin") || (await mayRead({ scope_id: id }))) return { name: nameOfScope(await call("scope.get", { id })), opens: true };
    const name = holds("audit.read") && (await call("temporal.reconstruct", { entity: "scope", id })).state?.name;
    return name ? { name, opens: false } : undefined;
  });

/** @type {Map<string, Directory>} */
const directories = new Map();

/**
 * Returns the names of the records with an ID prefix, if a list without input has them.
 * @param {string} prefix
 */
export function directoryOf(prefix) {
  if (/^(scp|org)$/.test(prefix)) return scopes;
  const { path = "", list = "", usable = () => false } = screenOfID(prefix) ?? {};
  if (prefix === "obj" || !list || !usable()) return undefined;
  const names = namesIn(pages(list, { limit: 200 }), (r) => r.name || r.url || shortID(r.id));
  return directories.get(prefix) ?? directories.set(prefix, new Directory(path, names)).get(prefix);
}

/**
 * @param {{object_id: string} | {scope_id: string}} target
 * @param {AbortSignal} [signal]
 */
export const mayRead = async (target, signal) => (await call("access.check", { action: "read", ...target }, { signal })).allowed;

/**
 * Returns the title of an object: the label of its contract, a member of its data that names it, or else its ID.
 * @param {StoredObject} object
 * @returns {string}
 */
export function titleOf(object) {
  if (labelPaths(object).length > 0) return labelOf(object).slice(0, 200) || shortID(object.id);
  return object.data?.[titleMember(object)]?.slice?.(0, 200) ?? shortID(object.id);
}

/** The members that may name an object, the likeliest first. The columns of a spreadsheet often have capitals. */
const titlePatterns = [/^title$/i, /^name$/i, /^subject$/i, /^label$/i, /^(display|full|company)[ _-]?name$/i, /^(summary|company)$/i, /(name|title)$/i];

/** @param {StoredObject} object */
export function titleMember({ parent_id: parent, data }) {
  const texts = Object.entries(data ?? {}).filter(([, value]) => typeof value === "string" && value.trim()).map(([member]) => member);
  const candidates = (parent ? [/^key$/] : titlePatterns).flatMap((pattern) => texts.filter((member) => pattern.test(member)));
  return candidates[0] ?? "\0";
}

/**
 * Returns the ID of an object, as a link if the principal may follow it.
 * @param {string} id
 * @param {HTMLElement} text replaces the ID
 * @param {string} branch the link opens the object in it
 */
export function objectLink(id, text = h("code", { title: id }, shortID(id)), branch = "") {
  const element = h("span", {}, text);
  const opens = holds("audit.read") ? Promise.resolve(true) : mayRead({ object_id: id }).catch(withoutName);
  opens.then((yes) => yes && element.replaceChildren(h("a", { href: href("objects", id, { environment_id: branch }) }, text)));
  return element;
}

/**
 * Returns any ID, as a link if it has a screen that the principal may open.
 * @param {string} id
 * @param {string} entity the kind of its record
 */
export function recordLink(id, entity) {
  if (/^obj_[0-9a-f]{32}$/.test(id)) return objectLink(id);
  if (entity === "principal" || /^(usr|svc)_/.test(id)) return principals.link(id);
  return directoryOf(prefixOf(id))?.link(id) ?? h("code", { title: id }, shortID(id));
}

/** @typedef {{title: string, type: string, owner: string, opens: boolean, version?: number, filesVersion?: number, listed?: boolean}} Summary listed: the list of objects has it */

/** Reads the titles of objects. Each read leaves a trace, so a screen reads an object once. */
export class Titles {
  /** @type {Map<string, Summary>} */
  #known = new Map();

  /** @type {Map<string, Promise<Summary[]>>} */
  #asked = new Map();

  /**
   * Returns the title of an object as text. It shows the type and the ID unless the principal can read the object.
   * @param {string} id
   * @param {AbortSignal} signal
   * @param {string} [type]
   */
  text(id, signal, type = "object") {
    const element = h("span", { title: id }, h("bdi", { class: "secondary" }, type), " ", h("code", {}, shortID(id)));
    const found = this.#asked.get(id) ?? this.add([{ object_id: id }], { at: "", signal }).catch(() => []); // the ID remains
    if (this.#asked.size > maxNames) this.#asked.clear();
    this.#asked.set(id, found);
    found.then(([o]) => o?.type && o.title !== shortID(id) && fill(element, h("bdi", {}, o.title)));
    return element;
  }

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
      if (o) this.#known.set(o.id, { title: titleOf(o), type: o.type, owner: o.owner_id, opens: true, version: o.version, filesVersion: o.files_version ?? 0,
        listed: o.lifecycle === "active" && !o.parent_id && !o.environment_id });
    }
    return items.map((item) => ({ ...item, ...(this.#known.get(item.object_id) ?? { title: shortID(item.object_id), type: "", owner: "", opens: holds("audit.read") }) }));
  }
}
