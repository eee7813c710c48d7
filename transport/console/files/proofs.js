// Fetches what is needed to prove entries of the audit trail, and keeps the key of the log that this browser trusts.
import { call, send } from "./api.js";
import { collect, pages } from "./pages.js";
import { holds } from "./session.js";
import { button, h } from "./ui/dom.js";
import { showBand } from "./ui/bands.js";
import { go, root } from "./url.js";
import { cosigned, encode, hex, included, openCheckpoint, sha256, unsupported, words } from "./verify.js";

/** @typedef {import("./verify.js").Checkpoint & {witnesses: string[]}} Checkpoint */

/**
 * @typedef {object} Proof
 * @property {"unchecked" | "proven" | "mismatch"} result
 * @property {string} [reason] why the entry is not proven
 * @property {Checkpoint} [checkpoint]
 * @property {string[]} [path]
 * @property {Uint8Array} [bytes]
 * @property {string} [link] the result of the comparison with the entry before
 */

const pin = "weir.log-key" + root;

export const trustedKey = () => localStorage.getItem(pin) ?? "";

/** @param {string} logKey */
export async function wordsOf(logKey) {
  const list = await fetch(new URL("words.txt", import.meta.url));
  if (!list.ok) throw new Error("the word list could not be loaded; reload the page");
  return words(logKey, (await list.text()).split("\n"));
}

/**
 * Returns the key of the log if this browser trusts it. It trusts the first key that it sees, and shows its words.
 * @param {AbortSignal} signal
 */
async function checkKey(signal) {
  const key = (await call("audit.keys", {}, { signal })).keys.at(-1)?.verifier_key;
  const pinned = trustedKey();
  if (!key || key === pinned) return key;
  const shown = h("strong", {}, await wordsOf(key));
  if (!pinned) {
    showBand("key", "info", ["This browser now trusts the log key ", shown, ". Compare these words with your administrator."],
      button("Dismiss", () => showBand("key")));
    localStorage.setItem(pin, key);
    return key;
  }
  showBand("key", "error", ["The key of the audit log has changed from ", h("strong", {}, await wordsOf(pinned)), " to ", shown,
    ". That is expected only after a restore, or for another cluster at this address."],
  button("Trust the new key", () => {
    localStorage.setItem(pin, key);
    showBand("key");
    go(location.href, { replace: true });
  }));
  return undefined;
}

/** Proves the entries of one screen, with shared checkpoints. */
export class Prover {
  /** @type {Promise<{key?: string, reason?: string, checkpoints: Checkpoint[]}> | undefined} */
  #log;
  /** @type {Promise<Checkpoint | undefined> | undefined} */
  #fresh;

  /** @param {AbortSignal} signal */
  constructor(signal) {
    this.options = { signal };
  }

  /** Loads the key and the newest checkpoints, those with the most witnesses first. */
  async #open() {
    const reason = await unsupported();
    const key = reason ? undefined : await checkKey(this.options.signal);
    if (!key) return { reason: reason || "the key of the log is not trusted", checkpoints: [] };
    /** @type {Checkpoint[]} */
    const checkpoints = [];
    const newest = await collect(pages("audit.checkpoints", { order: "-size", limit: 10 }), { ...this.options, want: 10 });
    for (const signed of newest.items) {
      const checkpoint = await openCheckpoint(signed.note, key);
      if (!checkpoint) continue; // of the log before a restore, or forged: a fresh one decides
      const witnesses = new Map();
      for (const c of signed.cosignatures) {
        if (await cosigned(checkpoint, c.verifier_key)) witnesses.set(c.verifier_key, c.witness);
      }
      checkpoints.push({ ...checkpoint, witnesses: [...witnesses.values()] });
    }
    return { key, checkpoints: checkpoints.sort((a, b) => b.witnesses.length - a.witnesses.length) };
  }

  /**
   * Returns a new checkpoint that covers an entry, or nothing if its signature is wrong.
   * @param {number} sequence
   * @param {string} key
   */
  async #freshCheckpoint(sequence, key) {
    const earlier = this.#fresh;
    const known = earlier && (await earlier);
    if (known && known.size >= sequence) return known;
    if (this.#fresh === earlier) {
      this.#fresh = send("audit.checkpoint", { fresh: true }, this.options, (response) => response.text())
        .then((note) => openCheckpoint(note, key))
        .then((checkpoint) => checkpoint && { ...checkpoint, witnesses: [] });
    }
    return this.#fresh;
  }

  /**
   * @param {Uint8Array} bytes
   * @param {number} sequence
   * @returns {Promise<Proof>}
   */
  async #prove(bytes, sequence) {
    const { key, reason, checkpoints } = await (this.#log ??= this.#open());
    if (!key) return { result: "unchecked", reason };
    const checkpoint = checkpoints.find((c) => c.size >= sequence) ?? (await this.#freshCheckpoint(sequence, key));
    if (!checkpoint) return { result: "mismatch", reason: "the checkpoint is not signed by the trusted key" };
    if (checkpoint.size < sequence) return { result: "unchecked", reason: "no checkpoint covers the entry yet" };
    const path = (await call("audit.prove_inclusion", { sequence, size: checkpoint.size }, this.options)).hashes;
    if (!(await included(bytes, sequence, path, checkpoint))) return { result: "mismatch", reason: "its bytes are not those that the log has signed" };
    return { result: "proven", checkpoint, path, bytes };
  }

  /** @param {number} sequence */
  #raw(sequence) {
    return send("audit.raw", { sequence }, this.options, async (response) => new Uint8Array(await response.arrayBuffer()));
  }

  /**
   * Proves an entry as it is shown. That needs no read of the trail, which would add an entry.
   * @param {Entry} entry
   */
  listed(entry) {
    return this.#prove(encode(entry), entry.sequence).catch(unchecked);
  }

  /**
   * Proves the stored bytes of an entry, that they are what is shown, and the link to the entry before.
   * @param {Entry} entry
   * @returns {Promise<Proof>}
   */
  async whole(entry) {
    try {
      const bytes = await this.#raw(entry.sequence);
      const proof = await this.#prove(bytes, entry.sequence);
      if (proof.result !== "proven") return proof;
      if (hex(bytes) !== hex(encode(entry)) || hex(await sha256(bytes)) !== entry.hash) {
        return { result: "mismatch", reason: "the node shows other values than those in the log" };
      }
      return { ...proof, ...(await this.#link(entry)) };
    } catch (error) {
      return unchecked(error);
    }
  }

  /**
   * @param {Entry} entry
   * @returns {Promise<Partial<Proof>>}
   */
  async #link({ sequence, previous }) {
    if (sequence === 1) return { link: "None; this is the first entry." };
    if (!holds("audit.read")) return { link: "Not compared; that requires the permission audit.read." };
    const before = await this.#raw(sequence - 1).catch((error) => (error.status === 404 || error.status === 410 ? undefined : Promise.reject(error)));
    if (!before) return { link: "Not compared; it has been pruned." };
    if (hex(await sha256(before)) === previous) return { link: "This entry contains its hash." };
    if ((await this.#prove(before, sequence - 1)).result === "mismatch") return { link: `Entry ${sequence - 1} does not match the log.` };
    return { result: "mismatch", reason: "it does not contain the hash of the entry before" };
  }
}

/**
 * @param {unknown} error
 * @returns {Proof}
 */
function unchecked(error) {
  return { result: "unchecked", reason: error instanceof Error ? error.message : String(error) };
}

/**
 * Returns a proven entry as a statement, which weir audit verify --statement checks.
 * @param {number} sequence
 * @param {Required<Proof>} proof
 */
export function statement(sequence, { bytes, path, checkpoint }) {
  const proof = ["c2sp.org/tlog-proof@v1", `index ${sequence - 1}`, ...path, "", checkpoint.note].join("\n");
  return JSON.stringify({ kind: "entry", entry: new TextDecoder().decode(bytes), proof }, null, 2) + "\n";
}
