// Counts, sums and groups over all objects of a view.
import { delay, Problem } from "../api.js";
import { literalOf } from "./fields.js";
import { filterOf } from "./filter.js";
import { callOptions } from "./view.js";

/** @typedef {Output<"object.count"> & {remarks?: string[]}} Counted remarks are the warnings of its sums and groups */
/** @typedef {(changes: Input, signal: AbortSignal) => Promise<Counted>} Counter counts a view; changes add to its input, or replace members */

/**
 * Converts the input of object.list into the input of object.count.
 * @param {Input} query
 */
function countInput({ order: _, created_after: after, created_before: before, ...input }) {
  const period = [after ? `created_at > ${literalOf(after)}` : "", before ? `created_at < ${literalOf(before)}` : ""];
  return { ...input, filter: filterOf([String(input.filter ?? ""), ...period]) };
}

/**
 * Calls object.count. A node first loads the values, which takes a while for many objects.
 * That is not a failure of the connection, so no band reports it.
 * @param {View} screen
 * @param {Input} input
 * @param {import("../api.js").Options} options
 * @returns {Promise<Counted>}
 */
export async function countObjects(screen, input, options) {
  for (;;) {
    try {
      return await screen.call("object.count", input, { ...options, once: true });
    } catch (error) {
      if (!(error instanceof Problem)) throw error;
      if (error.document.code === "index-not-reached") await delay(1000 * (error.retryAfter || 1), options.signal);
      else if (error.transient || error.status === 401) return screen.call("object.count", input, options);
      else throw error;
    }
  }
}

/**
 * @param {View} screen
 * @param {import("./view.js").DataView} view
 * @param {HTMLElement} mistakes shows the findings of the view's filter
 * @returns {Counter}
 */
export const counterOf = (screen, view, mistakes) => async (changes, signal) => {
  const query = { ...view.query, ...changes };
  const counted = await countObjects(screen, countInput(query), { ...callOptions(view), signal });
  if (!counted.warning && !counted.findings) return counted;

  const { addCount, remarksOn } = await import("./warnings.js");
  const isOfView = ["type", "filter", "time_zone"].every((name) => query[name] === view.query[name]);
  if (isOfView) addCount(mistakes, counted);

  return { ...counted, remarks: remarksOn(mistakes, counted) };
};

/** The changes with which a counter ignores the filter and the search of its view. */
export const unfiltered = { filter: "", search: "", created_after: "", created_before: "" };

/**
 * Returns the reasons why a result does not cover all objects.
 * @param {Counted} counted
 */
export const gapsOf = ({ complete, offers_omitted: omitted, denied }) => [
  complete ? "" : "The count has stopped at a limit, so there may be more.",
  omitted ? "Some objects that are only offered to you are not counted. Accept their offers to include them." : "",
  denied ? "Some objects are not counted, because a rule denies you to read them." : "",
].filter(Boolean);
