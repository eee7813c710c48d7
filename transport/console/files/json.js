// Reads the JSON that users type. JSON.parse alone would round numbers, drop repeated names, and move names such as "1" to the front.
import { parse } from "./api.js";

/** The nesting that the API accepts. */
const maxDepth = 64;

/**
 * Returns an object whose members keep their order. JavaScript lists names that are numbers first.
 * @param {Map<string, unknown>} members
 */
function inOrder(members) {
  const object = Object.fromEntries(members);
  const names = [...members.keys()];
  return Object.keys(object).every((name, i) => name === names[i]) ? object : new Proxy(object, { ownKeys: () => names });
}

/** Builds the value of a text that is valid JSON. */
class Reader {
  #tokens = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\]]|[^\s"{}[\],:]+/g;
  /** The position of the last token. */
  #at = 0;

  /** @param {string} text */
  constructor(text) {
    this.text = text;
  }

  next() {
    const token = this.#tokens.exec(this.text);
    this.#at = token?.index ?? 0;
    return token?.[0] ?? "";
  }

  /** Returns the line and the column of the last token. */
  #place() {
    const lines = this.text.slice(0, this.#at).split("\n");
    return `line ${lines.length}, column ${[...lines[lines.length - 1]].length + 1}`;
  }

  /**
   * @param {string} token the first one of the value
   * @param {string[]} path
   * @returns {unknown}
   */
  value(token, path) {
    if (token !== "{" && token !== "[") return parse(token);
    if (path.length >= maxDepth) throw new Error(`has more than ${maxDepth} levels of nesting (${this.#place()})`);
    return token === "{" ? this.#object(path) : this.#list(path);
  }

  /** @param {string[]} path */
  #list(path) {
    /** @type {unknown[]} */
    const items = [];
    for (let token = this.next(); token !== "]"; token = this.next()) items.push(this.value(token, [...path, String(items.length)]));
    return items;
  }

  /** @param {string[]} path */
  #object(path) {
    const members = new Map();
    for (let token = this.next(); token !== "}"; token = this.next()) {
      const name = JSON.parse(token);
      if (members.has(name)) {
        const within = path.length > 0 ? ` in /${path.join("/")}` : "";
        throw new Error(`has the name ${JSON.stringify(name)} twice${within} (${this.#place()}); remove or rename one`);
      }
      members.set(name, this.value(this.next(), [...path, name]));
    }
    return inOrder(members);
  }
}

/**
 * Returns the value of a text, with the digits of its numbers. It throws the reason why the text is invalid, to follow the name of its field.
 * @param {string} text
 * @param {{secret?: boolean}} options secret: the reason must not quote the text
 * @returns {any}
 */
export function parseInput(text, { secret = false } = {}) {
  if (!JSON.rawJSON) throw new Error("needs a newer browser, because this one would round long numbers");
  const plain = text.replace(/^\ufeff/, "").trimEnd();
  try {
    JSON.parse(plain);
  } catch (error) {
    const advice = /^\s*[[{"]/.test(plain) ? "" : "; a text needs double quotes";
    throw new Error("is not valid JSON" + (secret ? "" : `: ${/** @type {Error} */ (error).message}`) + advice);
  }
  const reader = new Reader(plain);
  return reader.value(reader.next(), []);
}
