import { call } from "../api.js";
import { rightsOn, RowRights } from "../available.js";
import { principals, scopes, Titles } from "../names.js";
import { actions, commandWith, menuColumn, recordCommands } from "../ui/actions.js";
import { facts, h, note, section } from "../ui/dom.js";
import { members } from "../ui/members.js";
import { publicCommands, publicText } from "../ui/public.js";
import { empty } from "../ui/states.js";
import { List } from "../ui/table.js";
import { tabs } from "../ui/tabs.js";
import { ago, count, idText, nowMark, status, withoutDirectionMarks } from "../ui/text.js";
import { tree } from "../ui/tree.js";
import { href, param } from "../url.js";

/** @param {View} screen */
export default async function scope(screen) {
  const { id, signal } = screen;
  const s = await screen.call("scope.get", { id });
  const [path, mine, rights] = await Promise.all([
    screen.call("scope.path", { id }), call("access.check", { action: "list", scope_id: id }, { signal }), rightsOn(id, signal),
  ]);
  const command = commandWith(rights);
  const name = s.name || id;
  const isMember = rights.has("scope.projections");
  const shared = isMember && param("tab") !== "settings" && shares(screen, rights);
  const main = [
    command("Share an object", "scope.project",
      { fixed: { id }, values: { level: "read" }, intro: s.public && note(`The scope is public: ${publicText(s.public)}.`) }),
    command("Add member", "scope.add_member", { fixed: { id }, values: { role: "viewer" }, labels: { principal_id: "User or team" } }, "primary"),
  ];
  const more = [
    command("New scope below it", "scope.create", { fixed: { parent_id: id }, shown: "description" }),
    (rights.has("scope.update") || rights.has("scope.unfreeze")) && publicCommands(s),
    recordCommands("scope", s, rights, name, /^(?!scope|channel)|member$|project$/),
  ];
  const browse = isMember && h("a", { class: "button", href: href("objects", "", { scope_id: id }) }, "Browse objects");
  const forMembers = () => empty("Only members of this scope see this. Its owner can add you.");
  return [
    screen.header(name, {
      above: [h("a", { href: href("scopes") }, "Scopes"), path.items.filter((p) => p.id !== id).map((p) => h("a", { href: href("scopes", p.id) }, h("bdi", {}, p.name)))],
      beside: [status(s.status), shared && screen.refreshButton(() => shared.reload()), actions([browse, main], more)],
      below: s.description && h("bdi", {}, s.description),
    }),
    facts(["ID", idText(id, { full: true })], ["Model key", s.model_key && h("code", {}, s.model_key)],
      ["Owner", principals.link(s.owner_id)], ["Created", ago(s.created_at)], ["Your level", [mine.level, nowMark()]],
      ["Public", publicText(s.public)], ["Organization", id.startsWith("org_") && scopes.link(id)]),
    tabs("Parts of the scope", {
      Overview: () => [
        section("Members", rights.has("scope.members") ? members(screen, rights) : forMembers()),
        section("Shared objects", shared || forMembers()),
        section("Scopes below it", tree(screen, screen.pages("scope.children", { id }), "There are none.")),
      ],
      Settings: () => (rights.has("setting.list") ? settings(screen, rights)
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
    const text = withoutDirectionMarks(JSON.stringify(value));
    return h("code", {}, h("bdi", {}, text.length > maxValue ? text.slice(0, maxValue) + "…" : text));
  }
  if (typeof value === "boolean") return value ? status("on", "ok") : status("off");
  const { rollout_percentage: percentage = 0, include = [] } = /** @type {{rollout_percentage?: number, include?: string[]}} */ (value);
  return `on for ${JSON.stringify(percentage)} %${include.length > 0 ? ` and ${count(include.length, "listed key")}` : ""}`;
}

/**
 * @param {View} screen
 * @param {Rights} rights
 */
function settings(screen, rights) {
  const { id } = screen;
  const command = commandWith(rights);
  const list = new List(screen.signal, {
    load: screen.pages("setting.list", { id }),
    empty: () => "Neither this scope nor one above it has settings.",
    tall: true,
  }, {
    label: "Settings",
    columns: [
      { title: "Key", cell: (s) => [h("code", {}, s.key), s.key.startsWith("flag.") && h("span", { class: "tag" }, "flag")], wrap: true },
      { title: "Value", cell: valueOf, wrap: true },
      { title: "Set in", cell: (s) => (s.inherited && s.source_scope_id ? scopes.link(s.source_scope_id) : "this scope"), minor: true },
      { title: "Changed", cell: (s) => ago(s.updated_at), width: 112, minor: true },
      menuColumn((s) => s.key, ({ key, inherited }) => [command(inherited ? "Override" : "Edit", "setting.set", { name: key, fixed: { id, key } }),
        !inherited && command("Delete", "setting.delete", { name: key, fixed: { id, key } })]),
    ],
  });
  screen.live(/^setting\./, () => list.refresh());
  return [rights.has("setting.set") && h("div", { class: "row" }, command("New setting", "setting.set", { fixed: { id }, creates: true })), list];
}

/**
 * @param {View} screen
 * @param {Rights} rights
 */
function shares(screen, rights) {
  const endsAll = rights.has("scope.unproject");
  const objectRights = new RowRights(endsAll ? [] : ["scope.unproject"]);
  const [pages, titles] = [screen.pages("scope.projections", { id: screen.id }), new Titles()];
  return new List(screen.signal, {
    load: async (cursor, signal) => {
      const page = await pages(cursor, signal);
      await objectRights.load(page.items.map((p) => p.object_id), signal);
      return { ...page, items: await titles.add(page.items, { at: param("at"), signal }) };
    },
    empty: () => "No object is shared into the scope.",
  }, {
    label: "Shared objects",
    link: (p) => p.opens && href("objects", p.object_id),
    columns: [
      { title: "Object", cell: (p) => h("bdi", {}, p.title) },
      { title: "Type", cell: (p) => p.object_type, width: 128, minor: true },
      { title: "Shared by", cell: (p) => principals.text(p.projected_by), width: 160, minor: true },
      { title: "Since", cell: (p) => ago(p.projected_at), width: 112, minor: true },
      { title: "Level", cell: (p) => p.level, width: 80 },
      menuColumn((p) => p.title, (p) => commandWith(endsAll ? rights : objectRights.of(p.object_id))("Stop sharing", "scope.unproject",
        { name: p.title, fixed: { id: screen.id, object_id: p.object_id } })),
    ],
  });
}
