// Names the values by which a count is grouped, and reads the objects that such values refer to.
import { principals, titleOf } from "../names.js";
import { collect, pages } from "../pages.js";
import { h } from "../ui/dom.js";
import { shortID } from "../ui/text.js";
import { param } from "../url.js";
import { isPrincipal, textOf } from "./cells.js";
import { isReference } from "./columns.js";
import { oneOf } from "./conditions.js";
import { literalOf } from "./fields.js";
import { callOptions } from "./view.js";

/** The number of IDs in one filter, which is limited to 8 KiB. */
const maxNamed = 100;

/**
 * Returns the readable objects whose IDs are among some values.
 * @param {unknown[]} values
 * @param {number} want the most IDs to look up
 * @param {import("./view.js").DataView} view
 * @param {AbortSignal} signal
 */
export async function targetsOf(values, want, view, signal) {
  const ids = [...new Set(values.filter(isReference))].slice(0, want);
  if (ids.length === 0) return [];
  const load = pages("object.list", { filter: oneOf("id", ids.map(literalOf)), limit: want }, { ...callOptions(view), at: param("at") });
  return (await collect(load, { signal })).items;
}

/**
 * Returns a function that shows each of some values of a column. It reads the names of their targets in one call.
 * If the view has copies, an ID can be a partner's, so it gets no name.
 * @param {import("./columns.js").DataColumn} column
 * @param {unknown[]} values
 * @param {import("./rows.js").Rows} rows
 * @param {AbortSignal} signal
 * @returns {Promise<(value: unknown) => Child>}
 */
export async function labelsOf(column, values, { shape, view }, signal) {
  const hasCopies = (column.target ? shape.targets : shape.samples).some((o) => o.origin);
  const targets = hasCopies ? [] : await targetsOf(values, maxNamed, view, signal);
  const names = new Map(targets.map((o) => [o.id, titleOf(o)]));
  return (value) => {
    if (value === null || value === "") return h("em", {}, value === null ? "no value" : "empty text");
    if (isPrincipal(column)) return principals.text(String(value));
    return h("bdi", {}, isReference(value) ? names.get(String(value)) ?? shortID(String(value)) : textOf(value));
  };
}
