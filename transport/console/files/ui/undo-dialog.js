// The preview of an undo, its progress, and the report of what it has kept.
import { describe, Problem } from "../api.js";
import { principals, recordLink, Titles } from "../names.js";
import { needsSplit, Reversal } from "../reversal.js";
import { changed, openTask } from "./actions.js";
import { button, fill, h, note, section } from "./dom.js";
import { form, messageOf } from "./form.js";
import { Progress, reasonTable, reportButton, warning } from "./outcome.js";
import { commandLine, line } from "./requests.js";
import { region } from "./states.js";
import { table } from "./table.js";
import { count, number, sentence } from "./text.js";
import { otherActors, reportUndo, restoredText } from "./undo.js";

/** @typedef {import("../reversal.js").Totals} Totals */
/** @typedef {import("./undo.js").Undo} Undo */

/** The numbers of records and of rights that a preview names. */
const [maxNamed, maxRights] = [5, 20];

/** @param {string} entity */
const entityText = (entity) => (entity === "projection" ? "share" : entity.replaceAll("_", " "));

/** @param {string} id */
function holderText(id) {
  return /^(scp|org)_/.test(id) ? recordLink(id, "") : principals.text(id);
}

/**
 * Returns the rights that a rollback changes.
 * @param {Totals["rights"]} rights
 * @param {number} [limit]
 */
export const rightsSection = (rights, limit = Infinity) => rights.length > 0 && section("Rights that change",
  table(rights.slice(0, limit), { label: "Rights", columns: [
    { title: "Holder", cell: (r) => r.holder_id && holderText(r.holder_id), wrap: true },
    { title: "On", cell: (r) => [entityText(r.entity), " ", r.resource_id && recordLink(r.resource_id, "")], wrap: true },
    { title: "Now", cell: (r) => h("del", {}, r.before), wrap: true },
    { title: "Afterward", cell: (r) => h("ins", {}, r.after), wrap: true },
  ] }),
  rights.length > limit && note(`And ${number(rights.length - limit)} more.`));

/**
 * Returns the first part of a reason as a sentence. The rest names options of rollback.create.
 * @param {{detail: string}} reason
 */
const withoutAdvice = ({ detail }) => sentence(detail.split("; ")[0]);

/**
 * Returns why a change stays, with the paths of its conflict.
 * @param {import("../reversal.js").Refusal} reason
 * @param {Totals} totals
 */
export function problemText(reason, { conflicts }) {
  const paths = reason.cause === "field-changed" && conflicts.get(reason.target_id ?? "");
  return paths ? `Changed again later: ${paths}` : withoutAdvice(reason);
}

/**
 * Returns the warnings of a preview, and the referrers that it deletes.
 * @param {Totals} totals
 * @param {AbortSignal} signal
 */
export function warningsOf({ warnings, cascades }, signal) {
  const named = cascades.size > 0 &&
    warning(`A cascade deletes ${count(cascades.size, "object")}: `, firstNames([...cascades], signal));
  return [[...warnings].map((text) => warning(sentence(text))), named];
}

/**
 * Returns the titles of the first of some objects.
 * @param {string[]} ids
 * @param {AbortSignal} signal
 */
function firstNames(ids, signal) {
  const titles = new Titles();
  const names = ids.slice(0, maxNamed).map((id, i) => [i > 0 && ", ", titles.text(id, signal)]);
  return [names, ids.length > maxNamed && ` and ${number(ids.length - maxNamed)} more`];
}

/**
 * Returns the records whose changes stay. Conflicts come first, since the rest of their commands stays because of them.
 * @param {Totals} totals
 * @param {AbortSignal} signal
 */
function keptTable(totals, signal) {
  const titles = new Titles();
  const rank = (/** @type {import("../reversal.js").Refusal} */ reason) =>
    (needsSplit(reason) ? 2 : Number(reason.code !== "rollback-conflict"));
  const rows = [...totals.kept.values()].sort((a, b) => rank(a) - rank(b)).map((reason) => {
    const { target_id: id = "", entity = "" } = reason;
    const name = () => (entity === "object" ? titles.text(id, signal) : [entityText(entity), " ", id && recordLink(id, entity)]);
    return { id, name, reason: problemText(reason, totals) };
  });
  return reasonTable("Kept", rows, signal);
}

/**
 * Returns the first of the objects that an undo restores.
 * @param {Totals} totals
 * @param {AbortSignal} signal
 */
function restoredNames({ restored }, signal) {
  const ids = [...restored.keys()].filter((id) => restored.get(id) === "object");
  return ids.length > 0 && note(firstNames(ids, signal));
}

/**
 * Returns why a preview has nothing to confirm.
 * @param {Totals} totals
 * @param {AbortSignal} signal
 */
function obstacles(totals, signal) {
  if (totals.kept.size > 0) return [warning("Nothing can be undone."), keptTable(totals, signal)];
  const reasons = totals.skipped.map((r) => (r.detail.startsWith("it was rolled back") ? "It is undone already." : sentence(r.detail)));
  return [warning("There is nothing to undo."), [...new Set(reasons)].slice(0, maxNamed).map((text) => note(text))];
}

/**
 * Returns what an undo would do.
 * @param {Totals} totals
 * @param {string[]} others the principals that have used the same request ID
 * @param {AbortSignal} signal
 */
function effects(totals, others, signal) {
  if (totals.needsSignIn) return h("p", {}, "This needs a recent sign-in.");
  const { rights } = totals;
  const rightsTable = rightsSection(rights, maxRights);
  return [
    h("p", {}, "This takes back the changes to ", h("strong", {}, restoredText(totals)), "."),
    restoredNames(totals, signal),
    others.map((id) => warning("It includes changes that ", principals.text(id), " has made with the same request ID.")),
    warningsOf(totals, signal),
    totals.kept.size > 0 && [warning(`The changes to ${count(totals.kept.size, "record")} cannot be undone, and stay.`), keptTable(totals, signal)],
    rights.length > maxNamed ? h("details", {}, h("summary", {}, `Changes to ${count(rights.length, "right")}`), rightsTable) : rightsTable,
  ];
}

/**
 * Reports an undo that has ended, also early.
 * @param {Undo} undo
 * @param {Reversal} reversal
 * @param {string} stop why it has ended early
 */
function finish(undo, reversal, stop) {
  const { done } = reversal;
  const rest = stop && [`The rest is not undone. ${stop} `, button("Continue", () => openPreview(undo), { class: "link" })];
  const kept = done.kept.size > 0 &&
    [`Kept: ${count(done.kept.size, "record")}. `, reportButton("Kept changes", (signal) => keptTable(done, signal)), " "];
  if (done.entries.size > 0) return reportUndo(undo, reversal, (kept || rest) && [kept, rest]);
  return changed([h("strong", {}, "Nothing was undone. "), kept, stop], [], "", { tone: "warning" });
}

/**
 * Returns the form that makes the calls of an undo.
 * @param {Undo} undo
 * @param {Reversal} reversal
 * @param {HTMLDialogElement} dialog
 * @param {AbortSignal} signal
 * @param {(error: Problem) => unknown} refused is called if nothing was undone
 */
function confirmation(undo, reversal, dialog, signal, refused) {
  const { verb = "Undo" } = undo;
  const { expected, done } = reversal;
  const progress = new Progress(expected.entries.size, "changes");
  const submit = async () => {
    let stop = "";
    try {
      while (!reversal.isFinished && !signal.aborted) {
        progress.show(done.entries.size);
        await reversal.step();
      }
    } catch (error) {
      if (!(error instanceof Problem)) throw error;
      if (error.status >= 500 && !signal.aborted) throw error; // the next submission repeats the step with its key
      if (done.entries.size === 0 && !signal.aborted) return refused(error);
      stop = error.document.code === "rollback-conflict" ? "A record was changed meanwhile." : messageOf(error);
    }
    if (!reversal.isFinished) stop ||= "You have closed the dialog.";
    dialog.close();
    return finish(undo, reversal, stop);
  };
  return form(progress.element, expected.kept.size > 0 && !expected.needsSignIn ? `${verb} the rest` : verb, submit);
}

/** @param {Reversal} reversal */
function commandLines({ plans, expected }) {
  const partial = expected.kept.size > 0 || undefined;
  const lines = plans.map(({ input }) => commandLine("rollback.create", describe("rollback.create", { ...input, partial }, {})));
  return h("div", { class: "requests" }, lines.map((text) => line("command", text)));
}

/**
 * Returns the preview of an undo with its confirmation, for a dialog.
 * @param {() => Undo} current returns the undo, which controls of the dialog can change
 * @param {HTMLDialogElement} dialog
 * @param {AbortSignal} signal
 */
export function undoPreview(current, dialog, signal) {
  const notice = h("div", { role: "alert" });
  const checking = h("p", { class: "note", role: "status", hidden: true });
  const split = h("input", { type: "checkbox", "data-transient": true, onchange: () => reload() });
  const parts = h("label", { class: "check", hidden: true }, split, "Allow to undo a part of a command");
  /** @param {number} checked */
  const progress = (checked) => {
    checking.hidden = checked < 500;
    fill(checking, `${count(checked, "change is", "changes are")} checked.`);
  };
  /** @param {Problem} error */
  const refused = (error) => {
    const isOutdated = /^(version|rollback)-conflict$/.test(error.document.code ?? "");
    const reason = isOutdated ? "A record has changed since the preview. This is a new preview." : messageOf(error);
    fill(notice, h("p", { class: "band error" }, "Nothing was undone. ", reason));
    return preview.reload();
  };
  /** @type {ReturnType<typeof region>} */
  const preview = region(signal, async (s) => {
    const undo = current();
    const selections = undo.selections.map((selection) => (split.checked ? { ...selection, split: true } : selection));
    const reversal = await Reversal.preview(selections, { signal: s, progress });
    if ([...reversal.expected.kept.values()].some(needsSplit)) parts.hidden = false;
    const others = await otherActors(undo, reversal, s);
    checking.hidden = true;
    if (!reversal.isPossible) return obstacles(reversal.expected, signal);
    // A region keeps elements that look equal, but the form of an older preview must not stay.
    return h("div", { class: "form", "data-request": reversal.request },
      effects(reversal.expected, others, signal), confirmation(undo, reversal, dialog, signal, refused), commandLines(reversal));
  });
  preview.loaded.then(() => /** @type {HTMLElement | null} */ (preview.querySelector("button.primary"))?.focus({ preventScroll: true }));
  const reload = () => {
    fill(notice);
    fill(preview);
    return preview.reload();
  };
  return { element: [notice, parts, checking, preview], reload };
}

/** @param {Undo} undo */
export function openPreview(undo) {
  const render = async (/** @type {HTMLDialogElement} */ dialog, /** @type {AbortSignal} */ signal) =>
    [undo.intro, undoPreview(() => undo, dialog, signal).element];
  openTask(undo.verb ?? "Undo", render, { keepsBand: true });
}
