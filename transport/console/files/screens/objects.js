import { principals, titleOf } from "../names.js";
import { holds } from "../session.js";
import { h } from "../ui/dom.js";
import { filterBar, Filters } from "../ui/form.js";
import { region } from "../ui/states.js";
import { List } from "../ui/table.js";
import { ago, count, idText, number, status } from "../ui/text.js";
import { href, param } from "../url.js";

/** @param {import("../screen.js").Screen} screen */
export default function objects(screen) {
  const reload = () => {
    changed.hidden = true;
    list.reload();
    total.reload();
  };
  const filters = new Filters(reload);
  const counted = () => ({
    type: param("type"), search: param("search"), filter: param("filter"), owned_only: param("owner") === "me" || undefined, include: param("include"),
  });
  const bar = filterBar(
    filters.text("Type", "type", "Any type"),
    filters.text("Words", "search", "Any words"),
    filters.text("Condition", "filter", "data.status = 'open'"),
    filters.choice("Owner", "owner", { "": "Any owner", me: "Only mine" }),
    filters.day("Created from", "created_after", "start"),
    filters.day("Created until", "created_before", "end"),
    filters.choice("Deleted objects", "include", { "": "Hide", tombstoned: "Show mine" }),
    filters.choice("Order", "order", { "": "Newest first", created_at: "Oldest first", type: "By type" }));

  const list = new List(screen.signal, {
    tall: true,
    load: screen.pages("object.list", () => ({
      ...counted(), created_after: param("created_after"), created_before: param("created_before"), order: param("order") || "-created_at",
    })),
    empty: () => {
      if (filters.any) return "No object matches these filters. Change or clear them.";
      return ["You own no objects, and none are shared with you. ", holds("cluster.admin", "audit.read")
        ? [h("a", { href: href("access") }, "Access"), " shows the objects of other principals."] : [h("code", {}, "weir object create"), " creates one."]];
    },
  }, {
    label: "Objects",
    link: (o) => href("objects", o.id),
    columns: [
      { title: "Object", cell: (o) => [o.lifecycle !== "active" && [status(o.lifecycle), " "], h("bdi", {}, titleOf(o))] },
      { title: "Type", cell: (o) => o.type, width: 128 },
      { title: "Owner", cell: (o) => principals.text(o.owner_id), width: 160, minor: true },
      { title: "Version", cell: (o) => number(o.version), width: 80, numeric: true, minor: true },
      { title: "Changed", cell: (o) => ago(o.updated_at), width: 112, minor: true },
      { title: "ID", cell: (o) => idText(o.id), width: 144, minor: true },
    ],
  });

  const total = region(screen.signal, async (signal) => {
    await list.loaded; // counting takes longer than the first rows
    if (param("created_after") || param("created_before")) return "";
    const { count: n, complete } = await screen.call("object.count", counted(), { signal }).catch((error) => (error.status === 400 || error.status === 422 ? { count: NaN, complete: false } : Promise.reject(error)));
    return !Number.isNaN(n) && h("span", { class: "secondary" }, complete ? "" : "at least ", count(n, "object"));
  });
  const changed = screen.refreshButton(reload);
  return [screen.header("Objects", { beside: [total, changed] }), bar, list];
}
