import { isObject, Problem } from "../api.js";
import { principals, titleMember, titleOf } from "../names.js";
import { holds } from "../session.js";
import { actions, command, selectedOrg } from "../ui/actions.js";
import { fill, h } from "../ui/dom.js";
import { filterBar, Filters } from "../ui/form.js";
import { region } from "../ui/states.js";
import { List } from "../ui/table.js";
import { ago, count, sentence, status } from "../ui/text.js";
import { href, param, update } from "../url.js";

/** The number of columns from the data. */
const maxColumns = 4;

/**
 * Returns a text in which ranges of code points are marked.
 * @param {string} text
 * @param {number[][]} ranges in order
 */
function marked(text, ranges) {
  const part = (/** @type {number} */ from, /** @type {number | undefined} */ to) => [...text].slice(from, to).join("");
  return h("bdi", {}, ranges.map(([from, to], i) => [part(ranges[i - 1]?.[1] ?? 0, from), h("mark", {}, part(from, to) || " ")]), part(ranges.at(-1)?.[1] ?? 0, undefined));
}

/** @param {string} member */
const pathOf = (member) => "data." + (/^[a-z_]\w*$/i.test(member) ? member : "`" + member.replaceAll("`", "``") + "`");

/**
 * Returns the members that most objects have, by frequency, except titles and long or nested values.
 * @param {StoredObject[]} objects
 */
function commonMembers(objects) {
  /** @type {Map<string, number>} */
  const counts = new Map();
  for (const o of objects) {
    for (const [name, value] of Object.entries(o.data ?? {})) {
      const fits = name !== titleMember(o) && !isObject(value) && !Array.isArray(value) && !(typeof value === "string" && value.length > 48);
      counts.set(name, (counts.get(name) ?? 0) + (fits ? 1 : -objects.length / 4) + (param("order").endsWith(pathOf(name)) ? objects.length : 0));
    }
  }
  return [...counts].filter(([, n]) => n >= objects.length / 4).sort((a, b) => b[1] - a[1]).slice(0, maxColumns).map(([name]) => name).sort();
}

/** @param {View} screen */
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
  const [condition, mistake] = [filters.text("Filter", "filter", "data.status = 'open'"), h("p", { class: "message mistake", role: "alert" })];
  const bar = filterBar(
    filters.text("Search", "search", "Any words"), condition, filters.text("Type", "type", "Any type"),
    filters.choice("Owner", "owner", { "": "Any owner", me: "Only mine" }),
    filters.choice("Deleted objects", "include", { "": "Hide", tombstoned: "Show mine" }),
    (param("created_after") || param("created_before")) && [filters.day("Created from", "created_after", "start"), filters.day("Created until", "created_before", "end")]);
  condition.classList.add("wide");

  /** @param {string} path */
  const sortBy = (path) => ({
    order: param("order") === path ? "ascending" : param("order") === "-" + path ? "descending" : "none",
    toggle: () => [update({ order: param("order") === path ? "-" + path : param("order") === "-" + path ? "" : path }), list.reload()],
  });
  /** @param {StoredObject[]} items @returns {Column<StoredObject>[]} */
  const columns = (items) => {
    const title = items.map(titleMember).find((member) => member !== "\0");
    return [
      { title: "Object", sort: title ? sortBy(pathOf(title)) : undefined, wrap: !!param("search"), cell: (o) => {
        const inTitle = o.match?.snippet === titleOf(o);
        return [o.lifecycle !== "active" && [status(o.lifecycle), " "], marked(titleOf(o), inTitle && o.match?.ranges || []),
          o.match && !inTitle && h("small", {}, h("bdi", {}, o.match.path.replace("data.", "")), ": ", marked(o.match.snippet, o.match.ranges))];
      } },
      { title: "Type", sort: sortBy("type"), cell: (o) => h("bdi", {}, o.type), width: 104 },
      ...commonMembers(items).map((name) => ({ title: name, sort: sortBy(pathOf(name)), width: 112, minor: true,
        cell: (/** @type {StoredObject} */ { data = {} }) => Object.hasOwn(data, name) && h("bdi", {}, (typeof data[name] === "string" ? data[name] : JSON.stringify(data[name])).slice(0, 200)) })),
      { title: "Owner", cell: (o) => principals.text(o.owner_id), width: 136, minor: true },
      { title: "Changed", sort: sortBy("updated_at"), cell: (o) => ago(o.updated_at), width: 108, minor: true },
    ];
  };
  const pages = screen.pages("object.list", () => ({
    ...counted(), created_after: param("created_after"), created_before: param("created_before"), order: param("order") || (param("search") ? "" : "-created_at"),
  }));
  /** @param {Problem} [problem] */
  const showMistake = (problem) => {
    const { position = 0, errors } = problem?.document ?? {};
    condition.querySelector("input")?.setAttribute("aria-invalid", String(!!problem));
    fill(mistake, problem && [h("code", {}, marked(param("filter"), [[position - 1, position]])), h("span", {}, sentence(errors?.[0].detail ?? ""))]);
    return { items: [], has_more: false, next_cursor: null };
  };
  /** @param {string} [warning] */
  const showWarning = (warning) => {
    showMistake();
    if (warning) fill(mistake, h("span", {}, sentence(warning)));
  };
  /** @type {List<StoredObject>} */
  const list = new List(screen.signal, {
    tall: true, columns,
    load: (cursor, signal) => pages(cursor, signal).then((page) => (showWarning(page.warning), page),
      (error) => (error instanceof Problem && error.document.position && error.document.errors?.[0].parameter === "filter" ? showMistake(error) : Promise.reject(error))),
    empty: () => {
      if (filters.any) return mistake.firstChild ? "Correct the filter to see objects." : "No object matches these filters. Change or clear them.";
      return ["You own no objects, and none are shared with you.", holds("cluster.admin", "audit.read") && [" ", h("a", { href: href("access") }, "Access"), " shows the objects of other principals."]];
    },
  }, { label: "Objects", link: (o) => href("objects", o.id), columns: [] });

  const total = region(screen.signal, async (signal) => {
    await list.loaded; // counting takes longer than the first rows
    if (param("created_after") || param("created_before")) return "";
    const { count: n, complete } = await screen.call("object.count", counted(), { signal }).catch((error) => (error.status === 400 || error.status === 422 ? { count: NaN, complete: false } : Promise.reject(error)));
    return !Number.isNaN(n) && h("span", { class: "secondary" }, complete ? "" : "at least ", count(n, "object"));
  });
  const changed = screen.refreshButton(reload);
  const values = { get type() { return param("type") || undefined; }, org_id: selectedOrg().startsWith("org_") ? selectedOrg() : undefined };
  return [screen.header("Objects", { beside: [total, changed, actions(command("New object", "object.create", { values, next: () => href("objects", "", { type: param("type") }) }, "primary"))] }), bar, mistake, list];
}
