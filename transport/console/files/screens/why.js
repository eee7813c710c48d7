// The explanation on the access screen: the answer, its reasons with their audit entries, and when it changed.
import { principals } from "../names.js";
import { collect, pages } from "../pages.js";
import { Prover } from "../proofs.js";
import { holds } from "../session.js";
import { button, h, note } from "../ui/dom.js";
import { ProofMark } from "../ui/proof.js";
import { cutText, reasonText } from "../ui/reasons.js";
import { clock, day, number, shortID, status, timeText } from "../ui/text.js";
import { href, param } from "../url.js";

/** @typedef {{principal_id: string, object_id: string, action: string}} Question */

/** The number of reasons whose entries are looked up. */
const maxReasons = 5;

/** @type {Record<string, string>} */
const verbs = { "scope.add_member": "added", "scope.add_members": "added", "scope.create": "scope created", "scope.project": "shared", "scope.unproject": "unshared",
  "scope.remove_member": "removed", "object.create": "created", "relationship.add": "added to the group", "tuple.create": "tuple created" };

/**
 * Returns the last entries about the records behind a reason, as far as the principal may see them.
 * @param {Reason} reason
 * @param {string} object
 * @param {AbortSignal} signal
 */
async function entriesOf(reason, object, signal) {
  const filters = reason.via === "ownership" ? [{ target_id: reason.through_id ?? object, entity: "object", action: "create,ownership_transfer" }]
    : [reason.relationship_id, reason.membership_id, reason.projection_id, reason.tuple_id].filter(Boolean).map((id) => ({ target_id: id }));
  const found = await Promise.all(filters.map((filter) => {
    const load = pages("audit.entries", { ...filter, outcome: "ok", order: "-sequence", limit: 20 }, { at: param("at") });
    return collect(load, { signal, want: 1, keep: (entry) => entry.after_digest ?? entry.before_digest });
  }));
  return found.flatMap(({ items }) => items);
}

/**
 * @param {View} screen
 * @param {Question} question
 * @param {import("../names.js").Summary | undefined} object
 * @param {AbortSignal} signal
 */
export async function why(screen, question, object, signal) {
  if (!object) return note("Select an object to see the reasons for the access, and when it changed.");
  const answer = await screen.call("access.explain", question, { signal });
  const entries = await Promise.all(answer.why.slice(0, maxReasons).map((reason) => entriesOf(reason, question.object_id, signal)));
  const prover = new Prover(screen.signal);
  const title = h("bdi", {}, object.title);
  const denying = answer.rules.find((rule) => rule.rule_id === answer.denied_by);
  return [
    h("p", { class: "verdict", "data-at": param("at") }, answer.allowed ? status(`may ${question.action}`, "ok") : status(`may not ${question.action}`, "ended")),
    note(principals.link(question.principal_id), param("at") ? " had " : " has ", answer.level === "none" ? "no access to " : `the level ${answer.level} on `,
      object.opens ? h("a", { href: href("objects", question.object_id, { at: answer.allowed ? param("at") : "" }) }, title) : title, "."),
    answer.denied_by && h("p", {}, status("denied"), " by the rule ", holds("cluster.admin", "audit.read")
      ? h("a", { href: href("rules", answer.denied_by) }, denying?.name ?? shortID(answer.denied_by)) : h("bdi", {}, denying?.name ?? shortID(answer.denied_by))),
    answer.depends_on_data && h("p", {}, "A rule can still deny this, depending on the data."),
    answer.why.length === 0 && !answer.denied_by && h("p", {}, "No ownership, share, grant or relation tuple leads to it."),
    h("ul", { class: "reasons" }, answer.why.map((reason, i) => h("li", {},
      h("strong", {}, reasonText(reason, "link")),
      note(reason.level === "none" ? "grants nothing" : `grants ${reason.level}`, reason.cut && [": ", cutText(reason)]),
      h("ul", {}, entries[i]?.map((entry) => h("li", {},
        verbs[entry.operation ?? ""] ?? entry.operation, " by ", principals.text(entry.actor_id), ", ",
        timeText(entry.timestamp, day(entry.timestamp).replaceAll(" ", "\u00a0")),
        note(h("a", { href: href("audit", entry.sequence, { at: "" }) }, `entry ${number(entry.sequence)}`), " ", new ProofMark(prover, entry)))))))),
  ];
}

/**
 * Returns the moments at which the answer changed, oldest first.
 * @param {View} screen
 * @param {Question} question
 * @param {AbortSignal} signal
 */
export async function loadChanges(screen, question, signal) {
  const load = (/** @type {string} */ cursor) => screen.call("access.history", { ...question, limit: 200, cursor }, { at: "", signal });
  const { items, more } = await collect(load);
  const marks = items.flatMap((item, i) => {
    const was = items[i - 1]?.allowed ?? false;
    const label = item.allowed === was ? `level ${item.level}` : item.allowed ? "granted" : item.reason === "expired" ? "expired" : item.denied_by ? "denied" : "revoked";
    return item.reason || item.allowed ? { ...item, label } : [];
  });
  return { marks, complete: !more };
}

/**
 * @param {Awaited<ReturnType<typeof loadChanges>>} changes
 * @param {(at: string) => void} choose
 */
export function changeList({ marks, complete }, choose) {
  const newest = marks.slice(-50).reverse();
  return [h("h2", {}, "Changes"),
    marks.length === 0 && complete && note("The answer has never changed."),
    h("ul", { class: "changes" }, newest.map((mark) => h("li", {},
      status(mark.label, mark.allowed ? "ok" : "ended"),
      button(timeText(mark.timestamp, `${day(mark.timestamp)}, ${clock(mark.timestamp)}`), () => choose(mark.timestamp), { class: "link", title: "Show this moment" }),
      mark.cause && h("a", { href: href("audit", mark.cause.sequence, { at: "" }), "aria-label": `Entry ${mark.cause.sequence}`, title: `Entry ${mark.cause.sequence}` }, "entry")))),
    (!complete || marks.length > newest.length) && note("There are more changes; ", h("code", {}, "weir access history"), " lists all.")];
}
