// What the data browser shows, for the commands that work on it.

/**
 * @typedef {object} DataView
 * @property {string} type empty if the view has objects of all types
 * @property {string} scope_id empty if the view is not that of a scope
 * @property {string} environment_id the environment or branch; calls name it in the header Weir-Environment. Empty for live data
 * @property {string} org for the header Weir-Org: an ID, "none" for personal objects, or empty
 * @property {Input} query the input of object.list, without paging and expansion
 * @property {string[]} columns the shown paths, in their order. A path into the target of a reference has the form data.customer->data.name
 * @property {() => unknown} reload reads the rows again, and keeps the place
 */

/**
 * Returns the options with which a call sees the objects of a view.
 * @param {Pick<DataView, "org" | "environment_id">} view
 * @returns {import("../api.js").Options}
 */
export function callOptions({ org, environment_id: environment }) {
  return { org, headers: environment ? { "Weir-Environment": environment } : {} };
}
