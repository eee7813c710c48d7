// The button for a new object. Its editor is loaded when it opens.
import { call, Problem } from "../api.js";
import { mayRead } from "../names.js";
import { command } from "../ui/actions.js";
import { joinedOrg } from "./fields.js";

/**
 * Returns the organization that a scope is in; empty if it has none, or if the caller cannot read the scopes between them.
 * @param {string} scope
 * @returns {Promise<string>}
 */
async function orgAbove(scope) {
  if (scope === "" || scope.startsWith("org_")) return scope;
  return (await mayRead({ scope_id: scope })) ? orgAbove((await call("scope.get", { id: scope })).parent_id ?? "") : "";
}

/**
 * Returns the organization for a new object in a view: the selected one, or else the one that contains the environment or the scope.
 * @param {import("./view.js").DataView} view
 */
async function orgOf({ org, scope_id: scope, environment_id: environment }) {
  if (org || !(scope || environment)) return org;
  try {
    return joinedOrg(environment ? (await call("environment.get", { id: environment })).org_id ?? "" : await orgAbove(scope));
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    return "";
  }
}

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
    org: await orgOf(view),
    newer: view.scope_id && "scope_id",
    shown: view.scope_id && "level",
    values: { type: view.type || undefined, scope_id: view.scope_id || undefined, environment_id: view.environment_id || undefined },
  }),
}, "primary");
