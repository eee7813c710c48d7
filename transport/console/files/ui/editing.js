// The commands on the content of an object: editing, and its use as a template.
import { call, isObject } from "../api.js";
import { known, permitted } from "../available.js";
import { command, openCommand, openTask } from "./actions.js";
import { button, h } from "./dom.js";
import { titleOfCommand } from "./find.js";
import { field, form } from "./form.js";

/**
 * Returns the merge patch (RFC 7396) between two objects; undefined if it would have to set null, which it cannot.
 * @param {Row} before
 * @param {Row} after
 * @returns {Row | undefined}
 */
function mergePatch(before, after) {
  const [old, patch] = [new Map(Object.entries(before)), new Map()];
  for (const name of old.keys()) if (!Object.hasOwn(after, name)) patch.set(name, null);
  for (const [name, value] of Object.entries(after)) {
    if (JSON.stringify(value) === JSON.stringify(old.get(name))) continue;
    const part = isObject(value) ? mergePatch(isObject(old.get(name)) ? old.get(name) : {}, value) : value;
    if (part === null || part === undefined) return undefined;
    patch.set(name, part);
  }
  return Object.fromEntries(patch);
}

/**
 * Returns the button that edits an object. It sends only the changed members, so hidden ones stay as they are.
 * @param {StoredObject} o
 * @param {string} name
 */
export const editButton = (o, name) => command("Edit", "object.update", {
  name, fixed: { id: o.id }, shown: "reason", action: "Save", intro: "",
  rewrite: ({ data, ...rest }, current) => {
    const patch = mergePatch(current.data ?? {}, /** @type {Row} */ (data));
    if (!patch && current.redacted) throw new Error("a member cannot be set to null while a rule hides others from you; remove it instead");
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
