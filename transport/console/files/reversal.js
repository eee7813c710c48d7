// Rollbacks of whole requests, and of the changes of a principal: their previews, and their calls in steps.
import { call, Problem, randomID } from "./api.js";

/** @typedef {Output<"rollback.create">} Outcome */
/** @typedef {NonNullable<Outcome["reasons"]>[number]} Refusal */
/** @typedef {(done: number) => void} Progress gets the number of changes so far */

/**
 * Returns the number of ranges that rollback.create accepts on each cluster that has the mode.
 * @param {Input} input
 */
const maxRanges = ({ mode }) => (mode === "fields" ? 1000 : 500);

/**
 * Returns the ranges with which a call does exactly what its dry run has shown; undefined if they are too many.
 * @param {Input} input
 * @param {Outcome} dry
 */
export const rangesOf = (input, { ranges }) => (ranges.length <= maxRanges(input) ? ranges : undefined);

/**
 * Reports whether a cluster has refused the mode fields, as it does below feature level 13.
 * @param {unknown} error
 */
export const lacksFields = (error) => error instanceof Problem && error.document.code === "validation-failed" &&
  !!error.document.errors?.some((item) => item.pointer === "/mode");

/**
 * Reports whether a change stays only because its command is undone whole.
 * @param {Refusal} reason
 */
export const needsSplit = ({ cause = "" }) =>
  ["command-stays", "command-outside", "command-too-large", "command-overlaps"].includes(cause);

/** The sum of the outcomes of some steps. */
export class Totals {
  /** @type {Set<string>} The IDs of the entries that are undone. */
  entries = new Set();
  /** @type {Map<string, string>} The entities of the restored records, by ID. */
  restored = new Map();
  /** @type {Map<string, Refusal>} The records whose changes stay, by ID. */
  kept = new Map();
  /** @type {Refusal[]} The entries that need no rollback, or that none can undo. */
  skipped = [];
  /** @type {NonNullable<Outcome["rights"]>} */
  rights = [];
  /** @type {Set<string>} */
  warnings = new Set();
  /** @type {Set<string>} The referrers that a deletion deletes too. */
  cascades = new Set();
  /** @type {Map<string, string>} The paths with later changes, by object. */
  conflicts = new Map();

  /** @param {Outcome} outcome */
  add(outcome) {
    for (const id of outcome.would_rollback ?? outcome.rolled_back ?? []) this.entries.add(id);
    for (const range of outcome.ranges) this.restored.set(range.target_id, range.entity);
    for (const text of outcome.warnings ?? []) this.warnings.add(text);
    for (const id of outcome.cascades ?? []) this.cascades.add(id);
    for (const { code, detail, fix, object_id: id, paths } of outcome.findings ?? []) {
      if (code === "field-conflict" && id && paths) this.conflicts.set(id, paths.join(", "));
      if (code === "field-conflict" || code === "whole-objects") this.warnings.delete(`${detail}; ${fix}`);
    }
    for (const reason of outcome.reasons ?? []) {
      const id = reason.target_id ?? reason.trace_id;
      if (reason.code === "skipped") this.skipped.push(reason);
      else if (!this.kept.has(id) || !needsSplit(reason)) this.kept.set(id, reason);
    }
    this.rights.push(...(outcome.rights ?? []));
  }

  /** @param {string} code */
  keptFor(code) {
    return [...this.kept.values()].filter((reason) => reason.code === code);
  }

  /** Whether a new sign-in is all that the kept changes need. The real call asks for it. */
  get needsSignIn() {
    return this.kept.size > 0 && this.keptFor("step-up-required").length === this.kept.size;
  }
}

/** @typedef {{input: Input, steps: Outcome[]}} Plan the input of rollback.create, and the steps of its dry run */

/**
 * Returns the steps of a dry run; none if the caller sees no such change.
 * @param {Input} input
 * @param {number} maxSteps
 * @param {AbortSignal | undefined} signal
 * @param {Progress} progress
 * @returns {Promise<Plan>}
 */
async function dryRun(input, maxSteps, signal, progress) {
  const steps = [];
  let cursor = "";
  let checked = 0;
  try {
    do {
      const step = await call("rollback.create", { ...input, cursor, dry_run: true }, { signal });
      steps.push(step);
      cursor = step.next_cursor ?? "";
      checked += step.entry_count;
      progress(checked);
    } while (cursor && steps.length < maxSteps);
  } catch (error) {
    if (!(error instanceof Problem) || error.status !== 404 || steps.length > 0) throw error;
  }
  return { input, steps };
}

/** @param {Plan[]} plans */
function totalsOf(plans) {
  const totals = new Totals();
  for (const step of plans.flatMap((plan) => plan.steps)) totals.add(step);
  return totals;
}

/**
 * Plans to restore content and access rights. The owners of an organization may restore only the content of their members' objects,
 * so content_only is used if it avoids a refusal and omits nothing. So is all_data, for the changes that were made with it.
 * @param {Input} selection
 * @param {number} maxSteps
 * @param {AbortSignal | undefined} signal
 * @param {Progress} progress
 */
async function planInMode(selection, maxSteps, signal, progress) {
  const whole = await dryRun({ ...selection, content_only: false }, maxSteps, signal, progress);
  const first = totalsOf([whole]);
  const refused = first.keptFor("rollback-denied").length;
  if (refused === 0 && (whole.steps.length > 0 || !selection.actor_id)) return whole;
  if (first.keptFor("rollback-denied").some((reason) => reason.detail.includes("all_data"))) { // only with data.write
    const ofAllOwners = await dryRun({ ...selection, content_only: false, all_data: true }, maxSteps, signal, progress);
    if (ofAllOwners.steps.length > 0 && totalsOf([ofAllOwners]).keptFor("rollback-denied").length < refused) return ofAllOwners;
  }
  const content = await dryRun({ ...selection, content_only: true }, maxSteps, signal, progress);
  const second = totalsOf([content]);
  if (whole.steps.length === 0) return content;
  const omitsNothing = second.skipped.length <= first.skipped.length;
  return omitsNothing && second.keptFor("rollback-denied").length < refused ? content : whole;
}

/**
 * Plans in the mode fields, unless the selection has a mode. That is an ordinary write, which a new contract or a hook
 * can refuse. The mode strict is then used if it undoes everything.
 * @param {Input} selection
 * @param {number} maxSteps
 * @param {AbortSignal | undefined} signal
 * @param {Progress} progress
 */
async function planOf(selection, maxSteps, signal, progress) {
  const plan = (/** @type {Input} */ input) => planInMode(input, maxSteps, signal, progress);
  if (selection.mode && selection.mode !== "fields") return plan(selection);

  const strict = { ...selection, mode: undefined, split: undefined };
  const byField = await plan({ ...selection, mode: "fields" })
    .catch((error) => (lacksFields(error) ? undefined : Promise.reject(error)));
  if (!byField) return plan(strict);

  const { kept, needsSignIn } = totalsOf([byField]);
  if (needsSignIn || [...kept.values()].every((reason) => reason.code === "rollback-conflict")) return byField;

  const whole = await plan(strict).catch((error) => (error instanceof Problem ? undefined : Promise.reject(error)));
  return whole && whole.steps.length > 0 && totalsOf([whole]).kept.size === 0 ? whole : byField;
}

/** One undo. Its calls share a request ID, so that one rollback repeats the changes. */
export class Reversal {
  request = randomID();
  /** What the calls have done so far. */
  done = new Totals();
  /** The idempotency key and the cursor of the next step. Both stay until the step has an answer. */
  #key = randomID();
  #cursor = "";

  /** @param {Plan[]} plans */
  constructor(plans) {
    this.plans = plans.filter((plan) => plan.steps.length > 0);
    this.expected = totalsOf(plans);
    /** Whether the preview has ended before the last step. */
    this.isCut = this.plans.some((plan) => plan.steps.at(-1)?.has_more);
  }

  /**
   * Returns an undo with its preview.
   * @param {Input[]} selections each has request_id, or actor_id and since; newest first
   * @param {{maxSteps?: number, signal?: AbortSignal, progress?: Progress}} options
   */
  static async preview(selections, { maxSteps = Infinity, signal, progress = () => {} } = {}) {
    const plans = [];
    for (const selection of selections) plans.push(await planOf(selection, maxSteps, signal, progress));
    return new Reversal(plans);
  }

  get isFinished() {
    return this.plans.length === 0;
  }

  /** Whether the caller can undo at least one change. */
  get isPossible() {
    return this.expected.entries.size > 0 || this.expected.needsSignIn;
  }

  /** Returns the input of the next step. With the ranges of the preview, it fails instead of doing anything else. */
  input() {
    const [{ input, steps }] = this.plans;
    const { kept, needsSignIn } = this.expected;
    return {
      ...input,
      partial: (kept.size > 0 && !needsSignIn) || undefined,
      ranges: steps.length === 1 && !steps[0].has_more && !needsSignIn ? rangesOf(input, steps[0]) : undefined,
      cursor: this.#cursor,
    };
  }

  /**
   * Makes the next call. It cannot be aborted, since its result must be reported.
   * @param {string} [reason]
   */
  async step(reason) {
    const options = { idempotencyKey: this.#key, headers: { "X-Request-Id": this.request } };
    const outcome = await call("rollback.create", { ...this.input(), reason }, options);
    this.done.add(outcome);
    this.#key = randomID();
    this.#cursor = outcome.next_cursor ?? "";
    if (!this.#cursor) this.plans.shift();
  }
}
