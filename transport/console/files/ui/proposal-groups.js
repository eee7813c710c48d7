// The requests behind the changes of a branch: their groups, their reasons, and the commands that a merge splits.
import { button, h } from "./dom.js";
import { visibleText } from "./excerpt.js";
import { count } from "./text.js";

/** @typedef {import("./proposal.js").Proposal} Proposal */

/**
 * @param {import("./proposal.js").Change} change
 * @returns {Row[]}
 */
const requestsOf = (change) => change.requests ?? [];

/**
 * Returns the distinct reasons that the authors of a change have given.
 * @param {import("./proposal.js").Change} change
 */
export const reasonsOf = (change) => [...new Set(requestsOf(change).map((r) => r.reason).filter(Boolean))]
  .map((reason) => h("p", { class: "reason" }, "Reason: ", h("bdi", {}, visibleText(reason))));

/**
 * Puts each change into the group of the newest request that it shares with another one. The rest has an empty ID.
 * @param {Proposal[]} proposals
 * @returns {[string, Proposal[]][]}
 */
export function byRequest(proposals) {
  /** @type {(p: Proposal) => string[]} */
  const idsOf = (p) => requestsOf(p.change).map((r) => r.request_id).filter(Boolean);
  const sizes = new Map();
  for (const id of proposals.flatMap((p) => [...new Set(idsOf(p))])) sizes.set(id, (sizes.get(id) ?? 0) + 1);

  /** @type {Map<string, Proposal[]>} */
  const groups = new Map();
  for (const p of proposals) {
    const id = idsOf(p).filter((shared) => sizes.get(shared) > 1).at(-1) ?? "";
    if (!groups.has(id)) groups.set(id, []);
    groups.get(id)?.push(p);
  }
  return [...groups].sort(([a], [b]) => Number(a === "") - Number(b === ""));
}

/**
 * Returns the heading of a group.
 * @param {string} request
 * @param {Proposal[]} proposals
 * @param {boolean} selectable
 */
export function groupHeading(request, proposals, selectable) {
  const select = () => {
    for (const p of proposals) p.checkbox.checked = true;
    proposals[0].checkbox.dispatchEvent(new Event("change", { bubbles: true }));
  };
  return h("div", { class: "row request" },
    h("strong", {}, request ? ["Request ", h("code", {}, visibleText(request))] : "Other requests"),
    h("span", { class: "note" }, count(proposals.length, "change")),
    selectable && button("Select these", select, { class: "link" }));
}

/**
 * Returns the number of atomic commands of which a merge takes only a part.
 * @param {Proposal[]} shown
 * @param {Proposal[]} included
 */
export function splitCommands(shown, included) {
  const merged = new Set(included.filter((p) => p.resolve !== "original"));
  /** @type {(p: Proposal) => number[]} */
  const commandsOf = (p) => requestsOf(p.change).map((r) => r.command).filter(Boolean);
  const taken = new Set([...merged].flatMap(commandsOf));
  return new Set(shown.filter((p) => !merged.has(p)).flatMap(commandsOf).filter((c) => taken.has(c))).size;
}
