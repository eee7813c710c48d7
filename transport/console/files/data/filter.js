// Reads and writes the text of filters, and of orders. The node decides whether a text is valid.
import { namesOf } from "../labels.js";
import { pathOf } from "./fields.js";

/** The members of an object that are paths besides those in its data. */
export const properties = ["id", "type", "owner_id", "version", "created_at", "updated_at", "created_by"];

const word = /(?:`[^`]*`|[\p{L}\p{M}\p{N}_.])+/u.source;
const quoted = /'(?:[^']|'')*'|"(?:[^"\\]|\\.)*"/u.source;
const token = new RegExp(`${quoted}|${word}(?:\\s*->\\s*${word})*|\\s+|[<>!]=|<>|.`, "gsu");

/** The number of steps through references that a path can have. */
const maxSteps = 3;

/**
 * Splits a filter into quoted texts, words or paths with their steps, white space and single other characters.
 * @param {string} text
 * @returns {string[]}
 */
export const tokensOf = (text) => text.match(token) ?? [];

/**
 * Returns a path in the spelling of pathOf; empty if the text is not a path.
 * @param {string} text
 */
export function asPath(text) {
  if (properties.includes(text)) return text;
  const names = /^data(\.((`[^`]*`)+|[\p{L}\p{M}\p{N}_]+))+$/u.test(text) ? namesOf(text) : [];
  return names.length > 0 && names.length < 8 ? pathOf(...names) : "";
}

/**
 * Returns the paths between the arrows of a text, as asPath does; none unless all are valid.
 * @param {string} text
 */
export function stepsOf(text) {
  const paths = text.split(/->(?=(?:[^`]*`[^`]*`)*[^`]*$)/).map((part) => asPath(part.trim()));
  const isValid = paths.every((path, i) => (i < paths.length - 1 ? path.startsWith("data.") : path));

  return isValid && paths.length <= maxSteps + 1 ? paths : [];
}

/**
 * Is asPath for a path that can have steps, such as data.customer->data.name.
 * @param {string} text
 */
export const asRoute = (text) => stepsOf(text).join("->");

/**
 * Returns the parts of a list with commas, which a path can contain between backquotes.
 * @param {string} text
 */
export const partsOf = (text) => (text.match(/(?:`[^`]*`|[^,`])+/g) ?? []).map((part) => part.trim()).filter(Boolean);

/**
 * Returns the parts of a filter between a keyword that is outside of all parentheses, and not the AND of a BETWEEN.
 * @param {string} filter
 * @param {string} keyword
 */
function splitAt(filter, keyword) {
  const parts = [""];
  let depth = 0;
  let inBetween = false;

  for (const token of tokensOf(filter)) {
    depth += Number(token === "(") - Number(token === ")");
    const outer = depth === 0 ? token.toUpperCase() : "";

    if (outer === keyword && !inBetween) parts.push("");
    else parts[parts.length - 1] += token;

    if (outer === "BETWEEN" || outer === "AND") inBetween = outer === "BETWEEN";
  }

  return parts.map((part) => part.trim()).filter(Boolean);
}

/** @param {string} filter */
const hasAlternatives = (filter) => splitAt(filter, "OR").length > 1;

/**
 * Returns the conditions that an object must all meet.
 * @param {string} filter
 */
export const conditionsOf = (filter) => (hasAlternatives(filter) ? [filter.trim()] : splitAt(filter, "AND"));

/**
 * Returns the filter that requires all of some conditions.
 * @param {string[]} conditions
 */
export function filterOf(conditions) {
  const distinct = [...new Set(conditions.filter(Boolean))];
  return distinct.map((condition) => (distinct.length > 1 && hasAlternatives(condition) ? `(${condition})` : condition)).join(" AND ");
}

/**
 * @param {string} filter
 * @param {string} condition
 */
export const withCondition = (filter, condition) => filterOf([...conditionsOf(filter), condition]);

/**
 * Returns the paths that a filter or an order names with their steps, except those in subqueries and referrers.
 * @param {string} text
 */
export function pathsIn(text) {
  const paths = [];
  let depthInOtherType = 0;
  let previous = "";

  for (const token of tokensOf(text).filter((token) => token.trim())) {
    if (depthInOtherType > 0) depthInOtherType += Number(token === "(") - Number(token === ")");
    else if (/^(\(select|referrers\()$/i.test(previous + token)) depthInOtherType = 1;
    else paths.push(asRoute(token));
    previous = token;
  }

  return paths.filter(Boolean);
}

/**
 * Reports whether a filter or an order calls time(), whose result depends on the zone of the query.
 * @param {string} text
 */
export const callsTime = (text) => /\btime\s*\(/i.test(text.replace(new RegExp(quoted, "gs"), ""));

/**
 * Returns the direction in which an order sorts by a path, as a value of aria-sort.
 * @param {string} order
 * @param {string} path
 */
export function directionOf(order, path) {
  const term = partsOf(order).find((part) => pathsIn(part)[0] === path);
  if (!term) return "none";
  return term.startsWith("-") ? "descending" : "ascending";
}

/**
 * Returns the order after a click on a column: ascending, then descending, then without it.
 * @param {string} order
 * @param {string} term the path, or lower(path)
 * @param {boolean} adds whether the other paths stay; an order has at most three
 */
export function nextOrder(order, term, adds) {
  const [path] = pathsIn(term);
  const next = { none: term, ascending: "-" + term, descending: "" }[directionOf(order, path)];
  const terms = adds ? partsOf(order) : [];
  const index = terms.findIndex((part) => pathsIn(part)[0] === path);
  terms[index < 0 ? Math.min(terms.length, 2) : index] = next;
  return terms.filter(Boolean).join(",");
}
