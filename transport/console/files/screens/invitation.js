// The page that the e-mail of an invitation links to. Its token stays in the fragment of the URL, which browsers do not send.
import { call } from "../api.js";
import { collect } from "../pages.js";
import { keyless, me, reloadMe } from "../session.js";
import { announce, button, facts, fill, h, note } from "../ui/dom.js";
import { form, textField } from "../ui/form.js";
import { timeText } from "../ui/text.js";
import { base, href, invitationID } from "../url.js";

/**
 * Finds the invitation among the offers. Asking for it by its ID would be refused if it is for another user.
 * @param {View} screen
 */
async function find(screen) {
  const load = (/** @type {string} */ cursor) => screen.call("offer.list", { limit: 200, cursor }, { at: "" });
  return (await collect(load, { want: 1, maxPages: Infinity, keep: (offer) => offer.id === screen.id })).items[0];
}

/** @param {View} screen */
export default async function invitation(screen) {
  const offer = await find(screen);
  if (!offer) {
    return [screen.header("Invitation"), h("p", {}, "This invitation is not open for ", h("bdi", {}, me.email ?? "your account"), "."),
      note("It has been answered, has ended, or was sent to an address that you have not verified. To use another account, sign out and open the link again.")];
  }
  const name = () => h("bdi", {}, offer.target_name || offer.target_id);
  const content = h("div", { class: "sign-in" });
  /**
   * @param {string} operation
   * @param {Child} result
   */
  const answer = async (operation, result) => {
    await screen.call(operation, { id: offer.id }, { at: "" });
    history.replaceState(null, "", location.pathname);
    await reloadMe();
    fill(content, h("p", {}, result));
    announce(content.textContent ?? "");
  };
  fill(content, h("div", {},
    facts(["Organization", name()], ["Role", offer.role], ["Invited by", h("bdi", { title: offer.offered_by }, offer.offered_by_name || offer.offered_by)],
      ["Expires", offer.expires_at && timeText(offer.expires_at)]),
    note("The sender chose these names. The organization can own the objects that you create as its member, and set rules for your sign-in."),
    form([], "Accept", () => answer("offer.accept", ["You are now a member of ", h("a", { href: href("organizations", offer.target_id) }, name()), "."])),
    form([], "Decline", () => answer("offer.decline", "You have declined the invitation."), "")));
  return [screen.header("Invitation"), content];
}

/**
 * Returns the choice between signing in and creating an account, which accepts the invitation.
 * @param {HTMLElement} signIn the form
 */
export function signInOrRegister(signIn) {
  const invitation_token = new URLSearchParams(location.hash.slice(1)).get("token");
  const element = h("div");
  /** @param {...Child} children */
  const show = (...children) => {
    fill(element, children);
    element.querySelector("input")?.focus();
  };
  const start = () => show(note("Sign in to see your invitation."), signIn, invitation_token && button("Create an account", register));
  const register = () => show(
    form([textField("E-mail address", "email", { autocomplete: "username", inputmode: "email" }), note("Use the address that received the invitation."),
      textField("Name", "display_name", { autocomplete: "name", maxlength: 255 }),
      textField("Password", "password", { type: "password", autocomplete: "new-password" })],
    "Create the account and accept", async (values) => {
      await call("auth.register", { ...values, email: values.email.trim(), invitation: invitationID(), invitation_token }, keyless);
      verify();
    }),
    button("Sign in instead", start));
  // The sender knows the token too, so only a second message proves the address.
  const verify = () => show(
    form([note("Another e-mail is on its way, to verify your address. Paste the link or the token from it."),
      note("If none arrives, the cluster may have no mail server. Ask its administrator for an account, and open the invitation again."),
      textField("Link or token", "text", { autocomplete: "off" })],
      "Verify", async ({ text }) => {
        const { password_required } = await call("auth.verify", { token: text.trim().replace(/^.*#token=/, "") }, keyless);
        history.replaceState(null, "", `${base}/login`);
        show(note(password_required ? "Your address was registered with different passwords, so none is set. Reset your password, then sign in."
          : "Your account is ready. Sign in to continue."), signIn);
      }),
    button("Sign in instead", start));
  start();
  return h("div", { class: "sign-in" }, element);
}
