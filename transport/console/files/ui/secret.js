import { isObject } from "../api.js";
import { button, h, note, save } from "./dom.js";
import { copyButton } from "./text.js";

/**
 * Returns a secret that the node does not show again.
 * @param {string} label
 * @param {unknown} value
 */
export function secretView(label, value) {
  const text = typeof value === "string" ? value : Array.isArray(value) ? value.join("\n") : JSON.stringify(value);
  return h("div", { class: "field secret" }, h("span", {}, label), h("div", { class: "code" }, h("pre", {}, text), copyButton(label.toLowerCase(), () => text)),
    isObject(value) && button("Save as a file", () => save(`${label.toLowerCase()}.json`, text)));
}

export const shownOnce = () => note("Copy it now. It is shown only once.");
