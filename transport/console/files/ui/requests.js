// The command lines and HTTP requests of what a screen shows.
import { describe, isObject } from "../api.js";
import { switchesOf } from "../defaults.js";
import { root } from "../url.js";
import { fill, h } from "./dom.js";
import { copyButton } from "./text.js";

/**
 * Quotes a text as one word of a POSIX shell.
 * @param {string} text
 */
const quote = (text) => (/^[\w\-.:/@,+=]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

/** @type {Record<string, (members: Input) => Input>} The operations whose flags differ from their members. */
const spellings = {
  "environment.promote": (members) => members,
  "inbox.receive": ({ message, ...rest }) => ({ ...rest, body: JSON.stringify(message) }),
  "listing.update": ({ yank, ...rest }) => ({ ...rest, yank: /** @type {Row} */ (yank)?.version, reason: /** @type {Row} */ (yank)?.reason }),
  "org.members": (members) => ({ ...members, ended: !members.status || undefined }),
};

/**
 * Returns the members of a call as the flags that cause it. The command line switches some members on that the API leaves off.
 * @param {string} name
 * @param {Input} members
 * @returns {Input}
 */
function flagsOf(name, members) {
  const { all, ...rest } = members; // the flag --all fetches all pages
  const switches = switchesOf(name).map((member) => [member, members[member] ?? false]);
  return { ...(spellings[name]?.(members) ?? { ...rest, all_owners: all }), ...Object.fromEntries(switches) };
}

/**
 * Returns the command line of a call. It names a file in place of each secret.
 * @param {string} name
 * @param {ReturnType<typeof describe>} request
 * @param {import("../api.js").Layout} layout
 */
export function commandLine(name, { inPath, members, at, org, headers, body }, { secrets = [], tokens = [], json = [], whole = "" } = {}) {
  const place = { at: at || undefined, org: org || undefined, branch: headers["Weir-Environment"] };
  const context = { ...place, if_match: headers["If-None-Match"] ? "v0" : headers["If-Match"]?.replaceAll('"', "") };
  if (body instanceof File) [inPath, members] = [[...inPath.slice(0, 1), body.name], { key: inPath[1], ...members, [whole]: undefined }];
  /** @type {(string | {unquoted: string})[]} */
  const flags = [...Object.entries(flagsOf(name, members)), ...Object.entries(context)].flatMap(([member, value]) => {
    const flag = "--" + member.replaceAll("_", "-");
    const list = /** @type {unknown[]} */ ([value].flat());
    if (value === undefined) return [];
    if (tokens.includes(member)) return [flag, { unquoted: `"$(cat ${member}.txt)"` }]; // only the flags of secrets read files
    if (secrets.includes(member)) return [flag, `@${member}.txt`];
    if (json.includes(member)) return [flag, JSON.stringify(value)];
    if (value === null || list.length === 0) return ["--clear" + flag.slice(1)];
    if (typeof value === "boolean") return [value ? flag : flag + "=false"];
    return list.some(isObject) ? [flag, JSON.stringify(value)] : list.flatMap((one) => [flag, typeof one === "string" ? one : JSON.stringify(one)]);
  });
  const words = inPath.some((id) => id.startsWith("-")) ? [...flags, "--", ...inPath] : [...inPath, ...flags];
  return ["weir", ...name.replaceAll("_", "-").split("."), ...words].map((word) => (typeof word === "string" ? quote(word) : word.unquoted)).join(" ");
}

/** @param {ReturnType<typeof describe>} request */
function curl({ target, body, headers }) {
  const named = ["Weir-Org", "Weir-Environment"].filter((name) => headers[name]).flatMap((name) => ["-H", `${name}: ${headers[name]}`]);
  const options = [...named, ...(body ? ["-H", "Content-Type: application/json", "-d", String(body)] : [])];
  return ["curl", quote(location.origin + root + target), '-H "Authorization: Bearer $WEIR_TOKEN"', ...options.map(quote)].join(" ");
}

/**
 * @param {string} what
 * @param {string} text
 */
export function line(what, text) {
  const parts = text.split(/(?<= )(--[a-z-]{1,30})/).map((part, i) => (i % 2 ? h("span", { class: "flag" }, part) : part));
  return h("div", { class: "line" }, h("code", {}, parts), copyButton(what, () => text));
}

/** Shows the last call of each operation that a screen has used. */
export class Requests {
  /** @type {Map<string, HTMLElement>} */
  #rows = new Map();
  #list = h("div");
  #first = h("div");
  element = h("footer", { class: "requests", hidden: true }, this.#first, h("details", {}, h("summary", {}, "All commands and HTTP requests of this screen"), this.#list));

  /**
   * @param {string} name
   * @param {Input} input
   * @param {import("../api.js").Options} options
   */
  show(name, input, options) {
    const request = describe(name, input, options);
    const [command, http] = [commandLine(name, request), curl(request)];
    const row = this.#rows.get(name) ?? this.#list.appendChild(h("div"));
    this.#rows.set(name, row);
    this.element.hidden = false;
    if (row.textContent === command + http) return;
    fill(row, line("command", command), line("request", http));
    if (row === this.#list.firstChild) fill(this.#first, line("command", command));
  }
}
