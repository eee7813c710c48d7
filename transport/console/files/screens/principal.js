import { nameOf, principals, scopes } from "../names.js";
import { holds, me, reviewsAccess } from "../session.js";
import { facts, h, section } from "../ui/dom.js";
import { empty } from "../ui/states.js";
import { List } from "../ui/table.js";
import { ago, idText, json, status } from "../ui/text.js";
import { href, param } from "../url.js";

/** @param {import("../screen.js").Screen} screen */
export default async function principal(screen) {
  const { id } = screen;
  const p = await screen.call("principal.get", { id });
  const isMe = id === me.id;
  const account = isMe && !param("at") ? me : undefined;
  const roles = p.assigned_roles?.map((a, i) => [i > 0 && ", ", a.role, a.expires_at && [" (ends ", ago(a.expires_at), ")"]]);
  return [
    screen.header(nameOf(p), {
      above: h("a", { href: href("principals") }, "Principals"),
      beside: [status(p.lifecycle), h("span", { class: "actions" },
        (isMe || reviewsAccess()) && h("a", { class: "button", href: href("access", "", { principal: id }) }, "Show access"),
        (isMe || holds("audit.read")) && h("a", { class: "button", href: href("audit", "", { actor_id: id }) }, "Show actions"))],
    }),
    facts(["ID", idText(id, { full: true })], ["Kind", p.kind], ["E-mail address", account?.email], ["Second factor", account?.email && (account.mfa ? "required" : "none")],
      ["Roles", roles], ["Permissions", (account ? account.effective_permissions : p.permissions)?.join(", ")], ["Created", [ago(p.created_at), p.created_by && [" by ", principals.link(p.created_by)]]]),
    isMe || holds("cluster.admin") ? [section("Memberships", memberships(screen)), section("API keys", keys(screen))]
      : empty("Only the principal itself and cluster administrators see its memberships and keys."),
    Object.keys(p.metadata ?? {}).length > 0 && section("Metadata", json("Metadata", p.metadata)),
  ];
}

/** @param {import("../screen.js").Screen} screen */
function memberships(screen) {
  const list = new List(screen.signal, {
    load: screen.pages("scope.of_principal", { id: screen.id, active_only: false }),
    empty: () => ["The principal is not a member of a scope. ", h("code", {}, "weir scope add-member"), " adds it to one."],
  }, {
    label: "Memberships",
    columns: [
      { title: "Scope", cell: (m) => [scopes.link(m.scope_id), m.group_id && [", through ", principals.link(m.group_id)]] },
      { title: "Role", cell: (m) => m.role, width: 96 },
      { title: "Since", cell: (m) => ago(m.granted_at), width: 112, minor: true },
      { title: "Expires", cell: (m) => ago(m.expires_at) || "never", width: 112, minor: true },
      { title: "Status", cell: (m) => status(m.status), width: 112 },
    ],
  });
  screen.live(/^membership\./, () => list.refresh());
  return list;
}

/** @param {import("../screen.js").Screen} screen */
const keys = (screen) => new List(screen.signal, {
  load: screen.pages("key.list", { id: screen.id }),
  empty: () => ["The principal has no API keys. ", h("code", {}, "weir key create"), " creates one."],
}, {
  label: "API keys",
  columns: [
    { title: "Name", cell: (k) => h("bdi", {}, k.name) },
    { title: "Limits", cell: (k) => [k.org_id && [scopes.text(k.org_id), " "], k.scopes?.join(", ") || (!k.org_id && "not limited")], minor: true },
    { title: "ID", cell: (k) => idText(k.id), width: 144, minor: true },
    { title: "Created", cell: (k) => ago(k.created_at), width: 112, minor: true },
    { title: "Expires", cell: (k) => ago(k.expires_at) || "never", width: 112, minor: true },
    { title: "Status", cell: (k) => status(k.status), width: 112 },
  ],
});
