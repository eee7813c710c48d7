// The navigation, and the nouns with generated screens.
import { known, permitted } from "./available.js";
import { admins, holds, inOrg, me } from "./session.js";
import { traitsOf } from "./traits.js";
import { words } from "./ui/text.js";

/**
 * @typedef {object} Entry
 * @property {string} icon
 * @property {string} [list] the query of its list
 * @property {string} [columns] up to six members
 * @property {() => unknown} [when] whether the principal can use it, besides the permissions of the list
 * @property {Input} [input] is always sent with the list
 * @property {string} [about] replaces the description of the noun
 */

const billing = () => inOrg(admins) || holds("billing.read", "org.host", "cluster.admin");

/** @type {Record<string, Record<string, Entry>>} The screens by group and title. The path is the title in lower case, with hyphens. */
const table = {
  "": {
    Home: { icon: "M2 8l6-6 6 6M4 7v7h8V7" },
  },
  Data: {
    Objects: { icon: "M8 2l6 3v6l-6 3-6-3V5zM2 5l6 3 6-3M8 8v6", list: "object.list" },
    Templates: { icon: "M2 2h12v12H2zM2 6h12M6 6v8", list: "object.list", input: { type: "template" }, columns: "title owner_id version updated_at",
      about: "A template is an object whose data are the input of a create command." },
    Contracts: { icon: "M3 2h7l3 3v9H3zM6 9l2 2 2-4", list: "contract.list", columns: "type status mode description version updated_at",
      about: "A contract is a JSON Schema for the objects of a type. Select an organization in the navigation to see its contracts." },
    Settings: { icon: "M2 5h12M2 11h12M6 3v4M10 9v4", list: "setting.list", columns: "key value source_scope_id updated_at" },
    Flags: { icon: "M3 14V2h10l-2 3 2 3H3", list: "setting.list", input: { prefix: "flag." }, columns: "key value source_scope_id updated_at",
      about: "A feature flag is a setting that is true, false or a rollout." },
    Secrets: { icon: "M3 7h10v7H3zM5 7V5a3 3 0 016 0v2", list: "secret.list", columns: "name lifecycle classification owner_id active_version last_rotated_at" },
  },
  "People and rights": {
    Organizations: { icon: "M3 14V2h7v12M10 7h3v7M1 14h14M6 5h1M6 8h1" },
    Scopes: { icon: "M2 3h4l2 2h6v8H2z" },
    Principals: { icon: "M8 2a3 3 0 100 6 3 3 0 000-6M2 14c0-5 12-5 12 0" },
    Offers: { icon: "M2 3h12v10H2zM2 4l6 5 6-5", list: "offer.list", columns: "target_name kind role offered_by offered_at expires_at" },
    Access: { icon: "M1 8c3-6 11-6 14 0-3 6-11 6-14 0M8 6a2 2 0 100 4 2 2 0 000-4" },
    Rules: { icon: "M8 2l5 2v4c0 3-2 5-5 6-3-1-5-3-5-6V4z", list: "rule.list" },
    Agents: { icon: "M3 5h10v8H3zM8 2v3M6 8v2M10 8v2", list: "agent.list", columns: "name status user_id org_id scopes last_used_at expires_at" },
    Roles: { icon: "M2 3h12v10H2zM5 6h2v2H5zM9 7h3M5 11h7", list: "role.list", columns: "name lifecycle permissions description" },
    Audit: { icon: "M8 2a6 6 0 100 12A6 6 0 008 2M8 5v3l2 2" },
  },
  Release: {
    Environments: { icon: "M6 2v4l-4 8h12l-4-8V2M5 2h6", list: "environment.list", columns: "name status branch owner_id description expires_at" },
    Pipelines: { icon: "M2 3h3v10H2zM7 3h3v7H7zM12 3h2v4h-2z", list: "pipeline.list", columns: "name status scope_id stages updated_at" },
    Targets: { icon: "M8 2a6 6 0 100 12A6 6 0 008 2M8 6a2 2 0 100 4 2 2 0 000-4", list: "target.list", columns: "name status scope_id type gates updated_at" },
  },
  Automation: {
    Webhooks: { icon: "M14 2L2 7l5 2 2 5zM7 9l7-7", list: "webhook.list", columns: "name status url dead_deliveries owner_id last_success_at" },
    "Inbox sources": { icon: "M2 9l2-6h8l2 6v4H2zM2 9h4l1 2h2l1-2h4", list: "inbox.list", columns: "name status scheme scope_id owner_id created_at" },
    "Notification rules": { icon: "M2 12h12l-2-2V6a4 4 0 00-8 0v4zM7 14h2", list: "notification_rule.list", columns: "name status event_types channels scope_id updated_at" },
    Jobs: { icon: "M2 5h12v8H2zM6 5V3h4v2M2 9h12", list: "job.list", columns: "name status queue attempts owner_id created_at" },
    Queues: { icon: "M2 4h12M2 8h12M2 12h7", list: "queue.list", columns: "queue queued running dead completed paused", when: () => holds("job.work", "ops.read", "cluster.admin") || inOrg(admins) },
    Schedules: { icon: "M2 4h12v10H2zM2 7h12M5 2v3M11 2v3", list: "schedule.list", columns: "name status cron interval_seconds next_run_at last_run_at" },
  },
  Integrations: {
    Connectors: { icon: "M2 5h12l-3-3M14 11H2l3 3", list: "connector.list", when: () => me.tenants.length || holds("cluster.admin") },
    Plugins: { icon: "M4 5h8v2a4 4 0 01-8 0zM6 2v3M10 2v3M8 11v3", list: "plugin.list", columns: "name status org_id grants listing_version updated_at", when: () => inOrg(admins) || holds("cluster.admin") },
    Listings: { icon: "M3 5h10l1 9H2zM6 7V4a2 2 0 014 0v3", list: "listing.list", columns: "name kind description publisher_name latest_version installs" },
  },
  Billing: {
    Plans: { icon: "M2 2h6l6 6-6 6-6-6zM5 5h1", list: "plan.list", columns: "name currency limits prices prorate archived" },
    Invoices: { icon: "M3 2h10v12l-2-1-3 1-3-1-2 1zM6 6h4M6 9h4", list: "invoice.list", columns: "month status plan total remaining_credit finalized_at", when: billing },
  },
  Operations: {
    Cluster: { icon: "M2 3h12v4H2zM2 9h12v4H2zM4 5h1M4 11h1" },
    Erasures: { icon: "M2 4h12M6 4V2h4v2M4 4l1 10h6l1-10", list: "erasure.list", columns: "subject_id status reason requested_by starts_at erased_at", when: () => holds("cluster.admin") },
  },
};

/** @typedef {Omit<Entry, "icon"> & {title: string, path: string, group?: string, icon?: string, usable: () => boolean}} Destination */

/** @type {Destination[]} */
export const navigation = Object.entries(table).flatMap(([group, entries]) => Object.entries(entries).map(([title, entry]) => ({
  ...entry, group, title, path: group && title.toLowerCase().replace(" ", "-"), usable: () => (!entry.list || permitted(entry.list)) && !!(entry.when?.() ?? true),
})));

/** @type {Destination[]} All screens. The nouns that the table omits are found with Ctrl K. */
export const destinations = [...navigation, ...[...known.values()].filter((o) => o.verb === "list" && !navigation.some((d) => d.list === o.name) && !/^(org|scope|principal)$/.test(o.noun)).map((o) => {
  const plural = o.noun.replace(/s$/, "se").replace(/x$/, "xe") + "s";
  return { title: words(o.noun) + plural.slice(o.noun.length), path: plural.replaceAll("_", "-"), list: o.name, columns: traitsOf(o.name).columns, usable: () => permitted(o.name) };
})];

/** @param {string} path */
export const screenAt = (path) => destinations.find((d) => d.path === path && d.list);

/** @param {Destination} destination */
export const getOf = ({ list = "" }) => known.get(list.replace(/list$/, "get"));

/** @type {Record<string, string>} */
const paths = { scp: "scopes", org: "organizations", usr: "principals", svc: "principals" };

/**
 * Returns the screens of the records with an ID prefix. It omits their list if that needs an input or is not in the navigation.
 * @param {string} prefix
 * @returns {(Destination & {idLinks?: boolean}) | undefined}
 */
export function screenOfID(prefix) {
  const found = destinations.find((d) => (paths[prefix] ? d.path === paths[prefix] : getOf(d)?.path.length === 1 && getOf(d)?.prefixes[0] === prefix));
  const { unlinked, idLinks } = traitsOf(found?.list ?? "");
  return found && !unlinked ? { ...found, list: found.group ? found.list : "", idLinks } : undefined;
}
