// Keyboard shortcuts.
import { go, href } from "../url.js";
import { openDialog } from "./dialog.js";
import { h } from "./dom.js";
import { openFind } from "./find.js";
import { openMoment } from "./moment.js";

/** @type {Record<string, string>} The screens by the key after g. */
const screens = { o: "objects", s: "scopes", a: "access", u: "audit", c: "cluster" };

const lettersOff = "weir.letters-off";

/** Reports whether single letters are shortcuts. */
export const lettersOn = () => !localStorage.getItem(lettersOff);

/** @type {[string[], string][]} */
const help = [
  [["Ctrl", "K"], "Find a name, a word, an ID or a command"],
  [["/"], "Filter the list"],
  ...Object.entries(screens).map(([key, screen]) => /** @type {[string[], string]} */ ([["g", key], `Go to ${screen}`])),
  [["j"], "Next row, also ↓"],
  [["k"], "Previous row, also ↑"],
  [["Enter"], "Open the row"],
  [["Space"], "Select the row, with Shift a range"],
  [["Esc"], "Close a dialog, leave a field"],
  [["t"], "Show an earlier moment"],
  [["?"], "Show these keys"],
];

export function openKeys() {
  const onchange = (/** @type {{target: HTMLInputElement}} */ { target }) => localStorage.setItem(lettersOff, target.checked ? "" : "yes");
  openDialog("Keys",
    h("dl", { class: "facts keys" }, help.map(([keys, text]) => h("div", {}, h("dt", {}, keys.map((key) => h("kbd", {}, key))), h("dd", {}, text)))),
    h("label", { class: "check", "data-transient": true }, h("input", { type: "checkbox", checked: lettersOn(), onchange }), "Use single letters as shortcuts"));
}

/**
 * Moves the focus between the rows of the focused list, or into the first list.
 * @param {number} step
 */
function moveInList(step) {
  const focused = document.activeElement;
  const links = /** @type {HTMLElement[]} */ ([...(focused?.closest(".table, .roots") ?? document).querySelectorAll("main a.opens")]).filter((link) => link.offsetParent);
  const index = links.findIndex((link) => link.closest("tr, .node")?.contains(focused));
  links[index < 0 ? 0 : index + step]?.focus();
}

/** @type {Record<string, () => void>} */
const letters = {
  "/": () => /** @type {HTMLElement | null} */ (document.querySelector(".filters input") ?? document.querySelector(".filters select"))?.focus(),
  "?": openKeys,
  t: openMoment,
  j: () => moveInList(1),
  k: () => moveInList(-1),
};

export function listenForKeys() {
  let afterG = 0;
  document.addEventListener("keydown", (event) => {
    const { key } = event;
    const target = /** @type {HTMLElement} */ (event.target);
    const wasAfterG = Date.now() < afterG;
    afterG = 0;
    if (event.defaultPrevented || event.altKey || document.querySelector("dialog[open]")) return;
    if (event.ctrlKey || event.metaKey) {
      if (key?.toLowerCase() !== "k") return;
      openFind();
    } else if (target.closest("input, select, textarea")) {
      if (key !== "Escape") return;
      target.blur();
    } else if ((key === "ArrowDown" || key === "ArrowUp") && target.closest(".table, .tree")?.querySelector("a.opens")) {
      moveInList(key === "ArrowDown" ? 1 : -1);
    } else if (!lettersOn()) {
      return;
    } else if (wasAfterG && screens[key]) {
      go(href(screens[key]), { byUser: true });
    } else if (key === "g") {
      afterG = Date.now() + 2000;
    } else if (letters[key]) {
      letters[key]();
    } else {
      return;
    }
    event.preventDefault();
  });
}
