// Public access to a scope: its words, and the dialogs that change it.
import { call, randomID } from "../api.js";
import { holds } from "../session.js";
import { param } from "../url.js";
import { changed, openTask } from "./actions.js";
import { button, h, note } from "./dom.js";
import { field, form, select } from "./form.js";
import { readersOf } from "./reasons.js";

/**
 * Returns the public access of a scope in words.
 * @param {Scope["public"]} access
 */
export const publicText = (access) => access && `${readersOf(access)} can read its objects${access.share ? "; all users can share into it" : ""}`;

/**
 * Returns a button that opens a form, and sets the public access that the form gives.
 * @param {string} title
 * @param {Scope} scope
 * @param {() => Child} fields
 * @param {(values: Record<string, string>) => Row | null} accessOf
 */
const dialogButton = (title, scope, fields, accessOf) => button(title, () => openTask(title, async (dialog, signal) => form(
  [h("p", {}, h("strong", {}, h("bdi", {}, scope.name))), fields()], title, async (values) => {
    const request = randomID();
    await call("scope.update", { id: scope.id, public: accessOf(values) }, { signal, layout: {}, headers: { "X-Request-Id": request } }); // the layout keeps null
    dialog.close();
    await changed([h("strong", {}, title), ": done."], request);
  })));

/**
 * Returns the commands for the public access of a scope that the principal may update.
 * @param {Scope} scope
 */
export function publicCommands(scope) {
  if (param("at") || !scope.id.startsWith("scp_")) return [];
  const audiences = () => [
    field("Readers", select({ users: "All users", anyone: "Anyone, without a credential" }, scope.public?.read ?? "users", () => {}, { name: "read" })),
    field("Who can share into it", select({ "": "Its members", users: "All users" }, scope.public?.share ?? "", () => {}, { name: "share" })),
    note("A scope gets more readers only while nothing is shared into it.")];
  const consequences = () => note("Only its members can read its objects afterwards. To make it public again, you must first end all its shares.");
  return [
    scope.status === "active" && holds("org.host", "cluster.admin") &&
      dialogButton(scope.public ? "Change public access" : "Make public", scope, audiences, ({ read, share }) => ({ read, share: share || undefined })),
    scope.public && dialogButton("End public access", scope, consequences, () => null)];
}
