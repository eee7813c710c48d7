import { rightsOn, RowRights } from "../available.js";
import { nameOf, principals, recordLink, scopes } from "../names.js";
import { holds, me, reviewsAccess } from "../session.js";
import { actions, commandWith, recordCommands } from "../ui/actions.js";
import { changeList } from "../ui/changes.js";
import { button, facts, h, section } from "../ui/dom.js";
import { listing } from "../ui/listing.js";
import { membershipStatus } from "../ui/members.js";
import { empty, region } from "../ui/states.js";
import { List } from "../ui/table.js";
import { ago, idText, json, status } from "../ui/text.js";
import { href, param } from "../url.js";

/** @param {View} screen */
export default async function principal(screen) {
  const { id } = screen;
  const p = await screen.call("principal.get", { id });
  const isMe = id === me.id;
  const account = isMe && !param("at") ? me : undefined;
  const roles = p.assigned_roles?.map((a, i) => [i > 0 && ", ", a.role, a.expires_at && [" (ends ", ago(a.expires_at), ")"]]);
  const isTeam = /^(team|group)$/.test(p.kind);
  const rights = await rightsOn(id, screen.signal);
  const command = commandWith(rights);
  const irrelevant = new RegExp(["^key", "^user\\.update", !p.user_id && "^agent", p.kind !== "user" && "^(auth|mfa|session)"].filter(Boolean).join("|"));
  const more = recordCommands("principal", p, rights, nameOf(p), irrelevant);
  const update = !isMe && command("Set address or password", "user.update", {
    name: nameOf(p), fixed: { id }, labels: { email: "New e-mail address", password: "New password" } });
  const add = isTeam && command("Add member", "relationship.add", { fixed: { parent_id: id }, labels: { child_id: "Member" }, intro: "", next: () => "" }, "primary");
  return [
    screen.header(principals.distinct(id, nameOf(p)), {
      above: h("a", { href: href("principals") }, "Principals"),
      beside: [status(p.lifecycle), actions([
        (isMe || reviewsAccess()) && h("a", { class: "button", href: href("access", "", { principal: id }) }, "Show access"),
        (isMe || holds("audit.read")) && h("a", { class: "button", href: href("audit", "", { actor_id: id }) }, "Show actions"), add, update], more)],
    }),
    facts(["ID", idText(id, { full: true })], ["Kind", p.kind], ["Organization", p.org_id && scopes.link(p.org_id)], ["Acts for", p.user_id && principals.link(p.user_id)],
      ["Confined to", p.environment_id && recordLink(p.environment_id, "")], ["E-mail address", account?.email], ["Second factor", account?.email && (account.mfa ? "required" : "none")],
      ["Roles", roles], ["Permissions", (account ? account.effective_permissions : p.permissions)?.join(", ")], ["Created", [ago(p.created_at), p.created_by && [" by ", principals.link(p.created_by)]]]),
    p.user_id && agentChanges(screen, p),
    isTeam && section("Members", teamMembers(screen)),
    rights.has("scope.of_principal") && section("Memberships", memberships(screen)),
    !isTeam && !rights.has("scope.of_principal") && !rights.has("key.list") && empty("Only the principal itself and cluster administrators see its memberships and keys."),
    !isTeam && rights.has("key.list") && section(["API keys", command("New API key", "key.create", { fixed: { id }, shown: "expires_at scopes" })],
      region(screen.signal, () => listing(screen, "key.list", { fixed: { id }, short: true }))),
    Object.keys(p.metadata ?? {}).length > 0 && section("Metadata", json("Metadata", p.metadata)),
  ];
}

/**
 * Returns the changes of an agent.
 * @param {View} screen
 * @param {Output<"principal.get">} agent
 */
function agentChanges(screen, agent) {
  const open = async () => (await import("../ui/undo-agent.js")).openAgentUndo(agent, nameOf(agent));
  const undoAll = button("Undo its changes", open, { hidden: true });
  return section(["Changes", !param("at") && undoAll], changeList(screen, agent.id, { label: "Changes", rows: 10, undoAll }));
}

/** @param {View} screen */
function memberships(screen) {
  const list = new List(screen.signal, {
    load: screen.pages("scope.of_principal", { id: screen.id, active_only: false }),
    empty: () => "The principal is not a member of a scope.",
  }, {
    label: "Memberships",
    columns: [
      { title: "Scope", cell: (m) => [scopes.link(m.scope_id), m.group_id && [", through ", principals.link(m.group_id)]] },
      { title: "Role", cell: (m) => m.role, width: 96 },
      { title: "Since", cell: (m) => ago(m.granted_at), width: 112, minor: true },
      { title: "Expires", cell: (m) => ago(m.expires_at) || "never", width: 112, minor: true },
      { title: "Status", cell: membershipStatus, width: 112 },
    ],
  });
  screen.live(/^membership\./, () => list.refresh());
  return list;
}

/**
 * Returns the members of a team or group.
 * @param {View} screen
 */
function teamMembers(screen) {
  const pages = screen.pages("relationship.list", { id: screen.id, direction: "parent", relationship: "member_of" });
  const rights = new RowRights(["relationship.remove"]);
  /** @param {Item<"relationship.list">} r */
  const remove = (r) => commandWith(rights.of(r.id))("Remove", "relationship.remove", {
    title: "Remove from the team", fixed: { id: r.id }, intro: h("p", {}, principals.text(r.child_id), " loses the access that the team gives."),
  }, "link");
  return new List(screen.signal, {
    load: async (cursor, signal) => {
      const page = await pages(cursor, signal);
      await rights.load(page.items.map((r) => r.id), signal);
      return page;
    },
    empty: () => "It has no members that you can see.",
  }, {
    label: "Members",
    columns: [
      { title: "Principal", cell: (r) => principals.link(r.child_id) },
      { title: "Added by", cell: (r) => principals.text(r.created_by), width: 160, minor: true },
      { title: "Since", cell: (r) => ago(r.created_at), width: 112, minor: true },
      { title: "Status", cell: (r) => status(r.accepted === false ? "offered" : r.lifecycle), width: 112 },
      { title: "", width: 80, cell: remove },
    ],
  });
}
