import { load } from "../openapi.js";
import { actions, command } from "../ui/actions.js";
import { h } from "../ui/dom.js";
import { askForFindings, findingColumns } from "../ui/findings.js";
import { filterBar, Filters } from "../ui/form.js";
import { List } from "../ui/table.js";
import { ago, number, status } from "../ui/text.js";
import { href, param } from "../url.js";

/** @param {View} screen */
export default async function rules(screen) {
  const operation = await load("rule.list");
  /** @type {Filters} */
  const filters = new Filters(() => list.reload());
  const bar = filterBar(filters.choice("Effect", "effect", { "": "Any effect", allow: "allow", deny: "deny" }), filters.choice("Archived rules", "archived", { "": "Hide", show: "Show" }));
  const list = new List(screen.signal, {
    tall: true,
    load: screen.pages("rule.list", () =>
      ({ effect: param("effect"), active_only: param("archived") ? false : undefined, ...askForFindings(operation) })),
    empty: () => (filters.any ? "No rule matches these filters. Change or clear them." : "You administer no rules."),
  }, {
    label: "Rules",
    link: (r) => href("rules", r.id),
    columns: [
      { title: "Rule", cell: (r) => [h("bdi", {}, r.name), r.model_key && [" ", h("code", { class: "secondary" }, r.model_key)]] },
      ...findingColumns(operation),
      { title: "Effect", cell: (r) => status(r.effect), width: 96 },
      { title: "Type", cell: (r) => r.rule_type, width: 120, minor: true },
      { title: "Priority", cell: (r) => number(r.priority), width: 80, numeric: true, minor: true },
      { title: "Changed", cell: (r) => ago(r.updated_at), width: 112, minor: true },
      { title: "Status", cell: (r) => status(r.lifecycle), width: 112, minor: true },
    ],
  });
  screen.live(/^rule/, () => list.refresh());
  return [screen.header("Rules", { below: "A rule applies to the targets that it is bound to.",
    beside: actions(command("New rule", "rule.create", { shown: "conditions scope_id targets" }, "primary")) }), bar, list];
}
