// The buttons that undo a request. The dialog for all that needs a decision is in undo-dialog.js.
import { Problem } from "../api.js";
import { collect, pages } from "../pages.js";
import { Reversal } from "../reversal.js";
import { me } from "../session.js";
import { changed } from "./actions.js";
import { button, h } from "./dom.js";
import { count } from "./text.js";

/**
 * @typedef {object} Undo
 * @property {Input[]} selections inputs of rollback.create, newest first
 * @property {string} [actor] the principal whose changes the user means, if the selections are requests
 * @property {string} [verb] Redo for the undo of an undo
 * @property {Child} [intro]
 */

/**
 * @param {string | string[]} requests the ID of a request, or the IDs of several in the order in which they were made
 * @param {string} [actor]
 * @returns {Undo}
 */
export const undoOf = (requests, actor = me.id) => ({ selections: [requests].flat().reverse().map((id) => ({ request_id: id })), actor });

/**
 * Opens the preview of an undo, and asks for a confirmation.
 * @param {Undo} undo
 */
async function openUndo(undo) {
  const { openPreview } = await import("./undo-dialog.js");
  openPreview(undo);
}

/**
 * Returns the other principals whose changes an undo would include. Callers choose their request IDs, so one can be used again.
 * @param {Undo} undo
 * @param {Reversal} reversal
 * @param {AbortSignal} [signal]
 */
export async function otherActors({ selections, actor }, reversal, signal) {
  /** @type {Set<string>} */
  const others = new Set();
  for (const { request_id: id } of actor ? selections : []) {
    const newest = await collect(pages("audit.entries", { request_id: id, changes: true, order: "-sequence", limit: 200 }), { signal, want: 200 })
      .catch((error) => (error.status === 403 ? undefined : Promise.reject(error))); // a key without the scope for the audit trail
    for (const e of newest?.items ?? []) {
      if (e.actor_id !== actor && e.actor_id !== "system" && reversal.expected.entries.has(e.id)) others.add(e.actor_id);
    }
  }
  return [...others];
}

/**
 * Returns the number of the restored records in words.
 * @param {import("../reversal.js").Totals} totals
 */
export function restoredText({ restored }) {
  const objects = [...restored.values()].filter((entity) => entity === "object").length;
  const others = restored.size - objects;
  if (objects === 0) return count(others, "record");
  return count(objects, "object") + (others > 0 ? ` and ${count(others, "other record")}` : "");
}

/**
 * Shows the current state after an undo that has restored something, with a band that reports it.
 * @param {Undo} undo
 * @param {Reversal} reversal
 * @param {Child} [shortfall] what was not undone
 */
export function reportUndo({ verb = "Undo" }, { done, request }, shortfall) {
  const isRedo = verb === "Redo";
  const text = [h("strong", {}, isRedo ? "Redone" : "Undone"), `: the changes to ${restoredText(done)}. `, shortfall];
  return changed(text, request, "", { tone: shortfall ? "warning" : "ok", verb: isRedo ? "Undo" : "Redo" });
}

/**
 * Undoes at once what needs one call and no decision, and reports whether it did.
 * @param {Undo} undo
 */
async function undoAtOnce(undo) {
  const reversal = await Reversal.preview(undo.selections, { maxSteps: 1 });
  const { entries, kept, warnings } = reversal.expected;
  if (reversal.isCut || reversal.plans.length !== 1 || entries.size === 0 || kept.size + warnings.size > 0) return false;
  if ((await otherActors(undo, reversal)).length > 0) return false;
  await reversal.step();
  if (reversal.done.entries.size === 0) return false;
  await reportUndo(undo, reversal);
  return true;
}

/**
 * Returns the button that undoes what the user has just done.
 * @param {string | string[]} requests
 * @param {string} [verb]
 */
export function undoButton(requests, verb = "Undo") {
  const undo = { ...undoOf(requests), verb };
  const run = async () => {
    if (element.ariaDisabled) return;
    element.ariaDisabled = "true";
    try {
      const isDone = await undoAtOnce(undo).catch((error) => (error instanceof Problem ? false : Promise.reject(error)));
      if (!isDone) await openUndo(undo); // its preview shows the obstacle
    } finally {
      element.ariaDisabled = null;
    }
  };
  /** @type {HTMLButtonElement} */
  const element = button(verb, run, { class: "undo" });
  return element;
}

/**
 * Reports whether the user may undo requests, as far as the first step of a dry run shows. The dry run leaves no audit entry.
 * @param {string | string[]} requests
 */
export async function mayUndo(requests) {
  try {
    const reversal = await Reversal.preview(undoOf(requests).selections.slice(0, 1), { maxSteps: 1 });
    if (reversal.isCut) return true; // the first step can be empty
    return reversal.isPossible || reversal.expected.keptFor("rollback-conflict").length > 0;
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    return false;
  }
}
