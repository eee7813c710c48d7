// A slider over time, with the periods in which access was allowed.
import { button, fill, h } from "./dom.js";
import { momentText, momentView, timeOf } from "./moment.js";
import { clock, day, exact, timeText, utc } from "./text.js";

const steps = 1000;

/** @typedef {{timestamp: string, allowed: boolean, label: string}} Mark */

export class Slider extends HTMLElement {
  #input = h("input", { type: "range", min: 0, max: steps, "aria-label": "Moment" });
  #track = h("div", { class: "track" });
  #marks = h("div", { class: "marks" });
  #labels = [h("span"), h("output"), h("span", {}, "now")];
  #start = 0;
  #end = 0;

  /** @param {(at: string) => void} choose gets a time, or "" for now */
  constructor(choose) {
    super();
    this.choose = choose;
    this.append(this.#marks, h("div", { class: "rail" }, this.#track, this.#input), h("div", { class: "ends note" }, this.#labels));
    let timer = 0;
    this.#input.addEventListener("input", () => this.#label(this.#moment()));
    // A key that is held changes the value many times a second, and each question about another principal is recorded.
    this.#input.addEventListener("change", () => {
      clearTimeout(timer);
      const at = this.#moment();
      timer = setTimeout(() => this.isConnected && choose(at), 80);
    });
  }

  #moment() {
    const step = this.#input.valueAsNumber;
    return step === steps ? "" : new Date(Math.ceil(this.#start + ((this.#end - this.#start) * step) / steps)).toISOString();
  }

  /** @param {string} at */
  #label(at) {
    fill(this.#labels[1], at && momentView(at));
    this.#input.ariaValueText = momentText(at);
    this.#input.classList.toggle("unplaced", at !== "" && Number.isNaN(timeOf(at))); // a revision has no time
  }

  /** @param {number} time */
  #share(time) {
    return Math.min(1, Math.max(0, (time - this.#start) / (this.#end - this.#start)));
  }

  /**
   * Sets the period, which ends now, and the changes in it.
   * @param {number} start
   * @param {Mark[]} marks oldest first
   */
  setPeriod(start, marks) {
    [this.#start, this.#end] = [start, Math.max(Date.now(), start + 1)];
    fill(this.#labels[0], timeText(start, this.#end - start < 2 * 86_400_000 ? `${day(start)}, ${clock(start)}` : day(start)));
    const shares = marks.map((mark) => 100 * this.#share(Date.parse(mark.timestamp)));
    fill(this.#track, marks.map((mark, i) => {
      const period = h("div");
      period.style.left = `${shares[i]}%`;
      period.style.right = `${100 - (shares[i + 1] ?? 100)}%`;
      return mark.allowed && period;
    }));
    // Of marks that would overlap, the last one is shown. The list of changes has all of them.
    const gap = (100 * 24) / (this.clientWidth || 600);
    let next = Infinity;
    fill(this.#marks, marks.map((mark, i) => ({ mark, share: shares[i] })).reverse().map(({ mark, share }) => {
      if (next - share < gap) return false;
      next = share;
      const label = `${mark.label} on ${exact(mark.timestamp)}`;
      const element = button(mark.allowed ? "●" : "✕", () => this.choose(mark.timestamp),
        { class: `icon ${mark.allowed ? "ok" : "ended"}`, title: `${label}\n${utc(mark.timestamp)}`, "aria-label": label });
      element.style.left = `${share}%`;
      return element;
    }).reverse());
  }

  /** Removes the changes. */
  clear() {
    fill(this.#track);
    fill(this.#marks);
  }

  /** @param {string} at */
  setMoment(at) {
    const time = timeOf(at);
    if (at !== this.#moment() || !at) this.#input.value = String(Number.isNaN(time) ? steps : Math.min(steps - 1, Math.round(steps * this.#share(time))));
    this.#label(at);
  }
}

customElements.define("weir-slider", Slider);
