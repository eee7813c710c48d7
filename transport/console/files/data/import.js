// The button that imports a file into a view.
import { permitted } from "../available.js";
import { openTask } from "../ui/actions.js";
import { button } from "../ui/dom.js";
import { param } from "../url.js";

/**
 * Returns the button; nothing for a moment in the past, or without the permission.
 * @param {Pick<import("./view.js").DataView, "type" | "scope_id" | "environment_id" | "org">} view
 */
export function importButton(view) {
  const open = () => openTask("Import a file", async (dialog, signal) => {
    const { ImportDialog } = await import("./import-dialog.js");
    const { type, scope_id, environment_id, org } = view;
    return new ImportDialog({ type, scope_id, environment_id, org }, dialog, signal).element;
  });
  return !param("at") && permitted("object.import") && button("Import", open);
}
