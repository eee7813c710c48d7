// The proof mark of an entry.
import { fill, h } from "./dom.js";
import { number, status } from "./text.js";

/**
 * @param {number} sequence
 * @param {import("../proofs.js").Proof} proof
 * @param {boolean} [isBrief] for a row of a list
 */
export function proofStatus(sequence, { result, reason, checkpoint }, isBrief = false) {
  const witnesses = checkpoint?.witnesses.length;
  const witnessed = isBrief ? "witnessed" : `in the log, witnessed by ${witnesses}`;
  const mark = result === "proven" ? status(witnesses ? witnessed : "in the log", "ok")
    : result === "mismatch" ? status(`does not match: entry ${number(sequence)}`, "error")
    : status(`not checked: ${reason}`, "idle");
  mark.title = reason ?? "Verified in this browser";
  mark.dataset.proof = result;
  return mark;
}

/** Proves its entry when it has been on the screen for a moment, so that fast scrolling sends no requests. */
export class ProofMark extends HTMLElement {
  #timer = 0;
  #observer = new IntersectionObserver((changes) => {
    clearTimeout(this.#timer);
    if (changes.at(-1)?.isIntersecting) this.#timer = setTimeout(() => this.#prove(), 100);
  });

  /**
   * @param {import("../proofs.js").Prover} prover
   * @param {Entry} entry
   */
  constructor(prover, entry) {
    super();
    this.prover = prover;
    this.entry = entry;
    this.append(h("span", { class: "note" }, "checking"));
  }

  connectedCallback() {
    this.#observer.observe(this);
  }

  disconnectedCallback() {
    this.#observer.disconnect();
    clearTimeout(this.#timer);
  }

  async #prove() {
    this.#observer.disconnect();
    fill(this, proofStatus(this.entry.sequence, await this.prover.listed(this.entry), true));
  }
}

customElements.define("weir-proof", ProofMark);
