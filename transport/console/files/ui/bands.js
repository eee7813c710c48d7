// Bands above the screen: the moment, the last command, the state of the connection, and the key of the audit log.
import { connection } from "../api.js";
import { announce, fill, h } from "./dom.js";
import { duration } from "./text.js";

export const bands = h("div", { class: "bands" });

/** @type {Map<string, HTMLElement>} */
const shown = new Map();

/**
 * Shows or changes the band of a name, or removes it if there is no tone.
 * @param {string} name
 * @param {"ok" | "info" | "warning" | "error"} [tone]
 * @param {Child} [text]
 * @param {Child} [action]
 */
export function showBand(name, tone, text, action) {
  const old = shown.get(name);
  if (!tone) {
    old?.remove();
    shown.delete(name);
    return;
  }
  const band = old ?? bands.appendChild(h("div", { "data-band": name }));
  band.className = `band ${tone}`;
  fill(band, h("p", {}, text), action);
  shown.set(name, band);
  if (!old) announce(band.firstChild?.textContent ?? "");
}

/** Shows why calls wait, the age of the data, and the time until the next attempt. */
export function watchConnection() {
  let timer = 0;
  const show = () => {
    clearTimeout(timer);
    const [next] = [...connection.waiting].sort((a, b) => a.until - b.until);
    if (!next) {
      timer = setTimeout(showBand, 700, "connection"); // the attempt may fail, too
      return;
    }
    const { title = "The node is not available" } = next.problem.document;
    const since = Math.min(...[...connection.waiting].map((waiter) => waiter.since));
    const age = since ? ` The data shown is ${duration((Date.now() - since) / 1000)} old.` : "";
    showBand("connection", "warning", [h("strong", {}, title + "."), age, ` Next attempt in ${duration(Math.max(1, Math.ceil((next.until - Date.now()) / 1000)))}.`]);
    // A dialog covers the band.
    for (const place of document.querySelectorAll("dialog .waiting")) fill(place, shown.get("connection")?.textContent);
    timer = setTimeout(show, 1000);
  };
  connection.addEventListener("change", show);
}
