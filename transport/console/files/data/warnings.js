// The warnings about the query of a view. Its pages and its counts repeat them, so they are shown once, at the filter.
import { h } from "../ui/dom.js";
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

/**
 * @param {HTMLElement} place
 * @param {string} text
 */
const shows = (place, text) => [...place.children].some((child) => child.textContent === sentence(text));

/**
 * @param {HTMLElement} place
 * @param {Examined} result
 */
function add(place, result) {
  for (const text of warningsOf(result)) {
    if (!shows(place, text)) place.append(h("span", {}, h("bdi", {}, sentence(text))));
  }
}

/**
 * Shows the warnings of a page. The user has not written its expand, and so cannot correct that.
 * @param {HTMLElement} place
 * @param {Examined} page
 */
export const addPage = (place, page) => add(place, withoutFindings(page, "/expand"));

/**
 * Shows the findings of the filter of a count, which has looked at more objects than a page.
 * @param {HTMLElement} place
 * @param {Examined} counted
 */
export const addCount = (place, counted) =>
  add(place, { findings: findingsOf(counted).filter((f) => f.pointer === "/filter") });

/**
 * Returns the warnings of a count that belong to its sums and groups.
 * @param {HTMLElement} place
 * @param {Examined} counted
 */
export const remarksOn = (place, counted) =>
  warningsOf(withoutFindings(counted, "/filter")).filter((text) => !shows(place, text));
