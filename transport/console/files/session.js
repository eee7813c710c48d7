// The principal that uses this tab, and the renewal and end of its session.
import { call, credential, Problem } from "./api.js";
import { forgetChanges } from "./ui/unsaved.js";
import { base } from "./url.js";

/**
 * The signed-in principal.
 * @type {Output<"auth.me">}
 */
export let me;

/**
 * Reports whether the principal has one of some cluster permissions.
 * @param {...string} permissions
 */
export const holds = (...permissions) => permissions.some((p) => me.effective_permissions?.includes(p));

/** Reports whether the principal may ask about the access of all others. */
export const reviewsAccess = () => holds("cluster.admin", "audit.read");

const tabs = new BroadcastChannel("weir-session");

/** Emits "signed-in" when another tab has signed in as the same principal. */
export const otherTabs = new EventTarget();

function leave() {
  forgetChanges(); // the screen must not outlast its session
  location.replace(base + "/login");
}

tabs.onmessage = (/** @type {MessageEvent} */ event) => {
  /** @type {{signedOut?: boolean, signedIn?: string}} */
  const data = event.data;
  if (!me) return;
  if (data.signedOut) return leave();
  if (credential.key) return;
  if (data.signedIn === me.id) return otherTabs.dispatchEvent(new Event("signed-in"));
  forgetChanges(); // no form may continue as another principal
  location.reload();
};

/**
 * Resolves with false if a call is not authenticated, and with true if it succeeds.
 * @param {Promise<unknown>} attempt
 */
const authenticated = (attempt) =>
  attempt.then(() => true, (error) => (error instanceof Problem && error.status === 401 ? false : Promise.reject(error)));

/** The options of calls that use the cookies, also in a tab with an API key. */
export const keyless = { once: true, key: "" };

/** The Idempotency-Key of a refresh whose response is missing. Without it, a repetition would end the session. */
let idempotencyKey = "";

/**
 * Refreshes the session in the cookies, and reports whether it is valid. A refresh token works once, so tabs take turns,
 * and each first checks whether another one has refreshed.
 * @returns {Promise<boolean>}
 */
async function refresh() {
  return isSecureContext && navigator.locks.request("weir-session", async () => {
    idempotencyKey ||= crypto.randomUUID();
    const valid = (await authenticated(call("principal.me", {}, keyless))) ||
      (await authenticated(call("session.refresh", {}, { ...keyless, cookie: true, idempotencyKey })));
    idempotencyKey = "";
    return valid;
  });
}

/**
 * Loads the principal. If the session ends later, calls wait for signIn and are then repeated.
 * @param {(stepUp?: Problem) => Promise<void>} signIn asks the user to sign in
 */
export async function open(signIn) {
  /** @type {Promise<void> | undefined} */
  let renewal;
  const renew = async (/** @type {boolean} */ ask, /** @type {Problem | undefined} */ stepUp) => {
    if (ask || credential.key || !(await refresh())) await signIn(stepUp);
  };
  credential.renew = (ask, stepUp) => (renewal ??= renew(ask, stepUp).finally(() => (renewal = undefined)));
  me = await call("auth.me");
}

/** Loads the principal again, after a command that may have changed its name, permissions or organizations. */
export const reloadMe = () => call("auth.me", {}, { once: true }).then((found) => found.id === me.id && (me = found), () => {}); // the next call reports a failure

/**
 * Reports whether the principal has one of some roles in an organization, or without an ID in any.
 * @param {RegExp} roles
 * @param {string} [org]
 */
export const inOrg = (roles, org) => me.tenants.some((t) => roles.test(t.role) && (org === undefined || t.id === org));

export const admins = /^(owner|admin)$/;

/**
 * Completes a sign-in with an API key, or with the cookies that a login has set. It returns the ID of the principal.
 * @param {string} [key]
 */
export async function signedIn(key = "") {
  const { id } = await call("auth.me", {}, { once: true, key });
  if (!me || me.id === id) credential.key = key;
  if (!key) tabs.postMessage({ signedIn: id });
  return id;
}

/** Ends the session, and empties all tabs. */
export async function signOut() {
  if (await refresh()) await call("session.logout", {}, keyless);
  tabs.postMessage({ signedOut: true });
  leave();
}
