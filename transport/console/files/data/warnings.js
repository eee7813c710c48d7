// The warnings about the query of a view. Its pages and its counts repeat them, so they are shown once, at the filter.
import { fill, h } from "../ui/dom.js";
import { findingsOf, warningsOf } from "../ui/findings.js";
import { sentence } from "../ui/text.js";

/** @typedef {{warning?: string, findings?: import("../ui/findings.js").Finding[] | null}} Examined */

/**
 * Returns a result without some findings, and without the warning if that repeats one of them.
 * @template {Examined} T
 * @param {T} result
 * @param {string} pointer the parameter of these findings
 * @returns {T}
 */
function withoutFindings(result, pointer) {
  const repeats = warningsOf({ findings: findingsOf(result).filter((f) => f.pointer === pointer) });
  const warning = repeats.includes(result.warning ?? "") ? undefined : result.warning;

  return { ...result, warning, findings: findingsOf(result).filter((f) => f.pointer !== pointer) };
}

export class Warnings {
  element = h("p", { class: "message mistake", role: "alert" });
  /** @type {Set<string>} */
  #texts = new Set();

  /** @param {Child} [error] takes the place of the warnings */
  clear(error) {
    this.#texts.clear();
    fill(this.element, error);
  }

  /**
   * Shows the warnings of a page. The user has not written its expand, and so cannot correct that.
   * @param {Examined} page
   */
  addPage(page) {
    this.#add(warningsOf(withoutFindings(page, "/expand")));
  }

  /**
   * Shows the findings of the filter of a count, which has looked at more objects than a page.
   * @param {Examined} counted
   */
  addCount(counted) {
    this.#add(warningsOf({ findings: findingsOf(counted).filter((f) => f.pointer === "/filter") }));
  }

  /**
   * Returns a count with only the warnings that belong to its sums and groups.
   * @template {Examined} T
   * @param {T} counted
   * @returns {T}
   */
  without(counted) {
    const own = withoutFindings(counted, "/filter");
    return this.#texts.has(own.warning ?? "") ? { ...own, warning: undefined } : own;
  }

  /** @param {string[]} texts */
  #add(texts) {
    for (const text of texts) {
      if (!this.#texts.has(text)) this.element.append(h("span", {}, h("bdi", {}, sentence(text))));
      this.#texts.add(text);
    }
  }
}
