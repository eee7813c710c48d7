// Reads a list of e-mail addresses as people paste it from a mail program or a spreadsheet.

/** The characters that the node refuses in an address are missing here. */
const addressForm = /^[^\s@<>()[\],;:"\\]+@[^\s@<>()[\],;:"\\]+$/;

/**
 * Returns the addresses in one entry of a list, without the name around them. An entry without any is returned whole.
 * @param {string} entry
 */
function addressesIn(entry) {
  const unnamed = entry.replace(/"[^"]*"\s*</g, "<");
  const words = unnamed.split(/[\s<>()[\]"]+/).filter((word) => word.includes("@"));
  if (words.length === 0) return [entry];
  return words.map((word) => word.replace(/^'(.*)'$/, "$1").replace(/^mailto:/i, "").replace(/\.$/, ""));
}

/**
 * Returns the entries of a text, each once, in its first spelling. Those that are not addresses are included, so that none is lost silently.
 * @param {string} text
 * @returns {{address: string, valid: boolean}[]}
 */
export function readAddresses(text) {
  const visible = text.replace(/\p{Cf}/gu, "");
  // A comma separates entries, except in a quoted name such as "Doe, Jane" <jane@example.com>.
  const entries = visible.match(/(?:"[^"\n]*"(?=\s*<)|[^,;\n])+/g) ?? [];
  const found = new Map();
  for (const address of entries.map((entry) => entry.trim()).filter(Boolean).flatMap(addressesIn)) {
    const key = address.normalize("NFC").toLowerCase();
    if (!found.has(key)) found.set(key, { address, valid: addressForm.test(address) });
  }
  return [...found.values()];
}
