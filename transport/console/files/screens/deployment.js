import { call } from "../api.js";
import { principals, recordLink, Titles } from "../names.js";
import { me } from "../session.js";
import { command } from "../ui/actions.js";
import { difference } from "../ui/difference.js";
import { facts, h, note } from "../ui/dom.js";
import { empty, region } from "../ui/states.js";
import { ago, count, hiddenPaths, status } from "../ui/text.js";
import record from "./record.js";

/** The number of changed objects whose differences are shown. */
const maxObjects = 20;

/**
 * Returns the differences between a deployment and the one that its target serves.
 * @param {Row} d
 * @param {AbortSignal} signal
 */
async function differences(d, signal) {
  const { current_deployment_id: id } = await call("target.get", { id: d.target_id }, { signal });
  const versionsOf = (/** @type {Row} */ { objects }) => new Map(/** @type {[string, number][]} */ ((objects ?? []).map((/** @type {Row} */ o) => [o.id, o.version])));
  const [live, next, titles] = [versionsOf(id ? await call("deployment.get", { id }, { signal }) : {}), versionsOf(d), new Titles()];
  const changed = [...new Set([...next.keys(), ...live.keys()])].filter((object) => live.get(object) !== next.get(object));
  const objects = await titles.add(changed.slice(0, maxObjects).map((object_id) => ({ object_id })), { at: "", signal });
  const views = await Promise.all(objects.map(async ({ object_id: object, title, type }) => {
    const versions = [live.get(object), next.get(object)];
    const [before, after] = await Promise.all(versions.map((version) => type && version && call("object.get", { id: object, version }, { signal })));
    return [h("h3", {}, h("bdi", {}, title)), !type ? note("You cannot read this object.") : [after && hiddenPaths(after.redacted),
      difference(before && before.data || {}, after && after.data || {}, [versions[0] ? `Deployed: version ${versions[0]}` : "Not deployed", versions[1] ? `Version ${versions[1]}` : "Removed"])]];
  }));
  return [changed.length === 0 && empty("The target already has these versions."), views, changed.length > maxObjects && empty(`${count(changed.length - maxObjects, "more changed object")} not shown.`)];
}

/**
 * Returns a deployment for its review: its gates, the buttons that decide, and its differences.
 * @param {Row} d
 * @param {AbortSignal} signal
 */
export function review(d, signal) {
  const preset = { name: `Deployment ${d.number}`, shown: "comment" };
  return [
    facts(["Target", recordLink(d.target_id, "")], ["By", principals.link(d.deployer_id)], ["Created", ago(d.created_at)], ["Reason", d.reason && h("bdi", {}, d.reason)],
      ["Gates", d.gates?.map((/** @type {Row} */ g) => [status(g.name, g.passed || g.skipped ? "ok" : "idle"), g.count && ` ${g.approvals?.length ?? g.approvals ?? 0} of ${g.count}`, " "])]),
    d.approvals?.map((/** @type {Row} */ a) => h("p", {}, principals.text(a.by), a.rejected ? " rejected it" : " approved it", a.comment && [": ", h("bdi", {}, a.comment)])),
    d.status === "pending" && (d.deployer_id === me.id ? note("You have created this deployment, so another member has to approve it.") : h("div", { class: "row" },
      command("Approve", "deployment.approve", { ...preset, fixed: { id: d.id, reject: undefined } }, "primary"), command("Reject", "deployment.approve", { ...preset, fixed: { id: d.id, reject: true } }))),
    region(signal, (s) => differences(d, s)),
  ];
}

/** @param {View} screen */
export default (screen) => record(screen, (d) => ({ tabs: { Review: () => review(d, screen.signal) }, omitted: /^deployment\.approve$/ }));
