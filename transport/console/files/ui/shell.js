// The frame around the screens: top bar, navigation and bands.
import { call, isAbort, Problem } from "../api.js";
import { nameOf } from "../names.js";
import { navigation } from "../nouns.js";
import { me, signOut } from "../session.js";
import { currentPath, go, here, href, param, root } from "../url.js";
import { bands, showBand } from "./bands.js";
import { button, fill, h, icon, liveRegion, sticky } from "./dom.js";
import { openFind } from "./find.js";
import { field, messageOf, select } from "./form.js";
import { openKeys } from "./keys.js";
import { momentView, openMoment } from "./moment.js";
import { askToDiscard, hasChanges } from "./unsaved.js";

const badge = h("span", { class: "badge", hidden: true });
const bell = h("a", { class: "button quiet bell", "aria-label": "Notifications" }, icon("M2 12h12l-2-2V6a4 4 0 00-8 0v4zM7 14h2"), badge);

/** @param {number} unread */
export function showUnread(unread) {
  [badge.textContent, badge.hidden, bell.ariaLabel] = [unread > 99 ? "99+" : String(unread), !unread, unread ? `Notifications, ${unread} unread` : "Notifications"];
}

/** Reads the number of unread notifications on each new screen and twice a minute, until a call is refused. */
function countUnread() {
  let last = 0;
  const read = async () => {
    if (document.hidden || Date.now() - last < 5000) return;
    last = Date.now();
    try {
      showUnread((await call("notification.list", { limit: 1 }, { once: true })).unread); // one page: unread counts all
    } catch (error) {
      if (error instanceof Problem && error.status === 403) [last, bell.hidden] = [Infinity, true];
      else if (!(error instanceof Problem) && !isAbort(error)) throw error; // the calls of the screen report problems
    }
  };
  addEventListener("popstate", read);
  setInterval(read, 30_000);
  read();
}

/** @param {HTMLElement} name */
function accountMenu(name) {
  const setTheme = (/** @type {string} */ theme) => localStorage.setItem("weir.theme", (document.documentElement.dataset.theme = theme));
  const leave = async () => {
    if (hasChanges() && !(await askToDiscard())) return;
    await signOut().catch((error) => showBand("session", "error", ["You are still signed in. ", messageOf(error)], button("Sign out", leave)));
  };
  /** @type {HTMLElement} */
  const menu = h("div", { id: "account", class: "menu", popover: true, onclick: (event) => event.target.closest("a, button") && menu.hidePopover() },
    h("a", { href: href("account", "", { at: "", org: "" }) }, "Your account"),
    h("a", { href: root + "/docs/tasks/clients/console" }, "Guide"),
    button("Keys", openKeys),
    field("Colours", select({ "": "As the system", light: "Light", dark: "Dark" }, document.documentElement.dataset.theme ?? "", setTheme)),
    button("Sign out", leave));
  return [h("button", { class: "quiet opens-menu account", popovertarget: "account", "aria-label": `Account of ${nameOf(me)}` }, name), menu];
}

/** The groups of the navigation that are open. */
const open = new Set(["Data", "People and rights"]);

/** Returns the screens that the principal can use, by group. */
function groups() {
  const [usable, path] = [navigation.filter((d) => d.usable()), currentPath().split("/")[1].replace("deployments", "targets")];
  const orgs = (me.tenants.length > 0 || param("org") !== "") && select({ "": "All organizations", none: "Personal", ...Object.fromEntries(me.tenants.map((t) => [t.id, t.name])) },
    param("org"), (org) => go(here({ org })), { "aria-label": "Organization" });
  return [orgs, [...new Set(usable.map((d) => d.group ?? ""))].map((group) => {
    const inGroup = usable.filter((d) => d.group === group);
    const links = inGroup.map((d) => h("a", { href: href(d.path), "aria-current": d.path === path && "page" }, icon(d.icon ?? ""), d.title));
    return group ? h("details", { open: open.has(group) || inGroup.some((d) => d.path === path) },
      h("summary", { class: "opens-menu", onclick: (event) => (event.target.parentElement.open ? open.delete(group) : open.add(group)) }, group), links) : links;
  })];
}

/** @param {HTMLElement} main */
export function shell(main) {
  const brand = h("a", { class: "brand", "aria-label": "Weir" }, h("img", { src: new URL("../icon.svg", import.meta.url).href, alt: "", width: 24, height: 24 }), h("span", {}, "Weir"));
  const moment = button("", openMoment, { class: "quiet opens-menu", title: "Show an earlier moment" });
  /** @type {HTMLButtonElement} */
  const toggle = button("Menu", () => [(toggle.ariaExpanded = String(toggle.ariaExpanded === "false")), scrollTo(0, 0)], { class: "toggle", "aria-controls": "screens" });
  const [screens, name] = [sticky(h("div")), h("bdi")];
  countUnread();

  addEventListener("weir-query", () => {
    const at = param("at");
    fill(screens, groups());
    fill(name, nameOf(me));
    [brand.href, bell.href] = [href(""), href("notifications")];
    toggle.ariaExpanded = "false";
    moment.textContent = at ? "Past" : "Now";
    showBand("moment", at ? "info" : undefined, ["You see the store as of ", h("strong", {}, momentView(at)), ". Forms are off."], button("Return to now", () => go(here({ at: "" }))));
  });

  return h("div", { class: "shell" },
    button("Skip to the content", () => main.querySelector("h1")?.focus(), { class: "skip" }),
    h("header", { class: "top" }, toggle, brand,
      button([h("span", {}, "Find", h("span", { class: "more" }, " a name, a word, a command")), h("kbd", { class: "more" }, "Ctrl K")], openFind, { class: "search" }),
      moment, bell, accountMenu(name)),
    h("nav", { id: "screens", "aria-label": "Screens" }, screens),
    h("div", { class: "content" }, bands, main),
    liveRegion);
}
