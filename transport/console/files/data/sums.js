// The foot of the table, with the sums of its columns of numbers over all objects of the view.
import { fill, h } from "../ui/dom.js";
import { messageOf } from "../ui/form.js";
import { Loader } from "../ui/states.js";
import { sentence } from "../ui/text.js";
import { isHidden, textOf } from "./cells.js";
import { gapsOf } from "./counts.js";

/** @typedef {import("./columns.js").DataColumn} DataColumn */

/** The number of paths in one call, and of columns that get a sum. */
const [pathsPerCall, maxSums] = [4, 16];

/** @param {DataColumn} column */
export const hasSum = (column) => column.field.kind === "number" && column.key.startsWith("data.") && !column.target;

export class Sums {
  element = h("tfoot");
  /** @type {Map<string, string>} */
  #sums = new Map();
  /** The question that the sums answer. */
  #asked = "";
  /** @type {string[]} */
  #remarks = [];
  /** @type {DataColumn[]} */
  #columns = [];
  #hasHidden = false;

  /**
   * @param {import("./counts.js").Counter} counter
   * @param {AbortSignal} signal
   * @param {() => void} drawn is called when sums have arrived
   */
  constructor(counter, signal, drawn) {
    this.counter = counter;
    this.drawn = drawn;
    this.loader = new Loader(this.element, signal);
  }

  /**
   * Returns the sum of a column as text; empty if it has none.
   * @param {DataColumn} column
   */
  of(column) {
    return this.#sums.get(column.key) ?? "";
  }

  /** Makes the next call of show count again. */
  forget() {
    this.#asked = "";
  }

  /**
   * @param {DataColumn[]} columns
   * @param {Input} query
   * @param {StoredObject[]} items those that have rows
   */
  show(columns, query, items) {
    const paths = columns.filter(hasSum).map((column) => column.path).slice(0, maxSums);
    const question = JSON.stringify([{ ...query, order: "" }, [...paths].sort()]);
    this.#columns = columns;
    this.#hasHidden = items.some((o) => paths.some((path) => isHidden(o, path)));
    if (question !== this.#asked) {
      this.#asked = question;
      this.#take([], []);
      this.loader.run((signal) => this.#count(paths, signal),
        (results) => this.#take(results, results.flatMap(remarksOn)),
        (error) => this.#take([], ["The sums are missing. " + messageOf(error)]));
    }
    this.#draw();
  }

  /**
   * @param {string[]} paths
   * @param {AbortSignal} signal
   */
  async #count(paths, signal) {
    const results = [];
    for (let i = 0; i < paths.length; i += pathsPerCall) {
      results.push(await this.counter({ sum: paths.slice(i, i + pathsPerCall).join(",") }, signal));
    }
    return results;
  }

  /**
   * @param {import("./counts.js").Counted[]} results
   * @param {string[]} remarks
   */
  #take(results, remarks) {
    this.#sums = new Map(results.flatMap((result) => Object.entries(result.sum ?? {}).map(([path, sum]) => [path, sumText(sum, result)])));
    this.#remarks = [...new Set(remarks)];
    this.#draw();
    if (results.length > 0) this.drawn();
  }

  #draw() {
    const remarks = [...this.#remarks, this.#hasHidden ? "Values that are hidden from you are left out." : ""].filter(Boolean);
    const cells = this.#columns.map((column, i) => h("td", { class: hasSum(column) && i > 0 ? "numeric" : undefined },
      i === 0 && h("span", { class: "secondary" }, remarks.length > 0 ? "Partial sum " : "Sum "), this.of(column)));
    // Without sums, an empty row still gives the foot its scroll bar.
    fill(this.element, this.#columns.some(hasSum) ? h("tr", {}, cells) : h("tr", { class: "rail", "aria-hidden": "true" }),
      remarks.length > 0 && h("tr", { class: "remarks" }, h("td", { colspan: this.#columns.length }, remarks.join(" "))));
  }
}

/**
 * Returns a sum as text. A zero that leaves out offered rows would look like their sum.
 * @param {unknown} sum
 * @param {import("./counts.js").Counted} result
 */
const sumText = (sum, result) => (result.offers_omitted && textOf(sum) === "0" ? "–" : textOf(sum));

/** @param {import("./counts.js").Counted} result */
const remarksOn = (result) => [...gapsOf(result), ...(result.remarks ?? []).map(sentence)];
