// Asks before unsaved input is dropped. It watches the controls in all dialogs and in the forms of screens, so these need no code for it.
// Controls that apply at once belong in an element with the attribute data-transient.
import { button, h } from "./dom.js";

/** @typedef {HTMLInputElement | HTMLTextAreaElement | HTMLSelectElement} Editable */

/** @type {WeakMap<Element, string>} The states of controls before their first change. */
const firstStates = new WeakMap();

/** @type {Map<Element, () => boolean>} The elements that were edited. Each function reports whether its element still differs. */
const edited = new Map();

/** @type {WeakMap<Element, () => boolean>} */
const declared = new WeakMap();

/** @type {Set<Element>} The forms whose submission is running. */
const submitting = new Set();

/** The entry of the history at which the user has last edited something. */
let place = { address: "", state: null };

/** @param {Editable} input */
function stateOf(input) {
  if (input instanceof HTMLSelectElement) return JSON.stringify([...input.selectedOptions].map((option) => option.value));
  if (input instanceof HTMLInputElement && /^(checkbox|radio)$/.test(input.type)) {
    const group = input.type === "radio" ? [...(input.closest("form, dialog")?.querySelectorAll("input") ?? [])] : [input];
    return String(group.filter((other) => other.name === input.name).map((other) => other.checked));
  }
  return JSON.stringify([input.value, input.validity.badInput]);
}

/** @param {EventTarget | null} target */
function watchedInput(target) {
  const element = target instanceof HTMLLabelElement ? target.control : target;
  const isInput = element instanceof HTMLInputElement || element instanceof HTMLTextAreaElement || element instanceof HTMLSelectElement;
  return isInput && element.closest("dialog, #main form") && !element.closest("[data-transient], [role=search]") ? element : undefined;
}

/** @param {Event} event precedes a change */
function noteFirstState(event) {
  const input = watchedInput(event.target);
  if (input && !edited.has(input)) firstStates.set(input, stateOf(input));
}

/** @param {Event} event */
function noteChange(event) {
  for (const element of edited.keys()) if (!element.isConnected) edited.delete(element);
  place = { address: location.href, state: history.state };
  const owner = /** @type {Element | undefined} */ (event.composedPath().find((node) => declared.has(/** @type {Element} */ (node))));
  const differs = owner && declared.get(owner);
  const input = watchedInput(event.target);
  if (differs) edited.set(owner, differs);
  else if (input && (event.type === "input" || firstStates.has(input))) edited.set(input, () => stateOf(input) !== firstStates.get(input));
}

/**
 * Lets an element decide whether it has unsaved input, in place of its controls. It must emit "change" if it changes without them.
 * @param {Element} element
 * @param {() => boolean} differs
 */
export const declareChanges = (element, differs) => declared.set(element, differs);

/**
 * Forgets the changes within an element, which were saved or may be dropped.
 * @param {Node} [root]
 */
export function forgetChanges(root = document) {
  for (const element of edited.keys()) {
    if (!root.contains(element)) continue;
    edited.delete(element);
    if (firstStates.has(element)) firstStates.set(element, stateOf(/** @type {Editable} */ (element)));
  }
}

/**
 * Runs the submission of a form, which may open another screen when it succeeds.
 * @param {Element} form
 * @param {() => unknown} submit
 */
export async function saving(form, submit) {
  submitting.add(form);
  try {
    await submit();
    forgetChanges(form);
  } finally {
    submitting.delete(form);
  }
}

/** @param {Node} root */
const changesIn = (root) => [...edited]
  .filter(([element, differs]) => element.isConnected && root.contains(element) && !element.closest("dialog:not([open])") && differs())
  .map(([element]) => element);

/** @param {Element} element */
const isSubmitting = (element) => [...submitting].some((form) => form.contains(element));

/** Reports whether a form of the screen has input that it is not saving. */
export const screenHasChanges = () => changesIn(document).some((element) => !element.closest("dialog") && !isSubmitting(element));

/** @param {Node} [root] */
export const hasChanges = (root = document) => changesIn(root).length > 0;

/**
 * Asks whether to drop the changes within an element, and forgets them if so.
 * @param {Node} [root]
 * @returns {Promise<boolean>}
 */
export function askToDiscard(root = document) {
  if (document.querySelector("dialog.question[open]")) return Promise.resolve(false);
  return new Promise((resolve) => {
    const discard = () => {
      forgetChanges(root);
      dialog.close();
      resolve(true);
    };
    const onclose = () => {
      dialog.remove();
      resolve(false);
    };
    /** @type {HTMLDialogElement} */
    const dialog = h("dialog", { class: "question", role: "alertdialog", "aria-label": "Discard your changes?", onclose },
      h("h2", {}, "Discard your changes?"),
      h("p", {}, "Your input has not been saved."),
      h("div", { class: "row" }, button("Keep editing", () => dialog.close(), { class: "primary", autofocus: true }), button("Discard", discard)));
    document.body.append(dialog);
    dialog.showModal();
  });
}

/**
 * Closes a dialog for the user, who first confirms the loss of its changes.
 * @param {HTMLDialogElement} dialog
 */
export async function dismiss(dialog) {
  if (!hasChanges(dialog) || (await askToDiscard(dialog))) dialog.close();
}

/**
 * Handles Escape in place of the browser, which closes a dialog at the second Escape even if the event "cancel" is prevented.
 * @param {KeyboardEvent} event
 */
function dismissAtEscape(event) {
  const dialog = /** @type {HTMLDialogElement[]} */ ([...document.querySelectorAll("dialog[open]")]).at(-1);
  if (event.key !== "Escape" || !dialog || event.defaultPrevented || event.isComposing || dialog.querySelector(":popover-open")) return;
  event.preventDefault();
  if (!event.repeat) dismiss(dialog);
}

/**
 * Returns to the edited screen after Back or Forward, which cannot be prevented, and repeats the step if the user confirms it.
 * @param {PopStateEvent} event
 */
async function holdScreen(event) {
  if (!event.isTrusted || !hasChanges()) return;
  event.stopImmediatePropagation();
  history.pushState(place.state, "", place.address);
  if (await askToDiscard()) history.back();
}

/** Starts the watch. It must precede other listeners for "popstate". */
export function guardChanges() {
  for (const type of ["focusin", "pointerdown", "keydown", "beforeinput"]) addEventListener(type, noteFirstState, { capture: true });
  for (const type of ["input", "change"]) addEventListener(type, noteChange, { capture: true });
  addEventListener("keydown", dismissAtEscape);
  addEventListener("popstate", holdScreen, { capture: true });
  addEventListener("beforeunload", (event) => {
    if (changesIn(document).some((element) => element.closest("dialog") || !isSubmitting(element))) event.preventDefault();
  });
}
