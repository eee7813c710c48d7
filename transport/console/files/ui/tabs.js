// Tabs, of which the URL selects one.
import { here, param } from "../url.js";
import { h } from "./dom.js";

/**
 * Returns the links to all tabs, and the content of the selected one. It omits tabs without a function.
 * @param {string} label
 * @param {Record<string, false | undefined | (() => Child)>} parts
 */
export function tabs(label, parts) {
  const names = Object.keys(parts).filter((name) => parts[name]);
  const open = names.find((name) => name.toLowerCase() === param("tab")) ?? names[0];
  // The filters of one tab mean nothing to the others.
  const cleared = Object.fromEntries([...new URLSearchParams(location.search).keys()].filter((name) => !/^(at|org|id|scope_id)$/.test(name)).map((name) => [name, ""]));
  return [
    h("nav", { class: "tabs", "aria-label": label },
      names.map((name) => h("a", { href: here({ ...cleared, tab: name.toLowerCase() }), "aria-current": name === open && "page" }, name))),
    /** @type {() => Child} */ (parts[open])(),
  ];
}
