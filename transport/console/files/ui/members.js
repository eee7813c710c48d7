// The members of a scope or an organization, with the commands for each.
import { call } from "../api.js";
import { actionsOn, RowRights } from "../available.js";
import { principals, scopes } from "../names.js";
import { collect, pages } from "../pages.js";
import { findByAddress } from "../people.js";
import { me } from "../session.js";
import { href, param } from "../url.js";
import { commandWith, menuColumn, openTask } from "./actions.js";
import { button, h, note } from "./dom.js";
import { filterBar, Filters } from "./form.js";
import { reasonText } from "./reasons.js";
import { List, table } from "./table.js";
import { ago, status } from "./text.js";

/** The number of scopes below for which access is checked. */
const maxScopes = 50;

/**
 * Shows the level of a principal on a scope, and on the scopes below it that the user administers.
 * @param {string} id
 * @param {string} principal
 */
const openAccess = (id, principal) => openTask("Check access", async (_, signal) => {
  const below = await collect(pages("scope.descendants", { id, limit: maxScopes }), { signal, want: maxScopes });
  const ids = [id, ...below.items.map((s) => s.id)];
  const rights = await actionsOn(ids, signal, { operations: ["access.check"] });
  /** @param {string} scope */
  const check = (scope) => rights.get(scope)?.has("access.check") && call("access.check", { action: "read", scope_id: scope, principal_id: principal }, { signal });
  const answers = await Promise.all(ids.map(async (scope) => ({ scope, ...(await check(scope)) })));
  return [h("p", {}, "The access of ", h("strong", {}, principals.text(principal)), " at this moment, on every node:"), table(answers, { label: "Access", columns: [
    { title: "Scope", cell: (a) => scopes.text(a.scope) },
    { title: "Level", cell: (a) => (a.allowed ? status(a.level ?? "", "ok") : a.level ? status("no access", "ended") : "only its admins can ask"), width: 180 },
    { title: "Why", cell: (a) => a.allowed && a.why?.map((reason, i) => [i > 0 && "; ", reasonText(reason, "text")]), wrap: true, minor: true },
  ] }), below.more && note("Only the first scopes are shown.")];
});

/**
 * @param {View} screen
 * @param {Rights} rights those on the scope
 * @param {boolean} [tall]
 */
export function members(screen, rights, tall = false) {
  const { id } = screen;
  const isOrg = id.startsWith("org_");
  const memberRights = new RowRights(isOrg ? ["membership.change_role", "membership.suspend", "membership.reinstate", "membership.admin_remove"] : []);
  /** The user's membership as an owner. */
  let owned = "";
  /** @param {Item<"scope.members">} m */
  const nameOf = (m) => principals.distinct(m.principal_id, m.display_name || m.principal_id);
  /** @param {Item<"scope.members">} m */
  const commands = (m) => {
    const [name, own, active] = [nameOf(m), m.principal_id === me.id, m.status === "active"];
    const [membership, pair] = [{ name, fixed: { id: m.id } }, { id, principal_id: m.principal_id }];
    if (param("at")) return [];
    const onMember = commandWith(memberRights.of(m.id));
    const onScope = commandWith(rights);
    const inOrg = () => [
      onMember("Change role", "membership.change_role", { ...membership, values: { new_role: m.role } }),
      active && owned && m.role !== "owner" && m.principal_id.startsWith("usr_")
        && onScope("Transfer ownership", "org.transfer_ownership", { name, fixed: { id, from_mem_id: owned, to_mem_id: m.id } }),
      active ? onMember("Suspend", "membership.suspend", membership) : onMember("Reinstate", "membership.reinstate", membership),
      onMember("Remove", "membership.admin_remove", membership),
    ];
    const inScope = () => [
      onScope("Add a role", "scope.add_member", { name, fixed: pair, shown: "role" }),
      onScope("Remove", "scope.remove_member", { name, fixed: pair }),
    ];
    return [
      !own && (active || m.status === "suspended") && (isOrg ? inOrg() : inScope()),
      rights.has("access.check") && button("Check access", () => openAccess(id, m.principal_id)),
    ];
  };
  /** @type {Filters} */
  const filters = new Filters(() => list.reload());
  const load = screen.pages("scope.members", () => ({ id, names: true, active_only: false, limit: param("member") && 200 }));
  const list = new List(screen.signal, {
    tall,
    load: async (cursor, signal) => {
      const text = param("member").toLowerCase();
      const [page, { addresses }] = await Promise.all([load(cursor, signal), findByAddress(text, signal)]);
      owned ||= page.items.find((m) => m.principal_id === me.id && m.role === "owner" && m.status === "active")?.id ?? "";
      principals.learn(page.items.map((m) => ({ id: m.principal_id, display_name: m.display_name })));
      const items = page.items.filter((m) => /^(active|suspended)$/.test(m.status) === !param("former") && m.end_reason !== "role_change")
        .filter((m) => addresses.has(m.principal_id) || `${m.display_name ?? ""} ${m.principal_id}`.toLowerCase().includes(text));
      if (rights.has("access.check")) await memberRights.load(items.map((m) => m.id), signal);
      return { ...page, items };
    },
    empty: () => {
      if (param("member")) return "No member matches. An address finds a member only if you can see that address, for example in an invitation.";
      return param("former") ? "No member has left or was removed." : "There are no members.";
    },
  }, {
    label: "Members",
    link: (m) => m.status === "active" && href("principals", m.principal_id),
    columns: [
      { title: "Principal", cell: (m) => principals.text(m.principal_id, m.display_name), wrap: true },
      { title: "Role", cell: (m) => m.role, width: 96 },
      { title: "Added by", cell: (m) => (m.granted_by && m.granted_by !== m.principal_id ? principals.text(m.granted_by) : m.role === "owner" ? "founder" : ""), width: 160, minor: true },
      { title: "Changed", cell: (m) => ago(m.updated_at), width: 112, minor: true },
      { title: "Expires", cell: (m) => ago(m.expires_at) || "never", width: 112, minor: true },
      { title: "Status", cell: membershipStatus, width: 104 },
      menuColumn(nameOf, commands),
    ],
  });
  screen.live(/^membership\./, () => list.refresh());
  return [filterBar(filters.text("Member", "member", "Name or address"),
    filters.choice("Show", "former", { "": "Current members", yes: "Former members" })), list];
}

/** @param {{status: string, accepted?: boolean | null}} m */
export function membershipStatus(m) {
  if (m.status === "active" && m.accepted === false) return status("offered");
  return status(m.status === "revoked" ? "removed" : m.status);
}
