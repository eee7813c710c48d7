// The input for one field of the data of objects.
import { valueWidget } from "./members.js";
import { callOptions } from "./view.js";

/** @typedef {import("./view.js").DataView} DataView */

/**
 * Returns the control for the value of a field. read returns undefined for no value, and throws the reason for an invalid one.
 * @param {import("./fields.js").DataField} field
 * @param {unknown} value
 * @param {AbortSignal} signal
 * @param {DataView} [view] references are chosen from its organization and its branch
 * @returns {{element: HTMLElement, read: () => unknown}}
 */
export function fieldInput(field, value, signal, view) {
  const { element, input, read } = valueWidget(field, value, { signal, options: () => (view ? callOptions(view) : {}) });
  input?.setAttribute("aria-label", field.label);
  return { element, read };
}
