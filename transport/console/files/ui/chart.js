// A line chart over time. The charts of one screen get the same period, so they share their time axis.
import { fill, h, svg } from "./dom.js";
import { clock, number, utc } from "./text.js";

/** @typedef {{name: string, points: [number, number][]}} Line points are times in milliseconds with values */

/**
 * @typedef {object} Data
 * @property {number} since
 * @property {number} until
 * @property {number} step the time between points; a line has a gap where one is missing
 * @property {Line[]} lines
 * @property {{time: number, label: string}[]} events
 */

const [height, top, bottom, left, right] = [124, 8, 22, 48, 72];

/**
 * Returns a round number that is at least the value, and whose half is round, too.
 * @param {number} value
 */
function ceiling(value) {
  const power = 10 ** Math.floor(Math.log10(Math.max(value, 2)));
  return power * ([1, 2, 4, 6, 8, 10].find((factor) => factor * power >= Math.max(value, 2)) ?? 10);
}

export class Chart extends HTMLElement {
  #picture = svg("svg", { height, role: "img" });
  #reading = h("span", { class: "note" });
  #observer = new ResizeObserver(() => this.#draw());
  /** @type {Data | undefined} */
  #data;
  /** @type {number | undefined} The position of the pointer, as a share of the period. */
  #pointer;

  /**
   * @param {string} caption
   * @param {string} unit
   */
  constructor(caption, unit) {
    super();
    this.caption = `${caption}, ${unit}`;
    this.append(h("div", { class: "caption" }, h("span", {}, h("strong", {}, caption), " ", h("span", { class: "note" }, unit)), this.#reading), this.#picture);
    this.#picture.addEventListener("pointermove", (event) => this.#point((event.clientX - this.getBoundingClientRect().left - left) / (this.clientWidth - left - right)));
    this.#picture.addEventListener("pointerleave", () => this.#point(undefined));
  }

  connectedCallback() {
    this.#observer.observe(this);
  }

  disconnectedCallback() {
    this.#observer.disconnect();
  }

  /** @param {Data} data */
  show(data) {
    this.#data = data;
    this.#draw();
  }

  /** @param {number | undefined} share */
  #point(share) {
    this.#pointer = share !== undefined && share >= 0 && share <= 1 ? share : undefined;
    this.#draw();
  }

  #draw() {
    if (!this.#data || this.clientWidth === 0) return;
    const { since, until, step, lines, events } = this.#data;
    const width = this.clientWidth;
    const most = ceiling(Math.max(0, ...lines.flatMap((line) => line.points.map(([, value]) => value))));
    const x = (/** @type {number} */ time) => left + ((width - left - right) * (time - since)) / (until - since);
    const y = (/** @type {number} */ value) => top + (height - top - bottom) * (1 - value / most);
    const vertical = (/** @type {number} */ time, /** @type {string} */ kind) => svg("path", { class: kind, d: `M${x(time)} ${top}V${y(0)}` });

    // Labels stand at the ends of their lines, and move up where they would overlap.
    let free = Infinity;
    const labels = lines.map((line, i) => ({ line, i, at: y(line.points.at(-1)?.[1] ?? 0) + 4 })).filter(({ line }) => line.points.length > 0).reverse()
      .sort((a, b) => b.at - a.at).map((label) => ({ ...label, at: (free = Math.min(label.at, free - 14)) }));
    const down = Math.max(0, 11 - free);
    let lastEvent = Infinity;

    fill(this.#picture,
      [0, most / 2, most].map((value) => [
        svg("path", { class: "grid", d: `M${left} ${y(value)}H${width - right}` }), svg("text", { x: left - 8, y: y(value) + 4, "text-anchor": "end" }, number(value))]),
      ["start", "middle", "end"].map((anchor, i) => {
        const time = since + ((until - since) * i) / 2;
        return svg("text", { x: x(time), y: height - 4, "text-anchor": anchor }, clock(time).slice(0, until - since > 600_000 ? 5 : 8));
      }),
      events.filter((event) => event.time >= since).reverse().map((event) => {
        const room = lastEvent - x(event.time) > 96;
        if (room) lastEvent = x(event.time);
        return [vertical(event.time, "event"), room && svg("text", { x: x(event.time) + 4, y: top + 14 }, event.label)];
      }),
      lines.map(({ points }, i) => svg("path", { class: `line series-${i % 5}`, d: points.map(([time, value], n) =>
        `${n > 0 && time - points[n - 1][0] < 1.5 * step ? "L" : "M"}${x(time).toFixed(1)} ${y(value).toFixed(1)}h0`).join("") })),
      labels.map(({ line, i, at }) => svg("text", { class: `series-${i % 5}`, x: width - right + 8, y: at + down }, line.name.length > 9 ? "…" + line.name.slice(-8) : line.name)),
      this.#pointer !== undefined && vertical(since + this.#pointer * (until - since), "grid"));

    const time = this.#pointer === undefined ? Math.max(since, ...lines.map((line) => line.points.at(-1)?.[0] ?? 0)) : since + this.#pointer * (until - since);
    const values = lines.flatMap(({ name, points }) => points.filter(([t]) => Math.abs(t - time) <= step / 2).slice(0, 1).map(([, value]) => `${name}: ${number(value)}`));
    this.#reading.textContent = [this.#pointer !== undefined && clock(time), ...values].filter(Boolean).join(" · ");
    this.title = this.#pointer === undefined ? "" : utc(time);
    this.#picture.setAttribute("aria-label", `${this.caption}. ${values.join(", ")}`);
  }
}

customElements.define("weir-chart", Chart);
