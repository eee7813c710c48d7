// The tree of scopes. Each level is loaded when it is opened.
import { principals } from "../names.js";
import { href } from "../url.js";
import { button, fill, h } from "./dom.js";
import { empty, failure, Loader, skeleton } from "./states.js";
import { status } from "./text.js";

/** @typedef {(cursor: string, signal: AbortSignal) => Promise<Page<Scope>>} Level */

/**
 * @param {View} screen
 * @param {Scope} scope
 */
function node(screen, scope) {
  /** @type {HTMLElement | undefined} */
  let children;
  const toggle = () => {
    const opens = opener.ariaExpanded === "false";
    opener.ariaExpanded = String(opens);
    children ??= item.appendChild(level(screen, screen.pages("scope.children", { id: scope.id }), "No scopes below it."));
    children.hidden = !opens;
  };
  /** @param {KeyboardEvent} event */
  const onkeydown = (event) => event.key === (opener.ariaExpanded === "false" ? "ArrowRight" : "ArrowLeft") && toggle();
  /** @type {HTMLButtonElement} */
  const opener = button("", toggle, { class: "icon opener", "aria-expanded": "false", "aria-label": `Scopes below ${scope.name}` });
  /** @type {HTMLElement} */
  const item = h("li", {}, h("div", { class: "node", onkeydown }, opener,
    h("a", { class: "opens", href: href("scopes", scope.id), title: scope.name }, h("bdi", {}, scope.name || scope.id)),
    scope.id.startsWith("org_") && h("span", { class: "tag" }, "organization"),
    scope.model_key && h("bdi", { class: "tag", title: "Model key" }, scope.model_key),
    h("bdi", { class: "description secondary" }, scope.description),
    h("span", { class: "owner secondary" }, principals.text(scope.owner_id)), status(scope.status)));
  return item;
}

/**
 * @param {View} screen
 * @param {Level} load
 * @param {Child} nothing the text for a level without scopes
 */
function level(screen, load, nothing) {
  const [list, footer] = [h("ul"), h("div", {}, skeleton(1))];
  const element = h("div", { class: "tree" }, list, footer);
  const loader = new Loader(element, screen.signal);
  /** @param {string} cursor @returns {Promise<void>} */
  const more = (cursor) => loader.run((signal) => load(cursor, signal), ({ items, next_cursor: next }) => {
    const [focused, nodes] = [footer.contains(document.activeElement), items.map((scope) => node(screen, scope))];
    list.append(...nodes);
    fill(footer, next ? button("Show more", () => more(next)) : list.childElementCount === 0 && empty(nothing));
    if (focused) (nodes[0]?.querySelector("a") ?? footer.querySelector("button"))?.focus();
  }, (error) => fill(footer, failure(error, () => more(cursor))));
  return Object.assign(element, { loaded: more("") });
}

/** @type {typeof level} */
export function tree(screen, load, nothing) {
  const element = level(screen, load, nothing);
  element.classList.add("roots");
  element.prepend(h("div", { class: "node note", "aria-hidden": "true" },
    h("span", { class: "description" }, "Scope"), h("span", { class: "owner" }, "Owner"), h("span", { class: "status" }, "Status")));
  return element;
}
