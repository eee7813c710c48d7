// The columns of lists of audit entries.
import { principals, scopes } from "../names.js";
import { Prover } from "../proofs.js";
import { href } from "../url.js";
import { h } from "./dom.js";
import { ProofMark } from "./proof.js";
import { ago, number, shortID, status } from "./text.js";

/**
 * Returns the target of an entry. Objects have no title here: reading one would add an entry.
 * @param {{entity: string, target_id?: string, target_type?: string}} entry
 */
export function targetText({ entity, target_id: id = "", target_type: type = entity }) {
  if (entity === "audit") return "audit trail";
  const name = entity === "principal" && id ? principals.text(id) : /^(scp|org)_/.test(id) ? scopes.text(id) : h("code", { title: id }, shortID(id));
  return [h("bdi", { class: "secondary" }, type), " ", id !== type && name];
}

/** @param {Entry} entry */
export const operationText = (entry) => [entry.outcome === "denied" && [status("denied"), " "], entry.operation ?? entry.action];

/**
 * @param {string} label
 * @param {AbortSignal} signal
 * @returns {import("./table.js").Layout<Entry>}
 */
export function entryLayout(label, signal) {
  const prover = new Prover(signal);
  return {
    label,
    link: (e) => href("audit", e.sequence),
    columns: [
      { title: "Entry", cell: (e) => number(e.sequence), width: 80, numeric: true },
      { title: "Operation", cell: operationText, wrap: true },
      { title: "Actor", cell: (e) => principals.text(e.actor_id), width: 160, minor: true },
      { title: "Target", cell: targetText, minor: true },
      { title: "Time", cell: (e) => ago(e.timestamp), width: 112, minor: true },
      { title: "Proof", cell: (e) => new ProofMark(prover, e), width: 132, wrap: true },
    ],
  };
}
