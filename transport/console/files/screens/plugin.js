import { call } from "../api.js";
import { command, openTask } from "../ui/actions.js";
import { button, facts, h, section } from "../ui/dom.js";
import { empty, region } from "../ui/states.js";
import { table } from "../ui/table.js";
import { ago, number, sentence } from "../ui/text.js";
import { columnsFor } from "../ui/values.js";
import record from "./record.js";

/**
 * Returns the problems of a plugin, its failed events with the buttons that retry them, and its last runs.
 * @param {Row} plugin
 * @param {AbortSignal} signal
 */
async function runs(plugin, signal) {
  /** @type {Row} */
  const { items, failed = [], problems = [], ...counts } = await call("plugin.runs", { id: plugin.id }, { signal });
  const retry = (/** @type {string} */ label, /** @type {string | undefined} */ event, style = "") =>
    plugin.status === "active" && command(label, "plugin.retry", { name: event ?? plugin.name, harmless: true, fixed: { id: plugin.id, event_id: event } }, style);
  /** @type {Column<Row>} */
  const retryColumn = { title: "", width: 80, cell: (event) => retry("Retry", event.event_id, "link") };
  /** @type {Column<Row>} */
  const logColumn = { title: "", width: 80, cell: (run) => run.log && button("Log", () => openTask("Log", async () => h("div", { class: "code" }, h("pre", {}, run.log))), { class: "link" }) };
  return [
    problems.map((/** @type {Row} */ p) => h("p", { class: "band warning" }, h("span", {}, p.grant && [h("code", {}, h("bdi", {}, p.grant)), ": "], sentence(p.detail)))),
    facts(["Events waiting", number(counts.waiting)], ["Events dead", number(counts.dead)], ["Failed before-hooks", number(counts.before_failures)],
      ["Last of them", counts.last_before_failure_at && ago(counts.last_before_failure_at)]),
    failed.length > 0 && section("Failed events", h("div", { class: "row" }, retry("Retry all", undefined)),
      table(failed, { label: "Failed events", columns: [...columnsFor(failed, "error status attempts next_attempt_at event_id"), retryColumn] })),
    section("Last runs", items.length === 0 ? empty("No after-hook has run yet.")
      : table(items, { label: "Last runs", columns: [...columnsFor(items, "started_at outcome error attempt duration_ms event_id"), logColumn] })),
  ];
}

/** @param {View} screen */
export default (screen) => record(screen, (plugin, rights) => {
  const omitted = /^plugin\.(runs|retry)$/;
  if (!rights.has("plugin.runs")) return { omitted };
  return { omitted, tabs: { Runs: () => region(screen.signal, (signal) => runs(plugin, signal)) } };
});
