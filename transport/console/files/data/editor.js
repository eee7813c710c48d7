// The forms for the data of objects.
import { command } from "../ui/actions.js";
import { dataControls } from "../ui/editing.js";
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

/**
 * Returns the button that creates an object in a view: with its type, in its scope and in its branch.
 * @param {DataView} view
 */
export const newObjectButton = (view) => command("New object", "object.create", {
  intro: "",
  action: "Create",
  next: () => "",
  prepare: async () => ({
    controls: await dataControls(),
    org: view.org,
    shown: view.scope_id && "level",
    values: { type: view.type || undefined, scope_id: view.scope_id || undefined, environment_id: view.environment_id || undefined },
  }),
}, "primary");
