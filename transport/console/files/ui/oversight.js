// The commands on an object that need no right to read it, as the owners of its organization have them.
import { call, randomID } from "../api.js";
import { actionsOn } from "../available.js";
import { me } from "../session.js";
import { href, param } from "../url.js";
import { changed, openTask } from "./actions.js";
import { button, h, note } from "./dom.js";
import { field, form, textField } from "./form.js";
import { exact } from "./text.js";
import { instantOf, localTime, zoneName } from "./zone.js";

/** @typedef {Item<"org.objects">} Listed What the owners of an organization see of an object. */

/**
 * @param {string} id
 * @param {string} [style]
 */
export const auditEntriesLink = (id, style) => h("a", { class: style, href: href("audit", "", { target_id: id, view: "all" }) }, "Audit");

/**
 * Returns an object as the list of its organization has it, if the user owns that organization.
 * @param {string} id
 * @param {AbortSignal} signal
 * @returns {Promise<(Listed & {org_id: string}) | undefined>}
 */
export async function findInOwnOrgs(id, signal) {
  const owned = me.tenants.filter((tenant) => tenant.role === "owner").map((tenant) => tenant.id);
  for (const [org, rights] of await actionsOn(owned, signal, { operations: ["org.objects"] })) {
    if (!rights.has("org.objects")) continue;
    const { items } = await call("org.objects", { id: org, object_id: id }, { signal }); // one page: it has at most this object
    if (items.length > 0) return { ...items[0], org_id: org };
  }
  return undefined;
}

/**
 * Returns the instant before the newest version of an object; empty if it has only one, or was deleted since.
 * @param {Listed} object
 */
function beforeLastChange({ created_at: created, updated_at: updated, lifecycle }) {
  if (updated === created || lifecycle !== "active") return "";
  const before = Date.parse(updated) - 1;
  return before > Date.parse(created) ? new Date(before).toISOString() : created;
}

/** @param {Listed} object */
function timesNote({ created_at: created, updated_at: updated, lifecycle }) {
  const isChanged = updated !== created;
  const times = `It was created on ${exact(created)}, and ${isChanged ? `last changed on ${exact(updated)}` : "has only one version"}.`;
  if (lifecycle !== "active") return note(times, " It is deleted now; Restore brings back its last content.");
  return note(times, isChanged && " The proposed time undoes only that change.");
}

/**
 * @param {string} id
 * @param {string} name
 */
const openRestore = (id, name) => openTask("Roll back", async (dialog, signal) => {
  const object = await findInOwnOrgs(id, signal);
  const proposed = object ? beforeLastChange(object) : "";
  const fields = [
    h("p", {}, h("strong", {}, h("bdi", {}, name)), " gets a new version with the content that it had at a time. Its owner, shares and files stay."),
    field(`Time (${zoneName()})`, h("input", { type: "datetime-local", step: 1, name: "at", required: true, value: localTime(proposed) })),
    object && timesNote(object),
    textField("Reason", "reason", { required: false, autocomplete: "off" }),
    note("If the object did not exist at that time, it is deleted."),
  ];
  return form(fields, "Roll back", async ({ at, reason }) => {
    const request = randomID();
    const input = { target: id, at: instantOf(at, proposed), content_only: true, reason };
    const { ranges } = await call("rollback.create", input, { signal, headers: { "X-Request-Id": request } });
    if (ranges.length === 0) throw new Error("the object has not changed since that time; choose an earlier one");
    dialog.close();
    await changed("The object was rolled back.", request);
  });
});

/**
 * Returns the button that rolls an object back to a time.
 * @param {string} id
 * @param {string} name
 */
export const restoreButton = (id, name) => !param("at") && button("Roll back", () => openRestore(id, name));
