// Audit entries as sentences.
import { directoryOf, principals, scopes } from "../names.js";
import { h } from "./dom.js";
import { prefixOf, shortID, status } from "./text.js";

/** @typedef {import("../names.js").Titles} Titles */

/** @type {Record<string, string>} Other words for entities and verbs, and irregular past forms. */
const plain = { credential: "API key", audit: "audit trail", principal_relationship: "relationship", projection: "share", rule_binding: "binding" };
/** @type {Record<string, string>} */
const past = { update: "changed", patch: "changed", put: "saved", set: "set", give: "gave", leave: "left", run: "ran", freeze: "froze", unfreeze: "unfroze", forbid: "withdrew a permission of",
  permit: "gave a permission to", rollback: "rolled back", transfer: "transferred", cancel: "cancelled", stop: "stopped", emit: "emitted", retry: "retried", verify: "verified", read: "read", list: "listed" };

/**
 * Returns the name of the target of an entry.
 * @param {Row} entry
 * @param {Titles} titles
 * @param {AbortSignal} signal
 * @returns {Child}
 */
function targetText({ action, entity, target_id: id = "", target_type: type = entity, metadata, state }, titles, signal) {
  const prefix = prefixOf(id);
  if (prefix === "obj") return titles.text(id, signal, type);
  if (entity === "principal" && id) return principals.text(id);
  const { name, key, type: of } = /** @type {Row} */ ({ ...state, ...metadata });
  const noun = entity === "scope" && prefix === "org" ? "organization" : plain[entity] ?? entity.replaceAll("_", " ");
  if (entity === "audit" && /^\d+$/.test(id)) return `the audit entry ${id}`;
  if (entity === "object" && action === "list") return "objects";
  const known = key ?? name ?? (entity === "contract" && of);
  return ["the ", noun, " ", id !== entity && (typeof known === "string" ? h("bdi", {}, known) : directoryOf(prefix)?.text(id) ?? h("code", { title: id }, shortID(id)))];
}

/**
 * Returns what the actor of an entry has done. An item of a history works too.
 * @param {Row} e
 * @param {Titles} titles
 * @param {AbortSignal} signal
 * @returns {Child}
 */
function deed(e, titles, signal) {
  const m = { ...e.state, ...e.metadata };
  const operation = e.operation || `${e.entity}.${e.action}`;
  const [target, scope] = [() => targetText(e, titles, signal), () => scopes.text(e.scope_id)];
  if (e.outcome === "denied") return ["was refused ", h("code", {}, operation), e.entity !== "operation" && [" on ", target()]];
  if (e.action === "login") return "signed in";
  if (e.entity === "operation") return ["called ", h("code", {}, operation)];
  if (operation === "object.count") return "counted objects";
  const ends = e.action === "revoke" || !!m.end_reason || /remove|leave|decline/.test(operation);
  if (e.action === "rollback") return ["rolled back a change of ", m.principal_id && e.scope_id ? ["the membership of ", principals.text(m.principal_id), " in ", scope()] : target()];
  if (e.entity === "membership" && m.principal_id && e.scope_id) {
    const member = () => principals.text(m.principal_id);
    if (m.end_reason === "role_change") return ["ended the role ", m.role, " of ", member(), " in ", scope()];
    if (operation === "membership.change_role") return ["gave ", member(), " the role ", m.role, " in ", scope()];
    if (ends) return m.principal_id === e.actor_id ? ["left ", scope()] : ["removed ", member(), " from ", scope()];
    if (/suspend|reinstate/.test(operation)) return [/suspend/.test(operation) ? "suspended " : "reinstated ", member(), " in ", scope()];
    return m.principal_id === e.actor_id ? ["joined ", scope(), " as ", m.role] : ["added ", member(), " to ", scope(), " as ", m.role];
  }
  if (e.entity === "projection" && m.object_id) return ends ? ["stopped sharing ", titles.text(m.object_id, signal), " in ", scope()] : ["shared ", titles.text(m.object_id, signal), " into ", scope()];
  if (e.entity === "principal_relationship" && m.child_id) return [ends ? "removed " : "added ", principals.text(m.child_id), ends ? " from " : " to ", principals.text(m.parent_id)];
  if (e.entity === "object_stage" && m.object_id) return ["moved ", titles.text(m.object_id, signal), " to ", h("bdi", {}, m.to ?? m.stage)];
  // The verb of the operation is more exact than the action, unless the entry is about a side effect.
  const [noun, own = e.action] = operation.split(".");
  const general = /^(create|update|delete|read|list|revoke|rollback)$/.test(e.action) && (/^(read|list)$/.test(e.action) || !e.entity.startsWith(noun) || /_many|_me|import/.test(own));
  const [verb, ...rest] = (general ? e.action : own.replace(/^admin_|_of$/, "")).split("_");
  return [past[verb] ?? verb.replace(/e?$/, "ed"), " ", rest.length > 0 && [rest.join(" "), " for "], target(),
    e.entity === "credential" && m.principal_id && m.principal_id !== e.actor_id && [" of ", principals.text(m.principal_id)],
    /^(setting|invitation)$/.test(e.entity) && e.scope_id && [" in ", scope()]];
}

/**
 * @param {Row} e
 * @param {Titles} titles
 * @param {AbortSignal} signal
 */
export const entrySentence = (e, titles, signal) => h("span", { class: "deed", title: e.operation }, e.outcome === "denied" && status("", "error"),
  e.actor_id ? principals.text(e.actor_id) : h("bdi", {}, "A caller without a key"), " ", deed(e, titles, signal), e.impersonator_id && [", through ", principals.text(e.impersonator_id)]);
