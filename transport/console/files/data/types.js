// The types of the objects that the caller can read, with their numbers.
import { Problem } from "../api.js";
import { collect, pages } from "../pages.js";
import { fill, h, note } from "../ui/dom.js";
import { messageOf } from "../ui/form.js";
import { panel } from "../ui/panel.js";
import { Loader } from "../ui/states.js";
import { count, number } from "../ui/text.js";
import { here, param } from "../url.js";
import { gapsOf, unfiltered } from "./counts.js";
import { widthOf } from "./sideways.js";

/** The number of types that are counted, and of those that the panel lists at a time. */
const [maxTypes, maxListed] = [2000, 30];

/** The number of contracts whose types appear although they have no objects. */
const maxContracts = 50;

/** The widths of a tab without its texts and of the button for further types, in pixels. */
const [tabPadding, moreWidth] = [40, 104];

export class Types {
  element = h("nav", { class: "tabs types", "aria-label": "Types" });
  /** Suggests the types in a text field. */
  options = h("datalist", { id: "types" });
  /** @type {import("./counts.js").Counted | undefined} */
  #counted;
  /** @type {Map<string, number | undefined>} The numbers by type, the most frequent first. */
  #counts = new Map();
  #failure = "";
  /** Identifies the content, so that an equal one does not replace the focus or an open panel. */
  #drawn = "";

  /**
   * @param {import("./view.js").DataView} view
   * @param {import("./counts.js").Counter} counter
   * @param {AbortSignal} signal
   */
  constructor(view, counter, signal) {
    this.view = view;
    this.counter = counter;
    this.loader = new Loader(this.element, signal);
    /** Resolves when the last reload has ended. */
    this.loaded = Promise.resolve();
    new ResizeObserver(() => this.draw()).observe(this.element);
  }

  /**
   * Counts all types in one call. Until it answers, the types of some rows stand in.
   * @param {StoredObject[]} items
   */
  reload(items) {
    if (!this.#counted) this.#counts = new Map(items.map((o) => [o.type, undefined]));
    this.draw();
    const byType = { ...unfiltered, type: "", all_data: undefined, group_by: "type", groups: maxTypes };
    const load = (/** @type {AbortSignal} */ signal) => Promise.all([this.counter(byType, signal), this.#declared(signal)]);
    this.loaded = this.loader.run(load, ([counted, declared]) => {
      this.#counted = counted;
      this.#failure = "";
      this.#counts = new Map(counted.groups?.map((group) => [String(group.value), group.count]));
      for (const type of declared) this.#counts.set(type, this.countOf(type)?.count);
      fill(this.options, [...this.#counts.keys()].slice(0, 200).map((type) => h("option", { value: type })));
      this.draw();
    }, (error) => {
      this.#counted = undefined;
      this.#failure = messageOf(error);
      this.#counts = new Map([...this.#counts.keys()].map((type) => [type, undefined]));
      this.draw();
    });
  }

  /**
   * Returns the types of the first contracts.
   * @param {AbortSignal} signal
   */
  async #declared(signal) {
    if (this.view.scope_id || this.view.query.environment_id || param("at")) return [];
    try {
      const org = this.view.org.startsWith("org_") ? this.view.org : "";
      const { items } = await collect(pages("contract.list", { limit: maxContracts }, { org }), { signal, want: maxContracts });
      return items.map((contract) => contract.type);
    } catch (error) { // a restricted key
      if (!(error instanceof Problem)) throw error;
      return [];
    }
  }

  get names() {
    return [...this.#counts.keys()];
  }

  /**
   * Returns the number of the objects of a type, or of all types for ""; undefined if it is unknown.
   * @param {string} type
   */
  countOf(type) {
    const counted = this.#counted;
    if (!counted || this.view.all_data) return undefined; // the numbers cover only the caller's objects
    const found = type ? this.#counts.get(type) : counted.count;
    return found === undefined && counted.more_groups ? undefined : { ...counted, count: found ?? 0 };
  }

  /** @param {string} type */
  #amount(type) {
    const counted = this.countOf(type);
    if (!counted) return "";
    return number(counted.count) + (gapsOf(counted).length > 0 ? "+" : "");
  }

  /** @param {string} type */
  #link(type) {
    const address = here({ type, filter: "", search: "", order: "", columns: "", group: "", sum: "" });
    const title = this.#counted ? gapsOf(this.#counted).join(" ") : this.#failure;
    return h("a", { href: address, "aria-current": type === this.view.type && "page" },
      h("bdi", {}, type || "All"), " ", h("span", { class: "amount", title: title || undefined }, this.#amount(type)));
  }

  /** Shows as many types as fit in one line, and always the current one. */
  draw() {
    const all = new Set(["", ...this.#counts.keys(), this.view.type]);
    const widthOfTab = (/** @type {string} */ type) => Math.min(widthOf(type || "All"), 160) + widthOf(this.#amount(type)) + tabPadding;
    const shown = new Set(["", this.view.type]);
    let room = [...shown].reduce((rest, type) => rest - widthOfTab(type), this.element.clientWidth);
    for (const type of all) {
      if (shown.has(type)) continue;
      room -= widthOfTab(type);
      if (room < (shown.size + 1 === all.size ? 0 : moreWidth)) break;
      shown.add(type);
    }
    const hasMore = shown.size < all.size;
    const links = [...all].filter((type) => shown.has(type)).map((type) => this.#link(type));
    const state = JSON.stringify([links.map((link) => [link.href, link.textContent, link.ariaCurrent, link.querySelector("span")?.title]), hasMore]);
    if (state === this.#drawn) return;
    this.#drawn = state;
    fill(this.element, links,
      hasMore && panel("More", "All types", async () => this.#finder(), { class: "quiet opens-menu", "aria-label": "More types" }));
  }

  /** Returns the list of all types, with a field that narrows it. */
  #finder() {
    const results = h("div", { class: "found" });
    const show = (/** @type {string} */ text) => {
      const found = [...this.#counts.keys()].filter((type) => type.toLowerCase().includes(text.trim().toLowerCase()));
      fill(results, found.slice(0, maxListed).map((type) => this.#link(type)),
        found.length === 0 && note("No type has this in its name."),
        found.length > maxListed && note(`${count(found.length - maxListed, "further type")}. Enter a part of a name.`),
        this.#counted?.more_groups && note(`Only the ${number(maxTypes)} most frequent types are listed. Enter any other in the field Type.`));
    };
    show("");
    const oninput = (/** @type {{target: HTMLInputElement}} */ event) => show(event.target.value);
    return [h("input", { type: "search", "aria-label": "Find a type", placeholder: "Find a type", oninput }), results];
  }
}
