import { fill, h } from "./dom.js";
import { region } from "./states.js";

let panels = 0;

/**
 * Returns a button that opens a panel below it. Unlike a menu, a panel stays open while its controls are used.
 * @param {Child} label
 * @param {string} name
 * @param {(signal: AbortSignal, close: () => void) => Promise<Child>} render its signal aborts when the panel closes
 * @param {import("./dom.js").Attributes} [attributes]
 */
export function panel(label, name, render, attributes = {}) {
  const id = `panel-${++panels}`;
  const opener = h("button", { type: "button", popovertarget: id, ...attributes }, label);
  let closed = new AbortController();
  /** @param {{newState: string}} event */
  const onbeforetoggle = ({ newState }) => {
    closed.abort();
    if (newState !== "open") {
      fill(element);
      return;
    }
    closed = new AbortController();
    addEventListener("popstate", () => closed.abort(), { signal: closed.signal });
    const content = region(closed.signal, () => render(closed.signal, () => element.hidePopover()));
    fill(element, content);
    content.loaded.then(() => /** @type {HTMLElement | null} */ (content.querySelector("input, select, button, a"))?.focus({ preventScroll: true }));
    const { bottom, left } = opener.getBoundingClientRect();
    element.style.top = `${scrollY + bottom + 4}px`;
    element.style.setProperty("--left", `${left}px`);
  };
  /** @type {HTMLElement} */
  const element = h("div", { id, class: "panel", popover: true, role: "dialog", "aria-label": name, "data-transient": true, onbeforetoggle });
  return [opener, element];
}
