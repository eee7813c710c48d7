// The list of any query, with its filters and the commands of its rows.
import { commandsFor, commandsWhere, RowRights, takes } from "../available.js";
import { destinations, getOf } from "../nouns.js";
import { load } from "../openapi.js";
import { admins, holds, inOrg, me } from "../session.js";
import { traitsOf } from "../traits.js";
import { href, param, update } from "../url.js";
import { commandButtons, menuColumn, openTask } from "./actions.js";
import { button } from "./dom.js";
import { askForFindings, findingColumns } from "./findings.js";
import { field, filterBar, Filters } from "./form.js";
import { fitsID, idWidget, labelOf } from "./inputs.js";
import { List } from "./table.js";
import { shortID, words } from "./text.js";
import { columnsFor, recordView } from "./values.js";

/** @param {Row} record */
export const nameOfRecord = (record) => String(record.name || record.display_name || record.target_name || record.key || record.queue || record.month || record.identifier || record.event_type || record.device
  || (record.number && `Deployment ${record.number}`) || record.url || record.type || shortID(record.id ?? ""));

/**
 * Returns the value of a filter that is not set, as its description states it; empty if it states none.
 * @param {string} description
 */
function unsetValue(description) {
  const [, ...stated] = /default:? ([^;]+)$|(\S+) \(default\)|(\S+)(?: \([^)]*\))? if absent/.exec(description) ?? [];
  return stated.find(Boolean) ?? "";
}

/**
 * Returns the control of a filter.
 * @param {import("../openapi.js").Field} f
 * @param {string} label
 * @param {Filters} filters
 * @param {AbortSignal} signal
 */
function filterOf({ name, schema, description }, label, filters, signal) {
  const unset = unsetValue(description);
  if (schema.enum) {
    const others = schema.enum.filter((/** @type {string} */ value) => value !== unset).map((/** @type {string} */ value) => [value, value]);
    return filters.choice(label, name, { "": unset || (name === "order" ? "default" : "any"), ...Object.fromEntries(others) });
  }
  if (schema.type.includes("boolean")) return filters.choice(label, name, unset === "true" ? { "": "Yes", false: "No" } : { "": "No", true: "Yes" });
  if (schema.format === "date-time") return filters.day(label, name, /until|before/.test(name) ? "end" : "start");
  if (!schema["x-prefixes"]) return filters.text(label, name, "Any");
  const [{ element, text, write }, set] = [idWidget(label, schema["x-prefixes"], signal), filters.setter(name)];
  write(param(name));
  element.addEventListener("change", () => (!text() || fitsID(schema, text())) && set(text()));
  return field(label, element);
}

/**
 * @typedef {object} Menu
 * @property {(item: Row) => string} name
 * @property {string[]} operations those that it may offer
 * @property {(item: Row) => unknown[]} ids the records that they run on
 * @property {(item: Row, rights: RowRights) => Child} items
 */

/**
 * Returns the filters and the list of a query.
 * @param {View} screen
 * @param {string} name
 * @param {{fixed?: Input, columns?: string, short?: boolean, empty?: Child, parent?: string, buttons?: Column<Row>, menu?: Menu}} how
 *   short: no filters, and more follows on the screen; buttons: the last column, in place of the menus; menu: replaces the generated one
 */
export async function listing(screen, name, { fixed = {}, columns = traitsOf(name).columns, short = false, empty, parent, buttons, menu } = {}) {
  const [o, traits] = [await load(name), traitsOf(name)];
  const oversees = (/** @type {string} */ text) => text.includes("also") && (holds("cluster.admin") || (/organization/.test(text) && inOrg(/^owner$/)));
  const fields = short ? [] : o.fields.filter((f) => !(f.name in fixed) && !/^(accepted|own|findings|filter|include|owned_only|all_data|environment_id|offset|search_in|(expand_)?fields|expand|referrers|\w+_(after|before))$/.test(f.name)
    && (f.name !== "order" || f.schema.enum) && (f.name !== "all" || oversees(f.description)));
  const needsScope = traits.needsScope?.();
  const needed = fields.filter((f) => f.required || (needsScope && f.name === "scope_id"));
  const org = me.tenants.find((t) => admins.test(t.role) && [t.id, ""].includes(param("org")))?.id;
  for (const f of needed) if (!param(f.name) && f.schema["x-prefixes"]?.includes("org")) update({ [f.name]: org });
  const missing = () => needed.find((f) => !param(f.name));
  const input = () => ({ ...Object.fromEntries(fields.map((f) => [f.name, param(f.name)])), ...askForFindings(o), ...fixed });

  const shown = destinations.find((d) => d.list === (traits.rowsOf ?? name));
  const get = shown && getOf(shown);
  /** @param {Row} item */
  const link = (item) => {
    if (traits.principals) return href("principals", item.id);
    const key = get && !traits.unlinked && item[get.path[get.path.length - 1]];
    return !!key && href(shown?.path ?? "", key, { id: get.path.length > 1 ? param("id") || String(fixed.id) : "", scope_id: traits.needsScope ? param("scope_id") : "" });
  };
  const rowNoun = (shown?.list ?? name).split(".")[0];
  /** The records whose rights count for the commands that take a name. */
  const context = () => ["", param("scope_id")];
  /** @param {Row} item */
  const commands = (item) => {
    /** @type {Row} */
    const values = { ...item, ...fixed };
    /** @param {Known} c */
    const takesItem = (c) => (c.noun === rowNoun && takes(c, item.id ?? "", traits.principals))
      || (c.noun === o.noun && !takes(c, String(fixed.id)) && takes(c, item.id ?? ""));
    const byID = commandsFor((c) => c.path.length === 1 && takesItem(c), rights.of(item.id), item);
    const byName = commandsFor((c) => c.noun === rowNoun && c.path.length === 1 && c.prefixes.length === 0 && c.path[0] in item, rights.of(...context()), item);
    const ofPair = commandsFor((c) => c.noun === o.noun && c.path.length > 1 && c.path.every((member) => member in values) && c.path[0] in fixed,
      rights.of(...Object.values(fixed)));
    return [
      commandButtons([...byID, ...byName], o.noun, item, { name: nameOfRecord(item), values: get ? {} : item }),
      commandButtons(ofPair, o.noun, values, { name: parent }),
      button("Details", () => openTask("Details", async () => recordView(item))),
    ];
  };
  /** @type {Menu} */
  const rowMenu = menu ?? {
    name: nameOfRecord,
    operations: commandsWhere((c) => c.path.length > 0 && (c.noun === rowNoun || c.noun === o.noun)).map((c) => c.name),
    ids: (item) => [item.id, ...context(), ...Object.values(fixed)],
    items: commands,
  };
  const rights = new RowRights(rowMenu.operations);
  const hasMenu = (/** @type {Row} */ item) => !buttons && (menu || traits.menu || !link(item));
  /** @param {Row} first */
  const lastColumns = (first) => {
    if (hasMenu(first)) return [menuColumn(rowMenu.name, (item) => rowMenu.items(item, rights))];
    return buttons ? [buttons] : [];
  };
  const pages = screen.pages(name, input);
  /** @type {Filters} */
  const filters = new Filters(() => list.reload());
  /** @type {List<Row>} */
  const list = new List(screen.signal, {
    tall: !short,
    load: async (cursor, signal) => {
      /** @type {Row} */
      const page = missing() ? {} : await pages(cursor, signal);
      /** @type {Row[]} */
      const items = page.items ?? Object.values(page).find(Array.isArray) ?? [];
      if (items.length > 0 && hasMenu(items[0]) && !param("at")) await rights.load(items.flatMap(rowMenu.ids), signal);
      return { items, has_more: !!page.has_more, next_cursor: page.next_cursor ?? null };
    },
    columns: (items) => [...columnsFor(items, columns, !!link(items[0])), ...findingColumns(o), ...lastColumns(items[0])],
    empty: () => {
      const f = missing();
      if (f) return `Select the ${labelOf(f, o.noun).toLowerCase()} above.`;
      return fields.some((f) => !needed.includes(f) && param(f.name)) ? "Nothing matches these filters. Change or clear them." : empty ?? "There are none yet.";
    },
  }, { label: words(o.verb === "list" ? o.noun : o.verb), link, columns: [] });
  if (traits.poll && !param("at")) screen.poll(traits.poll, () => list.refresh());
  else if (!traits.traced) screen.live(new RegExp(`^${o.noun}`), () => list.refresh());
  return [fields.length > 0 && filterBar(fields.map((f) => filterOf(f, f.name === "all" ? "Of all owners" : labelOf(f, o.noun), filters, screen.signal))), list];
}
