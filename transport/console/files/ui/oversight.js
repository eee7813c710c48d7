// The commands on an object that need no right to read it, as the owners of its organization have them.
import { call, randomID } from "../api.js";
import { href, param } from "../url.js";
import { changed, openTask } from "./actions.js";
import { button, h, note } from "./dom.js";
import { field, form, textField } from "./form.js";
import { instantOf, zoneName } from "./zone.js";

/**
 * @param {string} id
 * @param {string} [style]
 */
export const auditEntriesLink = (id, style) => h("a", { class: style, href: href("audit", "", { target_id: id, view: "all" }) }, "Audit");

/**
 * @param {string} id
 * @param {string} name
 */
const openRestore = (id, name) => openTask("Roll back", async (dialog, signal) => {
  const fields = [
    h("p", {}, h("strong", {}, h("bdi", {}, name)), " gets a new version with the content that it had at a time. Its owner, shares and files stay."),
    field(`Time (${zoneName()})`, h("input", { type: "datetime-local", step: 1, name: "at", required: true })),
    textField("Reason", "reason", { required: false, autocomplete: "off" }),
    note("If the object did not exist at that time, it is deleted."),
  ];
  return form(fields, "Roll back", async ({ at, reason }) => {
    const request = randomID();
    const input = { target: id, at: instantOf(at), content_only: true, reason };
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
