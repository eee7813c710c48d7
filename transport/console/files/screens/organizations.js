import { rightsOn } from "../available.js";
import { holds, me } from "../session.js";
import { actions, commandWith } from "../ui/actions.js";
import { h } from "../ui/dom.js";
import { List } from "../ui/table.js";
import { idText, status } from "../ui/text.js";
import { href } from "../url.js";

/**
 * Returns the user's role in an organization, if it is known. The list of all organizations has no roles, and the profile can be incomplete.
 * @param {Row} org
 */
const roleIn = (org) => org.role ?? me.tenants.find((t) => t.id === org.id && t.accepted !== false)?.role;

/** @param {View} screen */
export default async function organizations(screen) {
  const command = commandWith(await rightsOn("", screen.signal, { operations: ["org.create"] }));
  /** @type {(cursor: string, signal: AbortSignal) => Promise<Page<Row>>} */
  const load = holds("org.read", "org.host", "cluster.admin") ? screen.pages("org.list")
    : async () => ({ items: (await screen.call("auth.me", {}, { at: "" })).tenants, has_more: false, next_cursor: null });
  const list = new List(screen.signal, { tall: true, load, empty: () => "There are no organizations that you can see." }, {
    label: "Organizations",
    link: (o) => (o.role || holds("cluster.admin")) && href("organizations", o.id),
    columns: [
      { title: "Organization", cell: (o) => h("bdi", {}, o.name || o.slug || o.id) },
      { title: "Your role", cell: roleIn, width: 96 },
      { title: "Status", cell: (o) => status(o.accepted === false ? "offered" : o.status ?? "active"), width: 112 },
      { title: "ID", cell: (o) => idText(o.id), width: 160, minor: true },
    ],
  });
  return [screen.header("Organizations", {
    below: "An organization has members, teams and projects.",
    beside: actions(command("New organization", "org.create", {
      shown: "name", values: { guests_create: false, personal_objects: false }, newer: "personal_objects guests_create",
    }, "primary")),
  }), list];
}
