// The generated screen of a record: its members, its lists, its history and its commands.
import { Problem } from "../api.js";
import { commandsFor, known, rightsOn, takes } from "../available.js";
import { getOf, screenAt } from "../nouns.js";
import { load } from "../openapi.js";
import { traitsOf } from "../traits.js";
import { actions, commandButtons, recordCommands, selectedOrg } from "../ui/actions.js";
import { h, nodes } from "../ui/dom.js";
import { askForFindings, findingNotes, findingsOf } from "../ui/findings.js";
import { historyOf } from "../ui/history.js";
import { listing, nameOfRecord } from "../ui/listing.js";
import { region } from "../ui/states.js";
import { tabs } from "../ui/tabs.js";
import { status, words } from "../ui/text.js";
import { recordView } from "../ui/values.js";
import { currentPath, href, param } from "../url.js";

/** @typedef {{tabs?: Record<string, () => Child>, main?: Child, omitted?: RegExp}} Additions what a hand-made screen adds; its tabs come first */

/**
 * @param {View} screen
 * @param {(record: Row, rights: Rights) => Additions} [add]
 */
export default async function record(screen, add) {
  const destination = screenAt(currentPath().split("/")[1]);
  const get = destination && getOf(destination);
  if (!get) throw new Problem(404, {});
  const { fields, noun, path } = await load(get.name);
  // The last member of the path is in the path of the screen, and the others are in its query.
  /** @type {Row} */
  const keys = Object.fromEntries(path.map((name, i) => [name, i === path.length - 1 ? screen.id : param(name)]));
  if (Object.values(keys).some((key) => /^\.*$/.test(key))) throw new Problem(404, {});
  const context = fields.some((f) => f.name === "scope_id") && param("scope_id") ? { scope_id: param("scope_id") } : {};
  /** @type {Row} */
  const r = await screen.call(get.name, { ...keys, ...context, ...askForFindings({ fields }) });
  const name = nameOfRecord(r);
  const byID = path.length === 1 && get.prefixes.length > 0;
  // The commands of a record with a name run on its scope, or on no record.
  const ids = byID ? [r.id ?? screen.id] : [keys.id ?? "", ...Object.values(context)];
  const org = traitsOf(get.name).byOrg ? selectedOrg() : "";
  const [rights, ownRights] = await Promise.all([rightsOn(ids, screen.signal, { org }), !byID && r.id && rightsOn(r.id, screen.signal)]);
  const { tabs: own, main, omitted } = add?.(r, rights) ?? {};
  /** @param {Known} o */
  const sameKeys = (o) => o.noun === noun && String(o.path) === String(path);
  const commands = nodes(byID ? recordCommands(noun, r, rights, name, omitted) : commandButtons(commandsFor(sameKeys, rights, r), noun, keys, { name, values: context }));
  const edit = commands.find((button) => /^(Edit|Set)$/.test(/** @type {Node} */ (button).textContent ?? ""));
  const lists = [...known.values()].filter((o) => (o.kind === "l" || traitsOf(o.name).tab) && o.path.length === path.length && o.verb !== "list" === (o.noun === noun)
    && (byID ? takes(o, r.id) : sameKeys(o)) && !omitted?.test(o.name) && rights.has(o.name));
  const state = r.lifecycle ?? r.status;
  return [
    screen.header(name, {
      above: h("a", { href: href(destination.path, "", { id: path.length > 1 ? keys.id : r.target_id, ...context }) }, destination.title),
      beside: [state && status(state), actions([main, edit], commands.filter((button) => button !== edit))],
    }),
    findingNotes(r),
    tabs("Parts of the record", {
      ...own,
      [own ? "Details" : "Overview"]: () => recordView(r, findingsOf(r).length > 0 ? /^(name|status|lifecycle|findings)$/ : /^(name|status|lifecycle)$/),
      ...Object.fromEntries(lists.map((o) => [words(o.verb === "list" ? o.noun + "s" : o.verb), () => region(screen.signal, async (signal) => {
        if (o.kind === "l") return listing(screen, o.name, { fixed: { ...keys, ...context }, parent: name });
        await load(o.name);
        return recordView(await screen.call(o.name, keys, { signal }));
      })])),
      History: () => historyOf(screen, r.id ?? screen.id, ownRights || rights),
    }),
  ];
}
