// The forms for the data of objects.
import { parse } from "../api.js";
import { command } from "../ui/actions.js";
import { h } from "../ui/dom.js";

/**
 * Returns the control for the value of a field. read returns undefined for no value, and throws the reason for an invalid one.
 * @param {import("./fields.js").DataField} field
 * @param {unknown} value
 * @param {AbortSignal} _signal
 * @returns {{element: HTMLElement, read: () => unknown}}
 */
export function fieldInput(field, value, _signal) {
  const isText = !/^(number|boolean|list|object|json)$/.test(field.kind);
  const input = h("input", { "aria-label": field.label, value: isText ? String(value ?? "") : JSON.stringify(value) });
  const read = () => (isText ? input.value : parse(input.value));
  return { element: input, read: () => (input.value === "" ? undefined : read()) };
}

/** @param {{type?: string, scope_id?: string, environment_id?: string, org?: string, reload?: () => unknown}} view */
export const newObjectButton = (view) => command("New object", "object.create", { values: { type: view.type || undefined } }, "primary");
