// Names the values by which a count is grouped.
import { call } from "../api.js";
import { principals, titleOf } from "../names.js";
import { h } from "../ui/dom.js";
import { shortID } from "../ui/text.js";
import { param } from "../url.js";
import { isPrincipal, textOf } from "./cells.js";
import { isReference } from "./columns.js";
import { literalOf } from "./fields.js";
import { oneOf } from "./filter.js";
import { callOptions } from "./view.js";

/** The number of IDs in one filter, which is limited to 8 KiB. */
const maxNamed = 100;

/**
 * Returns a function that shows each of some values of a column. It reads the names of their targets in one call.
 * @param {import("./columns.js").DataColumn} column
 * @param {unknown[]} values
 * @param {import("./view.js").DataView} view
 * @param {AbortSignal} signal
 * @returns {Promise<(value: unknown) => Child>}
 */
export async function labelsOf(column, values, view, signal) {
  const ids = values.filter(isReference).slice(0, maxNamed);
  const input = { filter: oneOf("id", ids.map(literalOf)), fields: "data.title,data.name,data.subject,data.label", limit: maxNamed };
  const page = ids.length > 0 ? await call("object.list", input, { ...callOptions(view), at: param("at"), signal }) : undefined;
  const names = new Map(page?.items.map((o) => [o.id, titleOf(o)]));
  return (value) => {
    if (value === null || value === "") return h("em", {}, value === null ? "no value" : "empty text");
    if (isPrincipal(column)) return principals.text(String(value));
    return h("bdi", {}, isReference(value) ? names.get(String(value)) ?? shortID(String(value)) : textOf(value));
  };
}
