// Runs one command for each of many objects, in batches. A refused command does not stop the others.
import { call, Problem, randomID } from "../api.js";

/** @typedef {{object: StoredObject, op: string, input: Input, request: string}} Job request is the ID in its audit entries */

/** The operations of one batch. */
const batchSize = 100;

export class Batches {
  /** @type {Job[]} */
  done = [];
  /** @type {{job: Job, problem: Problem}[]} */
  refused = [];
  /** @type {Row[]} The results of the jobs that are done. */
  results = [];
  /** @type {Job[][]} */
  #waiting = [];
  /** The idempotency key of the next batch. It stays until the batch has an answer. */
  #key = randomID();

  /**
   * @param {Job[]} jobs
   * @param {import("../api.js").Options} options
   */
  constructor(jobs, options) {
    this.options = options;
    for (const job of jobs) {
      const last = this.#waiting.at(-1);
      if (last && last.length < batchSize && last[0].request === job.request) last.push(job);
      else this.#waiting.push([job]);
    }
  }

  /** The number of jobs without a result. */
  get left() {
    return this.#waiting.flat().length;
  }

  /** Sends the next batch. It cannot be aborted, since its result must be reported. After an error, the next step repeats it. */
  async step() {
    const [jobs] = this.#waiting;
    const headers = { ...this.options.headers, "X-Request-Id": jobs[0].request };
    try {
      const body = { operations: jobs.map(({ op, input }) => ({ op, input })) };
      const { results } = /** @type {Row} */ (await call("batch", body, { ...this.options, headers, idempotencyKey: this.#key }));
      this.done.push(...jobs);
      this.results.push(...results);
      this.#waiting.shift();
    } catch (error) {
      if (!(error instanceof Problem) || error.status >= 500) throw error;
      this.#key = randomID(); // the key would replay the refusal
      this.#waiting.splice(0, 1, ...this.#split(jobs, error).filter((part) => part.length > 0));
    }
    this.#key = randomID();
  }

  /**
   * Returns the batches that replace a refused one, which has changed nothing. It throws a problem that concerns all jobs.
   * @param {Job[]} jobs
   * @param {Problem} problem
   */
  #split(jobs, problem) {
    const { index, code } = /** @type {Row} */ (problem.document);
    const isTooLarge = problem.status === 413 || code === "limit-exceeded";
    if (isTooLarge && jobs.length > 1 && index !== 0) {
      const end = index ?? jobs.length >> 1;
      return [jobs.slice(0, end), jobs.slice(end)];
    }
    if (index === undefined && !isTooLarge) throw problem;
    const at = index ?? 0;
    this.refused.push({ job: jobs[at], problem });
    return [jobs.slice(0, at), jobs.slice(at + 1)];
  }
}
