// The dialogs that change, share or delete the selected rows.
import { Problem, randomID } from "../api.js";
import { titleOf } from "../names.js";
import { me } from "../session.js";
import { changed, openTask } from "../ui/actions.js";
import { cascadeWarning } from "../ui/cascades.js";
import { h, note } from "../ui/dom.js";
import { field, form, messageOf, select } from "../ui/form.js";
import { idWidget } from "../ui/inputs.js";
import { openReport, Progress, reasonTable, reportButton, warning } from "../ui/outcome.js";
import { readersOf } from "../ui/reasons.js";
import { count, number, sentence } from "../ui/text.js";
import { Batches } from "./batches.js";
import { FieldChanges, patchOf } from "./bulk-fields.js";
import { fieldsOf } from "./fields.js";
import { callOptions } from "./view.js";

/** @typedef {import("./bulk.js").Selection} Selection */
/** @typedef {import("./batches.js").Job} Job */

/**
 * @typedef {object} Action
 * @property {Child} fields
 * @property {() => Job[]} jobs reads the fields
 */

/** The objects that one call of a rollback restores. With the level write, a request can be undone only in one call. */
const undoneAtOnce = 500;

/** The number of types whose cascades a deletion looks up one by one. */
const maxTypes = 10;

/** @param {Problem} problem */
function refusalText(problem) {
  if (problem.document.code === "version-conflict") return "It was changed after you loaded it. Check its new state, and select it again.";
  if (problem.status === 404) return "It does not exist any more, or you may not do this.";
  return messageOf(problem);
}

/**
 * Returns the reason if nothing was done, and all rows have the same one. It omits a conflict, for which the rows must be read again.
 * @param {Batches} batches
 * @param {string} stop the reason for the rows that are left
 */
function commonRefusal({ done, refused, left }, stop) {
  if (done.length > 0 || refused.some(({ problem }) => problem.document.code === "version-conflict")) return "";
  const reasons = new Set(refused.map(({ problem }) => refusalText(problem)));
  if (left > 0) reasons.add(stop);
  return reasons.size === 1 ? [...reasons][0] : "";
}

/**
 * Returns the warnings in the results, and the audience of a public scope.
 * @param {Row[]} results
 */
function warningsOf(results) {
  const texts = results.flatMap((result) => [
    ...[result?.warnings ?? []].flat().map(sentence),
    result?.public?.read && `The scope is public: ${readersOf(result.public)} can read its objects.`,
  ]);
  return [...new Set(texts.filter(Boolean))].slice(0, 3).map((text) => text + " ");
}

/**
 * Shows the current rows with a band that reports an action, and the rows that it has refused.
 * @param {Selection} selection
 * @param {Batches} batches
 * @param {string} past the participle of the action
 * @param {string} stop why it has ended early
 */
async function report({ objects, view }, { done, refused, results, left }, past, stop) {
  const isWhole = done.length === objects.length;
  const summary = `${isWhole ? "" : `${number(done.length)} of `}${count(objects.length, "object")} ${past}${view.branch ? " in the branch" : ""}. `;
  const rows = refused.map(({ job: { object }, problem }) =>
    ({ id: object.id, name: () => h("bdi", {}, titleOf(object)), reason: refusalText(problem) }));
  const details = (/** @type {AbortSignal} */ signal) => [h("p", {}, summary), reasonTable("Refused", rows, signal)];
  const text = [
    h("strong", {}, summary), warningsOf(results),
    left > 0 && `It stopped with ${number(left)} left. ${stop} `,
    rows.length > 0 && [`${number(rows.length)} refused. `, reportButton("Refused rows", details)],
  ];
  await changed(text, [...new Set(done.map((job) => job.request))], "", { tone: isWhole ? "ok" : "warning" });
  if (rows.length > 0) openReport("Refused rows", details);
}

/**
 * Opens the dialog of an action, and runs its jobs.
 * @param {Selection} selection
 * @param {string} verb
 * @param {string} past
 * @param {(signal: AbortSignal) => Promise<Action>} prepare
 */
function openAction(selection, verb, past, prepare) {
  const { objects, view } = selection;
  const title = `${verb} ${count(objects.length, "object")}`;
  openTask(title, async (dialog, signal) => {
    const action = await prepare(signal);
    const progress = new Progress(objects.length, "rows");
    const fields = h("fieldset", { class: "form plain" }, action.fields);
    /** @type {Batches | undefined} It stays after a failure with an unknown outcome, so that a repetition has the same keys. */
    let batches;
    const submit = async () => {
      batches ??= new Batches(action.jobs(), callOptions(view));
      fields.disabled = true;
      let stop = "You have closed the dialog.";
      try {
        while (batches.left > 0 && !signal.aborted) {
          progress.show(objects.length - batches.left);
          await batches.step();
        }
      } catch (error) {
        if (!(error instanceof Problem)) throw error;
        stop = messageOf(error);
        if (error.status >= 500 && !signal.aborted) throw new Error(`${stop} Submit again to continue; no row is ${past} twice`);
      }
      const reason = commonRefusal(batches, stop);
      if (reason && !signal.aborted) { // the input stays for a correction
        batches = undefined;
        fields.disabled = false;
        progress.element.hidden = true;
        throw new Error(`nothing was ${past}. ${reason}`);
      }
      dialog.close();
      await report(selection, batches, past, stop);
    };
    return [view.branch && note("This proposes changes in the branch. Live data stays as it is."), form([fields, progress.element], title, submit)];
  });
}

/**
 * Returns a job for each row, all in one request.
 * @param {StoredObject[]} objects
 * @param {string} op
 * @param {(object: StoredObject) => Input} inputOf
 * @returns {Job[]}
 */
function jobsFor(objects, op, inputOf) {
  const request = randomID();
  return objects.map((object) => ({ object, op, input: inputOf(object), request }));
}

/** @param {Selection} selection */
export const openChange = (selection) => openAction(selection, "Change", "changed", async (signal) => {
  const { objects, view } = selection;
  const type = objects.every((o) => o.type === objects[0].type) ? objects[0].type : "";
  const changes = new FieldChanges(await fieldsOf(type, { org: view.org, samples: objects, signal }), view, signal);
  // One Undo then takes two requests, since an editor could not undo a larger one.
  const perRequest = view.branch || objects.every((o) => o.owner_id === me.id) ? objects.length : undoneAtOnce;
  const jobs = () => {
    const wanted = changes.read();
    const inputOf = (/** @type {StoredObject} */ o) =>
      ({ id: o.id, version: o.version, patch: patchOf(o.data, wanted), all_data: view.all_data || undefined });
    return [objects.slice(0, perRequest), objects.slice(perRequest)].flatMap((part) => jobsFor(part, "object.patch", inputOf));
  };
  const hidden = !view.branch && objects.some((o) => o.redacted)
    && warning("Some rows have fields that are hidden from you. These stay as they are, but you cannot undo the change yourself.");
  return { fields: [note("Only the fields that you set or remove change."), hidden, changes.element], jobs };
});

/** @param {Selection} selection */
export const openShare = (selection) => openAction(selection, "Share", "shared", async (signal) => {
  const scope = idWidget("Scope", ["scp", "org"], signal);
  const level = select({ read: "read", write: "write", admin: "admin" }, "read", () => {});
  const jobs = () => {
    const id = scope.text();
    if (!/^(scp|org)_[0-9a-f]{32}$/.test(id)) throw new Error("select a scope from the suggestions, or paste its ID");
    return jobsFor(selection.objects, "scope.project", (o) => ({ id, object_id: o.id, level: level.value }));
  };
  const hint = note("You can share your own objects. An object that is already in the scope changes to this level.");
  return { fields: [field("Scope", scope.element), field("Level of its members", level), hint], jobs };
});

/** @param {Selection} selection */
export const openDelete = (selection) => openAction(selection, "Delete", "deleted", async (signal) => {
  const { objects, view } = selection;
  const kinds = [...new Map(objects.map((o) => [`${o.org_id} ${o.type}`, o])).values()];
  const found = await Promise.all(kinds.slice(0, maxTypes).map((o) => cascadeWarning(o.id, o.org_id ?? view.org, signal)));
  const warnings = [...new Map(found.map((element) => [element && element.textContent, element])).values()];
  const names = objects.slice(0, 5).map((o, i) => [i > 0 && ", ", h("bdi", {}, titleOf(o))]);
  return {
    fields: [
      h("p", {}, names, objects.length > names.length && ` and ${number(objects.length - names.length)} more`),
      warnings,
      kinds.length > maxTypes && warning("Objects that refer to these are deleted too if their contracts cascade deletions."),
      note("Undo restores them with their shares."),
    ],
    jobs: () => jobsFor(objects, "object.delete", (o) => ({ id: o.id, version: o.version })),
  };
});
