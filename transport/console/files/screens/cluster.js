import { principals, scopes } from "../names.js";
import { holds } from "../session.js";
import { Chart } from "../ui/chart.js";
import { facts, h, note, section } from "../ui/dom.js";
import { backupState, loadHealth, operates, statusSentence } from "../ui/health.js";
import { empty, region } from "../ui/states.js";
import { table } from "../ui/table.js";
import { ago, bytes, clock, duration, idText, nowMark, number, sentence, status, timeText, words } from "../ui/text.js";
import { zoneName } from "../ui/zone.js";
import { href } from "../url.js";

/** The number of tenants in the tables of growth and work. */
const topTenants = 5;

/** @param {View} screen */
export default function cluster(screen) {
  /** @param {number} seconds @param {(screen: View, signal: AbortSignal) => Promise<Child>} render */
  const polled = (seconds, render) => {
    const element = region(screen.signal, (signal) => render(screen, signal));
    element.loaded.then(() => screen.poll(seconds, element.reload));
    return element;
  };
  const start = [screen.header("Cluster", { beside: nowMark() }), polled(2, nodes)];
  if (!operates()) return [start, empty("Backups, disk space, load and checks require the permission ops.read.")];
  return [start,
    h("div", { class: "halves" }, section("Backups", polled(5, backups)), section("Disk space", polled(10, disks))),
    section(["The last hour", h("span", { class: "note" }, `times in ${zoneName()}`)], polled(5, charts())),
    h("div", { class: "halves" },
      section("Leader changes", polled(5, elections)), section("Checks", polled(10, checks)),
      section("Objectives", polled(10, objectives)), section("Scrubs", polled(10, scrubs))),
    section("Growth", polled(60, growth)),
    section("Background tasks", polled(10, tasks))];
}

/** @param {View} screen @param {AbortSignal} signal */
async function nodes(screen, signal) {
  const health = await loadHealth(screen, signal);
  const c = health.cluster;
  const answers = (/** @type {{health: string}} */ node) => node.health !== "silent";
  return [h("p", { class: "sentence" }, statusSentence(health)),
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

/** @type {Record<string, string>} The reasons of backup.health that its state does not name. */
const backupReasons = {
  verify_failed: "A backup is damaged, and no later one has passed its verification.",
  chunks_missing: "The last backup lacks parts of files.",
  keyring_not_stored: "The keyring is not stored with the backups, so keep a copy of it.",
};

/** @param {View} screen @param {AbortSignal} signal */
async function backups(screen, signal) {
  const b = await screen.call("backup.health", {}, { at: "", signal });
  const { text, tone, scheduled } = backupState(b);
  const reasons = b.last_success ? b.reasons : b.reasons.filter((reason) => reason !== "keyring_not_stored");
  const manual = h("a", { href: href("audit", "", { operation: "cluster.backup", at: "" }) }, "The audit trail lists all backups");
  return [h("p", { class: "verdict" }, status(text, tone)),
    reasons.map((reason) => backupReasons[reason] && h("p", {}, backupReasons[reason])),
    (b.findings ?? []).map(({ detail, fix }) => h("p", {}, `Problem: ${detail}. To end it, ${fix}.`)),
    !scheduled && h("p", {}, "Start the nodes with ", h("code", {}, "--backup-to"), " to schedule them."),
    facts(["Last success", ago(b.last_success) || (scheduled && "never")], ["Last verified", ago(b.verified_at)],
      ["Schedule", b.every_seconds && `every ${duration(b.every_seconds)}`],
      ["Last failure", b.failed_at && [ago(b.failed_at), b.failures > 1 && `, ${number(b.failures)} attempts in a row`]],
      ["Last error", b.last_error && h("code", {}, h("bdi", {}, b.last_error))]),
    note("Manual backups do not count here.", holds("audit.read") && [" ", manual, "."])];
}

/** @param {View} screen @param {AbortSignal} signal */
async function disks(screen, signal) {
  const { nodes: all } = await screen.call("cluster.admin_status", {}, { signal });
  return table(all, { label: "Disk space", columns: [
    { title: "Node", cell: (n) => n.id, width: 88 },
    { title: "Used", cell: (n) => (n.disk ? diskBar(n.id, n.disk) : status("unknown")) },
    { title: "Free", width: 168, numeric: true, wrap: true, cell: ({ disk }) => disk && [
      `${bytes(disk.free_bytes)} of ${bytes(disk.total_bytes)}`, h("small", {}, `full below ${bytes(disk.min_free_bytes)}`)] },
  ] });
}

/**
 * @param {string} node
 * @param {{free_bytes: number, total_bytes: number, min_free_bytes: number}} disk
 */
function diskBar(node, { free_bytes: free, total_bytes: total, min_free_bytes: least }) {
  const bar = h("progress", { value: (1 - free / total).toFixed(3), "aria-label": `Used space on ${node}` });
  if (free < 2 * least) bar.className = free < least ? "full" : "high";
  return bar;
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

/** @param {{owner_id?: string, org_id?: string, services?: boolean, public?: string}} tenant */
const tenantOf = (tenant) => [tenant.owner_id ? principals.text(tenant.owner_id) : scopes.text(tenant.org_id ?? ""),
  tenant.services && " (services)", tenant.public && ` (${tenant.public})`];

/** @param {View} screen @param {AbortSignal} signal */
async function growth(screen, signal) {
  const { items, work } = await screen.call("cluster.growth", { top: topTenants }, { at: "", signal });
  /** @param {Item<"cluster.growth">} use */
  const used = ({ setting, used, limit, exempt }) => {
    const amount = setting.includes("bytes") ? bytes : number;
    return exempt ? `${amount(used)}, exempt` : `${amount(used)} of ${amount(limit)}`;
  };
  return [
    h("h3", {}, "Nearest to a limit"),
    items.length === 0 ? empty("No tenant has used any of its limits lately.") : table(items, { label: "Growth", columns: [
      { title: "Tenant", cell: tenantOf, wrap: true },
      { title: "Limit", wrap: true, cell: (use) => [words(use.setting), use.limited_until && h("small", {}, "used up; ends ", ago(use.limited_until))] },
      { title: "Used", cell: used, numeric: true, wrap: true },
    ] }),
    work?.length && [h("h3", {}, "Work in five minutes"), table(work, { label: "Work", columns: [
      { title: "Tenant", cell: (w) => (w.owner_id ? tenantOf(w) : w.source), wrap: true },
      { title: "Commands", cell: (w) => number(w.commands), numeric: true },
      { title: "Time (ms)", cell: (w) => number(w.apply_ms), numeric: true },
    ] })],
  ];
}

/** @param {View} screen @param {AbortSignal} signal */
async function tasks(screen, signal) {
  const { tasks: all } = await screen.call("cluster.tasks", {}, { signal });
  if (all.length === 0) return empty("No leader reports its tasks.");
  all.sort((a, b) => Number(b.state === "failed") - Number(a.state === "failed"));
  return table(all, { label: "Background tasks", columns: [
    { title: "Task", wrap: true, cell: (t) => [t.name, t.last_error && h("small", {}, "Failed ", ago(t.last_error_at), ": ", sentence(t.last_error))] },
    { title: "Node", cell: (t) => t.node_id, width: 112, minor: true },
    { title: "State", cell: (t) => status(t.state, t.state === "running" ? "ok" : undefined), width: 104 },
    { title: "Entries behind", cell: (t) => typeof t.lag === "number" && number(t.lag), width: 128, numeric: true, minor: true },
    { title: "Failures", cell: (t) => number(t.failures), width: 88, numeric: true, minor: true },
    { title: "Last run", cell: (t) => ago(t.last_run), width: 112 },
  ] });
}
