// Calls to /v1: requests, errors, and the repetition of calls that may succeed later.
import operations from "./operations.js";
import { root } from "./url.js";

/** A problem document of the API, or a failure of the network with status 0. */
export class Problem extends Error {
  /**
   * @param {number} status
   * @param {{title?: string, detail?: string, code?: string, request_id?: string, retryable?: boolean, attempts_left?: number,
   *   errors?: {pointer?: string, parameter?: string, code: string, detail: string}[]}} document
   * @param {number} [retryAfter] in seconds
   */
  constructor(status, document, retryAfter = 0) {
    super(document.detail ?? document.title ?? `the server responded with status ${status}`);
    this.status = status;
    this.document = document;
    this.retryAfter = retryAfter;
  }

  /** Whether the same call may succeed later. A proxy reports a stopped node with 502. */
  get transient() {
    return [0, 429, 502, 503, 504].includes(this.status);
  }
}

/**
 * @typedef {object} Options
 * @property {AbortSignal} [signal]
 * @property {string} [at] the moment, for operations that have a past
 * @property {string} [org]
 * @property {boolean} [once] neither repeat the call nor renew the session
 * @property {boolean} [cookie] ask for tokens in cookies
 * @property {string} [key] replaces the API key of the tab; empty for none
 * @property {string} [idempotencyKey] by default, each command that may be repeated gets a new one
 */

/** The credential of this tab. The session module sets both members. */
export const credential = {
  /** An API key, which exists only in this variable; empty for a session in cookies. */
  key: "",
  /** @type {(ask: boolean) => Promise<void>} Resolves when calls can be authenticated again. With ask, the user signs in again. */
  renew: () => Promise.resolve(),
};

/**
 * Returns the HTTP request of a call, without credentials.
 * @param {string} name
 * @param {Input} input empty members are omitted
 * @param {Options} options
 */
export function describe(name, input, { at, org, cookie }) {
  const [kind, method, template] = operations[name].split(" ");
  const members = Object.fromEntries(Object.entries(input).filter(([, value]) => value !== undefined && value !== null && value !== ""));
  /** @type {string[]} */
  const inPath = [];
  const path = template.replace(/\{(\w+)\}/g, (_, member) => {
    inPath.push(String(members[member]));
    delete members[member];
    return encodeURIComponent(inPath[inPath.length - 1]);
  });
  const query = new URLSearchParams(method === "GET" ? Object.entries(members).map(([k, v]) => [k, String(v)]) : []);
  const context = kind === "query" ? { at, org } : {};
  if (context.at) query.set("at", context.at);
  if (cookie) query.set("session", "cookie");
  const target = path + (query.toString() && "?" + query);
  return { kind, method, target, inPath, members, ...context, body: method === "GET" ? undefined : JSON.stringify(members) };
}

/**
 * Sends a call until it is answered, and returns the successful response with what read makes of it.
 * @template T
 * @param {string} name
 * @param {Input} input
 * @param {Options} options
 * @param {(response: Response) => Promise<T>} read
 * @returns {Promise<T>}
 */
export async function send(name, input, options, read) {
  const { kind, method, target, body, org } = describe(name, input, options);
  const headers = new Headers(body ? { "Content-Type": "application/json" } : {});
  if (org) headers.set("Weir-Org", org);
  if (options.idempotencyKey) headers.set("Idempotency-Key", options.idempotencyKey);
  else if (kind === "command" && !options.once) headers.set("Idempotency-Key", crypto.getRandomValues(new Uint32Array(4)).join("-"));
  const since = connection.lastAnswer; // other calls may succeed while this one waits
  for (let failures = 0, renewed = false; ; ) {
    const key = options.key ?? credential.key;
    if (key) headers.set("Authorization", "Bearer " + key);
    else headers.delete("Authorization");
    let problem;
    try {
      const response = await fetch(root + target, { method, headers, body, signal: options.signal, credentials: key ? "omit" : "same-origin" });
      if (response.ok) {
        const result = await read(response);
        options.signal?.throwIfAborted();
        connection.answered();
        return result;
      }
      problem = new Problem(response.status, await response.json().catch(() => ({})), Number(response.headers.get("Retry-After")) || 0);
    } catch (error) {
      if (!(error instanceof TypeError)) throw error; // fetch reports all failures of the network with this type
      problem = new Problem(0, { title: "No connection", detail: "the node does not respond" });
    }
    options.signal?.throwIfAborted();
    if (options.once || (problem.status !== 401 && !problem.transient)) throw problem;
    if (problem.status === 401) {
      if (key !== credential.key) continue; // the user has signed in since
      problem = await credential.renew(renewed).catch((error) => (error instanceof Problem && error.transient ? error : Promise.reject(error)));
    }
    renewed = !problem;
    if (problem) await connection.wait(problem, since, failures++, options.signal);
  }
}

/**
 * Calls an operation that returns JSON.
 * @template {string} Name
 * @param {Name} name
 * @param {Input} [input]
 * @param {Options} [options]
 * @returns {Promise<Output<Name>>}
 */
export function call(name, input = {}, options = {}) {
  return send(name, input, options, async (response) => {
    const text = (await response.text()) || "null";
    return /^(object|setting|temporal)\./.test(name) ? JSON.parse(text, exactNumber) : JSON.parse(text);
  });
}

/**
 * Keeps the digits of stored numbers that a float would change.
 * @param {string} _
 * @param {unknown} value
 * @param {{source?: string}} [context]
 */
function exactNumber(_, value, context) {
  return typeof value === "number" && context?.source && context.source !== String(value) ? JSON.rawJSON?.(context.source) : value;
}

/**
 * Resolves after some time, and rejects when the signal aborts.
 * @param {number} milliseconds
 * @param {AbortSignal} [signal]
 * @returns {Promise<void>}
 */
export function delay(milliseconds, signal) {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const abort = () => {
      clearTimeout(timer);
      reject(signal?.reason);
    };
    const timer = setTimeout(() => {
      signal?.removeEventListener("abort", abort);
      resolve();
    }, milliseconds);
    signal?.addEventListener("abort", abort, { once: true });
  });
}

/**
 * Resolves when the tab is visible.
 * @returns {Promise<void>}
 */
export async function visible() {
  while (document.hidden) await new Promise((resolve) => document.addEventListener("visibilitychange", resolve, { once: true }));
}

/** The calls that wait for their next attempt. It emits "change". */
class Connection extends EventTarget {
  /** @type {Set<{problem: Problem, since: number, until: number}>} */
  waiting = new Set();
  /** The time of the last successful call. */
  lastAnswer = 0;

  answered() {
    this.lastAnswer = Date.now();
  }

  /**
   * @param {Problem} problem
   * @param {number} since the time of the last answer before the call
   * @param {number} failures the number of earlier attempts
   * @param {AbortSignal} [signal]
   */
  async wait(problem, since, failures, signal) {
    const pause = 1000 * (problem.retryAfter || Math.min(2 ** failures, 5));
    const waiter = { problem, since, until: Date.now() + pause };
    this.waiting.add(waiter);
    this.dispatchEvent(new Event("change"));
    try {
      await delay(pause, signal);
      await visible();
    } finally {
      this.waiting.delete(waiter);
      this.dispatchEvent(new Event("change"));
    }
  }
}

export const connection = new Connection();

/**
 * Reports whether an error only means that its caller has lost interest.
 * @param {unknown} error
 */
export const isAbort = (error) => error instanceof DOMException && error.name === "AbortError";
