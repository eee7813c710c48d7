// The buttons and menus that open forms.
import { isObject } from "../api.js";
import { commandsFor, permitted, takes } from "../available.js";
import { forgetNames } from "../names.js";
import { screenOfID } from "../nouns.js";
import { load } from "../openapi.js";
import { me, reloadMe } from "../session.js";
import { traitsOf } from "../traits.js";
import { currentPath, go, href, param } from "../url.js";
import { showBand } from "./bands.js";
import { openDialog } from "./dialog.js";
import { button, fill, h, nodes, note } from "./dom.js";
import { titleOfCommand } from "./find.js";
import { menu, rowMenu } from "./menu.js";
import { region } from "./states.js";
import { prefixOf, sentence } from "./text.js";

/**
 * @typedef {object} Extras
 * @property {string} [title]
 * @property {() => Promise<import("./command.js").Preset>} [prepare] returns further members when the form opens
 * @property {Child} [intro] replaces the summary of the command
 * @property {(result: any) => Child} [show] returns what the dialog shows afterwards, in place of the secrets of the result
 * @property {(result: any) => string} [next] returns the address to open afterwards
 */

/** @typedef {import("./command.js").Preset & Extras} Preset */

/** Returns the organization of the screen, unless a link has selected one that was only offered. */
export const selectedOrg = () => (me.tenants.some((t) => t.id === param("org") && t.accepted === false) ? "" : param("org"));

/** @param {string} request */
export const auditLink = (request) => h("a", { href: href("audit", "", { request_id: request, view: "all", org: "" }) }, "See the audit entry");

/**
 * Returns the screen of the record in a result.
 * @param {unknown} result
 */
export function addressOf(result) {
  const id = isObject(result) && (result.id ?? result.org?.id);
  const screen = typeof id === "string" && screenOfID(prefixOf(id));
  return screen && screen.group ? href(screen.path, id) : "";
}

/** @typedef {{tone?: "ok" | "warning", verb?: string}} Report verb replaces Undo */

/**
 * Shows the band that reports a change. It gets an Undo if a dry run shows that the user may undo the change.
 * @param {Child} text
 * @param {string | string[]} request the ID in its audit entries; several if it took several requests, and none if nothing has changed
 * @param {Report} report
 */
export function showChange(text, request, { tone = "ok", verb } = {}) {
  const requests = [request].flat().filter(Boolean);
  const links = h("span", { class: "links" }, requests.length > 0 && auditLink(requests[0]));
  showBand("done", tone, text, links);
  if (requests.length === 0) return;
  links.ariaBusy = "true";
  import("./undo.js")
    .then(async ({ mayUndo, undoButton }) => (await mayUndo(requests)) && links.prepend(undoButton(requests, verb)))
    .catch(() => {}) // Home has an Undo too
    .finally(() => (links.ariaBusy = null));
}

/**
 * Shows the current state after a change, with a band that reports it.
 * @param {Child} text
 * @param {string | string[]} request see showChange
 * @param {string} [address]
 * @param {Report} [report]
 */
export async function changed(text, request, address = "", report = {}) {
  const top = scrollY;
  await reloadMe();
  forgetNames();
  go(address || location.href, { replace: !address });
  showChange(text, request, report);
  if (!address) /** @type {any} */ (document.querySelector(".screen"))?.loaded.then(() => scrollTo(0, top));
}

/**
 * Opens a dialog whose calls end when it closes, as it does when the user leaves the screen.
 * @param {string} title
 * @param {(dialog: HTMLDialogElement, signal: AbortSignal) => Promise<Child>} render
 * @param {{keepsBand?: boolean}} how keepsBand: the task is about the change that the band reports
 */
export function openTask(title, render, { keepsBand = false } = {}) {
  const [closed, dialog] = [new AbortController(), openDialog(title)];
  const content = region(closed.signal, () => render(dialog, closed.signal));
  dialog.classList.add("task");
  if (!keepsBand) showBand("done"); // its link leads to the previous command
  dialog.firstChild?.after(content);
  dialog.addEventListener("close", () => closed.abort());
  addEventListener("popstate", () => dialog.close(), { signal: closed.signal });
  content.loaded.then(() => /** @type {HTMLElement[]} */ ([...content.querySelectorAll("input, select, textarea, button.primary")]).find((e) => e.offsetParent && !e.closest("details:not([open])"))?.focus());
}

/**
 * Loads an operation and the modules of its dialog, which a first screen does not need.
 * @param {string} name
 */
const loadForm = (name) =>
  Promise.all([load(name), import("./command.js"), import("./cascades.js"), import("./reasons.js"), import("./secret.js"), import("./values.js"),
    import("./findings.js")]);

/**
 * @param {string} name
 * @param {Preset} preset
 */
export function openCommand(name, { title = titleOfCommand(name), intro, show, next, prepare, ...preset }) {
  openTask(title, async (dialog, signal) => {
    const [loaded, prepared] = await Promise.all([loadForm(name), prepare?.()]);
    const [o, { CommandForm }, { cascadeWarning }, { readersOf }, { shownOnce }, { resultView }, { findingsOf, warningsOf }] = loaded;
    const form = new CommandForm(o, { action: title, org: selectedOrg(), ...preset, ...prepared }, signal, ({ result, request }) => {
      const leaves = traitsOf(name).leaves && href(currentPath().split("/")[1]);
      const address = next?.(result) ?? (leaves || (o.path.length === 0 && addressOf(result)) || "");
      const warnings = warningsOf(result).map((text) => [" ", sentence(text)]);
      const published = result?.public?.read && ` The scope is public: ${readersOf(result.public)} can read its objects.`;
      const finish = () => changed([h("strong", {}, title), `: ${traitsOf(name).outcome ?? "done"}.`, warnings, published, result?.still_by?.length > 0 && " The principal is still a member through a team."], request, address,
        { tone: findingsOf(result).length > 0 ? "warning" : "ok" });
      const { secrets, rest } = resultView(o, result);
      const content = nodes(show?.(result) ?? (secrets.length > 0 ? [secrets, shownOnce()] : (result?.dry_run || result?.has_more || result?.skipped?.length > 0 || o.kind !== "c") && rest));
      if (content.length === 0) return [dialog.close(), finish()];
      const page = location.href;
      dialog.addEventListener("close", () => location.href === page && finish());
      const close = button("Done", () => dialog.close(), { class: "primary" });
      fill(body, content, h("div", { class: "row" }, close));
      return close.focus();
    });
    const deleted = name === "object.delete" ? String(preset.fixed?.id ?? "") : "";
    const [warning] = await Promise.all([deleted && cascadeWarning(deleted, preset.org ?? selectedOrg(), signal), form.loaded]);
    /** @type {HTMLElement} */
    const body = h("div", { class: "form" }, intro ?? h("p", { class: "secondary" }, o.summary), preset.name && !intro && h("p", {}, h("strong", {}, h("bdi", {}, preset.name))),
      warning, form.element, h("details", {}, h("summary", {}, "About this command"), o.description.split("\n\n").map((text) => note(text))));
    return body;
  });
}

/**
 * Returns a button that opens a form; nothing for a moment in the past, or without the permission.
 * @param {string} label
 * @param {string} name
 * @param {Preset} [preset]
 * @param {string} [style]
 */
export function command(label, name, preset = {}, style = "") {
  const prepare = () => loadForm(name).catch(() => {}); // the dialog reports a failure
  return !param("at") && permitted(name) && button(label, () => openCommand(name, { title: label, ...preset }),
    { class: style || undefined, onpointerenter: prepare, onfocus: prepare, "aria-label": style === "link" && preset.name && `${label}: ${preset.name}` });
}

/**
 * Returns a function like command, which returns nothing for a command that some rights lack.
 * @param {Rights} rights
 * @returns {typeof command}
 */
export const commandWith = (rights) => (label, name, preset, style) => rights.has(name) && command(label, name, preset, style);

/**
 * Returns the buttons of commands.
 * @param {Known[]} commands
 * @param {string} noun its commands are named by their verbs alone
 * @param {Row} values the members of their paths, as far as they are known
 * @param {Preset} [preset]
 */
export const commandButtons = (commands, noun, values, preset) => commands.map((o) =>
  command(titleOfCommand(o.name, noun), o.name, {
    title: titleOfCommand(o.name), ...preset, fixed: Object.fromEntries(o.path.filter((name) => values[name] !== undefined).map((name) => [name, values[name]])),
  }));

/**
 * Returns the commands that take the ID of a record.
 * @param {string} noun
 * @param {Row} record
 * @param {Rights} rights
 * @param {string} name
 * @param {RegExp} [omitted] those that the screen offers elsewhere
 */
export const recordCommands = (noun, record, rights, name, omitted = /^$/) =>
  commandsFor((o) => takes(o, record.id, noun === "principal") && !omitted.test(o.name), rights, record)
    .sort((a, b) => Number(b.noun === noun) - Number(a.noun === noun) || Number(b.verb === "update") - Number(a.verb === "update"))
    .map((o) => commandButtons([o], noun, { [o.path[0]]: record.id }, { name }));

/**
 * Returns the commands of a screen: some buttons, and a menu with the others.
 * @param {Child} main
 * @param {Child} [more]
 */
export const actions = (main, more) => h("span", { class: "actions" }, main, nodes(more).length > 0 && menu("More", () => more));

/**
 * Returns the last column of a list, with the commands of each row.
 * @template T
 * @param {(item: T) => string} name
 * @param {(item: T) => Child} items
 * @returns {Column<T>}
 */
export const menuColumn = (name, items) => ({
  title: "", width: 48, cell: (item) => nodes(items(item)).length > 0 && rowMenu(`Commands for ${name(item)}`, () => items(item)),
});
