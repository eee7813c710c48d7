// The state of the cluster and of its backups, in sentences.
import { Problem } from "../api.js";
import { holds } from "../session.js";
import { count, status } from "./text.js";

/** @typedef {{text: string, tone: import("./text.js").Tone}} State */

/** @typedef {{cluster: Output<"cluster.status">, backups?: State}} Health backups is missing if the principal may not see them */

export const operates = () => holds("ops.read", "cluster.admin");

/**
 * Returns the state of the scheduled backups. The member ok alone misses failures, since it stays true until the last backup is too old.
 * @param {Output<"backup.health">} health
 * @returns {State & {scheduled: boolean}}
 */
export function backupState({ ok, reasons, failures, every_seconds: every, last_success: success, last_error: error }) {
  const scheduled = failures === undefined ? !!(success || error) : !!every; // a node of an earlier release reports neither member
  if (!scheduled && !success) return { scheduled, text: "No backups are scheduled.", tone: "idle" };
  if (!scheduled) return { scheduled, text: "Backups are overdue: they are no longer scheduled.", tone: "warning" };
  if (reasons.includes("forked")) return { scheduled, text: "Backups have forked.", tone: "error" };
  if (reasons.includes("place_not_shared")) {
    return { scheduled, text: "The nodes do not share the backup location.", tone: "error" };
  }
  if (reasons.includes("backup_missing")) return { scheduled, text: "The last backup is missing.", tone: "error" };
  const damaged = reasons.includes("verify_failed") || reasons.includes("chunks_missing");
  if (failures > 0 || damaged || (!ok && error)) return { scheduled, text: "Backups are failing.", tone: "error" };
  if (!success) return { scheduled, text: "No scheduled backup has succeeded yet.", tone: "warning" };
  if (!ok) return { scheduled, text: "Backups are overdue.", tone: "error" };
  return { scheduled, text: "Backups are up to date.", tone: "ok" };
}

/**
 * @param {View} screen
 * @param {AbortSignal} signal
 * @returns {Promise<Health>}
 */
export async function loadHealth(screen, signal) {
  const cluster = await screen.call("cluster.status", {}, { signal });
  if (!operates() || !cluster.leader_id) return { cluster };
  try { // the nodes must be shown also while queries fail, so this call is not repeated
    return { cluster, backups: backupState(await screen.call("backup.health", {}, { at: "", once: true, signal })) };
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    return { cluster, backups: { text: "The state of the backups is unknown.", tone: "warning" } };
  }
}

/**
 * Returns the problem of the nodes, if they have one.
 * @param {Output<"cluster.status">} cluster
 * @returns {State | undefined}
 */
function nodeProblem({ nodes, leader_id: leader, paused }) {
  const troubled = nodes.filter((node) => node.health !== "alive");
  if (!leader) return { text: "The cluster has no leader, so it accepts no changes.", tone: "error" };
  if (troubled.length > 0) {
    const problems = troubled.map((node) => `${node.id} is ${node.health}`).join(", ");
    return { text: `${nodes.length - troubled.length} of ${count(nodes.length, "node")} healthy: ${problems}. ${leader} is the leader.`, tone: "warning" };
  }
  if (paused) return { text: "The cluster is paused: it sends no webhooks, e-mails or objects to partners.", tone: "warning" };
  return undefined;
}

/**
 * Returns the problems of the cluster, or else that it is healthy.
 * @param {Health} health
 */
export function statusSentence({ cluster, backups }) {
  const problems = [nodeProblem(cluster), backups].flatMap((state) => (state?.tone === "error" || state?.tone === "warning" ? state : []));
  if (problems.length > 0) return problems.map(({ text, tone }) => status(text, tone));
  const { nodes, leader_id: leader } = cluster;
  return status(nodes.length === 1 ? `The only node, ${leader}, is healthy.` : `All ${nodes.length} nodes are healthy. ${leader} is the leader.`, "ok");
}
