import { call } from "../api.js";
import { principals, scopes, Titles } from "../names.js";
import { holds } from "../session.js";
import { facts, h, section } from "../ui/dom.js";
import { empty } from "../ui/states.js";
import { List } from "../ui/table.js";
import { tabs } from "../ui/tabs.js";
import { ago, count, idText, nowMark, status } from "../ui/text.js";
import { tree } from "../ui/tree.js";
import { href, param } from "../url.js";

/** @param {import("../screen.js").Screen} screen */
export default async function scope(screen) {
  const { id, signal } = screen;
  const s = await screen.call("scope.get", { id });
  const [path, mine] = await Promise.all([screen.call("scope.path", { id }), call("access.check", { action: "list", scope_id: id }, { signal })]);
  const ways = mine.allowed ? mine.why.filter((reason) => reason.via === "membership" && !reason.denied_by && reason.level !== "none") : [];
  const isMember = ways.length > 0;
  const shared = isMember && param("tab") !== "settings" && shares(screen);
  const forMembers = () => empty("Only members of this scope see this. Its owner can add you.");
  return [
    screen.header(s.name || id, {
      above: [h("a", { href: href("scopes") }, "Scopes"), path.items.filter((p) => p.id !== id).map((p) => h("a", { href: href("scopes", p.id) }, h("bdi", {}, p.name)))],
      beside: [status(s.status), shared && screen.refreshButton(() => shared.reload())],
      below: s.description && h("bdi", {}, s.description),
    }),
    facts(["ID", idText(id, { full: true })], ["Owner", principals.link(s.owner_id)], ["Created", ago(s.created_at)], ["Your level", [mine.level, nowMark()]]),
    tabs("Parts of the scope", {
      Overview: () => [
        section("Members", isMember || holds("cluster.admin") ? members(screen) : forMembers()),
        section("Shared objects", shared || forMembers()),
        section("Scopes below it", tree(screen, screen.pages("scope.children", { id }), "There are none.")),
      ],
      Settings: () => (ways.some((way) => way.role !== "guest") ? settings(screen)
        : empty("Only members of this scope, except guests, see its settings and flags. Its owner can give you a role.")),
    }),
  ];
}

/** The number of characters of a setting that are shown. */
const maxValue = 200;

/**
 * Returns the value of a setting as JSON, or that of a feature flag in words.
 * @param {Item<"setting.list">} setting
 */
function valueOf({ key, value }) {
  if (!key.startsWith("flag.")) {
    const text = JSON.stringify(value);
    return h("code", {}, h("bdi", {}, text.length > maxValue ? text.slice(0, maxValue) + "…" : text));
  }
  if (typeof value === "boolean") return value ? status("on", "ok") : status("off");
  const { rollout_percentage: percentage = 0, include = [] } = /** @type {{rollout_percentage?: number, include?: string[]}} */ (value);
  return `on for ${JSON.stringify(percentage)} %${include.length > 0 ? ` and ${count(include.length, "listed key")}` : ""}`;
}

/** @param {import("../screen.js").Screen} screen */
function settings(screen) {
  const list = new List(screen.signal, {
    load: screen.pages("setting.list", { id: screen.id }),
    empty: () => ["Neither this scope nor one above it has settings. ", h("code", {}, "weir setting set"), " adds one."],
    tall: true,
  }, {
    label: "Settings",
    columns: [
      { title: "Key", cell: (s) => [h("code", {}, s.key), s.key.startsWith("flag.") && h("span", { class: "tag" }, "flag")], wrap: true },
      { title: "Value", cell: valueOf, wrap: true },
      { title: "Set in", cell: (s) => (s.inherited && s.source_scope_id ? scopes.link(s.source_scope_id) : "this scope") },
      { title: "Changed", cell: (s) => ago(s.updated_at), width: 112, minor: true },
    ],
  });
  screen.live(/^setting\./, () => list.refresh());
  return list;
}

/** @param {import("../screen.js").Screen} screen */
function members(screen) {
  const list = new List(screen.signal, {
    load: screen.pages("scope.members", { id: screen.id }),
    empty: () => ["The scope has no members. ", h("code", {}, "weir scope add-member"), " adds one."],
  }, {
    label: "Members",
    link: (m) => href("principals", m.principal_id),
    columns: [
      { title: "Principal", cell: (m) => principals.text(m.principal_id) },
      { title: "Role", cell: (m) => m.role, width: 96 },
      { title: "Added by", cell: (m) => principals.text(m.granted_by), width: 160, minor: true },
      { title: "Since", cell: (m) => ago(m.granted_at), width: 112, minor: true },
      { title: "Expires", cell: (m) => ago(m.expires_at) || "never", width: 112, minor: true },
      { title: "Status", cell: (m) => status(m.status), width: 112 },
    ],
  });
  screen.live(/^membership\./, () => list.refresh());
  return list;
}

/** @param {import("../screen.js").Screen} screen */
function shares(screen) {
  const [pages, titles] = [screen.pages("scope.projections", { id: screen.id }), new Titles()];
  return new List(screen.signal, {
    load: async (cursor, signal) => {
      const page = await pages(cursor, signal);
      return { ...page, items: await titles.add(page.items, { at: param("at"), signal }) };
    },
    empty: () => ["No object is shared into the scope. ", h("code", {}, "weir scope project"), " shares one."],
  }, {
    label: "Shared objects",
    link: (p) => p.opens && href("objects", p.object_id),
    columns: [
      { title: "Object", cell: (p) => h("bdi", {}, p.title) },
      { title: "Type", cell: (p) => p.object_type, width: 128, minor: true },
      { title: "Shared by", cell: (p) => principals.text(p.projected_by), width: 160, minor: true },
      { title: "Since", cell: (p) => ago(p.projected_at), width: 112, minor: true },
      { title: "Level", cell: (p) => p.level, width: 112 },
    ],
  });
}
