// The buttons that change, share or delete the selected rows. Their dialogs load on demand.
import { maxIDs, rightsOn } from "../available.js";
import { holds } from "../session.js";
import { button, h } from "../ui/dom.js";
import { callOptions } from "./view.js";

/** @typedef {import("./view.js").DataView} DataView */

/**
 * @typedef {object} Selection
 * @property {StoredObject[]} objects with the versions that the user has seen
 * @property {DataView} view
 */

/** The number of rows that one action changes. */
export const maxRows = 1000;

/** @type {[string, string, "openChange" | "openShare" | "openDelete"][]} Each operation with its label and its dialog. */
const commands = [["object.patch", "Change", "openChange"], ["scope.project", "Share", "openShare"], ["object.delete", "Delete", "openDelete"]];

/**
 * Returns the commands that the principal may run on at least one of the rows. The store decides about each row when it is changed.
 * @param {StoredObject[]} objects
 * @param {DataView} view
 * @param {AbortSignal} signal
 */
async function allowedOn(objects, view, signal) {
  if (view.all_data) return commands.filter(([name]) => name === "object.patch" && holds("data.write"));
  const candidates = commands.filter(([name]) => !(view.branch && name === "scope.project"));
  let missing = candidates.map(([name]) => name);
  for (let start = 0; start < objects.length && missing.length > 0; start += maxIDs) {
    const ids = objects.slice(start, start + maxIDs).map((o) => o.id);
    const rights = await rightsOn(ids, signal, { operations: missing, headers: callOptions(view).headers })
      .catch(() => new Set(missing)); // the calls of the buttons report a failure
    missing = missing.filter((name) => !rights.has(name));
  }
  return candidates.filter(([name]) => !missing.includes(name));
}

/**
 * Returns the buttons for the selected rows of a view. It waits for the rights, so that no button moves under the pointer.
 * @param {() => StoredObject[]} selected returns the rows, also at the time of a click
 * @param {DataView} view
 * @param {AbortSignal} signal
 */
export async function bulkActions(selected, view, signal) {
  if (selected().length === 0) return [];
  const offered = await allowedOn(selected(), view, signal);
  if (offered.length === 0) return [h("span", { class: "note" }, "You can only read these rows.")];
  return offered.map(([, label, dialog]) => button(label, async () => {
    const objects = selected();
    const dialogs = await import("./bulk-dialogs.js");
    dialogs[dialog]({ objects, view });
  }));
}
