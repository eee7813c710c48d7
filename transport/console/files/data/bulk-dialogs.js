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
import { dataOf, FieldChanges, patchesFor } from "./bulk-fields.js";
import { maxRows } from "./bulk.js";
import { fieldsOf } from "./fields.js";
import { callOptions } from "./view.js";

/** @typedef {import("./bulk.js").Selection} Selection */
/** @typedef {import("./batches.js").Job} Job */

/**
 * @typedef {object} Action
 * @property {Child} fields
 * @property {() => Promise<Job[]>} jobs reads the fields
 */

/** The objects that one call of a rollback restores. With the level write, a request can be undone only in one call. */
const undoneAtOnce = 500;

/** The rows whose data shows which fields exist. */
const sampleSize = 20;

/** The number of types whose cascades a deletion looks up one by one. */
const maxTypes = 10;

/** @param {Problem} problem */
function refusalText(problem) {
  if (problem.document.code === "version-conflict") return "It was changed after you loaded it. Check its new state, and select it again.";
  if (problem.status === 404) return "It does not exist any more, or you may not do this.";
  return messageOf(problem);
}

/**
 * Returns what the results say about the audience of the rows.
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
async function report({ objects, inBranch }, { done, refused, results, left }, past, stop) {
  const isWhole = done.length === objects.length;
  const summary = `${isWhole ? "" : `${number(done.length)} of `}${count(objects.length, "object")} ${past}${inBranch ? " in the branch" : ""}. `;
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
  const { objects, view, inBranch } = selection;
  const title = `${verb} ${count(objects.length, "object")}`;
  openTask(title, async (dialog, signal) => {
    if (objects.length > maxRows) return warning(`One action takes at most ${number(maxRows)} rows. Select fewer.`);
    const action = await prepare(signal);
    const progress = new Progress(objects.length, "rows");
    const fields = h("fieldset", { class: "form plain" }, action.fields);
    /** @type {Batches | undefined} It stays after a failure with an unknown outcome, so that a repetition has the same keys. */
    let batches;
    const submit = async () => {
      batches ??= new Batches(await action.jobs(), callOptions(view));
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
      if (batches.done.length === 0 && !signal.aborted) {
        const reasons = new Set([...batches.refused.map(({ problem }) => refusalText(problem)), ...(batches.left > 0 ? [stop] : [])]);
        const isOutdated = batches.refused.some(({ problem }) => problem.document.code === "version-conflict");
        if (reasons.size === 1 && !isOutdated) { // the input stays for a correction
          batches = undefined;
          fields.disabled = false;
          progress.element.hidden = true;
          throw new Error(`nothing was ${past}. ${[...reasons][0]}`);
        }
      }
      dialog.close();
      await report(selection, batches, past, stop);
    };
    return [inBranch && note("This proposes changes in the branch. Live data stays as it is."), form([fields, progress.element], title, submit)];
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
  const { objects, view, inBranch } = selection;
  const data = await dataOf(objects.slice(0, sampleSize), view, signal);
  const samples = objects.map((o) => ({ ...o, data: data.get(o.id) ?? o.data }));
  const type = objects.every((o) => o.type === objects[0].type) ? objects[0].type : "";
  const changes = new FieldChanges(await fieldsOf(type, { org: view.org, samples, signal }), signal);
  // One Undo then takes two requests, since an editor could not undo a larger one.
  const perRequest = inBranch || objects.every((o) => o.owner_id === me.id) ? maxRows : undoneAtOnce;
  const jobs = async () => {
    const patches = await patchesFor(changes.read(), selection, signal);
    const inputOf = (/** @type {StoredObject} */ o) => ({ id: o.id, version: o.version, patch: patches.get(o.id) });
    return [objects.slice(0, perRequest), objects.slice(perRequest)].flatMap((part) => jobsFor(part, "object.patch", inputOf));
  };
  return { fields: [note("Only the fields that you set or remove change."), changes.element], jobs };
});

/** @param {Selection} selection */
export const openShare = (selection) => openAction(selection, "Share", "shared", async (signal) => {
  const scope = idWidget("Scope", ["scp", "org"], signal);
  const level = select({ read: "read", write: "write", admin: "admin" }, "read", () => {});
  const jobs = async () => {
    const id = scope.text();
    if (!/^(scp|org)_[0-9a-f]{32}$/.test(id)) throw new Error("select a scope from the suggestions, or paste its ID");
    return jobsFor(selection.objects, "scope.project", (o) => ({ id, object_id: o.id, level: level.value }));
  };
  const hint = note("You can share your own objects. One that is in the scope already gets this level.");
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
      kinds.length > maxTypes && warning("Objects that refer to these can be deleted too, if their contracts say so."),
      note("Undo restores them with their shares."),
    ],
    jobs: async () => jobsFor(objects, "object.delete", (o) => ({ id: o.id, version: o.version })),
  };
});
