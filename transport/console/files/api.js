// Calls to /v1: requests, errors, and the repetition of calls that may succeed later.
import operations from "./operations.js";
import { root } from "./url.js";

/** @type {Map<unknown, string>} The rules for passwords by their codes. */
const passwordRules = new Map([
  ["min_length", "it is too short"],
  ["too_long", "it is too long"],
  ["too_guessable", "it is easy to guess"],
  ["missing_upper", "it has no upper-case letter"],
  ["missing_lower", "it has no lower-case letter"],
  ["missing_digit", "it has no digit"],
  ["missing_symbol", "it has no symbol or space"],
  ["common_password", "it is a common password"],
  ["contains_identifier", "it contains the name in the e-mail address"],
  ["breached_password", "it is known from a data breach"],
]);

/**
 * Adds the reasons of a problem to its detail, unless that spells them out.
 * @param {string} detail
 * @param {unknown} reasons codes, or objects with a code or a detail
 */
function withReasons(detail, reasons) {
  if (!Array.isArray(reasons) || detail.startsWith("the password must ")) return detail;
  const texts = reasons.map((r) => passwordRules.get(r) ?? String(r?.detail ?? r?.code ?? r).replaceAll("_", " "));
  const missing = [...new Set(texts)].filter((text) => !detail.includes(text));
  return missing.length === 0 ? detail : `${detail.replace(/[;,:] see reasons$/, "")}: ${missing.join("; ")}`;
}

/** A problem document of the API, or a failure of the network with status 0. */
export class Problem extends Error {
  /**
   * @param {number} status
   * @param {{title?: string, detail?: string, code?: string, request_id?: string, retryable?: boolean, attempts_left?: number, position?: number, object_id?: string,
   *   reasons?: unknown[],
   *   errors?: {pointer?: string, parameter?: string, header?: string, code: string, detail: string}[]}} document
   * @param {number} [retryAfter] in seconds
   */
  constructor(status, document, retryAfter = 0) {
    super(withReasons(document.detail ?? document.title ?? `the server responded with status ${status}`, document.reasons));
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
 * @property {Record<string, string>} [headers]
 * @property {Layout} [layout] with it, empty members are sent too
 * @property {(headers: Headers) => void} [received] gets the headers of the successful response
 * @property {(sent: number) => void} [progress] gets the bytes of the body that were sent
 */

/**
 * Where the members of a form go, other than into the path and a JSON body.
 * @typedef {{query?: string[], headers?: Record<string, string>, whole?: string, type?: string, secrets?: string[], tokens?: string[],
 *   json?: string[]}} Layout
 */

/** The credential of this tab. The session module sets both members. */
export const credential = {
  /** An API key, which exists only in this variable; empty for a session in cookies. */
  key: "",
  /** @type {(ask: boolean, stepUp?: Problem) => Promise<void>} Resolves when calls can be authenticated again. With ask, the user signs in again. */
  renew: () => Promise.resolve(),
};

/**
 * Returns the HTTP request of a call, without credentials.
 * @param {string} name
 * @param {Input} input empty members are omitted
 * @param {Options} options
 */
export function describe(name, input, { at, org, cookie, layout, headers: more }) {
  const [kind, method, template] = operations[name].split(" ");
  const members = Object.fromEntries(Object.entries(input).filter(([, value]) => value !== undefined && (layout || (value !== null && value !== ""))));
  /** @type {string[]} */
  const inPath = [];
  const path = template.replace(/\{(\w+)\.*\}/g, (_, member) => {
    inPath.push(String(members[member]));
    delete members[member];
    return encodeURIComponent(inPath[inPath.length - 1]);
  });
  const { whole = "", type = "application/json" } = layout ?? {};
  /** @type {Record<string, string>} */
  const headers = { ...(method !== "GET" && type && { "Content-Type": type }), ...(org && { "Weir-Org": org }), ...more };
  const [query, rest] = [new URLSearchParams(), { ...members }];
  for (const [member, value] of Object.entries(members)) {
    const [header, text] = [layout?.headers?.[member], typeof value === "string" ? value : JSON.stringify(value)];
    if (header) headers[header] = text.replace(/[^ -~]/g, (c) => "\\u" + c.charCodeAt(0).toString(16).padStart(4, "0"));
    else if (method === "GET" || layout?.query?.includes(member)) query.set(member, text);
    else continue;
    delete rest[member];
  }
  if (kind !== "query") at = "";
  if (at) query.set("at", at);
  if (cookie) query.set("session", "cookie");
  const body = method === "GET" ? undefined : type.endsWith("json") ? JSON.stringify(whole ? rest[whole] : rest) : /** @type {string | Blob} */ (rest[whole]);
  return { kind, method, target: path + (query.toString() && "?" + query), inPath, members, at, org, headers, body };
}

export const randomID = () => crypto.getRandomValues(new Uint32Array(4)).join("-");

/** The incarnation of the cluster in which this tab has read its versions; empty before the first response. */
let incarnation = "";

/**
 * Reports whether an input names a version, by the rule of all clients.
 * @param {any} input
 * @returns {boolean}
 */
const namesVersion = (input) => Object.entries(input ?? {}).some(([name, value]) => {
  if (/(^|_)versions?$/.test(name)) return [value].flat().some((version) => Number(version) > 0);
  if (name === "operations" && Array.isArray(value)) return value.some((item) => namesVersion(item?.input));
  return name === "objects" && Array.isArray(value) && value.some(namesVersion);
});

/** The longest Retry-After for which a command waits, in seconds. */
const maxWait = 60;

/**
 * Sends a request with a report of its progress, which fetch lacks.
 * @param {string} url
 * @param {string} method
 * @param {Headers} headers
 * @param {string | Blob | undefined} body
 * @param {Options} options
 * @returns {Promise<Response>}
 */
const upload = (url, method, headers, body, { signal, progress }) => new Promise((resolve, reject) => {
  const request = new XMLHttpRequest();
  request.open(method, url);
  headers.forEach((value, name) => request.setRequestHeader(name, value));
  request.upload.onprogress = (event) => progress?.(event.loaded);
  request.onload = () => resolve(new Response(request.response || null, { status: request.status, headers: { "Retry-After": request.getResponseHeader("Retry-After") ?? "" } }));
  request.onerror = () => reject(new TypeError("no connection"));
  signal?.throwIfAborted();
  signal?.addEventListener("abort", () => [request.abort(), reject(signal.reason)]);
  request.send(body);
});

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
  const { kind, method, target, body, ...request } = describe(name, input, options);
  const headers = new Headers({ ...request.headers, "Weir-Compress": "true" });
  if (options.idempotencyKey) headers.set("Idempotency-Key", options.idempotencyKey);
  else if (kind === "command" && !options.once) headers.set("Idempotency-Key", randomID());
  const hasVersion = kind !== "query" && (headers.has("If-Match") || namesVersion(input));
  if (incarnation && hasVersion && !headers.has("Weir-Incarnation")) headers.set("Weir-Incarnation", incarnation);
  const since = connection.lastAnswer; // other calls may succeed while this one waits
  for (let failures = 0, renewed = false; ; ) {
    const key = options.key ?? credential.key;
    if (key) headers.set("Authorization", "Bearer " + key);
    else headers.delete("Authorization");
    let problem;
    try {
      const response = await (options.progress ? upload(root + target, method, headers, body, options)
        : fetch(root + target, { method, headers, body, signal: options.signal, credentials: key ? "omit" : "same-origin" }));
      const current = response.headers.get("Weir-Incarnation");
      if (current && (!incarnation || headers.get("Weir-Incarnation") === incarnation)) incarnation = current;
      if (response.ok) {
        options.received?.(response.headers);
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
    if (kind === "command" && problem.status !== 401 && (problem.document.retryable === false || problem.retryAfter > maxWait)) throw problem;
    if (problem.status === 401) {
      if (key !== credential.key) continue; // the user has signed in since
      const stepUp = problem.document.code === "step-up-required" ? problem : undefined;
      // If the credential works, a secret of the input was wrong, and a repetition would use up an attempt.
      if (!stepUp && options.layout?.secrets?.length && (await call("principal.me", {}, { once: true }).catch(() => false))) throw problem;
      problem = await credential.renew(renewed || !!stepUp, stepUp).catch((error) => (error instanceof Problem && error.transient ? error : Promise.reject(error)));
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
export async function call(name, input = {}, options = {}) {
  const output = await send(name, input, options, async (response) => {
    const findings = response.headers.get("Weir-Findings"); // of a response without a body
    const text = (await response.text()) || (findings ? `{"findings":${findings}}` : "null");
    return /^(access|audit|cluster|event)\./.test(name) ? JSON.parse(text) : parse(text);
  });
  await afterCall.run(name, output);
  options.signal?.throwIfAborted();
  return output;
}

/** Loads what is needed to show an output. The module of labels sets it. */
export const afterCall = {
  /** @type {(name: string, output: unknown) => Promise<void>} */
  run: () => Promise.resolve(),
};

/**
 * Parses JSON, and keeps the digits of numbers that a float would change.
 * @param {string} text
 */
export const parse = (text) => JSON.parse(text, (_, value, context) =>
  (typeof value === "number" && JSON.rawJSON && context?.source && context.source !== String(value) ? JSON.rawJSON(context.source) : value));

/**
 * @param {unknown} value
 * @returns {value is Row}
 */
export const isObject = (value) => typeof value === "object" && value !== null && !Array.isArray(value) && !JSON.isRawJSON?.(value);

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
