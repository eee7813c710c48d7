// Creates elements. Strings always become text nodes, so text from the store is never markup.

/** @typedef {Record<string, string | number | boolean | undefined | ((event: any) => unknown)>} Attributes on… adds a listener */

/**
 * Flattens children and omits the falsy ones, so that a condition can precede a child.
 * @param {Child} child
 * @returns {(Node | string)[]}
 */
export function nodes(child) {
  if (Array.isArray(child)) return child.flatMap(nodes);
  if (!child) return [];
  if (typeof child === "number") return [String(child)];
  if (typeof child !== "string" || !/[\u2029-\u202e\u2066-\u2069]/.test(child)) return [child];
  // A change of the direction must end with its text. The removed characters would end the isolation early.
  return [Object.assign(document.createElement("bdi"), { textContent: child.replace(/[\u2029\u2066-\u2069]/g, "") })];
}

/**
 * @template {Element} E
 * @param {E} element
 * @param {Attributes} attributes
 * @param {Child[]} children
 */
function build(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") element.addEventListener(name.slice(2), value);
    else if (value !== undefined && value !== false) element.setAttribute(name, value === true ? "" : String(value));
  }
  element.append(...nodes(children));
  return element;
}

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} [attributes]
 * @param {...Child} children
 */
export const h = (tag, attributes = {}, ...children) => build(document.createElement(tag), attributes, children);

/**
 * @template {keyof SVGElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} [attributes]
 * @param {...Child} children
 */
export const svg = (tag, attributes = {}, ...children) => build(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);

/**
 * @param {Element} element
 * @param {...Child} children
 */
export const fill = (element, ...children) => element.replaceChildren(...nodes(children));

/**
 * @param {Child} label
 * @param {(event: MouseEvent) => unknown} onclick
 * @param {Attributes} [attributes]
 */
export const button = (label, onclick, attributes = {}) => h("button", { type: "button", onclick, ...attributes }, label);

/**
 * @param {Child} title
 * @param {...Child} children
 */
export const section = (title, ...children) => h("section", {}, h("h2", {}, title), children);

/** @param {...Child} children */
export const note = (...children) => h("p", { class: "note" }, children);

/**
 * Returns a list of names and values. It omits empty values.
 * @param {...([string, Child] | false | undefined)} pairs
 */
export const facts = (...pairs) =>
  h("dl", { class: "facts" }, pairs.map((pair) => pair && nodes(pair[1]).length > 0 && h("div", {}, h("dt", {}, pair[0]), h("dd", {}, pair[1]))));

/** @param {string} path in a square of 16 units */
export const icon = (path) => svg("svg", { class: "symbol", viewBox: "0 0 16 16", "aria-hidden": "true" }, svg("path", { d: path }));

/**
 * Lets the browser save a file.
 * @param {string} name
 * @param {string | Blob} content a string is JSON
 */
export function save(name, content) {
  const file = URL.createObjectURL(content instanceof Blob ? content : new Blob([content], { type: "application/json" }));
  h("a", { href: file, download: name }).click();
  setTimeout(URL.revokeObjectURL, 60_000, file);
}

/**
 * Keeps an element in view without a scroll bar: if it is higher than the window, it scrolls with the page until its end is visible.
 * @param {HTMLElement} element
 */
export function sticky(element) {
  new ResizeObserver(() => element.style.setProperty("--height", `${element.offsetHeight}px`)).observe(element);
  return element;
}

/** Screen readers read what is put into this element. */
export const liveRegion = h("div", { class: "unseen", role: "status" });

/** @param {string} text */
export const announce = (text) => liveRegion.replaceChildren(text);
