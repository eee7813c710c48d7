// The button for a new object. Its editor is loaded when it opens.
import { command } from "../ui/actions.js";

/**
 * Returns the button that creates an object in a view: with its type, in its scope and in its branch.
 * @param {import("./view.js").DataView} view
 */
export const newObjectButton = (view) => command("New object", "object.create", {
  intro: "",
  action: "Create",
  next: () => "",
  prepare: async () => ({
    controls: await (await import("../ui/editing.js")).dataControls(),
    org: view.org,
    shown: view.scope_id && "level",
    values: { type: view.type || undefined, scope_id: view.scope_id || undefined, environment_id: view.environment_id || undefined },
  }),
}, "primary");
