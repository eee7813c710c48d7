// Runs all steps of an operation that returns a cursor for the rest of its work, as the command line does.
import { isObject } from "./api.js";

/**
 * Returns the results of two steps as one: lists are joined, counts are added, and a flag stays off once it was off.
 * @param {Row} earlier
 * @param {Row} later
 */
function combine(earlier, later) {
  const both = { ...later };
  for (const [name, value] of Object.entries(earlier)) {
    if (Array.isArray(value)) both[name] = value.concat(later[name] ?? []);
    else if (/_count$|^checked$/.test(name)) both[name] = value + (later[name] ?? 0);
    else if (value === false) both[name] = false;
  }
  return both;
}

/** The failure of a step that follows completed ones. */
export class Interrupted extends Error {
  /**
   * @param {number} completed the number of steps
   * @param {unknown} reason
   */
  constructor(completed, reason) {
    super(`steps completed: ${completed}`);
    this.completed = completed;
    this.reason = reason;
  }
}

/**
 * @param {(more: {cursor?: string}, completed: number) => Promise<any>} step
 * @returns {Promise<any>} the combined result
 */
export async function allSteps(step) {
  let result = await step({}, 0);
  for (let completed = 1; isObject(result) && result.has_more && result.next_cursor; completed++) {
    try {
      result = combine(result, await step({ cursor: result.next_cursor }, completed));
    } catch (error) {
      throw new Interrupted(completed, error);
    }
  }
  return result;
}
