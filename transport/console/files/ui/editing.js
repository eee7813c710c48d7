// The commands on the content of an object: editing, and its use as a template.
import { call } from "../api.js";
import { known, permitted } from "../available.js";
import { command, openCommand, openTask } from "./actions.js";
import { mergePatch } from "./difference.js";
import { button, h } from "./dom.js";
import { titleOfCommand } from "./find.js";
import { field, form } from "./form.js";

/** Loads the control that has an input for each field of the data. */
export async function dataControls() {
  const { DataControl } = await import("../data/control.js");
  /** @type {import("./command.js").Preset["controls"]} */
  const controls = { data: (member, signal) => new DataControl(member, signal) };
  return controls;
}

/**
 * Returns the button that edits an object. It sends only the changed members, so hidden ones stay as they are.
 * @param {StoredObject} o
 * @param {string} name
 * @param {import("./actions.js").Preset} [preset]
 */
export const editButton = (o, name, preset) => command("Edit", "object.update", {
  name, fixed: { id: o.id }, shown: "reason", action: "Save", intro: "", ...preset,
  prepare: async () => ({ controls: await dataControls() }),
  rewrite: ({ data, ...rest }, current, outdated) => {
    const patch = mergePatch(current.data ?? {}, /** @type {Row} */ (data));
    if (!patch && (current.redacted || outdated)) throw new Error("setting null replaces all data, including hidden or newer fields; remove the field instead");
    if (patch && Object.keys(patch).length === 0) throw new Error("nothing was changed");
    return patch ? ["object.patch", { ...rest, patch }] : ["object.update", { ...rest, data }];
  },
}, "primary");

/** @param {string} id */
export const templateButton = (id) => button("Use as a template", () => openTask("Use as a template", async (dialog, signal) => {
  const names = [...known.values()].filter((o) => o.verb === "create" && o.path.length === 0 && permitted(o.name)).map((o) => o.name);
  return form(field("Command", h("select", { name: "name" }, names.map((name) => h("option", { value: name, selected: name === "object.create" }, titleOfCommand(name))))), "Open its form", async ({ name }) => {
    const { data, foreign } = await call("template.render", { id }, { signal });
    dialog.close();
    openCommand(name, { values: data, intro: foreign ? h("p", { class: "band warning" }, "Another principal has changed this template. Review each value, because the command runs with your rights.") : undefined });
  });
}));
