// The consent screen of OAuth. It leaves the console only after the user has decided, and only for a URI of the client.
import { call, Problem } from "../api.js";
import { me } from "../session.js";
import { button, facts, h, note } from "../ui/dom.js";
import { form } from "../ui/form.js";
import { param } from "../url.js";

/** The parameters of an authorization request that the node checks. The user chooses the scope. */
const parameters = ["client_id", "redirect_uri", "response_type", "code_challenge", "code_challenge_method", "state", "resource"];

const loopback = ["localhost", "127.0.0.1", "::1"];

/**
 * @param {string} value
 * @param {string} label
 * @param {string} description
 */
const choice = (value, label, description) =>
  h("label", { class: "option" }, h("input", { type: "radio", name: "scope", value, checked: value === "read" }), h("span", {}, label), h("small", {}, description));

/** @param {View} screen */
export default async function authorize(screen) {
  const request = Object.fromEntries(parameters.map((name) => [name, param(name)]));
  // Screen.call would offer the call for copying, with text from the link of a stranger.
  const approve = (/** @type {Input} */ more) => call("oauth.approve", { ...request, ...more }, { signal: screen.signal });
  let client;
  try {
    client = await approve({ dry_run: true });
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    return [screen.header("This app cannot connect"), h("p", {}, "Its request was refused: ", error.message, "."), note("The app has received no access. You can close this page.")];
  }
  const { client_name: name, redirect_host: host, deny_url: denyURL = "" } = client;
  /** @param {Record<string, string>} values */
  const allow = async ({ scope }) => {
    const access = scope === "propose" ? { scope: "read write", branch: true } : { scope };
    location.replace((await approve(access)).redirect_to ?? "");
    await new Promise(() => {}); // a second click must not create a second agent
  };
  return [screen.header("Connect an app"), h("div", { class: "consent" },
    h("p", {}, h("strong", {}, h("bdi", {}, name)), " asks to work with your data in Weir."),
    facts(["Access goes to", h("strong", {}, host)], ["Your account", h("bdi", {}, me.email ?? me.id)]),
    h("p", { class: "band warning" }, loopback.includes(host)
      ? "This is a program on your computer, and it chose its name itself. Continue only if you have just started to connect it."
      : "The app chose its name itself. Continue only if you trust this address, and have just started to connect it."),
    form([
      h("fieldset", {}, h("legend", {}, "What it may do"),
        choice("read", "Read", "It can read your data, and the data that others share with you."),
        choice("propose", "Propose changes for my review",
          "It can also change objects in a branch with its name. Nothing is live until you merge it. The home screen of this console lists your branches."),
        choice("read write", "Read and write", "It can also create, change and delete objects. It cannot share them, and you can undo its changes.")),
      note("The app becomes your agent for 30 days, and the audit trail names it. To end this earlier, run ", h("code", {}, "weir agent revoke"), ".")],
    "Allow", allow),
    button("Deny", () => location.replace(denyURL)))];
}
