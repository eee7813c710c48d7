// The table of audit entries, each with its proof.
import { Titles } from "../names.js";
import { Prover } from "../proofs.js";
import { href } from "../url.js";
import { h } from "./dom.js";
import { entrySentence } from "./entries.js";
import { ProofMark } from "./proof.js";
import { ago, number } from "./text.js";

/**
 * @param {string} label
 * @param {AbortSignal} signal
 * @returns {Layout<Entry>}
 */
export function entryLayout(label, signal) {
  const [prover, titles] = [new Prover(signal), new Titles()];
  return {
    label,
    link: (e) => href("audit", e.sequence),
    columns: [
      { title: "What happened", cell: (e) => entrySentence(e, titles, signal), wrap: true },
      { title: "Operation", cell: (e) => h("code", { class: "secondary" }, e.operation ?? e.action), width: 200, minor: true },
      { title: "Entry", cell: (e) => number(e.sequence), width: 80, numeric: true, minor: true },
      { title: "Time", cell: (e) => ago(e.timestamp), width: 112, minor: true },
      { title: "Proof", cell: (e) => new ProofMark(prover, e), width: 120, wrap: true },
    ],
  };
}
