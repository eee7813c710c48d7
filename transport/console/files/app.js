// Starts the console, and shows the screen that the URL names.
import { isAbort, Problem } from "./api.js";
import { screenAt } from "./nouns.js";
import { Screen } from "./screen.js";
import { me, open, otherTabs } from "./session.js";
import { bands, showBand, watchConnection } from "./ui/bands.js";
import { openDialog } from "./ui/dialog.js";
import { h } from "./ui/dom.js";
import { listenForKeys } from "./ui/keys.js";
import { shell } from "./ui/shell.js";
import { failure, region } from "./ui/states.js";
import { keepTimesCurrent } from "./ui/text.js";
import { askToDiscard, forgetChanges, guardChanges, hasChanges } from "./ui/unsaved.js";
import { base, currentPath, go, invitationID, keepLinkToken, param, root } from "./url.js";

/** @typedef {() => Promise<{default: (screen: Screen) => Child | Promise<Child>}>} Module */

/** @type {Record<string, Module>} The screens by path; * stands for an ID. All other nouns have generated ones. */
const screens = {
  "/": () => import("./screens/home.js"),
  "/access": () => import("./screens/access.js"),
  "/account": () => import("./screens/account.js"),
  "/audit": () => import("./screens/audit.js"),
  "/audit/*": () => import("./screens/entry.js"),
  "/authorize": () => import("./screens/authorize.js"),
  "/cluster": () => import("./screens/cluster.js"),
  "/confirm-email": () => import("./screens/confirm-email.js"),
  "/connectors": () => import("./screens/connectors.js"),
  "/connectors/*": () => import("./screens/connector.js"),
  "/deployments/*": () => import("./screens/deployment.js"),
  "/environments/*": () => import("./screens/environment.js"),
  "/invitations/*": () => import("./screens/invitation.js"),
  "/notifications": () => import("./screens/notifications.js"),
  "/notifications/*": () => import("./screens/notifications.js"),
  "/objects": () => import("./screens/objects.js"),
  "/objects/*": () => import("./screens/object.js"),
  "/offers": () => import("./screens/offers.js"),
  "/organizations": () => import("./screens/organizations.js"),
  "/organizations/*": () => import("./screens/organization.js"),
  "/pipelines/*": () => import("./screens/pipeline.js"),
  "/plugins/*": () => import("./screens/plugin.js"),
  "/principals": () => import("./screens/principals.js"),
  "/principals/*": () => import("./screens/principal.js"),
  "/rules": () => import("./screens/rules.js"),
  "/rules/*": () => import("./screens/rule.js"),
  "/run/*": () => import("./screens/run.js"),
  "/scopes": () => import("./screens/scopes.js"),
  "/scopes/*": () => import("./screens/scope.js"),
};

const main = h("main", { id: "main" });
/** @type {Screen | undefined} */
let current;
/** @type {import("./start.js").Load} */
let load;

/** @param {import("./start.js").Load} loader */
export async function start(loader) {
  load = loader;
  if (location.pathname === root + "/oauth/authorize") history.replaceState(null, "", `${base}/authorize${location.search}`);
  document.documentElement.dataset.theme = localStorage.getItem("weir.theme") ?? "";
  document.body.append(bands);
  watchConnection();
  moduleOfPath()?.().catch(() => {}); // while the principal is loaded; route reports a failure
  try {
    await open(signIn);
  } catch (error) {
    document.body.replaceChildren(h("main", { class: "alone" }, failure(error, () => location.reload(), true)));
    return;
  }
  if (currentPath() === "/login") history.replaceState(null, "", base + (param("next").startsWith("/") ? param("next") : "/"));
  document.body.replaceChildren(shell(main));
  guardChanges();
  listenForKeys();
  keepTimesCurrent();
  document.addEventListener("click", followLink);
  addEventListener("popstate", route);
  addEventListener("unhandledrejection", (event) => isAbort(event.reason) && event.preventDefault());
  route();
}

/**
 * Asks the user to sign in: on a page at the start, and later in a dialog over the screen.
 * @param {Problem} [stepUp] is thrown if the user closes the dialog, since the session still works
 * @returns {Promise<void>}
 */
async function signIn(stepUp) {
  const { signInForm } = await load(() => import("./screens/login.js"));
  if (!me) {
    const next = currentPath() + location.search;
    if (currentPath() === "/confirm-email") keepLinkToken();
    const invited = invitationID() ? await load(() => import("./screens/invitation.js")) : undefined; // its URL stays, with the token
    const wrap = invited?.signInOrRegister ?? ((/** @type {HTMLElement} */ form) => form);
    if (currentPath() !== "/login" && !invited) history.replaceState(null, "", `${base}/login${next === "/" ? "" : "?" + new URLSearchParams({ next })}`);
    document.title = "Sign in · Weir";
    await new Promise((done) => document.body.replaceChildren(bands, h("main", { class: "alone" },
      h("img", { src: new URL("icon.svg", import.meta.url).href, alt: "", width: 40, height: 40 }), h("h1", {}, "Sign in to Weir"), wrap(signInForm(done)))));
    return;
  }
  /** @type {HTMLDialogElement | undefined} */
  let dialog;
  const id = await new Promise((done) => {
    dialog = openDialog("Sign in again", h("p", { class: "secondary" }, stepUp ? "This step needs a recent sign-in." : "Your session has ended.", " This screen continues after you sign in."), signInForm(done));
    dialog.dataset.transient = "";
    dialog.addEventListener("close", () => done(""));
    otherTabs.addEventListener("signed-in", () => done(me.id), { once: true });
  });
  dialog?.close();
  if (id === me.id) return;
  if (!id && stepUp) throw new Problem(403, stepUp.document);
  if (!id && hasChanges() && !(await askToDiscard())) return signIn();
  forgetChanges();
  location.reload();
  await new Promise(() => {}); // no call of this screen may continue as another principal
}

/** @param {MouseEvent} event */
function followLink(event) {
  const link = /** @type {Element} */ (event.target).closest("a");
  if (!link || event.defaultPrevented || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
  if (link.origin !== location.origin || !link.pathname.startsWith(base + "/") || link.hash) return;
  event.preventDefault();
  go(link.href, { replace: link.href === location.href, byUser: true });
}

/** @returns {Module | undefined} */
function moduleOfPath() {
  const [, path, id, more] = currentPath().split("/");
  if (more !== undefined) return undefined;
  return screens[id ? `/${path}/*` : `/${path}`] ?? (screenAt(path) && (id ? () => import("./screens/record.js") : () => import("./screens/list.js")));
}

function route() {
  const [module, id] = [moduleOfPath(), currentPath().split("/")[2] ?? ""];
  current?.end();
  showBand("done");
  const screen = (current = new Screen(id));
  const content = region(screen.signal, async () => {
    if (!module) throw new Problem(404, {});
    screen.id = decodeURIComponent(id);
    return [await (await load(module)).default(screen), screen.requests.element];
  }, { page: true });
  main.replaceChildren(content);
  scrollTo(0, 0);
  dispatchEvent(new Event("weir-query"));
  content.loaded.then(() => document.querySelector("dialog[open]") || content.querySelector("h1")?.focus({ preventScroll: true }));
}
