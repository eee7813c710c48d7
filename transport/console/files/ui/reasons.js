// The paths by which a principal has access, in words.
import { objectLink, principals, scopes } from "../names.js";

/** @type {Record<string, string>} Why a path grants less, or nothing. */
const cuts = {
  role: "limited by the role", frozen: "limited, because the scope is frozen", inherited: "limited, because it is inherited", rule: "denied by a rule",
  revoked: "the share or the membership was revoked", expired: "the membership has expired", archived: "the scope is archived",
  suspended: "the membership or the principal is suspended", tombstoned: "the object is deleted", "lease ended": "the lease of the connector has ended",
};

/**
 * Returns the readers of a public scope.
 * @param {{read: string}} access
 */
export const readersOf = ({ read }) => (read === "anyone" ? "anyone" : "all users");

/** @param {Reason} reason */
export const cutText = ({ cut }) => cut && (cuts[cut] ?? cut);

/**
 * @param {Reason} reason
 * @param {"text" | "link"} form
 * @returns {Child}
 */
export function reasonText(reason, form) {
  const { via, grant, through_id: target } = reason;
  return [wayText(reason, form), grant && via !== "grant" && `, by the grant ${grant}`,
    target && [", inherited from ", form === "link" ? objectLink(target) : "another object"]];
}

/**
 * @param {Reason} reason
 * @param {"text" | "link"} form
 * @returns {Child}
 */
function wayText({ via, grant, role, scope_id: scope, from_scope_id: from, group_id: group, audience }, form) {
  const through = group && [", through ", principals[form](group)];
  if (via === "ownership") return "owner";
  if (via === "permission") return "cluster permission";
  if (via === "tuple") return [role ?? "related", " by a tuple", through];
  if (via === "grant") return [`the grant ${grant}`, through];
  if (!scope) return [via, through];
  if (via === "public") return [scopes[form](scope), " is public to ", audience];
  return [role ?? "member", " in ", scopes[form](scope), through, from && [", which inherits the share into ", scopes[form](from)]];
}
