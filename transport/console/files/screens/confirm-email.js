// The page that the e-mail to a new address links to. It confirms only after a click, so that the user sees the account first.
import { call } from "../api.js";
import { nameOf } from "../names.js";
import { me, reloadMe } from "../session.js";
import { announce, facts, fill, h, note } from "../ui/dom.js";
import { form, textField } from "../ui/form.js";
import { href, takeLinkToken } from "../url.js";

/** @param {View} screen */
export default function confirmEmail(screen) {
  const linked = takeLinkToken();
  const content = h("div", { class: "consent" });
  /** @param {Record<string, string>} values */
  const confirm = async ({ text = linked }) => {
    // Screen.call would offer the call for copying, with its token.
    const { email } = await call("auth.confirm_email", { token: text.trim().replace(/^.*#token=/, "") }, { signal: screen.signal });
    await reloadMe();
    fill(content, h("p", {}, "Your address is now ", h("strong", {}, h("bdi", {}, email)), ". Use it to sign in."),
      h("p", {}, h("a", { href: href("account") }, "Open your account")));
    announce(content.textContent ?? "");
  };
  fill(content,
    facts(["Account", h("bdi", {}, nameOf(me))], ["Current address", h("bdi", {}, me.email ?? "none")]),
    note("The address that received the link replaces the current one. If you requested it for another account, sign out and open the link again."),
    form(linked ? [] : textField("Link or token", "text", { autocomplete: "off" }), "Confirm the new address", confirm));
  return [screen.header("Confirm your new address"), content];
}
