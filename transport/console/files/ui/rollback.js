// The preview of a rollback, and the call that does exactly what the preview showed.
import { call, describe, Problem, randomID } from "../api.js";
import { selectionOf } from "../changes.js";
import { recordLink, Titles } from "../names.js";
import { lacksFields, needsSplit, rangesOf, Reversal, Totals } from "../reversal.js";
import { param } from "../url.js";
import { changed, openTask } from "./actions.js";
import { difference } from "./difference.js";
import { button, fill, h, note } from "./dom.js";
import { entrySentence } from "./entries.js";
import { field, form, messageOf } from "./form.js";
import { warning } from "./outcome.js";
import { commandLine, line } from "./requests.js";
import { empty, region } from "./states.js";
import { count, sentence } from "./text.js";

/**
 * Returns what a rollback changes in the target of its entry.
 * @param {Row} entry
 * @param {unknown} mode
 * @param {AbortSignal} signal
 */
async function changesOf({ entity, target_id: id, revision }, mode, signal) {
  const read = async (/** @type {string} */ at) => {
    const { state, deleted } = await call("temporal.reconstruct", { entity, id }, { at, signal });
    const members = Object.entries(entity === "object" ? { ...state?.data } : state ?? {}).filter(([name]) => entity === "object" || !/^(version|updated_at)$/.test(name));
    return { exists: !!state && !deleted, members: Object.fromEntries(members) };
  };
  const [now, then] = await Promise.all([read(""), read(String(revision - 1))]).catch((error) => (error.status === 403 || error.status === 404 ? [] : Promise.reject(error)));
  if (!now) return empty("You cannot read the content that would be restored.");

  const after = mode === "fields" && entity === "object" && then.exists && (await read(String(revision)));
  if (after && JSON.stringify(after) !== JSON.stringify(now)) {
    return [
      difference(after.members, then.members, ["After the change", "Before it"]),
      note("Only this change is reverted, and later ones stay. An added amount is subtracted from the current value."),
    ];
  }

  return [now.exists && !then.exists && h("p", { class: "band warning" }, "It did not exist before this change, so the rollback ends it."), difference(now.members, then.members, ["Now", "Afterward"])];
}

/** @param {Output<"rollback.create">} dry */
function totalsOf(dry) {
  const totals = new Totals();
  totals.add(dry);
  return totals;
}

/**
 * Returns why a dry run rolls back nothing.
 * @param {Output<"rollback.create">} dry
 */
async function obstacles(dry) {
  const { problemText } = await import("./undo-dialog.js");
  const totals = totalsOf(dry);
  const texts = (dry.reasons ?? [])
    .map((r) => (r.code === "rollback-conflict" ? problemText(r, totals) : sentence(r.detail)));
  return [...new Set(texts)].slice(0, maxReasons).map((text) => warning(text));
}

/**
 * Returns the dry run of a rollback or its refusal, and the input that the cluster has accepted.
 * @param {Input} input
 * @param {AbortSignal} signal
 * @returns {Promise<{input: Input, dry: Problem | Output<"rollback.create">}>}
 */
async function dryRun(input, signal) {
  const dry = await call("rollback.create", { ...input, dry_run: true }, { signal })
    .catch((error) => (error instanceof Problem && error.status < 500 ? error : Promise.reject(error)));
  return input.mode === "fields" && lacksFields(dry) ? dryRun({ ...input, mode: undefined }, signal) : { input, dry };
}

/** The reasons that a preview shows. */
const maxReasons = 20;

/**
 * Returns what a rollback does besides restoring the target of its entry.
 * @param {Row} entry
 * @param {Output<"rollback.create">} dry
 * @param {AbortSignal} signal
 */
async function sideEffects(entry, dry, signal) {
  const { rightsSection, warningsOf } = await import("./undo-dialog.js");
  const { ranges, rights = [], reasons = [] } = dry;
  const others = ranges.filter((r) => r.target_id !== entry.target_id);
  return [
    others.length > 0 && warning(`It also undoes the changes to ${count(others.length, "other record")}, and ends those that the request created: `,
      others.slice(0, 5).map((r) => [recordLink(r.target_id, r.entity), " "]), others.length > 5 && "…"),
    warningsOf(totalsOf(dry), signal),
    rightsSection(rights),
    reasons.slice(0, maxReasons).map((r) => note(sentence(r.detail))),
  ];
}

/**
 * Returns the undo of the request of an entry if a cascade does not cover it: that undoes only one call, and at most 500 records.
 * @param {Row} entry
 * @param {Problem | Output<"rollback.create">} cascade the result of its dry run
 * @param {unknown} mode
 * @param {AbortSignal} signal
 * @returns {Promise<import("./undo.js").Undo | undefined>}
 */
async function largerRequest(entry, cascade, mode, signal) {
  if (cascade instanceof Problem && cascade.document.code !== "limit-exceeded") return undefined;
  const full = await call("audit.get", { sequence: entry.sequence }, { signal })
    .catch((error) => (error.status === 403 || error.status === 404 ? undefined : Promise.reject(error)));
  if (!full) return undefined;
  const undo = { selections: [{ ...selectionOf(full), mode }], actor: full.actor_id };
  if (cascade instanceof Problem) return undo;
  const covered = new Set([cascade.would_rollback, cascade.would_skip, cascade.would_deny].flat());
  const { isCut, expected } = await Reversal.preview(undo.selections, { maxSteps: 1, signal });
  return isCut || [...expected.entries].some((id) => !covered.has(id)) ? undo : undefined;
}

/**
 * Returns the preview of a whole request. Its confirmation continues in steps.
 * @param {import("./undo.js").Undo} undo
 * @param {HTMLDialogElement} dialog
 * @param {AbortSignal} signal
 */
async function inSteps(undo, dialog, signal) {
  const { undoPreview } = await import("./undo-dialog.js");
  // A region keeps elements that look equal, but the form of an older preview must not stay.
  return h("div", { class: "form", "data-preview": randomID() }, undoPreview(() => undo, dialog, signal).element);
}

/** @param {Row} entry */
const openRollback = (entry) => openTask("Roll back", async (dialog, signal) => {
  const renew = () => {
    fill(notice);
    preview.reload();
  };
  const overwrite = h("input", { type: "checkbox", "data-transient": true, onchange: renew });
  const cascade = h("input", { type: "checkbox", "data-transient": true, onchange: renew });
  const later = h("label", { class: "check", hidden: true }, overwrite, "Also undo the later changes");
  const split = h("input", { type: "checkbox", "data-transient": true, onchange: renew });
  const parts = h("label", { class: "check", hidden: true }, split, "Leave the other records of the same command");
  /** @type {HTMLInputElement} */
  const reason = h("input", { autocomplete: "off", oninput: () => showCommand() });
  const notice = h("div", { role: "alert" });
  const command = h("div", { class: "requests" });
  /** @type {{input: Input, key: string, request: string} | undefined} The call that the preview shows. */
  let previewed;
  const inputToSend = () => ({ ...previewed?.input, reason: reason.value });
  const showCommand = () => fill(command, previewed && line("command", commandLine("rollback.create", describe("rollback.create", inputToSend(), {}))));

  /** @type {ReturnType<typeof region>} */
  const preview = region(signal, async (s) => {
    previewed = undefined;
    showCommand();
    // content_only is never omitted, since the command line has another default than the API.
    const { input, dry } = await dryRun({
      entry_id: entry.id, content_only: entry.entity === "object", cascade: cascade.checked || undefined,
      mode: overwrite.checked ? "overwrite" : "fields", split: (split.checked && !overwrite.checked) || undefined,
    }, s);
    confirm.hidden = true;
    const whole = cascade.checked && (await largerRequest(entry, dry, input.mode, s));
    if (whole) return inSteps(whole, dialog, signal);
    if (dry instanceof Problem) return warning(messageOf(dry));
    const { ranges, reasons = [], would_deny: denied = [] } = dry;
    if (denied.length > 0 && input.mode === "fields") later.hidden = false; // overwrite ignores contracts
    if (reasons.some((r) => r.code === "rollback-conflict")) later.hidden = false;

    const hasOthers = ranges.some((r) => r.target_id !== entry.target_id) || reasons.some(needsSplit);
    if (hasOthers && input.mode === "fields" && !cascade.checked) parts.hidden = false;
    if (ranges.length === 0 || denied.length > 0) {
      return reasons.length > 0 ? obstacles(dry) : empty("There is nothing to roll back.");
    }
    const content = await Promise.all([changesOf(entry, input.mode, s), sideEffects(entry, dry, signal)]);
    s.throwIfAborted();
    previewed = { input: { ...input, ranges: rangesOf(input, dry) }, key: randomID(), request: randomID() };
    showCommand();
    confirm.hidden = false;
    return content;
  });

  /** @type {HTMLElement} */
  const confirm = form(field("Reason", reason), "Roll back", async () => {
    if (!previewed) throw new Error("there is no preview to confirm");
    const { key, request } = previewed;
    try {
      await call("rollback.create", inputToSend(), { signal, idempotencyKey: key, headers: { "X-Request-Id": request } });
    } catch (error) {
      if (!(error instanceof Problem) || error.status >= 500) throw error; // a repetition keeps its key
      const conflict = /^(version|rollback)-conflict$/.test(error.document.code ?? "");
      const text = conflict ? "The record has changed since the preview, so nothing was rolled back. This is a new preview." : messageOf(error);
      fill(notice, h("p", { class: "band error" }, text));
      return preview.reload();
    }
    dialog.close();
    return changed("The change was rolled back.", request, "", { verb: "Redo" });
  });
  await preview.loaded;
  return [
    h("p", {}, entrySentence(entry, new Titles(), signal), "."), notice, preview,
    later, parts, h("label", { class: "check" }, cascade, "Also undo the rest of the same request"), confirm, command,
  ];
});

/**
 * @param {Row} entry an audit entry, or an item of a history with the ID of its entry
 * @param {string} [style]
 */
export const rollbackButton = (entry, style) => !param("at") && button("Roll back", () => openRollback(entry), { class: style, "aria-label": style && `Roll back entry ${entry.sequence}` });
