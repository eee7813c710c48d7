// The button that saves a view as a file.
import { openTask } from "../ui/actions.js";
import { button } from "../ui/dom.js";

/** @param {import("./view.js").DataView} view */
export function exportButton(view) {
  return button("Export", () => openTask("Export this view", async (dialog, signal) => {
    const { exportForm } = await import("./export-dialog.js");
    return exportForm(view, dialog, signal);
  }));
}
