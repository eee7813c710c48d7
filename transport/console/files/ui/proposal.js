// One item of environment.diff: its fields, conflicts and files, and the controls that select it.
import { principals, scopes, titleOf } from "../names.js";
import { href } from "../url.js";
import { difference, sideOf } from "./difference.js";
import { fill, h, note } from "./dom.js";
import { excerpt, visibleText } from "./excerpt.js";
import { readersOf } from "./reasons.js";
import { reasonsOf } from "./proposal-groups.js";
import { table } from "./table.js";
import { bytes, hiddenPaths, number, shortID, status } from "./text.js";

/** @typedef {Item<"environment.diff">} Change */

/** @type {Record<string, import("./text.js").Tone>} */
const tones = { created: "ok", changed: "idle", deleted: "error" };

/**
 * Returns the names of the principals and agents that have changed an object in a branch.
 * @param {{principal_id: string, actor_id?: string, actor_name?: string}[]} authors
 */
export const authorNames = (authors) =>
  authors.map((a, i) => [i > 0 && ", ", a.actor_id && [principals.text(a.actor_id, a.actor_name), " for "], principals.text(a.principal_id)]);

/**
 * Returns the table of the members that both sides have changed.
 * @param {Row[]} conflicts
 */
function conflictTable(conflicts) {
  const rows = conflicts.map((c) => ({ path: c.path, base: JSON.stringify(c.base), draft: JSON.stringify(c.draft), original: JSON.stringify(c.original) }));
  const combined = new Map(conflicts.map((c) => [c.path, JSON.stringify(c.both)]));
  const both = {
    title: "Both", cell: (/** @type {Row} */ c) => excerpt("span", combined.get(c.path), c.original), wrap: true,
  };
  return table(rows, { label: "Conflicts", columns: [
    { title: "Conflict in", cell: (c) => h("code", {}, visibleText(c.path)), wrap: true },
    { title: "Base", cell: (c) => excerpt("span", c.base, c.draft), wrap: true },
    { title: "Draft", cell: (c) => excerpt("span", c.draft, c.base), wrap: true },
    { title: "Original", cell: (c) => excerpt("span", c.original, c.base), wrap: true },
    ...conflicts.some((c) => c.combines) ? [both] : [],
  ] });
}

/**
 * Returns the conflicts of a change, and the labels of the choices.
 * @param {Change} change
 * @returns {{view: Child, labels: Record<string, string>}}
 */
function conflictsOf({ change, conflicts }) {
  const [first] = /** @type {Row[]} */ (conflicts);
  if (change === "deleted") {
    return {
      view: [h("p", {}, "The original has changed since its deletion was proposed. If its data are equal, its files or hidden fields have changed."),
        difference(first.base, first.original, ["Base", "Original"])],
      labels: { draft: "Delete it anyway", original: "Keep the original" },
    };
  }
  if (first.path === "" && first.original === undefined) {
    return {
      view: [h("p", {}, "The original was deleted after this draft began."), conflicts.length > 1 && conflictTable(conflicts.slice(1))],
      labels: { draft: "Restore it with the draft's changes", original: "Leave it deleted" },
    };
  }
  /** @type {Record<string, string>} */
  const labels = { draft: "Use the draft's values", original: "Keep the original's values" };
  if (/** @type {Row[]} */ (conflicts).every((c) => c.combines)) labels.both = "Keep the changes of both";
  return { view: conflictTable(conflicts), labels };
}

/** @param {Change} change */
const conditionsOf = ({ conditions = [] }) => /** @type {Row[]} */ (conditions).map((c) =>
  h("p", { class: c.holds ? "note" : "band warning" },
    c.holds ? "Only if " : "You can only reject this change, because this is no longer true: ",
    c.if ? h("code", {}, visibleText(c.if)) : "the original is unchanged"));

/** @param {Change} change */
function fieldsOf(change) {
  const [before, after] = [sideOf(change, "old"), sideOf(change, "new")];
  if (Object.keys({ ...before, ...after }).length === 0) return !change.hidden && note("It has no fields.");
  /** @type {Record<string, [string, string]>} */
  const titles = { created: ["Before", "New"], changed: ["Base", "Draft"], deleted: ["Now", "After"] };
  return difference(before, after, titles[change.change]);
}

/** @param {Change} change */
function filesOf({ id, files = [], more_files: more }) {
  return [files.length > 0 && table(/** @type {Row[]} */ (files), { label: "Files", columns: [
    { title: "File", cell: (f) => h("a", { href: href("objects", id, { tab: "files" }), target: "_blank" }, visibleText(f.data?.key ?? f.id)), wrap: true },
    { title: "Media type", cell: (f) => f.data?.content_type, wrap: true },
    { title: "Size", cell: (f) => typeof f.data?.size === "number" && bytes(f.data.size) },
  ] }), more && note("It may have further files. The screen of the object lists all.")];
}

/** @param {Change} change */
function destinationOf({ scope_id: scope, level = "read", public: access }) {
  return scope && [
    h("p", {}, "The merge shares it into ", scopes.link(scope), ` at the level ${level}.`),
    access && h("p", { class: "band warning" }, `That scope is public: ${readersOf(access)} can read its objects.`),
  ];
}

/** @param {Change} change */
function referrersOf({ cascades, referrers }) {
  const ids = /** @type {string[]} */ (referrers?.ids ?? []);
  const more = (referrers?.count ?? 0) - ids.length;
  const links = ids.map((id, i) =>
    [i > 0 ? ", " : " ", h("a", { href: href("objects", id), target: "_blank" }, h("code", {}, shortID(id)))]);
  return [
    cascades && h("p", { class: "band warning" }, "This also deletes the objects that refer to it.", links,
      more > 0 && ` and ${number(more)} more`),
    referrers?.maybe_hidden && note("If objects that you cannot read refer to it, they are deleted too."),
  ];
}

/** A change in the state in which it is shown. A newer state gets a new Proposal, and so is never selected. */
export class Proposal {
  /** The choice for the conflicts: draft, original, both, or empty. */
  resolve = "";
  #warning = h("p", { class: "band warning", hidden: true });

  /**
   * @param {Change} change
   * @param {string | undefined} title of the original, if the change does not have it
   * @param {boolean} selectable
   */
  constructor(change, title, selectable) {
    this.change = change;
    const base = change.conflicts.find((c) => c.path === "")?.base; // of a deleted original, which no list has
    const name = title ?? titleOf(/** @type {any} */ ({ id: change.id, type: change.type, data: base ?? { ...change.removed, ...change.added } }));
    this.checkbox = h("input", { type: "checkbox", "aria-label": `Select ${name}` });
    this.element = h("article", { class: "proposal", "data-id": change.id },
      h("header", {}, selectable && this.checkbox,
        h("h2", {}, h("a", { href: href("objects", change.id), target: "_blank" }, h("bdi", {}, name))),
        status(change.change, tones[change.change]), change.conflicts.length > 0 && status("conflict", "warning"), h("bdi", { class: "secondary" }, change.type),
        change.authors.length > 0 && h("span", { class: "note authors" }, "by ", authorNames(change.authors))),
      this.#warning,
      change.hidden && h("p", { class: "band warning" }, "A part of this change is hidden from you, so you can only reject it."),
      reasonsOf(change), destinationOf(change), referrersOf(change),
      conditionsOf(change),
      hiddenPaths(change.redacted), fieldsOf(change), filesOf(change), change.conflicts.length > 0 && this.#conflicts(selectable && !change.hidden));
  }

  /** Whether a condition of the change is no longer true. */
  get fails() {
    return !!this.change.conditions?.some((c) => !c.holds);
  }

  /** Whether a merge can take the change as it is selected. */
  get mergeable() {
    if (this.fails) return false;
    return !this.change.hidden && (this.change.conflicts.length === 0 || this.resolve !== "");
  }

  /** @param {string} text */
  warn(text) {
    fill(this.#warning, text);
    this.#warning.hidden = false;
  }

  /** @param {boolean} decides */
  #conflicts(decides) {
    const { view, labels } = conflictsOf(this.change);
    const choose = (/** @type {string} */ side) => {
      this.resolve = side;
      this.checkbox.checked = true;
    };
    return h("div", { class: "conflicts" }, view, decides && h("div", { class: "row", role: "radiogroup", "aria-label": "Resolve the conflicts" },
      Object.entries(labels).map(([side, label]) =>
        h("label", { class: "check" }, h("input", { type: "radio", name: this.change.id, onchange: () => choose(side) }), label))));
  }
}
