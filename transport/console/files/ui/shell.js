// The frame around the screens: top bar, navigation and bands.
import { nameOf } from "../names.js";
import { me, signOut } from "../session.js";
import { currentPath, go, here, href, param, root } from "../url.js";
import { bands, showBand } from "./bands.js";
import { button, h, liveRegion } from "./dom.js";
import { destinations, openFind } from "./find.js";
import { field, messageOf, select } from "./form.js";
import { openKeys } from "./keys.js";
import { momentText, openMoment } from "./moment.js";

function accountMenu() {
  const setTheme = (/** @type {string} */ theme) => localStorage.setItem("weir.theme", (document.documentElement.dataset.theme = theme));
  const leave = () => signOut().catch((error) => showBand("session", "error", ["You are still signed in. ", messageOf(error)], button("Sign out", leave)));
  /** @type {HTMLElement} */
  const menu = h("div", { id: "account", class: "menu", popover: true, onclick: (event) => event.target.closest("a, button") && menu.hidePopover() },
    h("a", { href: href("principals", me.id, { at: "" }) }, "Your account"),
    h("a", { href: root + "/docs/tasks/clients/console" }, "Guide"),
    button("Keys", openKeys),
    field("Colours", select({ "": "As the system", light: "Light", dark: "Dark" }, document.documentElement.dataset.theme ?? "", setTheme)),
    button("Sign out", leave));
  return [h("button", { class: "quiet opens-menu account", popovertarget: "account", "aria-label": `Account of ${nameOf(me)}` }, h("bdi", {}, nameOf(me))), menu];
}

/** @param {HTMLElement} main */
export function shell(main) {
  const links = destinations.map(([label]) => h("a", {}, label));
  const brand = h("a", { class: "brand", "aria-label": "Weir" }, h("img", { src: new URL("../icon.svg", import.meta.url).href, alt: "", width: 24, height: 24 }), h("span", {}, "Weir"));
  const moment = button("", openMoment, { class: "quiet opens-menu", title: "Show an earlier moment" });
  const orgs = (me.tenants.length > 0 || param("org") !== "") && select({ "": "All organizations", none: "Personal", ...Object.fromEntries(me.tenants.map((t) => [t.id, t.name])) },
    param("org"), (org) => go(here({ org })), { "aria-label": "Organization" });
  /** @type {HTMLButtonElement} */
  const toggle = button("Menu", () => (toggle.ariaExpanded = String(toggle.ariaExpanded === "false")), { class: "toggle", "aria-controls": "screens" });

  addEventListener("weir-query", () => {
    const at = param("at");
    destinations.forEach(([, path], i) => {
      links[i].href = href(path);
      links[i].ariaCurrent = currentPath().split("/")[1] === path ? "page" : null;
    });
    brand.href = href("");
    toggle.ariaExpanded = "false";
    if (orgs) orgs.value = param("org");
    moment.textContent = at ? "Past" : "Now";
    showBand("moment", at ? "info" : undefined, ["You see the store as of ", h("strong", {}, momentText(at)), "."], button("Return to now", () => go(here({ at: "" }))));
  });

  return h("div", { class: "shell" },
    button("Skip to the content", () => main.querySelector("h1")?.focus(), { class: "skip" }),
    h("header", { class: "top" }, toggle, brand,
      button([h("span", {}, "Find", h("span", { class: "more" }, " an ID, a name, a screen")), h("kbd", { class: "more" }, "Ctrl K")], openFind, { class: "search" }),
      moment, accountMenu()),
    h("nav", { id: "screens", "aria-label": "Screens" }, orgs, links),
    h("div", { class: "content" }, bands, main),
    liveRegion);
}
