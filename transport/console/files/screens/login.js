// Sign-in by password, second factor, passkey, identity provider or API key.
import { call, Problem } from "../api.js";
import { keyless, signedIn } from "../session.js";
import { button, fill, h, note } from "../ui/dom.js";
import { form, messageOf, textField } from "../ui/form.js";
import { secretView, shownOnce } from "../ui/secret.js";
import { base, currentPath, invitationID, param } from "../url.js";

const login = { ...keyless, cookie: true };
const device = "Weir console";

/** Where a login at an identity provider is kept until the browser returns. The secret is useless without the provider's code. */
const pending = "weir.provider-login";

/** @param {unknown} options */
async function assertion(options) {
  const publicKey = /** @type {any} */ (PublicKeyCredential).parseRequestOptionsFromJSON(options);
  return navigator.credentials.get({ publicKey }).catch((error) => {
    throw new Error(error.name === "SecurityError" ? "security keys are not set up for this address; add it to --webauthn-origins" : "no security key was used");
  });
}

class SignIn {
  #message = h("p", { class: "message", role: "alert" });
  #step = h("div");
  element = h("div", { class: "sign-in" }, this.#message, this.#step);

  /** @param {(principal: string) => void} done */
  constructor(done) {
    this.done = done;
    if (!isSecureContext || localStorage.getItem("weir.method") === "key") this.#byKey();
    else this.#byPassword();
    if (currentPath() === "/login" && param("state")) this.#attempt(() => this.#returnFromProvider());
  }

  /** @param {...Child} children */
  #show(...children) {
    fill(this.#message);
    fill(this.#step, children);
    queueMicrotask(() => this.#step.querySelector("input")?.focus());
  }

  /** @param {() => Promise<unknown>} action */
  #attempt(action) {
    fill(this.#message);
    action().catch((error) => fill(this.#message, messageOf(error)));
  }

  #byPassword() {
    const providers = h("div", { class: "choices" });
    this.#show(
      form([textField("E-mail address", "identifier", { autocomplete: "username", inputmode: "email" }),
        textField("Password", "password", { type: "password", autocomplete: "current-password" })],
      "Sign in", async ({ identifier, password }) => this.#continue(await call("auth.login", { identifier: identifier.trim(), password, device }, login))),
      button("Forgot password", () => this.#forgot(), { class: "link" }),
      h("p", { class: "or note" }, "or"),
      h("div", { class: "choices" }, providers,
        "PublicKeyCredential" in window && button("Use a passkey", () => this.#attempt(() => this.#byPasskey())),
        button("Use an API key", () => this.#byKey())));
    const org = param("org") || new URLSearchParams(param("next").split("?")[1]).get("org");
    this.#attempt(async () => fill(providers, (await call("oidc.providers", { org_id: org?.startsWith("org_") ? org : "" }, keyless)).providers
      .map(({ name, title }) => button([invitationID() ? "Sign in or join with " : "Sign in with ", h("bdi", {}, title || name)], () => this.#attempt(() => this.#leaveForProvider(name))))));
  }

  #forgot() {
    const back = () => button("Return to the sign-in", () => this.#byPassword(), { class: "link" });
    const reset = () => this.#show(
      form([note("If the address has an account, an e-mail is on its way. Paste the link or the token from it. A new password ends your sessions and API keys."),
        textField("Link or token", "text", { autocomplete: "off" }), textField("New password", "password", { type: "password", autocomplete: "new-password" })],
      "Set the password", async ({ text, password }) => {
        await call("auth.reset_password", { token: text.trim().replace(/^.*#token=/, ""), password }, keyless);
        this.#byPassword();
        this.#step.prepend(h("p", { class: "band ok", role: "status" }, "Your password is set. Sign in with it."));
      }), back());
    this.#show(form(textField("E-mail address", "email", { autocomplete: "username", inputmode: "email" }), "Send a link", async ({ email }) => {
      await call("auth.forgot_password", { email: email.trim() }, keyless);
      reset();
    }), back());
  }

  #byKey() {
    this.#show(
      !isSecureContext && h("p", { class: "band warning" }, "Signing in with a password needs TLS, and this page was loaded without it. " +
        "Start the node with --tls-cert, or use a proxy with TLS. An API key would cross the network unencrypted."),
      form([textField("API key", "key", { type: "password", autocomplete: "off" }), note("The key stays in the memory of this tab, so a reload asks for it again.")],
        "Sign in", async ({ key }) => {
          const token = key.trim().replace(/^Bearer\s+|["']/gi, "");
          if (!/^[!-~]+$/.test(token)) throw new Error("an API key has no spaces or special characters; paste the whole token and nothing else");
          const id = await signedIn(token);
          localStorage.setItem("weir.method", "key");
          this.done(id);
        }),
      isSecureContext && h("div", { class: "choices" }, button("Use another method", () => this.#byPassword())));
  }

  async #byPasskey() {
    const { options } = await call("auth.passkey_start", {}, keyless);
    await call("auth.passkey_finish", { assertion: await assertion(options), device }, login);
    await this.#finish();
  }

  /** @param {string} provider */
  async #leaveForProvider(provider) {
    const back = `${location.origin}${base}/login`;
    const started = await call("oidc.start", { provider, redirect_uri: back, invitation: invitationID() }, keyless).catch((error) => {
      if (!(error instanceof Problem && error.document.code === "validation-failed")) throw error;
      throw new Error(`the provider is not set up for the console; ask an administrator to add ${back} to its redirect URIs`);
    });
    if (!/^https?:\/\//.test(started.authorization_url ?? "")) throw new Error("the provider has no valid address");
    const next = currentPath() === "/login" ? param("next") : currentPath() + location.search;
    sessionStorage.setItem(pending, JSON.stringify({ provider, next, state: started.state, secret: started.secret }));
    location.assign(started.authorization_url ?? "");
  }

  async #returnFromProvider() {
    const { next = "", ...started } = JSON.parse(sessionStorage.getItem(pending) ?? "{}");
    const [state, code] = [param("state"), param("code")];
    sessionStorage.removeItem(pending);
    history.replaceState(null, "", `${base}/login${next && "?" + new URLSearchParams({ next })}`);
    if (state !== started.state) throw new Error("this sign-in was not started in this tab; start again");
    if (!code) throw new Error("the identity provider did not sign you in; try again or use another method");
    await this.#continue(await call("oidc.finish", { ...started, code, device }, login));
  }

  /** @param {Output<"auth.login">} first the result of the first factor */
  async #continue({ result, challenge_id: id, methods = [], options }) {
    if (result === "mfa_enrollment_required") return this.#enroll();
    if (result !== "mfa_required") return this.#finish();
    /** @param {Input} answer */
    const verify = async (answer) => {
      await call("mfa.verify", { id, ...answer }, login);
      await this.#finish();
    };
    const totp = methods.includes("totp");
    this.#show(
      form([textField(totp ? "Code" : "Recovery code", "code", { autocomplete: "one-time-code" }),
        totp && note("Enter the code from your authenticator app, or a recovery code.")],
      "Verify", ({ code }) => (/^\d{6,8}$/.test(code.replace(/\s/g, "")) ? verify({ type: "totp", code: code.replace(/\s/g, "") }) : verify({ type: "recovery", code: code.trim() }))),
      h("div", { class: "choices" },
        methods.includes("webauthn") && button("Use a security key", () => this.#attempt(async () => verify({ type: "webauthn", assertion: await assertion(options) }))),
        button("Start again", () => this.#byPassword())));
  }

  /** Adds the second factor that a policy requires. Until then, the session can do nothing else. */
  async #enroll() {
    const { id, secret } = await call("mfa.totp", {}, keyless);
    this.#show(h("p", {}, "Your account requires a second factor. Enter this key in your authenticator app."), secretView("Key", secret),
      form(textField("Code from the app", "code", { autocomplete: "one-time-code" }), "Confirm", async ({ code }) => {
        const { recovery_codes: codes } = await call("mfa.confirm", { id, code: code.replace(/\s/g, "") }, keyless);
        await call("session.logout", {}, keyless);
        this.#show(secretView("Recovery codes", codes), shownOnce(), button("Sign in with the next code", () => this.#byPassword(), { class: "primary" }));
      }));
  }

  async #finish() {
    const id = await signedIn().catch((error) => {
      throw error instanceof Problem && error.status === 401 ? new Error("the browser did not keep the session; allow cookies, and use TLS") : error;
    });
    localStorage.removeItem("weir.method");
    this.done(id);
  }
}

/** @param {(principal: string) => void} done */
export const signInForm = (done) => new SignIn(done).element;
