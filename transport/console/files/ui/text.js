// Numbers, times, IDs and status marks as the console writes them. Times are in the user's zone, with UTC on hover.
import { param } from "../url.js";
import { announce, button, h, svg } from "./dom.js";
import { isInstant, localDay, localTime, offsetAt } from "./zone.js";

/** @param {number} n */
export const number = (n) => n.toLocaleString("en-US", { maximumFractionDigits: 2 }).replaceAll(",", "\u2009");

/**
 * @param {number} n
 * @param {string} noun
 * @param {string} [plural]
 */
export const count = (n, noun, plural = noun + "s") => `${number(n)} ${n === 1 ? noun : plural}`;

/** @param {number} n */
export function bytes(n) {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, n)) / 10));
  return `${number(Math.round((10 * n) / 1024 ** power) / 10)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

/**
 * Returns a text of the API as a sentence.
 * @param {string} text
 */
export const sentence = (text) => capital(text) + (/[.?]$/.test(text) ? "" : ".");

/**
 * Returns a name of the API in words, such as "Next run" for next_run_at.
 * @param {string} name
 */
export const words = (name) => capital(name.replace(/_(id|at)$/, "").replace(/_ids$/, "s").replaceAll("_", " ")
  .replace(/\b(id|url|uri|ttl|mfa|totp|oidc|html)\b/g, (word) => word.toUpperCase()).replace(/\borg\b/, "organization").replace(/\busr\b/, "user"));

/** @param {string} text */
export const capital = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/** @param {number} seconds */
export function duration(seconds) {
  if (seconds < 60) return `${Math.floor(seconds)} s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  return seconds < 86400 ? `${Math.floor(seconds / 3600)} h` : count(Math.floor(seconds / 86400), "day");
}

const months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/** @param {string | number} time an instant, or a plain date, which is never shifted */
export function day(time) {
  const [year, month, date] = localDay(time).split("-").map(Number);
  return `${date} ${months[month - 1]} ${year}`;
}

/** @param {string | number} time */
export const clock = (time) => localTime(time).slice(-8);

/** @param {string | number} time */
export const exact = (time) => `${day(time)}, ${clock(time)} ${offsetAt(time)}`;

/**
 * Returns an instant in UTC, for a title.
 * @param {string | number} time
 */
export const utc = (time) => new Date(time).toISOString().slice(0, -5).replace("T", " ") + " UTC";

/**
 * Returns an instant in the user's zone, with UTC on hover.
 * @param {string | number} time
 * @param {string} [text] a shorter form, such as the result of day or clock
 */
export function timeText(time, text = exact(time)) {
  const datetime = typeof time === "string" ? time : new Date(time).toISOString();
  return h("time", { datetime, title: utc(time) }, text);
}

/** @param {string} time */
function relative(time) {
  const seconds = (Date.now() - Date.parse(time)) / 1000;
  if (Math.abs(seconds) > 7 * 86400) return day(time);
  if (Math.abs(seconds) < 10) return "just now";
  return seconds > 0 ? `${duration(seconds)} ago` : `in ${duration(-seconds)}`;
}

/**
 * Returns the distance of an instant from now, with the time in the user's zone and in UTC on hover. Any other text stays as it is.
 * @param {string | null | undefined} time
 */
export function ago(time) {
  if (!time || !isInstant(time)) return time;
  const title = offsetAt(time) === "UTC" ? utc(time) : `${exact(time)}\n${utc(time)}`;
  return h("time", { class: "ago", datetime: time, title }, relative(time));
}

/** Updates relative times, and puts the exact ones into copied text. */
export function keepTimesCurrent() {
  /** @param {(time: string) => string} format */
  const write = (format) => {
    for (const element of /** @type {NodeListOf<HTMLTimeElement>} */ (document.querySelectorAll("time.ago"))) {
      const [node, text] = [/** @type {Text} */ (element.firstChild), format(element.dateTime)];
      if (node.data !== text) node.data = text;
    }
  };
  setInterval(write, 10_000, relative);
  document.addEventListener("copy", () => {
    write((time) => time);
    setTimeout(write, 0, relative);
  });
}

/**
 * Returns the prefix of a generated ID; empty for any other text.
 * @param {string} id
 */
export const prefixOf = (id) => /^([a-z]+)_[0-9a-f]{32}$/.exec(id)?.[1] ?? "";

/** @param {string} id */
export const shortID = (id) => id.replace(/^([a-z]+_)[0-9a-f]{26}([0-9a-f]{6}(?:\/\d+)?)$/, "$1…$2");

/**
 * Copies a text, and reports whether that has worked. Without TLS, a browser has no clipboard API and needs a selection.
 * @param {string} text
 * @param {HTMLElement} control has the focus afterwards
 */
export async function copy(text, control) {
  let done = await navigator.clipboard?.writeText(text).then(() => true, () => false);
  if (!done) {
    const source = h("textarea", { class: "unseen", readonly: true }, new Text(text));
    control.after(source); // outside of an open dialog, nothing can be selected
    source.select();
    done = document.execCommand("copy");
    source.remove();
    control.focus({ preventScroll: true });
  }
  announce(done ? "Copied" : "The browser does not allow copying. Select the text to copy it.");
  return done;
}

/**
 * @param {string} what the name of the text, for the label
 * @param {() => string} text
 */
export function copyButton(what, text) {
  const path = svg("path");
  const draw = (/** @type {boolean} */ done) => path.setAttribute("d", done ? "M3 8.500l3.500 3.500 6.500-8" : "M5.500 5.500h8v8h-8zM3 10.500h-.500v-8h8v.500");
  draw(false);
  return button(svg("svg", { viewBox: "0 0 16 16", "aria-hidden": "true" }, path), async (event) => {
    draw(await copy(text(), /** @type {HTMLElement} */ (event.currentTarget)));
    setTimeout(draw, 1500, false);
  }, { class: "icon", "aria-label": `Copy ${what}`, title: `Copy ${what}` });
}

/**
 * @param {string | null | undefined} id
 * @param {{full?: boolean}} how
 */
export const idText = (id, { full = false } = {}) =>
  id && h("span", { class: "id" }, h("code", { title: id }, full ? id : shortID(id)), copyButton("ID", () => id));

/** @typedef {"ok" | "idle" | "warning" | "error" | "ended"} Tone */

const shapes = { ok: "●", idle: "○", warning: "▲", error: "■", ended: "✕" };

/** @type {[Tone, RegExp][]} The tones of the words of the API. All others are idle. */
const tones = [
  ["ok", /^(active|alive|ok|flowing|allow|allowed|applied|delivered|deployed|completed|accepted|current|final)$/],
  ["warning", /^(suspended|paused|unreachable|frozen|degraded|behind|warn|warning|deprecated|unsupported)$/],
  ["error", /^(silent|hidden|dead|disabled|compromised|fail|failed|failing|denied|deny|refused)$/],
  ["ended", /^(archived|revoked|rejected|expired|tombstoned|removed|withdrawn|left|cancelled|declined|discarded|uninstalled|destroyed)$/],
];

/**
 * Returns a status mark: a shape, a word and a colour.
 * @param {string} word
 * @param {Tone} [tone]
 */
export const status = (word, tone = tones.find(([, words]) => words.test(word))?.[0] ?? "idle") =>
  h("span", { class: `status ${tone}` }, h("span", { "aria-hidden": "true" }, shapes[tone]), word);

/**
 * Escapes the direction marks in a JSON text, which would reorder the text around their value.
 * @param {string} text
 */
export const withoutDirectionMarks = (text) => text.replace(/[\u202a-\u202e\u2066-\u2069]/g, (c) => "\\u" + c.charCodeAt(0).toString(16));

/**
 * Returns JSON data as indented text.
 * @param {string} label
 * @param {unknown} value
 */
export function json(label, value) {
  const text = JSON.stringify(value, null, 2) ?? "";
  const lines = withoutDirectionMarks(text);
  const parts = lines.length > 20_000 ? lines : lines.split(/^( *"(?:[^"\\\n]|\\.)*":)/m).map((part, i) => (i % 2 ? h("span", { class: "secondary" }, part) : part));
  return h("div", { class: "code" }, h("pre", { role: "group", "aria-label": label }, parts), copyButton(label.toLowerCase(), () => text));
}

/**
 * Returns a notice that lists the paths which redaction rules hide.
 * @param {string[] | undefined} paths the member redacted of an answer
 */
export function hiddenPaths(paths) {
  if (!paths) return undefined;

  const named = paths.filter((path) => path !== "*");
  return h("p", { class: "note redacted" }, paths.includes("*") && "The partner has hidden some fields. ",
    named.length > 0 && "Hidden from you by a rule: ",
    named.map((path, i) => [i > 0 && ", ", h("code", {}, h("bdi", {}, path))]));
}

/** Marks data that has no past while a moment is set. */
export const nowMark = () => param("at") && h("span", { class: "tag", title: "This data has no past" }, "now");
