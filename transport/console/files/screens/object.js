import { call, Problem } from "../api.js";
import { isChecked, rightsOn } from "../available.js";
import { dataView } from "../data/readable.js";
import { isBranch } from "../data/view.js";
import { objectLink, principals, recordLink, scopes, titleOf } from "../names.js";
import { holds } from "../session.js";
import { actions, command, commandWith, menuColumn, recordCommands } from "../ui/actions.js";
import { difference, sideOf } from "../ui/difference.js";
import { facts, h, note, section } from "../ui/dom.js";
import { editButton, templateButton } from "../ui/editing.js";
import { files, uploads } from "../ui/files.js";
import { field, select } from "../ui/form.js";
import { historyOf } from "../ui/history.js";
import { auditEntriesLink, findInOwnOrgs, restoreButton } from "../ui/oversight.js";
import { authorNames } from "../ui/proposal.js";
import { readerLayout } from "../ui/readers.js";
import { readersOf } from "../ui/reasons.js";
import { empty, region } from "../ui/states.js";
import { List } from "../ui/table.js";
import { tabs } from "../ui/tabs.js";
import { ago, hiddenPaths, idText, nowMark, number, status } from "../ui/text.js";
import { here, href, param, update } from "../url.js";
import { objectInBranch } from "./object-in-branch.js";
import { objectOfAnyOwner } from "./object-of-any-owner.js";

/**
 * Returns the object. Auditors without a level on it read it from its history.
 * @param {View} screen
 * @param {boolean} audited
 * @returns {Promise<StoredObject | undefined>} undefined if it was deleted, or did not exist at the moment
 */
async function read(screen, audited) {
  const { id } = screen;
  if (audited) return (await screen.call("temporal.reconstruct", { entity: "object", id })).state;
  return screen.call("object.get", { id, include: "tombstoned" });
}

/**
 * Reports whether the object has files that the user can list. Those of a deleted object are not found, also in the past.
 * @param {View} screen
 */
const hasFiles = ({ id, signal }) => call("file.list", { id, limit: 1 }, { at: param("at"), signal }) // one page: has_more counts as a file
  .then((page) => page.items.length > 0 || page.has_more, (error) => (error.status === 403 || error.status === 404 ? false : Promise.reject(error)));

/**
 * @param {StoredObject | undefined} o
 * @param {boolean} unreadable
 */
function whyNoData(o, unreadable) {
  if (unreadable) return "You can manage this object, but not read it. Its owner can share it with you.";
  if (o?.origin) return "This copy is withdrawn or hidden, or you are not in a scope that has it.";
  return "The object is deleted, or did not exist at this moment. Its history shows the earlier data.";
}

/** @param {StoredObject} o */
function outdatedNote(o) {
  return o.origin?.outdated && note("The partner has a newer version, which was rejected or has not arrived.");
}

/** @param {View} screen */
export default async function object(screen) {
  const { id } = screen;
  if (!/^obj_[0-9a-f]{32}$/.test(id)) throw new Problem(404, {});
  if (isBranch(param("environment_id"))) return objectInBranch(screen, param("environment_id"));
  const [{ level }, rights] = await Promise.all([
    call("access.check", { action: "read", object_id: id }, { signal: screen.signal }), rightsOn(id, screen.signal),
  ]);
  if (level === "none" && param("owner") === "all") return objectOfAnyOwner(screen);
  const audited = level === "none" && holds("audit.read");
  // The owners of an organization and cluster administrators manage objects that they cannot read.
  const unreadable = level === "none" && !audited && isChecked(rights) && rights.size > 0 && !rights.has("object.get");
  if (unreadable) screen.requests.show("access.actions", { ids: [id] }, {});
  const o = unreadable ? undefined : await read(screen, audited);
  const listed = unreadable && !param("at") ? await findInOwnOrgs(id, screen.signal) : undefined;
  const known = o ?? listed;
  const name = o ? titleOf(o) : "Object";
  const branch = o?.environment_id && isBranch(o.environment_id) ? o.environment_id : "";
  const readable = o?.lifecycle === "active" && !audited;
  const canHaveFiles = readable && !o.parent_id;
  const takesFiles = canHaveFiles && !o.origin;
  const upload = takesFiles && !param("at") && rights.has("file.put") ? uploads(screen) : undefined;
  const withFiles = upload || (canHaveFiles && (await hasFiles(screen)));
  const offer = commandWith(rights);
  const main = [
    (rights.has("audit.entries") || rights.has("access.who")) && auditEntriesLink(id, "button"),
    !rights.has("temporal.history") && rights.has("rollback.create") && restoreButton(id, name),
    offer("Share", "scope.project", { title: "Share the object", action: "Share", name, fixed: { object_id: id }, values: { level: "read" } }),
    takesFiles && rights.has("object.patch") && editButton(o, name),
    known?.lifecycle !== "active" && offer("Restore", "object.restore", { name, fixed: { id } }, "primary"),
  ];
  const more = !param("at") && [
    recordCommands("object", o ?? { id }, rights, name, /^(file|upload)\.|\.(update|patch|restore)$/),
    readable && !o.parent_id && rights.has("template.render") && templateButton(id),
  ];

  /** @type {Record<string, false | undefined | (() => Child)>} */
  const parts = {
    Data: () => (o?.data ? [outdatedNote(o), hiddenPaths(o.redacted), dataView(o, screen.signal, branch)] : empty(whyNoData(o, unreadable))),
    Files: withFiles && (() => files(screen, upload?.start)),
    Versions: readable && rights.has("object.versions") && (() => versions(screen, o)),
    Access: () => access(screen, o?.parent_id ?? id, rights),
    History: () => [
      !rights.has("temporal.history") && !rights.has("audit.entries")
        && note("You see your own changes, and the shares in the scopes that you administer. The auditors of an organization see all changes."),
      historyOf(screen, id, rights),
    ],
  };
  return [
    screen.header(name, {
      above: h("a", { href: href("objects", "", { environment_id: branch }) }, "Objects"),
      beside: [known && known.lifecycle !== "active" && status(known.lifecycle), actions(main, more)],
    }),
    facts(
      ["ID", idText(id, { full: true })], ["Type", known?.type], ["File of", known?.parent_id && objectLink(known.parent_id)],
      ["Draft of", o?.draft?.original_id && [objectLink(o.draft.original_id), `, version ${number(o.draft.base_version)}`, o.draft.deletes && "; it proposes the deletion"]],
      ["Environment", o?.environment_id && recordLink(o.environment_id, "")],
      ["Owner", known && principals.link(known.owner_id)], ["Organization", known?.org_id && scopes.link(known.org_id)],
      ["Sent to a partner", o?.sent_to_partner
        && ["Yes, with each change", (o.sent_by ?? []).map((/** @type {string} */ c) => [", by ", recordLink(c, "")])]],
      ["Version", o && number(o.version)], ["Created", ago(known?.created_at)], ["Changed", ago(known?.updated_at)],
      ["Your level", [audited ? "none; shown with audit.read" : level, nowMark()]],
      ["Origin", o?.origin && ["version ", o.origin.version, " of ", idText(o.origin.object_id), ", received through the connector ", idText(o.origin.connector_id)]]),
    upload?.element,
    tabs("Parts of the object", parts),
  ];
}

/**
 * @param {View} screen
 * @param {StoredObject} o
 */
function versions(screen, o) {
  const chosen = (/** @type {string} */ name, /** @type {number} */ otherwise) => Math.min(o.version, Math.max(1, Math.trunc(Number(param(name))) || otherwise));
  const pair = () => ({ from: chosen("from", o.version - 1), to: chosen("to", o.version) });
  const changes = region(screen.signal, async (signal) => {
    const { from, to } = pair();
    if (o.version === 1) return empty("There is only one version so far.");
    const fields = await screen.call("object.diff", { id: o.id, from, to }, { signal });
    return [hiddenPaths(fields.redacted), difference(sideOf(fields, "old"), sideOf(fields, "new"), [`Version ${from}`, `Version ${to}`])];
  });
  const compare = (/** @type {Query} */ query) => {
    update(query);
    [from.value, to.value] = [String(pair().from), String(pair().to)];
    list.mark(to.value);
    changes.reload();
  };
  const chooser = (/** @type {"from" | "to"} */ name) => (o.version <= 100
    ? select(Object.fromEntries(Array.from({ length: o.version }, (_, i) => [i + 1, `Version ${i + 1}`])), String(pair()[name]), (value) => compare({ [name]: value }))
    : h("input", { type: "number", min: 1, max: o.version, value: pair()[name], onchange: (event) => compare({ [name]: event.target.value }) }));
  const [from, to] = [chooser("from"), chooser("to")];
  const step = (/** @type {{version: number}} */ v) => ({ from: Math.max(1, v.version - 1), to: Math.max(2, v.version) });
  const list = new List(screen.signal, { load: screen.pages("object.versions", { id: o.id, order: "-version" }), empty: () => "No version exists at this moment." }, {
    label: "Versions",
    link: (v) => here(step(v)),
    select: (v) => compare(step(v)),
    key: (v) => String(v.version),
    columns: [
      { title: "Version", cell: (v) => `Version ${number(v.version)}`, width: 120 },
      { title: "Reason", cell: (v) => h("bdi", {}, v.change_reason), minor: true },
      { title: "By", cell: (v) => [principals.text(v.created_by), v.merged_from &&
        h("small", {}, "merged from ", recordLink(v.merged_from.environment_id, ""), ", proposed by ", authorNames(v.merged_from.authors))], wrap: true },
      { title: "Time", cell: (v) => ago(v.created_at), width: 112 },
    ],
  });
  list.mark(to.value);
  return [list, section("Differences", o.version > 1 && h("div", { class: "filters" }, field("From", from), field("To", to)), changes)];
}

/**
 * @param {View} screen
 * @param {string} shared the ID of the object, or of the parent of a file
 * @param {Rights} rights
 */
function access(screen, shared, rights) {
  const { id, signal } = screen;
  if (!rights.has("access.who")) {
    return empty("Only its owner and administrators see all principals with access. ", h("a", { href: href("access", "", { object: id }) }, "See why you have access"), ".");
  }
  return [
    section("Who can see it", new List(signal, { load: screen.pages("access.who", { id }), empty: () => "No principal can see the object at this moment." }, readerLayout(id))),
    rights.has("scope.unproject") && section("Shares", new List(signal, {
      load: screen.pages("scope.of_object", { object_id: shared, active_only: false }),
      empty: () => "The object was never shared.",
    }, {
      label: "Shares",
      columns: [
        { title: "Scope", cell: (p) => [scopes.link(p.scope_id), p.public && h("span", { class: "tag" }, `public to ${readersOf(p.public)}`)] },
        { title: "Level", cell: (p) => p.level, width: 88 },
        { title: "Shared by", cell: (p) => principals.text(p.projected_by), minor: true },
        { title: "Since", cell: (p) => ago(p.revoked_at ?? p.projected_at), width: 112, minor: true },
        { title: "Status", cell: (p) => status(p.status), width: 104 },
        menuColumn(() => "the share", (p) => p.status === "active" && command("Stop sharing", "scope.unproject", { fixed: { id: p.scope_id, object_id: shared } })),
      ],
    })),
  ];
}
