// Finds people by their e-mail address. It uses only operations that show the address to the caller, or let it look one up.
import { Problem } from "./api.js";
import { lastChange } from "./names.js";
import { collect, pages } from "./pages.js";
import { admins, holds, me } from "./session.js";

/** The number of organizations whose invitations are searched, and the time for which they are kept, in milliseconds. */
const [maxOrgs, maxAge] = [20, 60_000];

/** @type {Map<string, {since: number, found: Promise<{items: Item<"invitation.list">[], more: boolean}>}>} */
const invitations = new Map();

/**
 * A key may be restricted to other operations. Its search is incomplete then.
 * @param {unknown} error
 */
function incomplete(error) {
  if (!(error instanceof Problem)) throw error;
  return { items: [], more: true };
}

/**
 * Returns the accepted invitations of an organization. Each read of them leaves a trace, so searches share it.
 * @param {string} id
 */
function acceptedIn(id) {
  const kept = invitations.get(id);
  if (kept && kept.since > Math.max(lastChange(), Date.now() - maxAge)) return kept.found;
  const found = collect(pages("invitation.list", { id, status: "accepted", limit: 200 })).catch(incomplete);
  invitations.set(id, { since: Date.now(), found });
  return found;
}

/**
 * Returns the e-mail address, or the part of one, in a text such as "Ann <ann@example.com>"; empty if the text has no @.
 * @param {string} text
 */
export const addressIn = (text) => text.toLowerCase().split(/[\s<>,;]|mailto:/).find((word) => word.includes("@")) ?? "";

/**
 * Returns the addresses that contain a text, by the IDs of their users: the caller's own, those that accepted an invitation to an
 * organization that the caller administers, and, for readers of all users, the one that equals the text.
 * @param {string} text
 * @param {AbortSignal} signal
 * @returns {Promise<{addresses: Map<string, string>, more: boolean}>}
 */
export async function findByAddress(text, signal) {
  const part = addressIn(text);
  /** @type {Map<string, string>} */
  const addresses = new Map();
  if (!part) return { addresses, more: false };

  if (holds("user.read", "cluster.admin") && /^[^@]+@[^@]*[^@.]$/.test(part) && part.length <= 320) {
    const users = await collect(pages("principal.admin_list", { email: part }), { signal }).catch(incomplete);
    for (const user of users.items) addresses.set(user.id, part);
  }
  if (me.email?.toLowerCase().includes(part)) addresses.set(me.id, me.email);

  const orgs = me.tenants.filter((t) => admins.test(t.role) && t.accepted !== false);
  const lists = await Promise.all(orgs.slice(0, maxOrgs).map((org) => acceptedIn(org.id)));
  for (const { invited_user_id: id, identifier } of lists.flatMap((list) => list.items)) {
    if (id && identifier?.toLowerCase().includes(part) && !addresses.has(id)) addresses.set(id, `invited as ${identifier}`);
  }
  return { addresses, more: orgs.length > maxOrgs || lists.some((list) => list.more) };
}
