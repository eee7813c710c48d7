import { fill, h, icon } from "./dom.js";

let menus = 0;

/**
 * Returns the menu of a row.
 * @param {string} name
 * @param {() => Child} items
 */
export const rowMenu = (name, items) => menu(icon("M3 8h.1M8 8h.1M13 8h.1"), items, { class: "icon dots", "aria-label": name });

/**
 * Returns a button that opens a menu below it. The arrow keys move between its items.
 * @param {Child} label
 * @param {() => Child} items buttons and links
 * @param {import("./dom.js").Attributes} [attributes]
 */
export function menu(label, items, attributes = { class: "opens-menu" }) {
  const id = `menu-${++menus}`;
  const opener = h("button", { type: "button", popovertarget: id, ...attributes }, label);
  const all = () => /** @type {HTMLElement[]} */ ([...list.children]);
  /** @param {{newState: string}} event */
  const onbeforetoggle = ({ newState }) => {
    if (newState !== "open") return;
    fill(list, items());
    all()[0]?.setAttribute("autofocus", "");
    const [{ bottom, right }, width] = [opener.getBoundingClientRect(), Math.min(all().length > 12 ? 440 : 220, innerWidth - 32)];
    Object.assign(list.style, { top: `${scrollY + bottom + 4}px`, left: `${Math.max(8, right - width)}px`, width: `${width}px` });
  };
  /** @param {KeyboardEvent} event */
  const onkeydown = (event) => {
    if (event.key !== "ArrowDown" && event.key !== "ArrowUp") return;
    event.preventDefault();
    all().at((all().findIndex((item) => item === event.target) + (event.key === "ArrowDown" ? 1 : -1)) % all().length)?.focus();
  };
  /** @type {HTMLElement} */
  const list = h("div", { id, class: "menu beside", popover: true, onbeforetoggle, onkeydown });
  list.addEventListener("click", () => [list.hidePopover(), opener.focus()], { capture: true }); // a dialog returns the focus to the opener
  return [opener, list];
}
