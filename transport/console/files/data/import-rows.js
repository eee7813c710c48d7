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

/** @param {ParsedRow} row */
const roundOf = (row) => row.links?.round ?? 0;

/** @param {unknown} error */
const isTooLarge = (error) => error instanceof Problem && /^(payload-too-large|limit-exceeded|evaluation-limit)$/.test(error.document.code ?? "");

/**
 * Returns a JSON text of a row with other values in place of the placeholders for the rows that it refers to.
 * @param {ParsedRow} row
 * @param {string} text
 * @param {(index: number) => string | null} valueOf
 */
export function withTargets({ links }, text, valueOf) {
  if (!links) return text;

  return text.replace(/"(row:\w+:\d+)"/g, (found, name) =>
    (Object.hasOwn(links.targets, name) ? JSON.stringify(valueOf(links.targets[name])) : found));
}

/**
 * Reports whether a JSON Pointer into an item names a placeholder.
 * @param {ParsedRow} row
 * @param {string} pointer
 */
function isTarget({ data, links }, pointer) {
  const names = pointer.split("/").slice(2).map((name) => name.replaceAll("~1", "/").replaceAll("~0", "~"));
  const value = names.reduce((outer, name) => outer?.[name], JSON.parse(data ?? "{}"));

  return typeof value === "string" && Object.hasOwn(links?.targets ?? {}, value);
}

/**
 * Returns the batches of some rows. A batch has only rows of one round.
 * @param {ParsedRow[]} rows
 */
function batchesOf(rows) {
  const encoder = new TextEncoder();
  /** @type {ParsedRow[][]} */
  const batches = [];
  let last = { rows: /** @type {ParsedRow[]} */ ([]), bytes: Infinity, names: 0 };
  for (const row of [...rows].sort((a, b) => roundOf(a) - roundOf(b))) {
    const bytes = encoder.encode(`${row.data}${row.reason}${row.type}`).length + 100;
    const names = (row.data ?? "").split('":').length + 3;
    const isFull = last.rows.length === maxItems || last.bytes + bytes > maxBytes || last.names + names > maxNames;
    if (isFull || roundOf(row) !== roundOf(last.rows[0])) {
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
  /** @type {Map<ParsedRow, Result>} The results of the rows that were imported. */
  #imported = new Map();
  /** @type {ParsedRow[]} The rows in cycles whose objects still lack a reference. */
  #incomplete = [];
  /** @type {Map<Result["id"], ParsedRow>} The row that was last written to each object. */
  #newest = new Map();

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
    return this.batches.length + this.#incomplete.length === 0;
  }

  /**
   * Sends the remaining batches in order, since the later of two rows with one key must win.
   * @param {AbortSignal} signal
   * @param {() => boolean} goOn is called before each batch
   */
  async run(signal, goOn) {
    while (!this.complete && goOn()) {
      if (this.batches.length === 0) {
        await this.#closeCycle(this.#incomplete[0], signal);
        this.#incomplete.shift();
        continue;
      }

      const rows = this.batches[0].filter((row) => this.#hasTargets(row, row.links?.first ?? row.data ?? ""));
      this.sent += this.batches[0].length - rows.length;
      this.batches[0] = rows;
      if (rows.length === 0) {
        this.batches.shift();
        continue;
      }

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
   * Reports whether the rows that a text of a row refers to were imported. If not, the row fails.
   * @param {ParsedRow} row
   * @param {string} text
   */
  #hasTargets(row, text) {
    const { rows } = this.parsed;
    const missing = Object.entries(row.links?.targets ?? {})
      .find(([name, index]) => text.includes(`"${name}"`) && !this.#imported.has(rows[index]));
    if (!missing) return true;

    const problem = `its target in line ${rows[missing[1]].line} was not imported; correct that row`;
    this.#failLate(row, problem);

    return false;
  }

  /**
   * Records an error, also for a row whose object was written already.
   * @param {ParsedRow} row
   * @param {string} text
   */
  #failLate(row, text) {
    const suffix = this.#imported.has(row) ? ". The object was written without its reference" : "";
    this.errors.push({ line: row.line, text: text + suffix });
  }

  /**
   * Returns a text of a row with the IDs of its targets. A dry run has null for new objects.
   * @param {ParsedRow} row
   * @param {string} text
   */
  #linked(row, text) {
    return withTargets(row, text, (index) => this.#imported.get(this.parsed.rows[index])?.id ?? null);
  }

  /**
   * Writes the references that a row was imported without. With a key, the store finds out whether that is a change.
   * @param {ParsedRow} row
   * @param {AbortSignal} signal
   */
  async #closeCycle(row, signal) {
    const patch = row.links?.patch ?? "";
    const first = /** @type {Result} */ (this.#imported.get(row));
    if (this.#newest.get(first.id) !== row) {
      const text = "was imported without a reference in a cycle, and a later row has its object";
      this.warnings.push({ line: row.line, text });
      return;
    }

    if (!this.#hasTargets(row, patch)) return;

    const idempotencyKey = `${this.request}-cycle-${first.id}-${row.line}`;
    if (this.input.key && first.status !== "created") {
      const [result] = await this.#send([{ ...row, links: row.links && { ...row.links, first: row.data } }], signal,
        idempotencyKey);
      if (result.error) this.#failLate(row, this.#cause(result.error));
      if (first.status === "unchanged" && result.status === "updated") {
        this.counts.unchanged--;
        this.counts.updated++;
      }

      return;
    }

    try {
      const headers = { "Content-Type": "application/merge-patch+json", "X-Request-Id": this.request };
      await call("object.patch", { id: first.id, body: this.#linked(row, patch) },
        { signal, org: this.org, layout: { whole: "body", type: "" }, headers, idempotencyKey });
    } catch (error) {
      if (!(error instanceof Problem) || error.transient || error.status >= 500) throw error;
      this.#failLate(row, error.message);
    }
  }

  /**
   * The data stay text, so that no number and no name passes through an object of JavaScript.
   * @param {ParsedRow[]} rows
   * @param {AbortSignal} signal
   * @param {string} idempotencyKey The first half of a batch keeps its key, so the store never runs both.
   */
  async #send(rows, signal, idempotencyKey = `${this.request}-${this.sent}`) {
    const items = rows.map((row) => {
      const data = this.#linked(row, (!this.input.dry_run && row.links?.first) || (row.data ?? ""));
      return `{"data":${data},${JSON.stringify({ type: row.type ?? this.type, reason: row.reason }).slice(1)}`;
    });
    const body = `{"items":[${items.join(",")}],${JSON.stringify({ dry_run: false, ...this.input }).slice(1)}`;
    const output = await call("object.import", { body }, {
      signal,
      org: this.org,
      layout: { whole: "body", type: "" },
      headers: { "Content-Type": "application/json", "X-Request-Id": this.request },
      idempotencyKey,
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
  #add(row, result) {
    const { line, warning, repeats } = row;
    let { status } = result;
    const isAboutNulls = this.input.dry_run && result.error?.errors?.every((e) => isTarget(row, e.pointer ?? ""));
    if (isAboutNulls && result.error?.errors?.length) status = "created";
    if (status === "created" && repeats && this.input.dry_run) status = "updated"; // a dry run forgets the earlier batches
    if (status !== "created" && status !== "updated" && status !== "unchanged") {
      this.errors.push({ line, text: this.#cause(result.error) });
      return;
    }

    this.counts[status]++;
    this.#imported.set(row, result);
    this.#newest.set(result.id, row);
    if (row.links?.patch && !this.input.dry_run) this.#incomplete.push(row);

    const unmoved = result.shared === false && "to move it, use weir import --move";
    const repetition = repeats && `has the key of line ${repeats}, and is merged into its object`;
    const texts = [result.warning, unmoved, status === "created" && warning, repetition];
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
