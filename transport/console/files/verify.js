// Verifies entries of the audit trail in the browser: RFC 6962 for the tree, C2SP signed notes for checkpoints and cosignatures.

const encoder = new TextEncoder();

/** @param {string} text */
export const fromBase64 = (text) => Uint8Array.from(atob(text), (c) => c.charCodeAt(0));

/** @param {Uint8Array} bytes */
export const hex = (bytes) => Array.from(bytes, (b) => b.toString(16).padStart(2, "0")).join("");

/** @param {...(Uint8Array | number[] | string)} parts */
export async function sha256(...parts) {
  const bytes = Uint8Array.from(parts.flatMap((part) => [...(typeof part === "string" ? encoder.encode(part) : part)]));
  return new Uint8Array(await crypto.subtle.digest("SHA-256", bytes));
}

/** Returns why this browser cannot verify signatures, or "" if it can. */
export async function unsupported() {
  if (!crypto.subtle) return "the page was not loaded over TLS";
  const basePoint = Uint8Array.from({ length: 32 }, (_, i) => (i ? 0x66 : 0x58));
  return crypto.subtle.importKey("raw", basePoint, "Ed25519", false, ["verify"]).then(() => "", () => "this browser has no Ed25519");
}

/** The members of an entry that its hash covers, besides the metadata. */
const hashed = `action actor_id after_digest before_digest client credential_id entity environment_id id impersonator_id operation outcome
  parent_trace_id request_id revision salt scope_id sequence target_id target_type timestamp trace_scope_id`.split(/\s+/);

/**
 * Returns the canonical bytes of an entry as the API shows it, in the layout weir-entry-1.
 * @param {Entry} entry
 */
export function encode(entry) {
  /** @type {[string, unknown][]} */
  const members = Object.entries(entry).filter(([name, value]) => hashed.includes(name) && value !== "");
  members.push(["hash_alg", "weir-entry-1/sha256"], ["previous", entry.previous]);
  for (const [name, value] of Object.entries(entry.metadata ?? {})) members.push(["metadata." + name, value]);
  return encoder.encode(JSON.stringify(Object.fromEntries(members.sort(([a], [b]) => (a < b ? -1 : 1)))));
}

/** @typedef {{origin: string, size: number, root: string, text: string, note: string}} Checkpoint root is in hex */

/**
 * Returns the signatures of a key under a note, without the ID of the key, and a function that verifies them.
 * @param {string} note
 * @param {string} verifierKey name+ID+base64 of type and key
 * @param {number} type 1 for a log, 4 for a witness
 */
async function signaturesOf(note, verifierKey, type) {
  const [, name, encoded] = /^([^+]+)\+[0-9a-f]{8}\+(.+)$/.exec(verifierKey) ?? ["", "", ""];
  const raw = fromBase64(encoded);
  if (raw[0] !== type || raw.length !== 33) return undefined;
  const key = await crypto.subtle.importKey("raw", raw.slice(1), "Ed25519", false, ["verify"]);
  const id = hex((await sha256(name + "\n", raw)).slice(0, 4));
  const lines = note.slice(note.indexOf("\n\n") + 2).split("\n").filter((line) => line.startsWith(`— ${name} `));
  const signature = lines.map((line) => fromBase64(line.split(" ")[2])).find((bytes) => hex(bytes.slice(0, 4)) === id)?.slice(4);
  /** @param {Uint8Array} bytes @param {string} text */
  const verify = (bytes, text) => crypto.subtle.verify("Ed25519", key, bytes, encoder.encode(text));
  return signature && { name, signature, verify };
}

/**
 * Returns the checkpoint in a note if the key of the log has signed it.
 * @param {string} note
 * @param {string} logKey
 * @returns {Promise<Checkpoint | undefined>}
 */
export async function openCheckpoint(note, logKey) {
  const [, text, origin, size, root] = /^((.+)\n([1-9]\d{0,14})\n([\w+/]{43}=)\n)\n/.exec(note) ?? [];
  const signed = text && (await signaturesOf(note, logKey, 1).catch(() => undefined));
  if (!signed || signed.name !== origin || !(await signed.verify(signed.signature, text))) return undefined;
  return { origin, size: Number(size), root: hex(fromBase64(root)), text, note };
}

/**
 * Reports whether a witness with an Ed25519 key has cosigned a checkpoint.
 * @param {Checkpoint} checkpoint
 * @param {string} witnessKey
 */
export async function cosigned(checkpoint, witnessKey) {
  const signed = await signaturesOf(checkpoint.note, witnessKey, 4).catch(() => undefined);
  if (signed?.signature.length !== 72) return false;
  const time = new DataView(signed.signature.buffer).getBigUint64(0);
  return signed.verify(signed.signature.slice(8), `cosignature/v1\ntime ${time}\n${checkpoint.text}`);
}

/**
 * Reports whether a path leads from the bytes of an entry to the root of a checkpoint.
 * @param {Uint8Array} bytes
 * @param {number} sequence
 * @param {string[]} path hashes in base64
 * @param {Checkpoint} checkpoint
 */
export async function included(bytes, sequence, path, checkpoint) {
  if (sequence < 1 || sequence > checkpoint.size || !path.every((hash) => /^[A-Za-z0-9+/]{43}=$/.test(hash))) return false;
  const siblings = path.map(fromBase64);
  let hash = await sha256([0], bytes);
  for (let index = sequence - 1, last = checkpoint.size - 1; last > 0; index = Math.floor(index / 2), last = Math.floor(last / 2)) {
    if (index % 2 === 0 && index === last) continue; // the last node of this level has no sibling
    const sibling = siblings.shift();
    if (!sibling) return false;
    hash = index % 2 ? await sha256([1], sibling, hash) : await sha256([1], hash, sibling);
  }
  return siblings.length === 0 && hex(hash) === checkpoint.root;
}

/**
 * Returns the six words by which people compare a log key, as weir connector identity prints them.
 * @param {string} logKey
 * @param {string[]} list the 2,048 words of BIP 39
 */
export async function words(logKey, list) {
  const bits = BigInt("0x" + hex(await sha256("weir/words/1\n" + logKey)));
  return [1, 2, 3, 4, 5, 6].map((n) => list[Number((bits >> BigInt(256 - 11 * n)) & 0x7ffn)]).join(" ");
}
