import { rightsOn } from "../available.js";
import { nameOf, principals } from "../names.js";
import { collect } from "../pages.js";
import { me } from "../session.js";
import { actions, commandWith, recordCommands } from "../ui/actions.js";
import { button, facts, h, nodes, note, section } from "../ui/dom.js";
import { openInvite } from "../ui/invite.js";
import { listing } from "../ui/listing.js";
import { members } from "../ui/members.js";
import { auditEntriesLink, restoreButton } from "../ui/oversight.js";
import { empty, region } from "../ui/states.js";
import { List, table } from "../ui/table.js";
import { tabs } from "../ui/tabs.js";
import { ago, bytes, idText, nowMark, number, status, words } from "../ui/text.js";
import { tree } from "../ui/tree.js";
import { money } from "../ui/values.js";
import { href, param } from "../url.js";

/** @param {View} screen */
export default async function organization(screen) {
  const { id, signal } = screen;
  const o = await screen.call("org.get", { id });
  const rights = await rightsOn(id, signal);
  const command = commandWith(rights);
  const name = o.name || o.slug || id;
  const { role = "" } = me.tenants.find((t) => t.id === id) ?? {};
  const sees = rights.has("org.members");
  const invite = !param("at") && rights.has("invitation.create") && button("Invite", () => openInvite(o), { class: "primary" });
  const leave = role && command("Leave", "scope.leave", { name, fixed: { id } });
  const toolbar = (/** @type {Child} */ buttons) => nodes(buttons).length > 0 && h("div", { class: "row" }, buttons);
  const principalOf = (/** @type {string} */ kind) => ({ fixed: { kind, org_id: id, id: undefined }, shown: "display_name", labels: { display_name: "Name" }, intro: "" });
  return [
    screen.header(name, {
      above: h("a", { href: href("organizations") }, "Organizations"),
      beside: [status(o.frozen ? "frozen" : o.status), actions(invite, [recordCommands("org", o, rights, name, /^(scope|invitation|setting|channel)\.|transfer_ownership/), leave])],
    }),
    facts(["ID", idText(id, { full: true })], ["Slug", o.slug], ["Your role", role && [role, nowMark()]], ["Owns the objects of members", o.owns_objects ? "yes" : "no"],
      ["Guests can create objects", o.guests_create === false ? "no" : "yes"],
      ["Accepts personal objects", o.personal_objects === false ? "no" : "yes"], ["Agents can", o.agents ?? "write"],
      ["Created", ago(o.created_at)]),
    tabs("Parts of the organization", {
      Members: () => (sees ? members(screen, rights, true) : empty("Guests do not see the members.")),
      Invitations: rights.has("invitation.list") && (() => region(signal, () => listing(screen, "invitation.list", { fixed: { id }, empty: "No user was invited yet." }))),
      Teams: sees && (() => [toolbar([command("New team", "principal.create", principalOf("team")), command("New service account", "principal.create", principalOf("service"))]), teams(screen)]),
      Projects: () => [toolbar(command("New project", "scope.create", { fixed: { parent_id: id }, shown: "description" })),
        note("A project is a scope below the organization. ", h("a", { href: href("scopes", id) }, "The organization's own scope"), " has the objects and settings for all members."),
        tree(screen, screen.pages("scope.children", { id }), "There are no projects that you can see.")],
      Objects: rights.has("org.objects") && (() => [note("All objects that use the storage of the organization, without their content. A size includes all versions and files."),
        region(signal, () => objects(screen))]),
      Agents: role === "owner" && (() => [note("The agents that are confined to the organization. Its setting for agents applies to all others too."),
        region(signal, () => listing(screen, "agent.list", { fixed: { org_id: id, all: undefined }, columns: "name status user_id scopes last_used_at expires_at",
          empty: "No agent is confined to the organization." }))]),
      Usage: rights.has("usage.get") && (() => region(signal, (s) => usage(screen, s))),
    }),
  ];
}

/** @param {View} screen */
function objects(screen) {
  /** @type {import("../ui/listing.js").Menu} */
  const menu = {
    name: (item) => item.id,
    operations: ["object.restore", "object.delete", "object.purge", "environment.discard", "rollback.create", "access.who"],
    ids: (item) => [item.id, item.environment_id],
    items: (item, rights) => {
      const { id, environment_id: environment } = item;
      const command = commandWith(rights.of(id, environment));
      const own = { name: id, fixed: { id } };
      return [
        rights.of(id).has("access.who") && [h("a", { href: href("objects", id, { tab: "access" }) }, "Access"), auditEntriesLink(id)],
        rights.of(id).has("rollback.create") && restoreButton(id, id),
        command("Restore", "object.restore", own),
        command("Delete", "object.delete", own),
        environment && command("Discard its environment", "environment.discard", { name: environment, fixed: { id: environment } }),
        command("Purge", "object.purge", { ...own, next: () => href("organizations", screen.id, { tab: "objects" }) }),
      ];
    },
  };
  return listing(screen, "org.objects", { fixed: { id: screen.id }, menu, empty: "The organization has no objects." });
}

/** @param {View} screen */
const teams = (screen) => new List(screen.signal, {
  tall: true, load: screen.pages("principal.list", { org_id: screen.id }), empty: () => "There are no teams. A team gives several members the same access.",
}, {
  label: "Teams and service accounts",
  link: (p) => href("principals", p.id),
  columns: [
    { title: "Name", cell: (p) => principals.text(p.id, nameOf(p)) },
    { title: "Kind", cell: (p) => p.kind, width: 96 },
    { title: "Created", cell: (p) => ago(p.created_at), width: 112, minor: true },
    { title: "Status", cell: (p) => status(p.lifecycle), width: 112 },
  ],
});

/**
 * @param {View} screen
 * @param {AbortSignal} signal
 */
async function usage(screen, signal) {
  const { id } = screen;
  const since = new Date(Date.now() - 150 * 864e5).toISOString();
  const [{ quotas }, months, subscriptions] = await Promise.all([
    screen.call("quota.get", { id }, { signal }),
    collect(screen.pages("usage.get", { id, granularity: "month", since, limit: 200 }), { signal }),
    collect(screen.pages("subscription.list", { id, limit: 10 }), { signal, want: 10 }),
  ]);
  const amount = (/** @type {string} */ metric, /** @type {unknown} */ n) => (metric.endsWith("bytes") ? bytes : number)(Number(JSON.stringify(n)));
  /** @param {string} label @param {unknown} value @param {unknown} max */
  const bar = (label, value, max, limited = false) => {
    const share = Math.min(1, Number(JSON.stringify(value)) / Number(JSON.stringify(max)) || 0);
    return h("progress", { value: share, "aria-label": label, class: limited && share >= 0.8 && (share === 1 ? "full" : "high") });
  };
  const most = (/** @type {string} */ metric) => Math.max(...months.items.filter((u) => u.metric === metric).map((u) => Number(JSON.stringify(u.amount))));
  return [
    subscriptions.items.length > 0 && section("Subscriptions", table(subscriptions.items, { label: "Subscriptions", columns: [
      { title: "Plan", cell: (s) => s.plan, width: 96, wrap: true },
      { title: "Status", cell: (s) => status(s.status), width: 104 },
      { title: "Terms", cell: (s) => [s.terms && termsText(s.terms), s.next_terms && h("div", { class: "secondary" }, `From the next month: ${termsText(s.next_terms)}`)], wrap: true },
      { title: "Start", cell: (s) => ago(s.effective_at), width: 112, minor: true },
    ] })),
    subscriptions.more && note("There are more subscriptions; ", h("code", {}, "weir subscription list"), " lists all."),
    section("Quotas", table(quotas, { label: "Quotas", columns: [
      { title: "Metric", cell: (q) => [words(q.metric), q.window && ` per ${q.window}`, q.soft && h("span", { class: "tag" }, "soft")], wrap: true },
      { title: "Share", cell: (q) => (q.limit === null ? h("span", { class: "note" }, "no limit") : bar(words(q.metric), q.used, q.limit, true)) },
      { title: "Used", cell: (q) => [amount(q.metric, q.used), q.limit !== null && ` of ${amount(q.metric, q.limit)}`], numeric: true, wrap: true },
    ] })),
    section(["Usage by month", h("a", { href: href("invoices", "", { id }) }, "Invoices")], months.items.length > 0 && table(months.items, { label: "Usage", columns: [
      { title: "Metric", cell: (u) => [u.metric, " ", h("span", { class: "secondary" }, u.at.slice(0, 7))], wrap: true },
      { title: "Share of the highest month", cell: (u) => bar(`${u.metric} in ${u.at.slice(0, 7)}`, u.amount, most(u.metric)) },
      { title: "Used", cell: (u) => amount(u.metric, u.amount), numeric: true },
    ] })),
    months.more && note("There is more usage; ", h("code", {}, "weir usage get"), " lists all."),
    months.items.length === 0 && !months.more && empty("No usage was recorded in recent months."),
  ];
}

/**
 * Returns the prices of a version of a plan as text.
 * @param {Row} terms
 */
function termsText(terms) {
  const prices = terms.prices.map((/** @type {Row} */ p) => {
    const unit = p.metric ? `${number(p.per ?? 1)} ${p.metric}` : p.interval ?? "month";
    return `${money(p.amount, terms.currency)} per ${unit}${p.included ? ` beyond ${number(p.included)}` : ""}`;
  });
  return `${prices.join(", ") || "free"} (version ${terms.version}${terms.prorate ? ", prorated" : ""})`;
}
