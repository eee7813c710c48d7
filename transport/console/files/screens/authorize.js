// The consent screen of OAuth. It leaves the console only after the user has decided, and only for a URI of the client.
import { call, Problem } from "../api.js";
import { me } from "../session.js";
import { button, facts, fill, h, note } from "../ui/dom.js";
import { field, form, select } from "../ui/form.js";
import { ago } from "../ui/text.js";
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

/** Returns the field that confines the agent, unless the user has no organization. It starts with the selection of the sidebar. */
function orgField() {
  const joined = me.tenants.filter((t) => t.accepted !== false);
  if (joined.length === 0) return null;
  /** @param {{id: string, name: string}} org */
  const label = ({ id, name }) => (name && joined.filter((t) => t.name === name).length === 1 ? name : `${name} (${id})`.trim());
  const options = { "": "All my data", ...Object.fromEntries(joined.map((t) => [t.id, "Only " + label(t)])) };
  return field("Organization", select(options, joined.find((t) => t.id === param("org"))?.id ?? "", () => {}, { name: "org" }));
}

/** @param {{id: string, name: string, created_at: string}[]} agents the live agents from earlier approvals of the client */
const earlierFields = (agents) => agents.length > 0 && h("fieldset", {}, h("legend", {}, "This app is connected already"),
  agents.map((a) => h("label", { class: "option" }, h("input", { type: "checkbox", name: a.id }), h("span", {}, "End ", h("bdi", {}, a.name)),
    h("small", {}, "Connected ", ago(a.created_at), ". You can still undo its changes."))));

/**
 * @param {string} host
 * @param {string | undefined} scheme
 */
function warningFor(host, scheme) {
  if (scheme) return "Any app on this device can claim this scheme, and the app chose its name itself. Continue only if you have just started to connect it.";
  return loopback.includes(host)
    ? "This is a program on your computer, and it chose its name itself. Continue only if you have just started to connect it."
    : "The app chose its name itself. Continue only if you trust this address, and have just started to connect it.";
}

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
  const { client_name: name, redirect_host: host, redirect_scheme: scheme, deny_url: denyURL = "" } = client;
  const earlier = client.earlier_agents ?? [];
  const consent = h("div", { class: "consent" });
  /**
   * Opens a URI of the client. For an app, the page stays, and the browser may need another click.
   * @param {string} uri
   * @param {string} outcome
   */
  const leave = (uri, outcome) => {
    if (scheme) fill(consent, h("p", { role: "status" }, outcome, " You can close this page when the app has opened."), button("Open the app", () => location.replace(uri)));
    location.replace(uri);
  };
  /** @param {Record<string, string>} values */
  const allow = async ({ scope, org, ...checked }) => {
    const access = scope === "propose" ? { scope: "read write", branch: true } : { scope };
    const ended = earlier.map((a) => a.id).filter((id) => checked[id]);
    const approved = await approve({ ...access, org_id: org, end_agents: ended.length > 0 ? ended : undefined });
    leave(approved.redirect_to ?? "", "You have allowed the access.");
    await new Promise(() => {}); // a second click must not create a second agent
  };
  fill(consent,
    h("p", {}, h("strong", {}, h("bdi", {}, name)), " asks to work with your data in Weir."),
    facts(["Access goes to", [scheme && "the app that opens ", h("strong", {}, host)]], ["Your account", h("bdi", {}, me.email ?? me.id)]),
    h("p", { class: "band warning" }, warningFor(host, scheme)),
    form([
      h("fieldset", {}, h("legend", {}, "What it may do"),
        choice("read", "Read", "It can read your data, and the data that others share with you."),
        choice("propose", "Propose changes for my review",
          "It can also change objects in a branch with its name. Nothing is live until you merge it. The home screen of this console lists your branches."),
        choice("read write", "Read and write", "It can also create, change and delete objects. It cannot share them, and you can undo its changes.")),
      orgField(),
      earlierFields(earlier),
      note("The app becomes your agent ", h("bdi", {}, client.agent_name ?? name), " for 30 days, and the audit trail names it. To end this earlier, run ",
        h("code", {}, "weir agent revoke"), ".")],
    "Allow", allow),
    button("Deny", () => leave(denyURL, "You have denied the access.")));
  return [screen.header("Connect an app"), consent];
}
