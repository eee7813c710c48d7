import { count, status } from "./text.js";

/**
 * Returns the state of the cluster in one sentence.
 * @param {Output<"cluster.status">} cluster
 */
export function statusSentence({ nodes, leader_id: leader, paused }) {
  const troubled = nodes.filter((node) => node.health !== "alive");
  if (!leader) return status("The cluster has no leader, so it accepts no changes.", "error");
  if (troubled.length > 0) {
    const problems = troubled.map((node) => `${node.id} is ${node.health}`).join(", ");
    return status(`${nodes.length - troubled.length} of ${count(nodes.length, "node")} healthy: ${problems}. ${leader} is the leader.`, "warning");
  }
  if (paused) return status("The cluster is paused: it sends no webhooks, e-mails or objects to partners.", "warning");
  return status(nodes.length === 1 ? `The only node, ${leader}, is healthy.` : `All ${nodes.length} nodes are healthy. ${leader} is the leader.`, "ok");
}
