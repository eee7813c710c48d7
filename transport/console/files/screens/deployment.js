import { call } from "../api.js";
import { principals, recordLink, Titles } from "../names.js";
import { me } from "../session.js";
import { command } from "../ui/actions.js";
import { difference, sideOf } from "../ui/difference.js";
import { button, facts, h, note } from "../ui/dom.js";
import { empty, region } from "../ui/states.js";
import { ago, count, hiddenPaths, status } from "../ui/text.js";
import { href } from "../url.js";
import record from "./record.js";

/** The number of changed objects that are loaded at once, and of the named objects that block a deployment. */
const maxObjects = 20;

/**
 * Returns a page of the differences between a deployment and the one that its target serves.
 * @param {Row} d
 * @param {AbortSignal} signal
 * @param {string | null} [cursor]
 * @returns {Promise<any[]>}
 */
async function differences(d, signal, cursor) {
  const page = await call("deployment.diff", { id: d.id, limit: maxObjects, cursor }, { signal });
  /** @type {(Row & {object_id: string})[]} */
  const items = page.items.map((/** @type {Row} */ item) => ({ ...item, object_id: item.id }));
  const titles = await new Titles().add(items.map(({ object_id }) => ({ object_id })), { at: "", signal });
  const views = items.map(({ fields, from_version: from, to_version: to }, i) => [
    h("h3", {}, h("bdi", {}, titles[i].title)),
    !fields ? note("Its content was erased, or your credential may not read objects.") : [hiddenPaths(fields.redacted),
      difference(sideOf(fields, "old"), sideOf(fields, "new"), [from ? `Deployed: version ${from}` : "Not deployed", to ? `Version ${to}` : "Removed"])],
  ]);
  /** @type {HTMLElement} */
  const more = button("Show more changed objects", () => more.replaceWith(region(signal, (s) => differences(d, s, page.next_cursor ?? undefined))));
  return [
    !cursor && page.warning && note("The deployment also differs in objects that you cannot read."),
    !cursor && !page.warning && items.length === 0 && !page.has_more && empty("The current deployment has the same versions."),
    views, page.has_more && more,
  ];
}

/**
 * Returns the items of blocked_by, each with its objects.
 * @param {Row} d
 * @param {AbortSignal} signal
 */
function obstacles(d, signal) {
  const titles = new Titles();
  return d.blocked_by?.map((/** @type {string} */ cause) => {
    /** @type {Row[]} */
    const objects = (d.blocked_by_objects ?? []).filter((/** @type {Row} */ o) => o.cause === cause);
    const links = objects.slice(0, maxObjects).map((o, i) => [i === 0 ? ": " : ", ", h("a", { href: href("objects", o.id) }, titles.text(o.id, signal))]);
    return h("div", {}, h("bdi", {}, cause), links, objects.length > maxObjects && `, and ${count(objects.length - maxObjects, "more object")}`);
  });
}

/**
 * Returns a deployment for its review: its gates, the buttons that decide, and its differences.
 * @param {Row} d
 * @param {Rights} rights
 * @param {AbortSignal} signal
 */
export function review(d, rights, signal) {
  const preset = { name: `Deployment ${d.number}`, shown: "comment" };
  return [
    facts(["Target", recordLink(d.target_id, "")], ["By", principals.link(d.deployer_id)], ["Created", ago(d.created_at)], ["Reason", d.reason && h("bdi", {}, d.reason)],
      ["Gates", d.gates?.map((/** @type {Row} */ g) => [status(g.name, g.passed || g.skipped ? "ok" : "idle"), g.count && ` ${g.approvals?.length ?? g.approvals ?? 0} of ${g.count}`, " "])],
      ["Blocked by", obstacles(d, signal)]),
    d.approvals?.map((/** @type {Row} */ a) => h("p", {}, principals.text(a.by), a.rejected ? " rejected it" : " approved it", a.comment && [": ", h("bdi", {}, a.comment)])),
    d.status === "pending" && d.deployer_id === me.id && note("You have created this deployment, so another member has to approve it."),
    rights.has("deployment.approve") && d.deployer_id !== me.id && h("div", { class: "row" },
      command("Approve", "deployment.approve", { ...preset, fixed: { id: d.id, reject: undefined } }, "primary"), command("Reject", "deployment.approve", { ...preset, fixed: { id: d.id, reject: true } })),
    region(signal, (s) => differences(d, s)),
  ];
}

/** @param {View} screen */
export default (screen) => record(screen, (d, rights) => ({ tabs: { Review: () => review(d, rights, screen.signal) }, omitted: /^deployment\.approve$/ }));
