import { holds } from "../session.js";
import { Chart } from "../ui/chart.js";
import { facts, h, note, section } from "../ui/dom.js";
import { statusSentence } from "../ui/health.js";
import { empty, region } from "../ui/states.js";
import { table } from "../ui/table.js";
import { ago, clock, idText, nowMark, number, status, timeText } from "../ui/text.js";
import { zoneName } from "../ui/zone.js";
import { href } from "../url.js";

/** @param {View} screen */
export default function cluster(screen) {
  /** @param {number} seconds @param {(screen: View, signal: AbortSignal) => Promise<Child>} render */
  const polled = (seconds, render) => {
    const element = region(screen.signal, (signal) => render(screen, signal));
    element.loaded.then(() => screen.poll(seconds, element.reload));
    return element;
  };
  const operates = holds("ops.read", "cluster.admin");
  return [screen.header("Cluster", { beside: nowMark() }), polled(2, nodes),
    !operates ? empty("Load, latency and checks require the permission ops.read.") : [
      section(["The last hour", h("span", { class: "note" }, `times in ${zoneName()}`)], polled(5, charts())),
      h("div", { class: "halves" },
        section("Leader changes", polled(5, elections)), section("Checks", polled(10, checks)),
        section("Objectives", polled(10, objectives)), section("Scrubs", polled(10, scrubs))),
      section("Work in five minutes", polled(60, work))],
    holds("audit.read", "cluster.admin") && section("Backups", region(screen.signal, (signal) => backups(screen, signal)))];
}

/** @param {View} screen @param {AbortSignal} signal */
async function nodes(screen, signal) {
  const c = await screen.call("cluster.status", {}, { signal });
  const answers = (/** @type {{health: string}} */ node) => node.health !== "silent";
  return [h("p", { class: "sentence" }, statusSentence(c)),
    table(c.nodes, { label: "Nodes", columns: [
      { title: "Node", cell: (n) => n.id },
      { title: "Role", cell: (n) => answers(n) && n.role, width: 88 },
      { title: "Health", cell: (n) => [status(n.health), n.reasons.map((reason) => note(reason.detail))], wrap: true },
      { title: "Lag", cell: (n) => answers(n) && number(n.lag), width: 64, numeric: true },
      { title: "Revision", cell: (n) => answers(n) && number(n.revision), width: 112, numeric: true, minor: true },
      { title: "URL", cell: (n) => h("code", {}, n.url), width: 260, minor: true },
    ] }),
    facts(["Cluster", idText(c.cluster_id, { full: true })], ["Answered by", c.node_id], ["Term", number(c.term)], ["Feature level", c.level])];
}

/** @typedef {Output<"cluster.series">["nodes"][number]["points"][number]} Point */

/** @type {[string, string, (point: Point) => number | undefined][]} */
const measures = [
  ["Replication lag", "entries", (p) => p.lag],
  ["Writes", "a second", (p) => p.writes_per_second],
  ["Reads", "a second", (p) => p.reads_per_second],
  ["Write latency", "ms, 99th percentile", (p) => p.write_p99_ms],
  ["Read latency", "ms, 99th percentile", (p) => p.read_p99_ms],
];

/** Returns the renderer of the charts. After the first call it asks only for the newest points. */
function charts() {
  const all = measures.map(([caption, unit]) => new Chart(caption, unit));
  const element = h("div", { class: "charts" }, all);
  /** @type {Map<string, Point[]>} */
  let points = new Map();
  /** @type {Map<number, {time: number, label: string}>} */
  const changes = new Map();
  let since = "";
  /** @param {View} screen @param {AbortSignal} signal */
  return async (screen, signal) => {
    const series = await screen.call("cluster.series", { since }, { signal });
    const [until, step] = [Date.parse(series.until), 1000 * series.step_seconds];
    points = new Map(series.nodes.map((node) => {
      const next = node.points[0] ? Date.parse(node.points[0].timestamp) : Infinity;
      return [node.id, [...(points.get(node.id) ?? []).filter((p) => Date.parse(p.timestamp) < next && Date.parse(p.timestamp) > until - 3_600_000), ...node.points]];
    }));
    // A node that did not answer may have points that are missing here.
    if (series.nodes.every((node) => node.answered)) since = new Date(until - 3 * step).toISOString();
    for (const e of series.elections) changes.set(e.term, { time: Date.parse(e.timestamp), label: `${e.leader_id} leads` });
    const first = Math.min(until - 120_000, ...[...points.values()].map((list) => Date.parse(list[0]?.timestamp ?? series.until)));
    const events = [...changes.values()].sort((a, b) => a.time - b.time);
    measures.forEach(([, , value], i) => all[i].show({
      since: first, until, step, events: events.map((event) => ({ ...event, label: i === 0 ? event.label : "" })),
      lines: [...points].map(([name, list]) => ({ name, points: list.flatMap((p) => {
        const measured = value(p);
        return measured === undefined ? [] : [/** @type {[number, number]} */ ([Date.parse(p.timestamp), measured])];
      }) })),
    }));
    return element;
  };
}

/** @param {View} screen @param {AbortSignal} signal */
async function elections(screen, signal) {
  const seen = (await screen.call("cluster.admin_status", {}, { signal })).elections ?? [];
  if (seen.length === 0) return empty("This node has seen none since its start.");
  return table(seen.filter((e, i) => e.term !== seen[i - 1]?.term).sort((a, b) => b.term - a.term).slice(0, 5), { label: "Leader changes", columns: [
    { title: "Leader", cell: (e) => e.leader_id },
    { title: "Term", cell: (e) => number(e.term), numeric: true, width: 64 },
    { title: "Time", cell: (e) => timeText(e.timestamp, clock(e.timestamp)), width: 104 },
    { title: "Since", cell: (e) => ago(e.timestamp), width: 112 },
  ] });
}

/** @param {View} screen @param {AbortSignal} signal */
async function checks(screen, signal) {
  const { checks: all, node_id: node } = await screen.call("cluster.checks", {}, { signal });
  const failing = all.filter((check) => check.status !== "ok");
  return [failing.length > 0 && table(failing, { label: "Checks that do not pass", columns: [
    { title: "Check", cell: (c) => c.name, width: 112 },
    { title: "Result", cell: (c) => [status(c.status, c.critical ? "error" : "warning"), c.detail && note(c.detail)], wrap: true },
  ] }), h("p", {}, status(`${all.length - failing.length} of ${all.length} checks pass on ${node}`, failing.length ? "warning" : "ok")),
  note(all.filter((check) => check.status === "ok").map((check) => check.name).join(", "))];
}

const percent = (/** @type {number} */ share) => `${number(Math.floor(10_000 * share) / 100)} %`;

/** @param {View} screen @param {AbortSignal} signal */
const objectives = async (screen, signal) => table((await screen.call("cluster.slo", {}, { signal })).objectives, { label: "Objectives", columns: [
  { title: "Requests", cell: (o) => status(o.class, o.sli >= o.target ? "ok" : "warning") },
  { title: "Succeeded", cell: (o) => percent(o.sli), numeric: true },
  { title: "Target", cell: (o) => percent(o.target), numeric: true },
  { title: "In time", cell: (o) => percent(o.in_time), numeric: true },
] });

/** @param {View} screen @param {AbortSignal} signal */
const scrubs = async (screen, signal) => table((await screen.call("cluster.scrubs", {}, { signal })).nodes, { label: "Scrubs", columns: [
  { title: "Node", cell: (s) => s.node_id, width: 96 },
  { title: "Last result", wrap: true, cell: (s) => {
    const problem = s.problem ?? s.error;
    if (problem) return [status(s.problem ? "damaged" : "unknown", s.problem ? "error" : "warning"), note(problem)];
    return s.running ? status("running") : s.ended_at ? [status("ok"), " ", ago(s.ended_at)] : status("none yet");
  } },
  { title: "Next", cell: (s) => ago(s.next_at), width: 112 },
] });

/** @param {View} screen @param {AbortSignal} signal */
const work = async (screen, signal) => table((await screen.call("cluster.growth", { top: 5 }, { at: "", signal })).work ?? [], { label: "Work", columns: [
  { title: "Tenant", cell: (w) => w.owner_id ? [idText(w.owner_id), w.services && " (services)"] : w.source },
  { title: "Commands", cell: (w) => number(w.commands), numeric: true },
  { title: "Time (ms)", cell: (w) => number(w.apply_ms), numeric: true },
] });

/** @param {View} screen @param {AbortSignal} signal */
async function backups(screen, signal) {
  const { items } = await screen.call("audit.entries", { operation: "cluster.backup", outcome: "ok", order: "-sequence", limit: 1 }, { at: "", signal });
  if (items.length === 0) return empty(holds("audit.read") ? "No backup was taken yet. " : "You have taken no backup. ", h("code", {}, "weir backup create"), " takes one.");
  return h("p", {}, "The last backup was started ", ago(items[0].timestamp), ": ", h("a", { href: href("audit", items[0].sequence) }, `entry ${number(items[0].sequence)}`), ".");
}
