import { rightsOn } from "../available.js";
import { scopes } from "../names.js";
import { actions, command, recordCommands } from "../ui/actions.js";
import { facts, h, note, section } from "../ui/dom.js";
import { empty, region } from "../ui/states.js";
import { List } from "../ui/table.js";
import { ago, count, duration, idText, number, sentence, status } from "../ui/text.js";
import { go, href, param } from "../url.js";

/** @type {Record<string, string>} */
const meanings = {
  invited: "The partner has not accepted the invitation yet.",
  pending: "Both sides must approve the agreement.",
  flowing: "Objects were exchanged within the last minute.",
  idle: "Both sides are up to date.",
  behind: "Changes wait for their receipts.",
  silent: "The partner does not answer. Its objects are hidden when the lease ends.",
  hidden: "The lease has ended, so the objects of the partner are hidden.",
  suspended: "Nothing is exchanged until the connector is resumed.",
};

const side = (/** @type {{local: boolean, remote: boolean}} */ s) => (s.local && s.remote ? "both sides" : s.local ? "this side" : s.remote ? "the partner" : "neither side");

/**
 * Returns the facts about the terms that are off by default.
 * @param {{files?: boolean, routing?: boolean, receive_routing?: boolean}} terms
 * @returns {[string, Child][]}
 */
const extras = (terms) => [
  ["Files", terms.files && "travel with their objects"],
  ["Routing at the partner", terms.routing && "it may share our objects within its organization"],
  ["Routing here", terms.receive_routing && "we may share its objects within our organization"],
];

/** @param {View} screen */
export default async function connector(screen) {
  const { id, signal } = screen;
  const c = await screen.call("connector.get", { id });
  const progress = region(signal, (s) => progressOf(screen, s, c.state));
  const terms = c.terms ?? c.agreement;
  const rights = await rightsOn(id, signal);
  const name = c.name || "Invitation";
  const seesReceipts = c.agreement && rights.has("connector.receipts");
  const omitted = c.state === "active" || c.state === "suspended" ? /approve|reject/ : c.state === "invited" ? /^(?!.*reject)/ : /./;
  const lists = seesReceipts ? [receipts(screen, "sent"), receipts(screen, "received")] : [];
  if (!param("at")) screen.poll(/^(invited|pending)$/.test(c.state) ? 2 : 5, () => Promise.all([progress.reload(), ...lists.map((list) => list.refresh())]));
  return [
    screen.header(name, { above: h("a", { href: href("connectors") }, "Connectors"),
      beside: actions(undefined, recordCommands("connector", c, rights, name, omitted)) }),
    progress,
    rights.has("connector.approve") && approval(c, name),
    h("div", { class: "halves" },
      section("Partner", facts(["Name", h("bdi", {}, c.partner?.name ?? "not known yet")], ["Its six words", c.partner?.words], ["Our six words", c.words],
        ["Endpoints", c.partner?.endpoints?.join(", ")], ["Our organization", scopes.link(c.org_id)], ["ID", idText(id, { full: true })])),
      terms && section("Agreement", facts(["Approved by", c.agreement && `${side(c.agreement.approved)}, version ${c.agreement.version}`],
        ["Proposal", c.proposal && `version ${c.proposal.version}, approved by ${side(c.proposal.approved)}`],
        ["We send", terms.send.join(", ") || "nothing"], ["We receive", terms.receive.join(", ") || "nothing"], ["Lease", terms.lease_seconds % 3600 === 0 ? `${terms.lease_seconds / 3600} h` : `${number(terms.lease_seconds)} s`],
        ...extras(terms), ["Checks", c.checks && "our schemas apply to new versions"],
        ["Outgoing scope", c.outgoing_scope_id && scopes.link(c.outgoing_scope_id)], ["Incoming scope", c.incoming_scope_id && scopes.link(c.incoming_scope_id)]))),
    seesReceipts ? h("div", { class: "halves" }, section("Receipts of the partner", lists[0]), section("Our receipts", lists[1]))
      : c.agreement && empty("Only administrators of the organization see the receipts."),
  ];
}

/**
 * Returns the step in which an administrator compares the six words, and approves the agreement or the proposal that the screen shows.
 * @param {Output<"connector.get">} c
 * @param {string} name
 */
function approval(c, name) {
  const open = c.proposal ?? (c.state === "pending" && c.agreement);
  if (!open || open.approved.local) return undefined;
  const words = () => facts(["The partner must read to you", h("strong", {}, c.partner?.words)], ["You read to the partner", h("strong", {}, c.words)],
    ["We send", open.send.join(", ") || "nothing"], ["We receive", open.receive.join(", ") || "nothing"], ...extras(open));
  const fixed = { id: c.id, agreement_digest: open.digest };
  return h("article", {}, h("h2", {}, c.proposal ? "The partner proposes new terms" : "Compare the six words"),
    !c.proposal && h("p", {}, "Compare them with the partner's administrator by telephone or in person. If they differ, the file was forged or stolen: reject the connector."), words(),
    h("div", { class: "row" }, command("Approve", "connector.approve", { name, fixed, intro: words() }, "primary"), !c.proposal && command("Reject", "connector.reject", { name, fixed })));
}

/**
 * @param {View} screen
 * @param {AbortSignal} signal
 * @param {string} shown the state that the rest of the screen shows
 */
async function progressOf(screen, signal, shown) {
  const s = await screen.call("connector.status", { id: screen.id }, { signal });
  if (s.state !== shown && !document.querySelector("dialog[open]")) go(location.href, { replace: true });
  const items = (/** @type {typeof s.sent} */ d) => d && (Object.entries(d.outcomes ?? {}).map(([outcome, n]) => `${number(n)} ${outcome}`).join(", ") || "nothing yet");
  const problem = s.problem?.detail ?? s.last_error;
  return [h("p", { class: "sentence" }, status(s.status), meanings[s.status]),
    facts(["Lease left", s.lease_seconds_left && duration(s.lease_seconds_left)], ["Last answer", ago(s.answered_at)],
      ["Backlog", s.state === "active" && s.sent && [count(s.backlog ?? 0, "change"), s.backlog_age_seconds && `, the oldest for ${duration(s.backlog_age_seconds)}`]],
      ["Files waiting", s.files_waiting && number(s.files_waiting)],
      ["Unconfirmed purges", s.unconfirmed_purges && number(s.unconfirmed_purges)],
      ["Sent", items(s.sent)], ["Received", items(s.received)],
      ["Suspended by", s.suspended_by && `${side(s.suspended_by)}: ${s.suspended_by.reason}`],
      ["Ended", s.ended && [ago(s.ended.at), ` by ${s.ended.side === "local" ? "this side" : "the partner"}: ${s.ended.reason}`]], ["Purge at the partner", s.purge]),
    problem && note(status("problem", "warning"), " ", h("bdi", {}, sentence(problem)), " ", h("code", {}, `weir connector doctor ${screen.id}`), " names the remedy.")];
}

/**
 * @param {View} screen
 * @param {"sent" | "received"} direction
 */
const receipts = (screen, direction) => new List(screen.signal, {
  load: screen.pages("connector.receipts", { id: screen.id, direction }),
  empty: () => (direction === "sent" ? "Nothing was sent yet. Share an object into the outgoing scope." : "Nothing was received yet."),
}, {
  label: `Receipts for ${direction} items`,
  columns: [
    { title: "Item numbers", cell: (r) => (r.first === r.last ? number(r.first) : `${number(r.first)} to ${number(r.last)}`) },
    {
      title: "Result",
      cell: (r) => r.exceptions.map((e) => `item ${e.number}: ${e.outcome}${e.code ? ` (${e.code})` : ""}`).join(", ")
        || status("applied"),
    },
    { title: "Time", cell: (r) => ago(r.at), width: 112 },
  ],
});
