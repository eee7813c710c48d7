// A value beside another one. Of a long value, it shows the parts that differ.
import { button, h } from "./dom.js";
import { count } from "./text.js";

/** The length up to which a text is shown whole, and the equal characters that stay on each side of a change. */
const [maxShort, context] = [240, 60];

/** The characters of one change that are shown at first. */
const maxChange = 2000;

/** The length of the text by which equal parts are found between two changes, and how often a value is halved for that. */
const [anchorLength, maxDepth] = [32, 10];

/** @typedef {{text: string, differs: boolean}} Part */

/**
 * Returns a text with escapes for the characters that are invisible or change the direction.
 * @param {string} text
 */
export const visibleText = (text) => text.replace(/[\p{Cf}\u2028\u2029]/gu, (c) => c.split("").map((unit) => "\\u" + unit.charCodeAt(0).toString(16).padStart(4, "0")).join(""));

/**
 * Returns the lengths of the equal start and of the equal end of two texts. Neither splits a character.
 * @param {string} a
 * @param {string} b
 */
function equalEnds(a, b) {
  const most = Math.min(a.length, b.length);
  let [start, end] = [0, 0];
  while (start < most && a[start] === b[start]) start++;
  if (/[\ud800-\udbff]/.test(a.charAt(start - 1))) start--;
  while (end < most - start && a[a.length - 1 - end] === b[b.length - 1 - end]) end++;
  if (/[\udc00-\udfff]/.test(a.charAt(a.length - end))) end--;
  return [start, end];
}

/**
 * Splits a text into the parts that another one has too, in the same order, and the rest. A part that differs is empty if only the other text has it.
 * @param {string} text
 * @param {string} other
 * @returns {Part[]}
 */
function partsOf(text, other, depth = 0) {
  if (text === other) return [{ text, differs: false }];
  const [start, end] = equalEnds(text, other);
  const [a, b] = [text.slice(start, text.length - end), other.slice(start, other.length - end)];
  /** @type {Part[]} */
  let middle = [{ text: a, differs: true }];
  for (const share of a.length > maxShort && depth < maxDepth ? [0.5, 0.25, 0.75] : []) {
    const at = Math.floor(share * a.length);
    const anchor = a.slice(at, at + anchorLength);
    const found = b.startsWith(anchor, at) ? at : b.indexOf(anchor);
    if (found < 0) continue;
    middle = [...partsOf(a.slice(0, at), b.slice(0, found), depth + 1), ...partsOf(a.slice(at), b.slice(found), depth + 1)];
    break;
  }
  return [{ text: text.slice(0, start), differs: false }, ...middle, { text: text.slice(text.length - end), differs: false }];
}

/**
 * Joins the neighbours of the same kind.
 * @param {Part[]} parts
 */
function joined(parts) {
  /** @type {Part[]} */
  const all = [];
  for (const part of parts) {
    const last = all.at(-1);
    if (last?.differs === part.differs) last.text += part.text;
    else if (part.text || part.differs) all.push({ ...part });
  }
  return all;
}

/**
 * Returns a text whose middle is behind a button.
 * @param {string} text
 * @param {number} kept the characters that stay at each end
 * @param {string} noun
 */
function folded(text, kept, noun) {
  if (text.length <= 2 * kept + context) return text;
  const [head, tail] = [kept, text.length - kept].map((at) => (/[\udc00-\udfff]/.test(text[at]) ? at + 1 : at));
  const middle = h("span", { tabindex: -1 }, text.slice(head, tail));
  /** @type {HTMLElement} */
  const more = button(count(tail - head, noun), () => {
    more.replaceWith(middle);
    middle.focus({ preventScroll: true });
  }, { class: "fold", title: "Show them" });
  return [text.slice(0, head), more, text.slice(tail)];
}

/**
 * Returns the JSON text of a value, for a table that also shows another one.
 * @param {"del" | "ins" | "span"} tag
 * @param {string | undefined} text
 * @param {string | undefined} other
 */
export function excerpt(tag, text, other) {
  if (text === undefined) return h("span", { class: "note" }, "absent");
  const shown = visibleText(text);
  if (other === undefined || Math.max(text.length, other.length) <= maxShort) return h(tag, {}, h("code", {}, folded(shown, maxChange / 2, "more character")));
  return h(tag, {}, h("code", {}, joined(partsOf(shown, visibleText(other))).map((part) =>
    (part.differs ? h("mark", {}, folded(part.text, maxChange / 2, "changed character")) : folded(part.text, context, "equal character")))));
}
