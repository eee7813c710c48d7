// A text field with suggestions, in the combobox pattern of WAI-ARIA.
import { Problem } from "../api.js";
import { nameOf, principals, titleOf } from "../names.js";
import { collect, pages } from "../pages.js";
import { findByAddress } from "../people.js";
import { fill, h } from "./dom.js";
import { Loader } from "./states.js";
import { shortID } from "./text.js";

/** @typedef {{label: string, hint?: string, value: string, partial?: boolean}} Option */

/** @type {Option} Among suggestions, it marks a search that has not reached the end of its list. It cannot be chosen. */
export const partial = { label: "There may be more. Type more, or paste an ID", value: "", partial: true };

/** The number of suggestions that fit without scrolling. */
const maxOptions = 12;

let pickers = 0;

/**
 * @param {object} config
 * @param {string} config.label
 * @param {string} config.placeholder
 * @param {(text: string, signal: AbortSignal) => Promise<Option[]>} config.suggest
 * @param {(value: string) => void} config.choose gets "" if the text is removed
 * @param {AbortSignal} config.signal
 * @param {boolean} [config.free] for forms: it keeps a text that was not chosen, and opens only on demand
 */
export function picker({ label, placeholder, suggest, choose, signal, free }) {
  const id = `picker-${++pickers}`;
  const list = h("ul", { id, role: "listbox", "aria-label": label, hidden: true, onmousedown: (event) => event.preventDefault() });
  const input = h("input", { role: "combobox", "aria-label": label, "aria-controls": id, "aria-expanded": "false", "aria-autocomplete": "list",
    placeholder, autocomplete: "off", spellcheck: "false" });
  const element = h("div", { class: "picker" }, input, list);
  const loader = new Loader(list, signal);
  /** @type {Option[]} */
  let options = [];
  let [active, chosen, timer] = [0, "", 0];
  /** @type {Promise<void> | undefined} The search for the newest text; undefined until it starts. */
  let search;
  /** Whether an option was chosen after the newest search began, whose answer must then not open the list again. */
  let isSettled = false;

  /** @param {boolean} shown */
  const expand = (shown) => {
    list.hidden = !shown;
    input.ariaExpanded = String(shown);
    if (!shown) input.removeAttribute("aria-activedescendant");
  };
  /** @param {number} index */
  const activate = (index) => {
    if (options.length === 0) return input.removeAttribute("aria-activedescendant");
    active = (index + options.length) % options.length;
    [...list.children].forEach((item, i) => (item.ariaSelected = String(i === active)));
    input.setAttribute("aria-activedescendant", `${id}-${active}`);
    list.children[active].scrollIntoView({ block: "nearest" });
  };
  /** @param {Option} option */
  const pick = (option) => {
    clearTimeout(timer);
    isSettled = true;
    if (!loader.busy) list.ariaBusy = null;
    input.value = chosen = option.label;
    expand(false);
    choose(option.value);
  };
  /** @param {Option[]} found @param {string} [otherwise] */
  const show = (found, otherwise = "Nothing matches") => {
    const more = found.length > maxOptions || found.some((option) => option.partial);
    options = found.filter((option) => !option.partial).slice(0, maxOptions);
    fill(list, options.map((option, i) => h("li", { id: `${id}-${i}`, role: "option", onclick: (event) => (event.preventDefault(), pick(option)) },
      h("bdi", {}, option.label), h("span", { class: "note" }, option.hint))),
    (more || options.length === 0) && h("li", { role: "option", "aria-disabled": "true", class: "note" }, more ? partial.label : otherwise));
    if (!search && !isSettled) list.ariaBusy = "true"; // the search for a newer text is about to start
    expand(document.activeElement === input && !isSettled);
    activate(0);
  };
  const start = () => {
    clearTimeout(timer);
    isSettled = false;
    const text = input.value === chosen ? "" : input.value.trim();
    return (search = loader.run((s) => suggest(text, s), show, (error) => show([], error instanceof Error ? error.message : "The search failed")));
  };

  input.addEventListener("focus", () => (input.select(), free || start()));
  input.addEventListener("click", () => list.hidden && !loader.busy && start());
  input.addEventListener("input", () => {
    clearTimeout(timer);
    search = undefined;
    list.ariaBusy = "true";
    timer = setTimeout(start, 150);
  });
  input.addEventListener("blur", () => {
    expand(false);
    if (input.value === "" && chosen) pick({ label: "", value: "" });
    else if (document.hasFocus() && !free) input.value = chosen;
  });
  input.addEventListener("keydown", async (event) => {
    if (event.key === "ArrowDown" || event.key === "ArrowUp") {
      event.preventDefault();
      if (list.hidden) start();
      else activate(active + (event.key === "ArrowDown" ? 1 : -1));
    } else if (event.key === "Enter" && !(free && list.hidden && input.value === chosen)) {
      event.preventDefault();
      if (input.value === "" && chosen) return pick({ label: "", value: "" });
      await (search ?? start());
      if (!list.hidden && options[active]) pick(options[active]);
    } else if (event.key === "Escape" && free) {
      if (!list.hidden) event.preventDefault(); // the dialog stays open
      expand(false);
    } else if (event.key === "Escape" && !element.closest("dialog")) {
      input.value = chosen;
      expand(false);
    }
  });
  /** @param {string} text the label of the current value */
  const setLabel = (text) => (input.value = chosen = text);
  return Object.assign(element, { setLabel, input });
}

/**
 * Returns the principals whose name, ID or known e-mail address contains a text.
 * @param {string} text
 * @param {AbortSignal} signal
 * @returns {Promise<Option[]>}
 */
export async function findPrincipals(text, signal) {
  const [named, addressed] = await Promise.all([
    collect(pages("principal.list", { q: text, limit: 20 }), { signal, want: maxOptions }),
    findByAddress(text, signal),
  ]);
  principals.learn(named.items);
  // Any user can choose an address as its name, so those that have the address come first.
  const found = await Promise.all([...addressed.addresses].slice(0, maxOptions + 1).map(async ([id, address]) => {
    const name = (await principals.lookup(id))?.name ?? shortID(id);
    return { label: principals.distinct(id, name), hint: address, value: id };
  }));
  for (const p of named.items.filter(({ id }) => !addressed.addresses.has(id))) {
    found.push({ label: principals.distinct(p.id, nameOf(p)), hint: `${p.kind} ${shortID(p.id)}`, value: p.id });
  }
  return named.more || addressed.more ? [...found, partial] : found;
}

/**
 * Returns the objects that contain some words, of which the last may be incomplete; without words, the newest ones.
 * @param {string} text
 * @param {AbortSignal} signal
 * @param {string} [org]
 * @param {{type?: string, headers?: Record<string, string>}} only
 * @returns {Promise<Option[]>}
 */
export async function findObjects(text, signal, org, { type, headers } = {}) {
  const search = /[\p{L}\p{N}]$/u.test(text) ? text + "*" : text;
  const load = pages("object.list", { type, search, order: text ? "" : "-created_at", limit: 8 }, { org, headers });
  const { items, more } = await collect(load, { signal, want: 8, maxPages: 3 })
    .catch((error) => (error instanceof Problem && error.status === 422 ? { items: [], more: false } : Promise.reject(error))); // no word yet
  const found = items.map((o) => ({ label: titleOf(o), hint: `${o.type} ${shortID(o.id)}`, value: o.id }));
  return more ? [...found, partial] : found;
}

/**
 * Returns a field that selects a principal.
 * @param {string} label
 * @param {string} id the selected one
 * @param {string} placeholder
 * @param {(id: string) => void} choose
 * @param {AbortSignal} signal
 */
export function principalField(label, id, placeholder, choose, signal) {
  /** @type {typeof findPrincipals} */
  const suggest = async (text, s) => {
    const found = await findPrincipals(text, s);
    const unknown = found.every((option) => option.partial) && /^[\w.:@-]+$/.test(text);
    return unknown ? [{ label: text, hint: "use as ID", value: text }, ...found] : found;
  };
  const control = picker({ label, placeholder, suggest, choose, signal });
  control.setLabel(shortID(id));
  if (id) principals.lookup(id).then((found) => found && control.setLabel(principals.distinct(id, found.name)));
  return h("label", { class: "field" }, h("span", {}, label), control);
}
