// The states of content that is loaded: loading, empty, refused and failed.
import { isAbort, Problem } from "../api.js";
import { nameOf } from "../names.js";
import { me } from "../session.js";
import { currentPath, go, here, href } from "../url.js";
import { announce, button, fill, h, nodes, note } from "./dom.js";
import { copyButton, sentence } from "./text.js";

/**
 * Returns a sentence that names why there is nothing to show, and the next step.
 * @param {...Child} children
 */
export const empty = (...children) => h("p", { class: "empty" }, children);

/** Returns grey rows. The style sheet shows them after 150 ms. */
export const skeleton = (rows = 3) => h("div", { class: "skeleton", "aria-hidden": "true" }, Array.from({ length: rows }, () => h("div")));

/**
 * Returns the view of an error. It is the same for a hidden and for a missing record.
 * @param {unknown} error
 * @param {() => unknown} again
 * @param {boolean} [page] whether it replaces the whole screen
 * @returns {HTMLElement}
 */
export function failure(error, again, page = false) {
  /** @param {string} title @param {...Child} children */
  const view = (title, ...children) => {
    if (page) document.title = `${title} · Weir`;
    announce(title);
    return h("div", { class: "failure" }, page ? h("h1", { tabindex: -1 }, title) : h("strong", {}, title), children);
  };
  const retry = button("Try again", again);
  if (isAbort(error)) return view("Cancelled", retry);
  if (error instanceof URIError) return failure(new Problem(404, {}), again, page);
  if (!(error instanceof Problem)) {
    console.error(error);
    return view("The console failed", h("p", {}, error instanceof Error ? error.message : String(error)), button("Reload the page", () => location.reload()));
  }
  const { title = "The request failed", request_id: request, code, errors = [] } = error.document;
  if (me && (error.status === 403 || error.status === 404 || (page && code === "invalid-id"))) {
    const id = currentPath().split("/").pop() ?? "";
    const what = page ? [currentPath().startsWith("/audit/") && "Entry ", h("code", {}, id)] : "This";
    const advice = /^(obj|scp|env)_/.test(id) ? " Check the ID, or ask its owner for access." : " Check the address.";
    return view("Not found, or not allowed",
      h("p", {}, what, " does not exist, or ", h("strong", {}, nameOf(me)), " may not see it.", page && advice),
      page && h("a", { href: href("") }, "Go to the home screen"));
  }
  if (errors.some((e) => e.code === "bad-at")) {
    return view("Nothing is known about this moment", h("p", {}, sentence("the moment " + errors[0].detail)), button("Return to now", () => go(here({ at: "" }))));
  }
  const details = errors.map((e) => `${e.parameter ?? e.pointer ?? ""} ${e.detail}`.trim()).filter((d) => !error.message.includes(d.slice(-20)));
  return view(title, h("p", {}, sentence([error.message, ...details].join(": "))),
    error.status >= 500 && [request && note("Request ", h("code", {}, request), copyButton("request ID", () => request)), retry]);
}

/**
 * Reloads content that answers another question than the one shown. The style sheet hides it if that takes a moment.
 * @param {HTMLElement & {reload(): unknown}} content
 */
export function replace(content) {
  content.classList.add("outdated");
  content.reload();
}

/** Runs loads of which only the newest counts, and shows their progress on an element. */
export class Loader {
  /** @type {AbortController | undefined} */
  #running;

  /**
   * @param {HTMLElement} element
   * @param {AbortSignal} signal
   */
  constructor(element, signal) {
    this.element = element;
    this.signal = signal;
    signal.addEventListener("abort", () => this.#running?.abort(), { once: true });
  }

  get busy() {
    return this.#running !== undefined;
  }

  /**
   * Aborts the running load and starts another. Neither callback is called for a load that was replaced.
   * @template T
   * @param {(signal: AbortSignal) => Promise<T>} load
   * @param {(result: T) => void} show
   * @param {(error: unknown) => void} fail
   */
  async run(load, show, fail) {
    this.#running?.abort();
    if (this.signal.aborted) return;
    const running = (this.#running = new AbortController());
    const slow = h("p", { class: "note slow" }, "This takes longer than usual. ", button("Cancel", () => running.abort()));
    const timer = setTimeout(() => this.element.append(slow), 10_000);
    const aborted = new Promise((_, reject) => running.signal.addEventListener("abort", () => reject(running.signal.reason)));
    this.element.setAttribute("aria-busy", "true");
    const finish = await Promise.race([load(running.signal), aborted]).then((result) => () => show(/** @type {T} */ (result)), (error) => () => fail(error));
    clearTimeout(timer);
    slow.remove();
    if (this.#running !== running || this.signal.aborted) return;
    this.#running = undefined;
    this.element.removeAttribute("aria-busy");
    this.element.classList.remove("outdated");
    finish();
  }
}

/**
 * Returns an element that shows what render returns. On reload, the old content stays until the new one arrives.
 * @param {AbortSignal} signal
 * @param {(signal: AbortSignal) => Promise<Child>} render
 * @param {{page?: boolean}} how
 */
export function region(signal, render, { page = false } = {}) {
  const element = h("div", { class: page ? "screen" : "region" }, skeleton(page ? 8 : 3));
  const loader = new Loader(element, signal);
  /** @param {Child} content */
  const show = (content) => {
    const [old, next] = [[...element.childNodes], nodes(content).map((node) => (typeof node === "string" ? new Text(node) : node))];
    const controls = () => /** @type {HTMLElement[]} */ ([...element.querySelectorAll("a, button, summary, [tabindex]")]);
    const focused = controls().findIndex((control) => control === document.activeElement);
    // Equal parts keep their selection.
    if (old.length === next.length) old.forEach((node, i) => node.isEqualNode(next[i]) || node.replaceWith(next[i]));
    else fill(element, next);
    controls()[focused]?.focus({ preventScroll: true });
  };
  /** @returns {Promise<void>} */
  const reload = () => loader.run(render, show, (error) => fill(element, failure(error, reload, page)));
  return Object.assign(element, { reload, loaded: reload() });
}
