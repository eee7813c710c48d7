// The preview of a rollback, and the call that does exactly what the preview showed.
import { call, describe, Problem, randomID } from "../api.js";
import { principals, recordLink, Titles } from "../names.js";
import { param } from "../url.js";
import { changed, openTask } from "./actions.js";
import { difference } from "./difference.js";
import { button, fill, h, note, section } from "./dom.js";
import { entrySentence } from "./entries.js";
import { form, messageOf, textField } from "./form.js";
import { commandLine, line } from "./requests.js";
import { empty, region } from "./states.js";
import { table } from "./table.js";
import { count, sentence } from "./text.js";

/**
 * Returns what a rollback changes in the target of its entry.
 * @param {Row} entry
 * @param {AbortSignal} signal
 */
async function changesOf({ entity, target_id: id, revision }, signal) {
  const read = async (/** @type {string} */ at) => {
    const { state, deleted } = await call("temporal.reconstruct", { entity, id }, { at, signal });
    const members = Object.entries(entity === "object" ? { ...state?.data } : state ?? {}).filter(([name]) => entity === "object" || !/^(version|updated_at)$/.test(name));
    return { exists: !!state && !deleted, members: Object.fromEntries(members) };
  };
  const [now, then] = await Promise.all([read(""), read(String(revision - 1))]).catch((error) => (error.status === 403 || error.status === 404 ? [] : Promise.reject(error)));
  if (!now) return empty("You cannot read the content that would be restored.");
  return [now.exists && !then.exists && h("p", { class: "band warning" }, "It did not exist before this change, so the rollback ends it."), difference(now.members, then.members, ["Now", "After the rollback"])];
}

/** @param {NonNullable<Output<"rollback.create">["rights"]>} rights */
const rightsTable = (rights) => table(rights, { label: "Rights", columns: [
  { title: "Holder", cell: (r) => r.holder_id && (/^(scp|org)_/.test(r.holder_id) ? recordLink(r.holder_id, "") : principals.text(r.holder_id)), wrap: true },
  { title: "On", cell: (r) => [r.entity.replaceAll("_", " "), " ", r.resource_id && recordLink(r.resource_id, "")], wrap: true },
  { title: "Now", cell: (r) => h("del", {}, r.before), wrap: true },
  { title: "After the rollback", cell: (r) => h("ins", {}, r.after), wrap: true },
] });

/** @param {Row} entry */
const openRollback = (entry) => openTask("Roll back", async (dialog, signal) => {
  const [overwrite, cascade] = [0, 1].map(() => h("input", { type: "checkbox", onchange: () => [fill(notice), preview.reload()] }));
  const [notice, shown] = [h("div", { role: "alert" }), h("div", { class: "requests" })];
  const later = h("label", { class: "check", hidden: true }, overwrite, "Also undo the later changes");
  /** @type {{input: Input, idempotencyKey: string} | undefined} The call that the preview shows. */
  let previewed;
  const preview = region(signal, async (s) => {
    previewed = undefined;
    fill(shown);
    const input = { entry_id: entry.id, content_only: entry.entity === "object" || undefined, cascade: cascade.checked || undefined, mode: overwrite.checked ? "overwrite" : "" };
    const dry = await call("rollback.create", { ...input, dry_run: true }, { signal: s }).catch((error) => (error instanceof Problem && error.status < 500 ? error : Promise.reject(error)));
    confirm.hidden = true;
    if (dry instanceof Problem) return h("p", { class: "band warning" }, messageOf(dry));
    const { ranges = [], rights = [], reasons = [], warnings = [], would_deny: denied = [] } = dry;
    if (reasons.some((r) => r.code === "rollback-conflict")) later.hidden = false;
    if (dry.has_more) return h("p", { class: "band warning" }, "These are too many changes for one preview. Use weir rollback create, which continues in steps.");
    const content = ranges.length > 0 && denied.length === 0 && (await changesOf(entry, s));
    s.throwIfAborted();
    if (!content) return reasons.length > 0 ? reasons.slice(0, 20).map((r) => h("p", { class: "band warning" }, sentence(r.detail))) : empty("There is nothing to roll back.");
    previewed = { input: { ...input, ranges }, idempotencyKey: randomID() };
    fill(shown, line("command", commandLine("rollback.create", describe("rollback.create", previewed.input, {}))));
    confirm.hidden = false;
    return [content, ranges.length > 1 && h("p", { class: "band warning" }, `It also undoes the changes to ${count(ranges.length - 1, "other record")}, and ends those that the request created: `,
      ranges.filter((r) => r.target_id !== entry.target_id).slice(0, 5).map((r) => [recordLink(r.target_id, r.entity), " "]), ranges.length > 6 && "…"),
      warnings.map((text) => h("p", { class: "band warning" }, sentence(text))), rights.length > 0 && section("Rights that change", rightsTable(rights)), reasons.slice(0, 20).map((r) => note(sentence(r.detail)))];
  });
  /** @type {HTMLElement} */
  const confirm = form(textField("Reason", "reason", { required: false, autocomplete: "off" }), "Roll back", async ({ reason }) => {
    if (!previewed) throw new Error("there is no preview to confirm");
    const [{ input, idempotencyKey }, request] = [previewed, randomID()];
    try {
      await call("rollback.create", { ...input, reason }, { signal, idempotencyKey, headers: { "X-Request-Id": request } });
    } catch (error) {
      if (!(error instanceof Problem) || error.status >= 500) throw error; // a repetition keeps its key
      const conflict = /^(version|rollback)-conflict$/.test(error.document.code ?? "");
      fill(notice, h("p", { class: "band error" }, conflict ? "The record has changed since the preview, so nothing was rolled back. This is a new preview." : messageOf(error)));
      return preview.reload();
    }
    dialog.close();
    return changed("The change was rolled back.", request);
  });
  await preview.loaded;
  return [h("p", {}, entrySentence(entry, new Titles(), signal), "."), notice, preview, later, h("label", { class: "check" }, cascade, "Also undo the rest of the same request"), confirm, shown];
});

/**
 * @param {Row} entry an audit entry, or an item of a history with the ID of its entry
 * @param {string} [style]
 */
export const rollbackButton = (entry, style) => !param("at") && button("Roll back", () => openRollback(entry), { class: style, "aria-label": style && `Roll back entry ${entry.sequence}` });
