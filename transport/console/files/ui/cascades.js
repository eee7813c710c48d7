// The warning before the deletion of an object whose referrers are deleted with it.
import { call } from "../api.js";
import { h } from "./dom.js";

/** The pages of contracts that a warning reads. An organization has at most 1,000 contracts. */
const maxPages = 10;

/**
 * Returns the types whose objects are deleted with an object of a type. Without a type, it returns all that can be.
 * @param {string | undefined} type
 * @param {string | undefined} org
 * @param {AbortSignal} signal
 */
async function cascadingTypes(type, org, signal) {
  /** @type {Set<string>} */
  const found = new Set();
  for (let n = 0, cursor = /** @type {string | null} */ (""); cursor !== null && n < maxPages; n++) {
    const page = await call("contract.list", { limit: 200, cursor }, { org, signal });
    for (const contract of page.items) {
      if (contract.references?.some((r) => r.on_delete === "cascade" && (!type || r.type === type))) found.add(contract.type);
    }
    cursor = page.next_cursor;
  }
  return [...found];
}

/**
 * Returns the warning for an object; nothing if no contract cascades from its type. It uses the declarations, since the user may not
 * see all referrers.
 * @param {string} id
 * @param {string | undefined} org the organization to assume if the user cannot read the object
 * @param {AbortSignal} signal
 */
export async function cascadeWarning(id, org, signal) {
  /** @param {any} error */
  const unlessRefused = (error) => (error.status === 403 || error.status === 404 ? undefined : Promise.reject(error));
  const object = await call("object.get", { id }, { signal }).catch(unlessRefused);
  const types = await cascadingTypes(object?.type, object ? object.org_id : org, signal).catch(unlessRefused);
  return !!types?.length && h("p", { class: "band warning" }, "Objects of these types that refer to it are deleted too, also those of other users: ",
    h("bdi", {}, types.join(", ")), ". A rollback of the whole request restores them.");
}
