// What the data browser shows, for the commands that work on it.
import { zoneName } from "../ui/zone.js";
import { param } from "../url.js";
import { callsTime } from "./filter.js";

/**
 * @typedef {object} DataView
 * @property {string} type empty if the view has objects of all types
 * @property {string} scope_id empty unless the view shows a scope
 * @property {string} environment_id the environment or branch; empty for live data
 * @property {boolean} branch whether it is a branch, which calls name in a header. A plain environment is a member of query
 * @property {boolean} all_data whether it shows the objects of all owners, which needs a type
 * @property {string} org for the header Weir-Org: an ID, "none" for personal objects, or empty
 * @property {Input} query the input of object.list, without paging and expansion
 * @property {string[]} columns the shown paths, in their order. A path into the target of a reference has the form data.customer->data.name
 * @property {() => unknown} reload reads the rows again, and keeps the place
 */

/**
 * Reports whether an environment is a branch. The API promises these digits in the ID of each branch.
 * @param {string} id
 */
export const isBranch = (id) => /^env_[0-9a-f]{18}0b4a9c40/.test(id);

/**
 * Returns the options with which a call sees the objects of a view.
 * @param {Pick<DataView, "org" | "environment_id">} view
 * @returns {import("../api.js").Options}
 */
export function callOptions({ org, environment_id: environment }) {
  return { org, headers: isBranch(environment) ? { "Weir-Environment": environment } : {} };
}

/**
 * Returns the view that the URL describes. Its members follow the URL.
 * @param {() => string[]} columns
 * @param {() => unknown} reload
 * @returns {DataView}
 */
export const viewOfURL = (columns, reload) => ({
  scope_id: param("scope_id"),
  environment_id: param("environment_id"),
  org: param("org"),
  branch: isBranch(param("environment_id")),
  reload,
  get type() {
    return param("type");
  },
  get all_data() {
    return param("owner") === "all";
  },
  get columns() {
    return columns();
  },
  get query() {
    const members = {
      type: param("type"),
      scope_id: this.scope_id,
      environment_id: this.branch ? "" : this.environment_id,
      search: param("search"),
      filter: param("filter"),
      owned_only: param("owner") === "me",
      all_data: this.all_data,
      include: param("include"),
      created_after: param("created_after"),
      created_before: param("created_before"),
      order: param("order") || (param("search") ? "" : "-created_at"),
      time_zone: [param("filter"), param("order")].some(callsTime) ? zoneName() : "",
    };
    return Object.fromEntries(Object.entries(members).filter(([, value]) => value));
  },
});
