// The dialog that finds screens, IDs and names.
import { call } from "../api.js";
import { scopes, titleOf } from "../names.js";
import { go, href, param } from "../url.js";
import { openDialog } from "./dialog.js";
import { note } from "./dom.js";
import { findPrincipals, picker } from "./picker.js";
import { shortID } from "./text.js";

/** The screens of the navigation, with their paths. */
export const destinations = Object.entries({
  Home: "", Objects: "objects", Scopes: "scopes", Principals: "principals", Access: "access", Audit: "audit", Rules: "rules", Connectors: "connectors", Cluster: "cluster",
});

/** @type {Record<string, string>} */
const screenOfPrefix = { obj: "objects", scp: "scopes", org: "scopes", rul: "rules", con: "connectors", usr: "principals", svc: "principals" };

/** The number of objects whose titles are searched. */
const newest = 100;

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
  const screen = screenOfPrefix[prefix];
  return { label: id, hint: screen ?? "audit", value: screen ? href(screen, id) : href("audit", "", { target_id: id }) };
}

export function openFind() {
  const closed = new AbortController();
  /** @type {Promise<import("./picker.js").Option[]> | undefined} */
  let objects;
  /** @type {Parameters<typeof picker>[0]["suggest"]} */
  const suggest = async (text, signal) => {
    const matches = (/** @type {{label: string}} */ option) => option.label.toLowerCase().includes(text.toLowerCase());
    const screens = destinations.map(([label, path]) => ({ label, hint: "screen", value: href(path) })).filter(matches);
    const direct = byID(text);
    if (!text || (direct && text.includes("_"))) return direct ? [direct] : screens;
    objects ??= call("object.list", { order: "-created_at", limit: newest }, { signal: closed.signal, org: param("org") })
      .then((page) => page.items.map((o) => ({ label: titleOf(o), hint: `${o.type} ${shortID(o.id)}`, value: href("objects", o.id) })));
    const [people, named, titled] = await Promise.all([findPrincipals(text, signal), scopes.listed(), objects]);
    const starts = (/** @type {{label: string}} */ option) => Number(option.label.toLowerCase().startsWith(text.toLowerCase()));
    return [
      ...screens,
      ...titled.filter(matches).slice(0, 8),
      ...people.slice(0, 8).map((p) => ({ ...p, value: href("principals", p.value) })),
      ...[...named].map(([id, label]) => ({ label, hint: "scope", value: href("scopes", id) })).filter(matches).slice(0, 8),
      ...(direct ? [direct] : []),
    ].sort((a, b) => starts(b) - starts(a));
  };
  const choose = (/** @type {string} */ address) => {
    dialog.close();
    if (address) go(address);
  };
  const dialog = openDialog("Find", picker({ label: "ID, name or screen", placeholder: "An ID, a name or a screen", suggest, choose, signal: closed.signal }),
    note(`Titles are found among your ${newest} newest objects; an ID finds any object.`));
  dialog.classList.add("find");
  dialog.addEventListener("close", () => closed.abort());
}
