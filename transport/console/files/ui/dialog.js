import { button, h } from "./dom.js";
import { dismiss, hasChanges } from "./unsaved.js";

/**
 * Opens a modal dialog. The browser returns the focus when it closes. If the user closes it with unsaved input, it asks first;
 * its method close does not.
 * @param {string} title
 * @param {...Child} children
 */
export function openDialog(title, ...children) {
  /** @param {Event} event a request to close other than Escape, such as the back gesture of a phone */
  const oncancel = (event) => {
    if (event.target !== dialog || !event.cancelable || !hasChanges(dialog)) return;
    event.preventDefault();
    dismiss(dialog);
  };
  /** @type {HTMLDialogElement} */
  const dialog = h("dialog", { "aria-label": title, oncancel, onclose: () => dialog.remove() },
    h("h2", {}, title), children, button("✕", () => dismiss(dialog), { class: "icon close", "aria-label": "Close" }));
  document.body.append(dialog);
  dialog.showModal();
  return dialog;
}
