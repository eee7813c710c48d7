// The addresses of screens. The URL contains the whole view: screen, filters, selection, moment and organization.
import { askToDiscard, hasChanges, screenHasChanges } from "./ui/unsaved.js";

/** The path of the console, with the prefix of a proxy. */
export const base = new URL("../..", import.meta.url).pathname.slice(0, -1);

/** The prefix of the API and the documentation. */
export const root = base.slice(0, -"/console".length);

/** @typedef {Record<string, string | number | null | undefined>} Query */

/** @param {string} name */
export const param = (name) => new URLSearchParams(location.search).get(name) ?? "";

/** Returns the path of the current screen below the console. */
export const currentPath = () => location.pathname.slice(base.length).replace(/\/+$/, "") || "/";

/** Returns the ID of the invitation whose screen is open; empty on other screens. */
export const invitationID = () => /^\/invitations\/(inv_[0-9a-f]{32})$/.exec(currentPath())?.[1] ?? "";

/** Where the token of a link waits during a sign-in, which may leave the page for an identity provider. */
const linkToken = "weir.link-token";

const tokenInURL = () => new URLSearchParams(location.hash.slice(1)).get("token");

/** Keeps the token in the fragment of the URL for takeLinkToken. It must not enter the parameter next, which servers see. */
export const keepLinkToken = () => sessionStorage.setItem(linkToken, tokenInURL() ?? "");

/** Returns the token of the link that has opened this tab, and removes it from the URL and the storage. */
export function takeLinkToken() {
  const token = tokenInURL() ?? sessionStorage.getItem(linkToken) ?? "";
  sessionStorage.removeItem(linkToken);
  history.replaceState(null, "", location.pathname + location.search);
  return token;
}

/**
 * @param {URLSearchParams} params
 * @param {Query} changes empty values remove a parameter
 */
function search(params, changes) {
  for (const [name, value] of Object.entries(changes)) {
    if (value) params.set(name, String(value));
    else params.delete(name);
  }
  const text = params.toString().replaceAll("%3A", ":");
  return text && "?" + text;
}

/**
 * Returns the address of a screen, with the current moment and organization.
 * @param {string} screen such as "objects"
 * @param {string | number} [id]
 * @param {Query} [query]
 */
export function href(screen, id = "", query = {}) {
  const path = id === "" ? screen : `${screen}/${encodeURIComponent(id)}`;
  return `${base}/${path}${search(new URLSearchParams(), { at: param("at"), org: param("org"), ...query })}`;
}

/**
 * Returns the address of the current screen with other parameters.
 * @param {Query} changes
 */
export const here = (changes) => location.pathname + search(new URLSearchParams(location.search), changes);

/**
 * Opens a screen. If the current one has unsaved input, it asks first.
 * @param {string} address
 * @param {{replace?: boolean, byUser?: boolean}} how byUser: no success has caused it, so dialogs and running submissions count too
 */
export function go(address, { replace = false, byUser = false } = {}) {
  if (byUser ? hasChanges() : screenHasChanges()) {
    // Controls that show the URL, such as the organization switcher, must return to it.
    askToDiscard().then((confirmed) => (confirmed ? go(address, { replace }) : dispatchEvent(new Event("weir-query"))));
    return;
  }
  if (replace) history.replaceState(null, "", address);
  else history.pushState(null, "", address);
  dispatchEvent(new PopStateEvent("popstate"));
}

/**
 * Changes parameters that the current screen has applied itself.
 * @param {Query} changes
 */
export function update(changes) {
  history.replaceState(null, "", here(changes));
  dispatchEvent(new Event("weir-query"));
}
