// What single nouns and operations declare for the generated screens and forms.
import { holds } from "./session.js";

/**
 * @typedef {object} Traits
 * @property {boolean} [byOrg] the selected organization filters it. For other calls it would hide records, and change the answers about access
 * @property {boolean} [ofPrograms] it is for workers and other programs, so only Ctrl K finds it
 * @property {boolean} [tab] the query has no pages, but is a tab of its record too
 *
 * @property {string} [columns] the members that the list shows on the screen of a record, in place of the first ones
 * @property {string} [rowsOf] the list whose records are the rows of this one
 * @property {boolean} [principals] the rows are principals, and open their screens
 * @property {boolean} [unlinked] the rows and their IDs open no screen; the screen of an invitation, for example, is for the invitee
 * @property {boolean} [menu] the rows have a menu, although they open a screen
 * @property {boolean} [idLinks] other records show the IDs of the rows as links
 * @property {() => boolean} [needsScope] whether the list needs scope_id, which its links keep in any case
 * @property {number} [poll] the seconds between reads of a list whose changes cause no events
 * @property {boolean} [traced] reads leave audit entries, so events do not refresh the list
 * @property {boolean} [createsOnly] the screen of the list offers no further commands
 *
 * @property {boolean} [secondary] the command is never the main button of a list
 * @property {(record: Row) => boolean} [applies] whether a record offers the command, if the store allows it
 * @property {string} [shown] the optional members that the form does not fold, separated by spaces
 * @property {Record<string, Input>} [variants] further buttons on the screen of its list, with the members that each one sets
 * @property {string} [keptLists] lists and maps that stay if the call omits them, so the form sends [] or {} if the user empties such a field
 * @property {boolean} [confines] the command creates a credential, whose org_id starts as the selected organization
 * @property {boolean} [wholeCluster] no organization restricts the command, so its form offers none; the command line refuses --org
 * @property {boolean} [showsOrg] the form does not fold the organization
 * @property {(record: Row) => Row} [asInput] converts the result of the query into the members of the command with its path
 * @property {boolean} [leaves] the record is gone afterwards, so its list opens
 * @property {string} [outcome] replaces "done" in the band
 */

const delivery = "started. Deliveries shows the outcome";

/**
 * The store cannot check the status of a record whose commands take a name instead of an ID.
 * @param {Row} record
 */
const isNotArchived = (record) => (record.lifecycle ?? record.status) !== "archived";

/** @param {Row} record */
function quotasAsInput({ quotas, ...input }) {
  for (const { metric, limit, soft, window } of quotas ?? []) {
    if (window) continue;
    input[metric] = limit;
    if (soft) input.soft = [...(input.soft ?? []), metric];
  }
  return input;
}

/** @type {Record<string, Traits>} By operation, or by noun for all its operations. */
const table = {
  "access.visible": { byOrg: true },
  "agent.create": { shown: "branch org_id", confines: true },
  "agent.list": { principals: true, menu: true },
  "audit.entries": { byOrg: true },
  "audit.prune": { wholeCluster: true },
  "audit.reads": { byOrg: true },
  "auth.change_email": { outcome: "requested" },
  "connector.list": { byOrg: true },
  contract: { showsOrg: true, applies: isNotArchived },
  "contract.get": { byOrg: true },
  "contract.list": { byOrg: true },
  "contract.set": { shown: "references grants field_order label defaults", keptLists: "references grants renamed label" },
  "deployment.list": { idLinks: true, columns: "number status deployer_id object_count reason created_at" },
  "environment.create": { variants: { "New branch": { branch: true } } },
  "environment.list": { menu: true },
  "environment.merge": { ofPrograms: true },
  "environment.objects": { rowsOf: "object.list", columns: "type original_id origin owner_id version updated_at" },
  "erasure.create": { wholeCluster: true },
  "event.list": { byOrg: true },
  "impersonation.start": { wholeCluster: true },
  "inbox.receive": { ofPrograms: true },
  "invitation.list": { unlinked: true, columns: "identifier status role invited_by expires_at" },
  "job.ack": { ofPrograms: true },
  "job.enqueue_many": { ofPrograms: true },
  "job.extend": { ofPrograms: true },
  "job.fail": { ofPrograms: true },
  "job.finish_many": { ofPrograms: true },
  "job.list": { idLinks: true },
  "job.release": { ofPrograms: true },
  "key.create": { confines: true },
  "key.issue": { confines: true },
  "key.list": { menu: true, columns: "name status scopes org_id created_at expires_at" },
  "listing.install": { secondary: true },
  "membership.self_leave": { leaves: true },
  object: { traced: true, createsOnly: true },
  "object.count": { byOrg: true },
  "object.list": { byOrg: true },
  "object.modify": { shown: "if set add insert remove" },
  "object.parse": { ofPrograms: true },
  "object.purge": { leaves: true },
  offer: { applies: (record) => record.accepted === false },
  "org.objects": { rowsOf: "object.list", columns: "type size owner_id environment_id lifecycle updated_at" },
  "plugin.retry": { outcome: "started. Runs shows the outcome" },
  "queue.dead": { rowsOf: "job.list", columns: "name error attempts owner_id finished_at" },
  "queue.list": { needsScope: () => !holds("job.work", "ops.read", "cluster.admin") },
  "queue.reserve": { ofPrograms: true },
  quota: { asInput: quotasAsInput },
  role: { applies: isNotArchived },
  "rule.list": { byOrg: true },
  "rule.unbind": { shown: "target_type target_id" },
  "schedule.apply": { ofPrograms: true },
  "schedule.next": { tab: true },
  "scope.add_members": { ofPrograms: true },
  "scope.leave": { leaves: true },
  "scope.list": { byOrg: true },
  "secret.candidate": { ofPrograms: true },
  "secret.confirm": { ofPrograms: true },
  "secret.fail": { ofPrograms: true },
  "secret.policy": { tab: true },
  "secret.resolve": { ofPrograms: true },
  "session.list": { columns: "device current auth_method last_seen_at expires_at" },
  "usage.record": { ofPrograms: true },
  "user.update": { shown: "email password" },
  "webhook.deliveries": { poll: 3, columns: "event_type status attempts event_id next_attempt_at" },
  "webhook.redeliver": { outcome: delivery },
  "webhook.replay": { outcome: delivery },
  "webhook.resume": { applies: (record) => record.status !== "active" },
  "webhook.test": { outcome: delivery },
};

/**
 * Returns the traits of an operation and of its noun.
 * @param {string} name
 * @returns {Traits}
 */
export const traitsOf = (name) => ({ ...table[name.split(".")[0]], ...table[name] });
