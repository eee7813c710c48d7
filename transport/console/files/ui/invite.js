// The dialog that invites people to an organization. The tokens of its links exist only in the dialog.
import { call, describe, Problem, randomID } from "../api.js";
import { defaultsOf } from "../defaults.js";
import { base, href } from "../url.js";
import { changed, openTask } from "./actions.js";
import { readAddresses } from "./addresses.js";
import { announce, button, fill, h, note } from "./dom.js";
import { field, form, messageOf, select } from "./form.js";
import { commandLine, line } from "./requests.js";
import { secretView } from "./secret.js";
import { copy, count, number, status } from "./text.js";
import { instantOf, localTime, zoneName } from "./zone.js";

const maxAddresses = 100;

const roles = { guest: "guest", viewer: "viewer", member: "member", editor: "editor", admin: "admin", owner: "owner" };

/** @typedef {{address: string, link?: string, mailed?: boolean, problem?: string}} Result */

/**
 * Creates one invitation. A refusal concerns only its address.
 * @param {{address: string, valid: boolean}} entry
 * @param {Input} input the other members
 * @param {import("../api.js").Options} options
 * @returns {Promise<Result>}
 */
async function invite({ address, valid }, input, options) {
  if (!valid) return { address, problem: "This is not an e-mail address." };
  try {
    const { id, token } = await call("invitation.create", { ...input, identifier: address }, options);
    if (!token && !input.send) return { address, problem: "The answer with the link was lost. Invite the address again." };
    return { address, link: token && `${location.origin}${base}/invitations/${id}#token=${token}`, mailed: !!input.send };
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    return { address, problem: messageOf(error) };
  }
}

/** @param {Result} result */
function resultView({ address, link, mailed, problem }) {
  const outcome = problem ? status("not invited", "error") : status(mailed ? "invited by e-mail" : "invited", "ok");
  return h("li", {},
    h("div", { class: "row" }, h("strong", {}, h("bdi", {}, address)), outcome),
    problem && h("p", { class: "message" }, problem),
    link && secretView(`Link for ${address}`, link));
}

/**
 * Returns a button that copies a line with the address and the link of each invitation.
 * @param {Result[]} results
 */
function copyAllButton(results) {
  const lines = results.filter((result) => result.link).map(({ address, link }) => `${address} ${link}`);
  /** @type {HTMLButtonElement} */
  const element = button("Copy all links", async () => {
    if (await copy(lines.join("\n"), element)) element.textContent = "Copied";
  });
  return lines.length > 1 && element;
}

/**
 * Returns the controls of the form, and a function that reads the members that all invitations share.
 * @param {{id: string, may_send?: boolean}} org
 */
function controlsFor(org) {
  const addresses = h("textarea", { required: true, spellcheck: "false", autocomplete: "off", autocapitalize: "off", class: "json" });
  addresses.addEventListener("keydown", (event) => {
    if (event.key !== "Enter" || event.shiftKey || event.isComposing) return;
    event.preventDefault();
    addresses.form?.requestSubmit();
  });
  const role = select(roles, "member", () => {});
  const usual = String(defaultsOf("invitation.create").expires_at);
  const expiry = h("input", { type: "datetime-local", required: true, step: 1, max: "9999-12-31T23:59:59", value: localTime(usual) });
  const send = h("input", { type: "checkbox", checked: !!org.may_send });
  const element = [
    field("E-mail address", addresses),
    note(`One or up to ${maxAddresses}, separated by commas, semicolons or lines. Shift Enter starts a new line.`),
    h("div", { class: "filters" }, field("Role", role), h("div", { class: "wide" }, field(`Expires (${zoneName()})`, expiry))),
    h("label", { class: "check" }, send, "Send the invitations by e-mail"),
    !org.may_send && note("Only hosts, and organizations that a cluster administrator has allowed to, can send e-mails. You get a link for each address."),
  ];
  const read = () => ({ id: org.id, role: role.value, expires_at: instantOf(expiry.value, usual), send: send.checked || undefined });
  return { element, addresses, read };
}

/**
 * Returns the command line for the first address; nothing while the input is incomplete.
 * @param {ReturnType<typeof controlsFor>} controls
 */
function firstCommand(controls) {
  const identifier = readAddresses(controls.addresses.value)[0]?.address;
  try {
    return line("command", commandLine("invitation.create", describe("invitation.create", { identifier, ...controls.read() }, {})));
  } catch {
    return undefined; // the submission reports the invalid time
  }
}

/** @param {{id: string, may_send?: boolean}} org */
export const openInvite = (org) => openTask("Invite people", async (dialog, signal) => {
  const controls = controlsFor(org);
  const [request, page] = [randomID(), location.href];
  /** @type {Result[]} */
  const invited = [];
  const list = h("ul", { class: "invited" });
  const footer = h("div", { class: "form" });

  const submit = async () => {
    const entries = readAddresses(controls.addresses.value);
    const input = controls.read();
    if (entries.length === 0) throw new Error("enter an e-mail address");
    if (entries.length > maxAddresses) throw new Error(`these are ${number(entries.length)} addresses; invite at most ${maxAddresses} at a time`);
    /** @type {Result[]} */
    const failed = [];
    fill(list, invited.map(resultView));
    for (const entry of entries) {
      const result = await invite(entry, input, { signal, headers: { "X-Request-Id": request } });
      (result.problem ? failed : invited).push(result);
      list.append(resultView(result));
    }
    finish(failed);
  };
  /** @param {Result[]} failed stay in the form, for another attempt */
  const finish = (failed) => {
    controls.addresses.value = failed.map((result) => result.address).join("\n");
    element.hidden = failed.length === 0;
    fill(command, firstCommand(controls));
    const done = button("Done", () => dialog.close(), { class: element.hidden && "primary" });
    fill(footer, invited.length > 0 && [
      note("Copy the links now. They are shown only once, and replace earlier ones for these addresses."),
      note("A link does not prove an address. Its user signs in with that address verified, or registers and verifies it by e-mail."),
      h("div", { class: "row" }, done, copyAllButton(invited))]);
    announce(`${number(invited.length)} invited, ${number(failed.length)} not invited`);
    (element.hidden ? done : controls.addresses).focus();
  };

  const element = form(controls.element, "Invite", submit);
  const command = h("div", { class: "requests" }, firstCommand(controls));
  element.append(command, note("For relation tuples or other identifiers, use ", h("a", { href: href("run", "invitation.create", { id: org.id }) }, "the full form"), "."));
  element.addEventListener("input", () => fill(command, firstCommand(controls)));
  dialog.addEventListener("close", () => {
    if (invited.length === 0 || location.href !== page) return;
    changed(`You have invited ${count(invited.length, "person", "people")}.`, request, href("organizations", org.id, { tab: "invitations" }));
  });
  return [list, footer, element];
});
