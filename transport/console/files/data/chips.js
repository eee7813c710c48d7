// The conditions of the filter as chips that a click removes.
import { principals, titleOf } from "../names.js";
import { button, h } from "../ui/dom.js";
import { shortID } from "../ui/text.js";
import { isInstant } from "../ui/zone.js";
import { textOf } from "./cells.js";
import { asRoute, conditionsOf, filterOf, tokensOf } from "./filter.js";

/** @type {Map<string, string>} */
const words = new Map([
  ["=", " is "], ["!=", " is not "], ["<>", " is not "],
  ["<", " < "], [">", " > "], ["<=", " ≤ "], [">=", " ≥ "],
  ["NULL", "empty"], ["true", "yes"], ["false", "no"],
]);

/**
 * Returns a token of a filter as a user reads it: the label of a path, or a value without its quotes.
 * @param {string} token
 * @param {import("./columns.js").Shape} shape
 */
function describe(token, shape) {
  const path = asRoute(token);
  if (path) return h("bdi", {}, shape.column(path).label);
  if (!/^'.+'$/s.test(token)) {
    const isKeyword = /^(and|or|not|in|is|like|between|select|from|where)$/i.test(token);
    const word = words.get(token) ?? (isKeyword ? token.toLowerCase() : token);
    return /^[\d"]|^(true|false)$/.test(token) ? h("strong", {}, word) : word;
  }
  const value = token.slice(1, -1).replaceAll("''", "'");
  if (/^(usr|svc)_[0-9a-f]{32}$/.test(value)) return h("strong", {}, principals.text(value));
  const target = shape.targets.find((o) => o.id === value);
  const text = isInstant(value) ? textOf(value) : shortID(value);
  return h("strong", {}, h("bdi", {}, target ? titleOf(target) : text));
}

/**
 * Returns a condition as a user reads it.
 * @param {string} condition
 * @param {import("./columns.js").Shape} shape
 * @returns {Child}
 */
function inWords(condition, shape) {
  const [, reference = "", inner] = /^(\S+) IN \(SELECT id FROM \w+ WHERE (.+)\)$/s.exec(condition) ?? [];
  if (asRoute(reference)) return [describe(reference, shape), " › ", inWords(inner, shape)];
  const [, path = "", not, part] = /^(\S+) (NOT )?LIKE '%([^%'\\]+)%'$/.exec(condition) ?? [];
  if (asRoute(path)) return [describe(path, shape), not ? " does not contain " : " contains ", h("strong", {}, h("bdi", {}, part))];
  return withoutTimeCalls(tokensOf(condition)).map((token) => describe(token, shape));
}

/**
 * Replaces each call of time() by its argument.
 * @param {string[]} tokens
 */
function withoutTimeCalls(tokens) {
  const isCall = (/** @type {number} */ i) =>
    /^time$/i.test(tokens[i]) && tokens[i + 1] === "(" && tokens[i + 3] === ")";

  return tokens.filter((_, i) => !isCall(i) && !isCall(i - 1) && !isCall(i - 3));
}

/**
 * @param {string} filter
 * @param {import("./columns.js").Shape} shape
 * @param {(filter: string) => void} change
 */
export function chips(filter, shape, change) {
  const conditions = conditionsOf(filter);
  return conditions.map((condition, i) => {
    const remove = () => change(filterOf(conditions.filter((_, other) => other !== i)));
    return h("span", { class: "chip", title: condition },
      h("span", {}, inWords(condition, shape)),
      button("✕", remove, { class: "icon", "aria-label": `Remove the condition ${condition}` }));
  });
}
