// What the router gives to a screen: its element, its parameters, and calls that end with it.
import { call, delay, isAbort, visible } from "./api.js";
import { onEvents } from "./live.js";
import { traitsOf } from "./traits.js";
import { button, h } from "./ui/dom.js";
import { Requests } from "./ui/requests.js";
import { param } from "./url.js";

export class Screen {
  #ended = new AbortController();
  /** Aborts when the user leaves the screen. */
  signal = this.#ended.signal;
  requests = new Requests();

  /** @param {string} id the last segment of the path, on the screen of one record */
  constructor(id) {
    this.id = id;
  }

  end() {
    this.#ended.abort();
  }

  /**
   * Calls an operation as of the moment, and lists it among the requests of the screen.
   * @template {string} Name
   * @param {Name} name
   * @param {Input} [input]
   * @param {import("./api.js").Options} [options]
   */
  call(name, input = {}, options = {}) {
    const all = { at: param("at"), org: traitsOf(name).byOrg ? param("org") : "", signal: this.signal, ...options };
    if (!input.cursor) this.requests.show(name, input, all);
    return call(name, input, all);
  }

  /**
   * Returns a function that loads a page of a list.
   * @template {string} Name
   * @param {Name} name
   * @param {Input | (() => Input)} [input]
   * @returns {(cursor: string, signal: AbortSignal) => Promise<Page<Item<Name>>>}
   */
  pages(name, input = {}) {
    /** @type {Input} */
    let first;
    let at = "";
    return (cursor, signal) => {
      // A cursor is valid only for the input of its first page.
      if (!cursor) [first, at] = [typeof input === "function" ? input() : input, param("at")];
      return /** @type {any} */ (this.call(name, { ...first, cursor }, { signal, at }));
    };
  }

  /**
   * Returns the header of the screen, and sets the title of the page.
   * @param {string} title
   * @param {{above?: Child, beside?: Child, below?: Child}} parts
   */
  header(title, { above, beside, below } = {}) {
    document.title = `${title} · Weir`;
    return h("header", { class: "heading" },
      above && h("nav", { class: "path", "aria-label": "Path" }, above),
      h("div", { class: "row" }, h("h1", { tabindex: -1, title }, h("bdi", {}, title)), beside),
      below && h("p", { class: "secondary" }, below));
  }

  /**
   * Calls refresh after events of some types. The past does not change.
   * @param {RegExp} types
   * @param {() => unknown} refresh
   */
  live(types, refresh) {
    onEvents(types, () => param("at") || refresh(), this.signal);
  }

  /**
   * Returns a button that appears when objects may have changed. Each read leaves a trace, so only the user repeats it.
   * @param {() => unknown} refresh
   */
  refreshButton(refresh) {
    /** @type {HTMLButtonElement} */
    const element = button("Refresh", () => {
      element.hidden = true;
      document.querySelector("h1")?.focus({ preventScroll: true });
      refresh();
    }, { hidden: true, title: "Objects may have changed" });
    this.live(/^(object|projection|membership|scope|tuple)\./, () => (element.hidden = false));
    return element;
  }

  /**
   * Calls refresh repeatedly while the tab is visible.
   * @param {number} seconds the pause between the calls
   * @param {() => Promise<unknown>} refresh
   */
  async poll(seconds, refresh) {
    try {
      for (;;) {
        await delay(1000 * seconds, this.signal);
        await visible();
        this.signal.throwIfAborted();
        await refresh();
      }
    } catch (error) {
      if (!isAbort(error)) throw error;
    }
  }
}
