// The buttons that change, share or delete the selected rows. Their dialogs load on demand.
import { actionsOn } from "../available.js";
import { button, h } from "../ui/dom.js";
import { param } from "../url.js";

/** @typedef {import("./view.js").DataView} DataView */

/**
 * @typedef {object} Selection
 * @property {StoredObject[]} objects with the versions that the user has seen
 * @property {DataView} view
 */

/** The number of rows that one action changes. */
export const maxRows = 1000;

/** The rows whose rights decide which buttons appear. The store decides about each row when it is changed. */
const sampleSize = 50;

/**
 * Returns the operations that the principal may run on at least one of the rows; undefined if that is unknown.
 * @param {StoredObject[]} objects
 * @param {DataView} view
 */
async function allowedOn(objects, view) {
  if (view.branch) return new Set(["object.patch", "object.delete"]); // a reader can propose changes
  if (objects.length > sampleSize) return undefined;
  const actions = await actionsOn(objects.map((o) => o.id), undefined, { operations: ["object.patch", "object.delete", "scope.project"] });
  return new Set([...actions.values()].flatMap((names) => [...names]));
}

/**
 * Returns the buttons for the selected rows of a view.
 * @param {StoredObject[]} objects
 * @param {DataView} view
 */
export function bulkActions(objects, view) {
  if (param("at") || objects.length === 0) return [];
  /** @param {"openChange" | "openShare" | "openDelete"} name */
  const open = async (name) => {
    const dialogs = await import("./bulk-dialogs.js");
    dialogs[name]({ objects, view });
  };
  const buttons = new Map([
    ["object.patch", button("Change", () => open("openChange"))],
    ["scope.project", button("Share", () => open("openShare"))],
    ["object.delete", button("Delete", () => open("openDelete"))],
  ]);
  const readOnly = h("span", { class: "note", hidden: true }, "You can only read these rows.");
  allowedOn(objects, view).then((allowed) => {
    if (!allowed) return;
    for (const [name, element] of buttons) element.hidden = !allowed.has(name);
    readOnly.hidden = [...buttons.keys()].some((name) => allowed.has(name));
  }, () => {}); // the buttons stay, and their calls report the failure
  return [...buttons.values(), readOnly];
}
