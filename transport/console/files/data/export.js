// The button that saves a view as a file.
import { openTask } from "../ui/actions.js";
import { button } from "../ui/dom.js";

/**
 * @param {import("./view.js").DataView} view
 * @param {() => string[]} withNames returns the shown paths, and the paths to the names of their targets
 */
export function exportButton(view, withNames) {
  return button("Export", () => openTask("Export this view", async (dialog, signal) => {
    const { exportForm } = await import("./export-dialog.js");
    return exportForm(view, withNames(), dialog, signal);
  }));
}
