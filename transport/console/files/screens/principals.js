import { call } from "../api.js";
import { rightsOn } from "../available.js";
import { nameOf, principals as names } from "../names.js";
import { findByAddress } from "../people.js";
import { holds } from "../session.js";
import { actions, commandWith } from "../ui/actions.js";
import { filterBar, Filters } from "../ui/form.js";
import { List } from "../ui/table.js";
import { ago, idText, status } from "../ui/text.js";
import { href, param } from "../url.js";

/** The number of principals that a part of an address finds. */
const maxAddressed = 50;

/**
 * Returns the principals whose known address matches the filters.
 * @param {AbortSignal} signal
 */
async function addressed(signal) {
  const { addresses } = await findByAddress(param("q"), signal);
  const found = await Promise.all([...addresses.keys()].slice(0, maxAddressed).map(async (id) =>
    ((await names.lookup(id))?.opens ? [await call("principal.get", { id }, { signal })] : [])));
  return found.flat().filter((p) => ["", p.kind].includes(param("kind")) && ["", p.lifecycle].includes(param("lifecycle")));
}

/** @param {View} screen */
export default async function principals(screen) {
  const command = commandWith(await rightsOn("", screen.signal, { operations: ["user.create", "principal.create"] }));
  const load = screen.pages("principal.list", () => ({ q: param("q"), kind: param("kind"), lifecycle: param("lifecycle") }));
  /** @type {Item<"principal.list">[]} */
  let first = [];
  const filters = new Filters(() => list.reload());
  const list = new List(screen.signal, {
    tall: true,
    load: async (cursor, signal) => {
      if (!cursor) first = param("at") ? [] : await addressed(signal);
      const page = await load(cursor, signal);
      const others = page.items.filter((p) => !first.some(({ id }) => id === p.id));
      return { ...page, items: cursor ? others : [...first, ...others] };
    },
    empty: () => "No principal matches these filters. Change or clear them.",
  }, {
    label: "Principals",
    link: (p) => href("principals", p.id),
    columns: [
      { title: "Name", cell: (p) => names.text(p.id, nameOf(p)) },
      { title: "Kind", cell: (p) => p.kind, width: 140, minor: true },
      { title: "Status", cell: (p) => status(p.lifecycle), width: 128 },
      { title: "Created", cell: (p) => ago(p.created_at), width: 112, minor: true },
      { title: "ID", cell: (p) => idText(p.id), width: 160, minor: true },
    ],
  });
  screen.live(/^principal\./, () => list.refresh());
  return [
    screen.header("Principals", { below: !holds("user.read", "cluster.admin") && "You see yourself and the principals with which you share a scope.",
      beside: actions([
        command("New account", "user.create", { shown: "display_name email password", labels: { email: "E-mail address" } }),
        command("New principal", "principal.create", { values: { kind: "user" }, shown: "display_name" }, "primary"),
      ]) }),
    filterBar(filters.text("Name or ID", "q", "Or an address"), filters.text("Kind", "kind", "Any kind"),
      filters.choice("Status", "lifecycle", { "": "Any status", active: "active", suspended: "suspended", archived: "archived" })),
    list,
  ];
}
