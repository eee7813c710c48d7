// The dialog that merges or rejects the selected changes of a branch.
import { call, Problem, randomID } from "../api.js";
import { changed, openTask, showChange } from "./actions.js";
import { fill, h, note } from "./dom.js";
import { field, form, messageOf, select } from "./form.js";
import { idWidget } from "./inputs.js";
import { readersOf } from "./reasons.js";
import { splitCommands } from "./proposal-groups.js";
import { count, number } from "./text.js";

/** @typedef {import("./proposal.js").Proposal} Proposal */
/** @typedef {(reason: string, refusals: Map<string, string>, ended: Proposal[]) => unknown} Stopped is called if only a part was merged, or none */

/** The limits of one call of environment.merge. */
const [maxItems, maxBytes] = [500, 2 << 20];

const kinds = ["created", "changed", "deleted"];

/**
 * Returns the IDs of objects in the old and the new values of a change.
 * @param {Proposal} p
 * @returns {string[]}
 */
const mentioned = ({ change }) => JSON.stringify([change.added, change.removed, change.changed]).match(/obj_[0-9a-f]{32}/g) ?? [];

/**
 * Sorts changes so that each follows the others that it mentions, unless they form a cycle.
 * @param {Proposal[]} proposals
 */
function targetsFirst(proposals) {
  const waiting = new Map(proposals.map((p) => [p.change.id, p]));
  /** @type {Proposal[]} */
  const sorted = [];
  const add = (/** @type {string} */ id) => {
    const p = waiting.get(id);
    if (!p) return;
    waiting.delete(id);
    for (const target of mentioned(p)) add(target);
    sorted.push(p);
  };
  for (const p of proposals) add(p.change.id);
  return sorted;
}

/**
 * Returns changes in an order that keeps references valid. Deletions come first, which frees their unique values. They come last if they
 * cascade, or if a change that is not among the first ones mentions their object.
 * @param {Proposal[]} proposals
 */
function inMergeOrder(proposals) {
  const [created, updated, deleted] = kinds.map((kind) => proposals.filter(({ change }) => change.change === kind));
  const needed = new Set([...created, ...updated].flatMap(mentioned));
  const deletions = targetsFirst(deleted).reverse();
  const isLast = (/** @type {Proposal} */ p) => p.change.cascades || needed.has(p.change.id);
  for (const p of deletions) {
    if (isLast(p)) for (const id of mentioned(p)) needed.add(id);
  }
  return [...deletions.filter((p) => !isLast(p)), ...targetsFirst(created), ...updated, ...deletions.filter(isLast)];
}

/**
 * Splits changes into the items of single calls.
 * @param {Proposal[]} proposals
 * @param {boolean} rejects
 */
function stepsOf(proposals, rejects) {
  /** @type {Proposal[][]} */
  const steps = [];
  let size = 0;
  for (const p of inMergeOrder(proposals)) {
    const own = rejects ? 0 : p.change.size;
    if (steps.length === 0 || steps[steps.length - 1].length === maxItems || size + own > maxBytes) {
      steps.push([]);
      size = 0;
    }
    steps[steps.length - 1].push(p);
    size += own;
  }
  return steps;
}

/** The calls of one merge. They share a request ID, so that one rollback undoes all. */
class Merge {
  request = randomID();
  /** @type {Proposal[]} */
  ended = [];
  /** The audience of the scope of the new objects, if it is public. */
  audience = "";
  /** Whether a step has left out a part of a command, and no other step has that part. */
  splits = false;
  /** The idempotency key of the next step. It stays until the step has an answer. */
  #key = randomID();

  /**
   * @param {string} branch
   * @param {Proposal[]} proposals
   * @param {boolean} rejects
   */
  constructor(branch, proposals, rejects) {
    this.branch = branch;
    this.rejects = rejects;
    this.steps = stepsOf(proposals, rejects);
    this.merged = new Set(proposals.filter((p) => p.resolve !== "original").map((p) => p.change.id));
  }

  /**
   * @param {Input} sharing scope_id, level, proposed_scopes and keep_authors
   * @param {Proposal[]} step
   */
  #input(sharing, step = this.steps[0]) {
    const items = step.map(({ change, resolve }) => ({
      id: change.id,
      state: change.field_state || change.state, // nodes of earlier releases have no field state
      resolve: this.rejects ? "reject" : resolve || undefined,
    }));

    return { id: this.branch, items, ...sharing };
  }

  /**
   * Reports whether only some fields of a command lose a conflict. The diff does not show the fields of each command,
   * so this makes a dry run of each step in which the original wins a conflict.
   * @param {AbortSignal} signal
   */
  async splitsFields(signal) {
    for (const step of this.steps) {
      const losing = new Set(step.filter((p) => p.resolve === "original").map((p) => p.change.id));
      if (losing.size === 0) continue;

      const input = { ...this.#input({}, step), dry_run: true };
      const dry = await call("environment.merge", input, { signal }).catch(() => undefined); // the merge reports it
      if (dry?.findings?.some((f) => f.code === "command-split" && losing.has(f.object_id ?? ""))) return true;
    }

    return false;
  }

  /**
   * Makes the next call. A step that is too large, because its originals have grown, is split instead.
   * @param {Input} sharing
   */
  async step(sharing) {
    const [step] = this.steps;
    try {
      const result = await call("environment.merge", this.#input(sharing), { idempotencyKey: this.#key, headers: { "X-Request-Id": this.request } });
      if (result.public?.read) this.audience = readersOf(result.public);
      this.splits ||= (result.findings ?? []).some((/** @type {Row} */ f) =>
        f.code === "command-split" && !this.merged.has(f.object_id));
      this.ended.push(...step);
      this.steps.shift();
    } catch (error) {
      if (!(error instanceof Problem) || error.status >= 500) throw error;
      this.#key = randomID();
      if (error.status !== 413 || step.length === 1) throw error;
      this.steps.splice(0, 1, step.slice(0, step.length >> 1), step.slice(step.length >> 1));
    }
    this.#key = randomID();
  }

  /**
   * Returns the reasons for which the next step is refused, by ID. The error names only the first item.
   * @param {Problem} problem
   * @param {Input} sharing
   */
  async refusals(problem, sharing) {
    const dry = await call("environment.merge", { ...this.#input(sharing), dry_run: true }).catch(() => undefined);
    const refusals = new Map(dry?.items.filter((item) => item.code).map((item) => [item.id, `This was refused with ${item.code}.`]));
    if (problem.document.object_id) refusals.set(problem.document.object_id, messageOf(problem));
    return refusals;
  }
}

/**
 * Returns the fields for the scope of new objects, and a function that reads them.
 * @param {AbortSignal} signal
 */
function sharingFields(signal) {
  const label = "Share the new objects into";
  const [scope, level] = [idWidget(label, ["scp", "org"], signal), select({ read: "read", write: "write", admin: "admin" }, "read", () => {})];
  const read = () => {
    if (!scope.text()) return {};
    if (!/^(scp|org)_[0-9a-f]{32}$/.test(scope.text())) throw new Error("select a scope from the suggestions, paste its ID, or leave the field empty");
    return { scope_id: scope.text(), level: level.value };
  };
  return { read, element: [field(label, scope.element), field("Level of its members", level), note("Without a scope, the new objects are not shared.")] };
}

/**
 * Returns the fields for the scope and the owners of new objects, and a function that reads them.
 * @param {Proposal[]} created
 * @param {AbortSignal} signal
 */
function newObjectFields(created, signal) {
  const named = created.filter((p) => p.change.scope_id).length;
  const sharing = named < created.length ? sharingFields(signal) : undefined;
  const keeps = h("input", { type: "checkbox", checked: true });
  const proposed = created.filter((p) => p.change.proposed_by).length;
  return {
    read: () => ({
      ...sharing?.read(),
      proposed_scopes: named > 0 || undefined,
      keep_authors: (proposed > 0 && keeps.checked) || undefined,
    }),
    element: [
      named > 0 && note(`${count(named, "new object keeps its", "new objects keep their")} proposed scope.`),
      sharing?.element,
      proposed > 0 && h("label", { class: "check" }, keeps, "New objects belong to the users who proposed them"),
      proposed > 0 && proposed < created.length && note("Those that several users have changed belong to you."),
    ],
  };
}

/**
 * Returns the warnings about the selected changes that a merge leaves in the branch.
 * @param {Proposal[]} left
 */
function leftOut(left) {
  const hidden = left.filter((p) => p.change.hidden).length;
  const failed = left.filter((p) => p.fails).length;
  const open = left.length - hidden - failed;
  return [
    failed > 0 && h("p", { class: "band warning" },
      `Not included: ${count(failed, "change")} with a condition that is no longer true.`),
    open > 0 && h("p", { class: "band warning" }, `Not included: ${count(open, "change")} with conflicts. Choose a side for each first.`),
    hidden > 0 && h("p", { class: "band warning" }, `Not included: ${count(hidden, "change")} with hidden parts, which you can only reject.`),
  ];
}

/**
 * Asks for a confirmation, and merges or rejects changes with the states in which they are shown.
 * @param {string} branch
 * @param {Proposal[]} shown
 * @param {Proposal[]} selected
 * @param {boolean} rejects
 * @param {Stopped} stopped
 */
export function openMerge(branch, shown, selected, rejects, stopped) {
  return openTask(rejects ? "Reject changes" : "Merge changes", (dialog, signal) =>
    confirmation({ branch, shown, selected, rejects, stopped }, dialog, signal));
}

/**
 * Returns the content of the dialog.
 * @param {{branch: string, shown: Proposal[], selected: Proposal[], rejects: boolean, stopped: Stopped}} review
 * @param {{close: () => void}} dialog
 * @param {AbortSignal} signal
 */
async function confirmation({ branch, shown, selected, rejects, stopped }, dialog, signal) {
  const [verb, done] = rejects ? ["Reject", "rejected"] : ["Merge", "merged"];
  const included = selected.filter((p) => rejects || p.mergeable);
  const warnings = rejects ? [] : leftOut(selected.filter((p) => !p.mergeable));
  if (included.length === 0) return selected.length > 0 ? warnings : h("p", {}, "Select at least one change first.");
  const merge = new Merge(branch, included, rejects);
  const numberOf = (/** @type {string} */ kind) => included.filter((p) => p.change.change === kind).length;
  const created = included.filter((p) => p.change.change === "created");
  const sharing = !rejects && created.length > 0 ? newObjectFields(created, signal) : undefined;
  const splits = rejects ? 0 : splitCommands(shown, included);
  const splitsFields = !rejects && await merge.splitsFields(signal);
  const [progress, page] = [h("p", { class: "note", role: "status" }), location.href];

  const summary = () => [h("strong", {}, count(merge.ended.length, "change")), ` ${done}. `,
    merge.splits && "A command was merged only in part. ",
    merge.audience && `The scope is public: ${merge.audience} can read its objects.`];
  /**
   * @param {string} reason
   * @param {Map<string, string>} refusals
   */
  const stop = (reason, refusals) => {
    const { ended } = merge;
    dialog.close();
    if (ended.length > 0) showChange(summary(), merge.request);
    if (location.href === page) stopped(ended.length > 0 ? `Only ${number(ended.length)} of ${number(included.length)} were ${done}. ${reason}` : `Nothing was ${done}. ${reason}`, refusals, ended);
  };
  const submit = async () => {
    const input = sharing?.read() ?? {};
    try {
      // A running step is not aborted with the dialog, since its result must be reported.
      while (merge.steps.length > 0 && !signal.aborted) {
        fill(progress, merge.ended.length > 0 && `${number(merge.ended.length)} of ${number(included.length)} are ${done}.`);
        await merge.step(input);
      }
    } catch (error) {
      if (!(error instanceof Problem) || (!error.document.object_id && merge.ended.length === 0)) throw error;
      const reason = error.document.code === "version-conflict" ? "The branch or an original has changed since your review." : messageOf(error);
      return stop(reason, await merge.refusals(error, input));
    }
    if (merge.steps.length > 0) return stop("You have closed the dialog.", new Map());
    dialog.close();
    return location.href === page ? changed(summary(), merge.request) : showChange(summary(), merge.request);
  };
  return [
    h("p", {}, kinds.filter(numberOf).map((kind) => `${number(numberOf(kind))} ${kind}`).join(", "), ". ",
      rejects ? "The drafts end and the new objects are deleted. Live data stays as it is." : "They become live as your own writes."),
    !rejects && included.some((p) => p.change.cascades) && h("p", { class: "band warning" }, "A deletion also deletes the objects that refer to its object."),
    splits > 0 && h("p", { class: "band warning" },
      `This leaves out a part of ${count(splits, "command")} that changed several objects together.`),
    splitsFields && h("p", { class: "band warning" },
      "This merges only a part of a command, since its other changes lose a conflict."),
    warnings,
    merge.steps.length > 1 && note(`This takes ${merge.steps.length} steps. If one is refused, the earlier ones stay ${done}; one Undo reverts all.`),
    form([sharing?.element, progress], `${verb} ${count(included.length, "change")}`, submit),
  ];
}
