import { button, h } from "./dom.js";

/**
 * Opens a modal dialog. The browser returns the focus when it closes.
 * @param {string} title
 * @param {...Child} children
 */
export function openDialog(title, ...children) {
  /** @type {HTMLDialogElement} */
  const dialog = h("dialog", { "aria-label": title, onclose: () => dialog.remove() },
    h("h2", {}, title), children, button("✕", () => dialog.close(), { class: "icon close", "aria-label": "Close" }));
  document.body.append(dialog);
  dialog.showModal();
  return dialog;
}
