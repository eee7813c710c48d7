import { button, h } from "./dom.js";

/**
 * Returns buttons of which one is pressed. The caller selects it, since it may refuse a choice.
 * @template {string} Name
 * @param {string} label
 * @param {Name[]} names
 * @param {(name: Name) => void} choose
 */
export function viewSwitch(label, names, choose) {
  const buttons = names.map((name) => button(name, () => choose(name)));
  const select = (/** @type {Name} */ name) => buttons.forEach((one, i) => one.setAttribute("aria-pressed", String(names[i] === name)));
  return { element: h("div", { class: "view-switch", role: "group", "aria-label": label }, buttons), select };
}
