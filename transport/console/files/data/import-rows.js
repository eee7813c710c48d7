// Sends the rows of a parsed file to object.import, in batches.
import { call, Problem, randomID } from "../api.js";
import { warningsOf } from "../ui/findings.js";

/** @typedef {Output<"object.parse">} Parsed */
/** @typedef {Parsed["rows"][number]} ParsedRow */
/** @typedef {Output<"object.import">["items"][number]} Result */
/** @typedef {{line: number, text: string}} Finding */

/** The limits of one call, with room for the rest of its input and for the errors in its log entry. */
const maxItems = 500;
const maxBytes = 512 << 10;
const maxNames = 9990;

/** @param {unknown} error */
const isTooLarge = (error) => error instanceof Problem && /^(payload-too-large|limit-exceeded|evaluation-limit)$/.test(error.document.code ?? "");

/**
 * Returns the batches of some rows.
 * @param {ParsedRow[]} rows
 */
function batchesOf(rows) {
  const encoder = new TextEncoder();
  /** @type {ParsedRow[][]} */
  const batches = [];
  let last = { rows: /** @type {ParsedRow[]} */ ([]), bytes: Infinity, names: 0 };
  for (const row of rows) {
    const bytes = encoder.encode(`${row.data}${row.reason}${row.type}`).length + 100;
    const names = (row.data ?? "").split('":').length + 3;
    if (last.rows.length === maxItems || last.bytes + bytes > maxBytes || last.names + names > maxNames) {
      last = { rows: [], bytes: 0, names: 0 };
      batches.push(last.rows);
    }
    last.rows.push(row);
    last.bytes += bytes;
    last.names += names;
  }
  return batches;
}

/** One import or dry run. After a failure, run continues with the same idempotency keys, so no row is written twice. */
export class RowSender {
  /** All calls have this request ID, so one rollback undoes them. */
  request = randomID();
  counts = { created: 0, updated: 0, unchanged: 0 };
  /** @type {Finding[]} */
  errors = [];
  /** @type {Finding[]} */
  warnings = [];
  /**
   * The findings that belong to no single row.
   * @type {Set<string>}
   */
  generalWarnings = new Set();
  /** The number of rows that were answered by the store. */
  sent = 0;
  /** Whether a call may have written rows that are not counted. */
  uncertain = false;
  /** @type {Output<"object.import">["public"]} */
  public;

  /**
   * @param {Parsed} parsed
   * @param {string} type of the rows that have none
   * @param {Input} input the members of object.import apart from the items
   * @param {string} org
   */
  constructor(parsed, type, input, org) {
    this.parsed = parsed;
    this.type = type;
    this.input = input;
    this.org = org;
    this.errors = parsed.rows.filter((row) => row.error).map((row) => ({ line: row.line, text: row.error ?? "" }));
    this.total = parsed.rows.length - this.errors.length;
    this.batches = batchesOf(parsed.rows.filter((row) => !row.error));
  }

  get complete() {
    return this.batches.length === 0;
  }

  /**
   * Sends the remaining batches in order, since the later of two rows with one key must win.
   * @param {AbortSignal} signal
   * @param {() => boolean} goOn is called before each batch
   */
  async run(signal, goOn) {
    while (!this.complete && goOn()) {
      const rows = this.batches[0];
      this.uncertain = true;
      try {
        this.#count(rows, await this.#send(rows, signal));
      } catch (error) {
        this.uncertain = !(error instanceof Problem) || error.transient || error.status >= 500;
        if (!isTooLarge(error)) throw error;
        this.#halve(rows, /** @type {Problem} */ (error));
      }
    }
  }

  /**
   * The data stay text, so that no number and no name passes through an object of JavaScript.
   * @param {ParsedRow[]} rows
   * @param {AbortSignal} signal
   */
  async #send(rows, signal) {
    const items = rows.map((row) => `{"data":${row.data},${JSON.stringify({ type: row.type ?? this.type, reason: row.reason }).slice(1)}`);
    const body = `{"items":[${items.join(",")}],${JSON.stringify({ dry_run: false, ...this.input }).slice(1)}`;
    const output = await call("object.import", { body }, {
      signal,
      org: this.org,
      layout: { whole: "body", type: "" },
      headers: { "Content-Type": "application/json", "X-Request-Id": this.request },
      // The first half of a batch keeps its key, so the store never runs both.
      idempotencyKey: `${this.request}-${this.sent}`,
    });

    this.public ??= output.public;
    for (const text of warningsOf(output)) {
      if (!output.items.some((item) => item.warning?.includes(text))) this.generalWarnings.add(text);
    }

    return output.items;
  }

  /**
   * Replaces a batch that is too large for the store by its halves, until it has only one row, which then fails.
   * @param {ParsedRow[]} rows
   * @param {Problem} problem
   */
  #halve(rows, problem) {
    const half = rows.length >> 1;
    if (half > 0) this.batches.splice(0, 1, rows.slice(0, half), rows.slice(half));
    else this.#count(rows, [{ status: "failed", error: { code: problem.document.code ?? "", detail: problem.message } }]);
  }

  /**
   * @param {ParsedRow[]} rows the first batch
   * @param {Result[]} results
   */
  #count(rows, results) {
    rows.forEach((row, i) => this.#add(row, results[i]));
    this.sent += rows.length;
    this.batches.shift();
    this.uncertain = false;
  }

  /**
   * @param {ParsedRow} row
   * @param {Result} result
   */
  #add({ line, warning, repeats }, result) {
    let { status } = result;
    if (status === "created" && repeats && this.input.dry_run) status = "updated"; // a dry run forgets the earlier batches
    if (status !== "created" && status !== "updated" && status !== "unchanged") {
      this.errors.push({ line, text: this.#cause(result.error) });
      return;
    }
    this.counts[status]++;
    const texts = [result.warning, status === "created" && warning, repeats && `has the key of line ${repeats}, and is merged into its object`];
    const text = texts.filter(Boolean).join("; ");
    if (text) this.warnings.push({ line, text });
  }

  /**
   * Returns the error of a row, with columns in place of JSON Pointers.
   * @param {Result["error"]} error
   */
  #cause(error) {
    const causes = (error?.errors ?? []).map(({ pointer = "", detail }) => {
      const column = this.parsed.columns.find((c) => c.kind !== "skip" && `${pointer}/`.startsWith(`${c.pointer}/`));
      const place = column ? `column "${column.name}"` : pointer.replace(/^\/data\/?/, "");
      return place ? `${place}: ${detail}` : detail;
    });
    return causes.join("; ") || (error?.detail ?? "the store returned an unknown result; reload the page");
  }
}
