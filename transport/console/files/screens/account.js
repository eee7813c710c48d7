import { call, credential, randomID } from "../api.js";
import { nameOf } from "../names.js";
import { me } from "../session.js";
import { actions, changed, command, menuColumn, openTask } from "../ui/actions.js";
import { button, facts, fill, h, note, section } from "../ui/dom.js";
import { form, textField } from "../ui/form.js";
import { listing } from "../ui/listing.js";
import { empty, region } from "../ui/states.js";
import { table } from "../ui/table.js";
import { ago, idText, status } from "../ui/text.js";
import { secretView, shownOnce } from "../ui/secret.js";
import { href, param } from "../url.js";

/** @typedef {(id: string, answer: Input) => Promise<void>} Confirm */

/**
 * Opens a dialog that adds a second factor, and shows the recovery codes of the first one.
 * @param {string} title
 * @param {(confirm: Confirm, signal: AbortSignal) => Promise<Child>} render
 */
const factorButton = (title, render) => button(title, () => openTask(title, async (dialog, signal) => {
  const body = h("div", { class: "form" });
  fill(body, await render(async (id, answer) => {
    const request = randomID();
    const { recovery_codes: codes } = await call("mfa.confirm", { id, ...answer }, { signal, layout: { secrets: Object.keys(answer) }, headers: { "X-Request-Id": request } });
    dialog.addEventListener("close", () => changed("The second factor was added.", request));
    if (!codes?.length) return dialog.close();
    fill(body, h("p", {}, "Each of these codes replaces the second factor once."), secretView("Recovery codes", codes), shownOnce(), button("Done", () => dialog.close(), { class: "primary" }));
    return /** @type {HTMLElement} */ (body.lastChild).focus();
  }, signal));
  return body;
}));

const addApp = () => factorButton("Add an authenticator app", async (confirm, signal) => {
  const { id, secret, otpauth_uri: uri = "" } = await call("mfa.totp", {}, { signal });
  return [h("p", {}, "Enter this key in your authenticator app", uri.startsWith("otpauth:") && [", or ", h("a", { href: uri }, "open it on this device")], "."), secretView("Key", secret),
    form(textField("Code from the app", "code", { autocomplete: "one-time-code", inputmode: "numeric" }), "Confirm", ({ code }) => confirm(id, { code: code.replace(/\s/g, "") }))];
});

const addPasskey = () => "PublicKeyCredential" in window && factorButton("Add a passkey", async (confirm, signal) =>
  form([textField("Name", "name", { placeholder: "Laptop" }), h("label", { class: "check" }, h("input", { type: "checkbox", name: "passkey", checked: true }), "Also use it without a password")],
    "Continue", async ({ name, passkey }) => {
      const { id, options } = await call("mfa.webauthn", { name, passkey: !!passkey }, { signal });
      const publicKey = /** @type {any} */ (PublicKeyCredential).parseCreationOptionsFromJSON(options);
      await confirm(id, { credential: await navigator.credentials.create({ publicKey, signal }).catch((error) => {
        throw new Error(error.name === "SecurityError" ? "passkeys are not set up for this address; add it to --webauthn-origins" : "no passkey was created");
      }) });
    }));

/**
 * @param {View} screen
 * @param {AbortSignal} signal
 */
async function factors(screen, signal) {
  const { methods, required } = await screen.call("mfa.list", {}, { signal });
  const label = (/** @type {typeof methods[0]} */ m) => m.name || (m.type === "totp" ? "Authenticator app" : m.type === "recovery" ? "Recovery codes" : "Security key");
  return [methods.length === 0 ? empty(required ? "Your account must have a second factor." : "A second factor protects your account if your password becomes known.") : table(methods, { label: "Second factors", columns: [
    { title: "Factor", cell: (m) => [h("bdi", {}, label(m)), m.passkey && h("span", { class: "tag" }, "passkey"), m.recovery_codes && h("span", { class: "tag" }, `${m.recovery_codes} left`)] },
    { title: "Added", cell: (m) => ago(m.created_at), width: 112, minor: true },
    { title: "Status", cell: (m) => status(m.status), width: 112 },
    menuColumn(label, (m) => (m.type === "recovery" ? command("Replace the codes", "mfa.recovery") : command("Remove", "mfa.remove", { name: label(m), fixed: { id: m.id } }))),
  ] }), credential.key ? note("Sign in with your password to add one.") : h("div", { class: "row" }, addApp(), addPasskey())];
}

/** @param {string} label */
const changeAddress = (label) => command(label, "auth.change_email", {
  harmless: true, labels: { email: "New e-mail address" },
  intro: h("p", { class: "secondary" }, "The new address gets a link, and applies after you have opened it.", me.email && " Your current address gets a notice."),
  show: () => [h("p", {}, "An e-mail is on its way to the new address. Open its link within a day."),
    note("If the link does not open this console, ", h("a", { href: href("confirm-email") }, "paste it here"), ".")],
});

/** @param {View} screen */
export default function account(screen) {
  const { signal } = screen;
  if (param("at")) return [screen.header("Your account"), empty("Your account has no past here. Return to now to see it.")];
  const password = me.email && command("Change password", "auth.change_password", { harmless: true });
  const address = me.kind === "user" && !credential.key && changeAddress(me.email ? "Change address" : "Add an address");
  return [
    screen.header("Your account", { beside: actions([command("Edit profile", "auth.update_me", { shown: "display_name" }), address, password],
      me.kind === "user" && [command("Disable the account", "user.disable"), command("Erase the account", "erasure.create", { name: nameOf(me), fixed: { subject_id: me.id } })]) }),
    facts(["Name", h("a", { href: href("principals", me.id) }, h("bdi", {}, nameOf(me)))], ["E-mail address", me.email], ["ID", idText(me.id, { full: true })], ["Roles", me.roles?.join(", ")]),
    me.email && [
      section("Second factors and passkeys", region(signal, (s) => factors(screen, s))),
      section(["Sessions", command("End all others", "session.revoke_all", { fixed: { except: "current" }, harmless: true })], region(signal, () => listing(screen, "session.list", { short: true }))),
    ],
    section(["API keys", command("New API key", "key.create", { fixed: { id: me.id }, shown: "expires_at scopes" })], region(signal, () => listing(screen, "key.list", { fixed: { id: me.id }, short: true }))),
  ];
}
