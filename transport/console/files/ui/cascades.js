// The warning before the deletion of an object whose referrers are deleted with it.
import { call } from "../api.js";
import { mayRead } from "../names.js";
import { collect, pages } from "../pages.js";
import { h } from "./dom.js";

/**
 * Returns the types whose objects are deleted with an object of a type. Without a type, it returns all that can be.
 * An organization has at most 1,000 contracts, so it reads all of them.
 * @param {string | undefined} type
 * @param {string | undefined} org
 * @param {AbortSignal} signal
 */
async function cascadingTypes(type, org, signal) {
  const { items } = await collect(pages("contract.list", { limit: 200 }, { org }),
    { signal, keep: (contract) => contract.references?.some((r) => r.on_delete === "cascade" && (!type || r.type === type)) });
  return [...new Set(items.map((contract) => contract.type))];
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
  const isReadable = await mayRead({ object_id: id }, signal).catch(unlessRefused); // a refused read would be in the audit trail
  const object = isReadable ? await call("object.get", { id }, { signal }).catch(unlessRefused) : undefined;
  const types = await cascadingTypes(object?.type, object ? object.org_id : org, signal).catch(unlessRefused);
  return !!types?.length && h("p", { class: "band warning" }, "Objects of these types that refer to it are deleted too, also those of other users: ",
    h("bdi", {}, types.join(", ")), ". A rollback of the whole request restores them.");
}
