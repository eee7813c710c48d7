// The dialog that finds screens, commands, IDs, names and words.
import { known, permitted } from "../available.js";
import { scopes } from "../names.js";
import { destinations, screenOfID } from "../nouns.js";
import { addressIn } from "../people.js";
import { go, href, param } from "../url.js";
import { openDialog } from "./dialog.js";
import { findObjects, findPrincipals, partial, picker } from "./picker.js";
import { capital, words } from "./text.js";

/**
 * Returns the name of an operation in words, such as "Create webhook" or "Scope: add member".
 * @param {string} name
 * @param {string} [own] a noun that is omitted
 */
export function titleOfCommand(name, own) {
  const [noun, verb] = name.split(".").map((part) => words(part.replace(/^update$/, "edit").replace(/^admin_|_of$/, "")).replace(/^.[a-z]/, (start) => start.toLowerCase()));
  return capital(name.startsWith(own + ".") ? verb : verb.includes(" ") ? `${noun}: ${verb}` : `${verb} ${noun}`);
}

/**
 * Returns the screen that an ID or the sequence of an entry names.
 * @param {string} text
 * @returns {import("./picker.js").Option | undefined}
 */
function byID(text) {
  const sequence = /^#?(\d{1,15})$/.exec(text.replace(/[\s,]/g, ""))?.[1];
  if (sequence) return { label: `Entry ${sequence}`, hint: "audit", value: href("audit", sequence) };
  const [id, prefix] = /\b([a-z]+)_[0-9a-f]{32}\b/.exec(text.toLowerCase()) ?? [];
  if (!id) return undefined;
  const screen = screenOfID(prefix)?.path;
  return { label: id, hint: screen ?? "audit", value: screen ? href(screen, id) : href("audit", "", { target_id: id, view: "all" }) };
}

/**
 * Returns the first options of one kind, and marks that there are more.
 * @param {number} n
 * @param {import("./picker.js").Option[]} options
 */
const first = (n, options) => (options.length > n ? [...options.slice(0, n), partial] : options);

/**
 * Loads an operation before its form opens. The screen of the form reports a failure.
 * @param {string} name
 */
const prepareForm = (name) => import("../openapi.js").then(({ load }) => load(name)).catch(() => {});

export function openFind() {
  const closed = new AbortController();
  /** @type {Parameters<typeof picker>[0]["suggest"]} */
  const suggest = async (text, signal) => {
    const typed = text.toLowerCase().replace(/^new /, "create ").split(/[\s._:]+/);
    /** @param {{label: string, hint?: string}} option */
    const matches = ({ label, hint }) => typed.every((word) => `${label} ${hint?.includes(".") ? hint : ""}`.toLowerCase().includes(word));
    const screens = [...destinations.filter((d) => d.usable()), { title: "Notifications", path: "notifications" }, { title: "Your account", path: "account" }]
      .map(({ title, path }) => ({ label: title, hint: "screen", value: href(path) })).filter(matches);
    const direct = byID(text);
    if (!text || (direct && text.includes("_"))) return direct ? [direct] : screens;
    const commands = [...known.values()].filter((o) => o.kind === "c" && !param("at") && permitted(o.name))
      .map((o) => ({ label: titleOfCommand(o.name), hint: o.name, value: href("run", o.name) })).filter(matches).sort((a, b) => a.hint.length - b.hint.length);
    if (commands[0] && typed.length > 1) prepareForm(commands[0].hint);
    const none = () => /** @type {never[]} */ ([]); // a key may be restricted to some operations
    const [people, named, objects] = await Promise.all([
      findPrincipals(text, signal).catch(none), scopes.searchable(), findObjects(text, signal, param("org")).catch(none),
    ]);
    const places = named.items.map(([id, label]) => ({ label, hint: id.startsWith("org_") ? "organization" : "scope", value: id })).filter(matches);
    // Any user can choose an address as a name or a title, so such a match does not come first.
    const starts = (/** @type {{label: string, hint?: string}} */ option) =>
      Number(text.includes("@") ? !!option.hint?.toLowerCase().includes(addressIn(text)) : option.label.toLowerCase().startsWith(text.toLowerCase()));
    return [
      ...screens.slice(0, 3),
      ...commands.slice(0, typed.length > 1 ? 6 : 0),
      ...first(5, objects).map((o) => ({ ...o, value: href("objects", o.value) })),
      ...first(4, people).map((p) => ({ ...p, value: href("principals", p.value) })),
      ...first(4, places).map((s) => ({ ...s, value: href(s.hint === "organization" ? "organizations" : "scopes", s.value) })),
      ...(named.more ? [partial] : []),
      ...(direct ? [direct] : []),
      ...commands.slice(typed.length > 1 ? 6 : 0),
    ].sort((a, b) => starts(b) - starts(a));
  };
  const choose = (/** @type {string} */ address) => {
    dialog.close();
    if (address) go(address, { byUser: true });
  };
  const dialog = openDialog("Find", picker({ label: "Name, word, ID or command", placeholder: "A name, a word, an ID or a command", suggest, choose, signal: closed.signal }));
  dialog.classList.add("find");
  dialog.dataset.transient = "";
  dialog.addEventListener("close", () => closed.abort());
}
