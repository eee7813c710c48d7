// A bar chart of the objects of a view, grouped by a field. A click on a bar filters by its group.
import { button, h, note } from "../ui/dom.js";
import { field, select } from "../ui/form.js";
import { empty, region } from "../ui/states.js";
import { count, number, sentence } from "../ui/text.js";
import { zoneName } from "../ui/zone.js";
import { param, update } from "../url.js";
import { isHidden, textOf } from "./cells.js";
import { having, oneOf, within } from "./conditions.js";
import { gapsOf } from "./counts.js";
import { literalOf } from "./fields.js";
import { callsTime, pathsIn } from "./filter.js";
import { labelsOf } from "./groups.js";
import { hasSum } from "./sums.js";

/** @typedef {import("./columns.js").DataColumn} DataColumn */
/** @typedef {NonNullable<import("./counts.js").Counted["groups"]>[number]} Group */

/** The number of bars at first and on request, and the number of periods that are searched for the latest ones. */
const [firstBars, maxBars, maxPeriods] = [12, 100, 10_000];

/**
 * Returns the labels of the ways to group, by the value of group_by.
 * @param {DataColumn[]} columns
 */
function groupings(columns) {
  return Object.fromEntries(columns.flatMap(({ key: path, label, field: { kind } }) => {
    if (kind === "date" || kind === "time") return ["day", "month", "year"].map((unit) => [`${unit}(${path})`, `${label}, by ${unit}`]);
    return kind === "object" || kind === "long" || path === "id" ? [] : [[path, label]];
  }));
}

/**
 * Returns the grouping with which a chart starts: the first category that the filter leaves open.
 * @param {import("./rows.js").Rows} rows
 */
export function firstGrouping({ columns, view }) {
  const open = columns.filter((column) => !column.target && !pathsIn(param("filter")).includes(column.path));
  const category = open.find((column) => column.categories) ?? open.find((column) => column.refers || column.field.kind === "boolean");
  return view.type ? category?.path ?? "month(created_at)" : "type";
}

/**
 * Returns the chart that the parameters group and sum describe, with its controls.
 * @param {import("./rows.js").Rows} rows
 * @param {import("./counts.js").Counter} counter
 * @param {(condition: string) => void} narrow
 * @param {AbortSignal} signal
 */
export function barChart(rows, counter, narrow, signal) {
  const withSteps = rows.columns.filter((column) => column.target);
  const columns = [...rows.shape.keys().map((key) => rows.shape.column(key)), ...withSteps];
  const measures = Object.fromEntries(columns.filter(hasSum).map((column) => [column.path, `Sum of ${column.label}`]));
  let limit = firstBars;
  const showMore = () => {
    limit = maxBars;
    content.reload();
  };
  /** @param {string} name */
  const setter = (name) => (/** @type {string} */ value) => {
    update({ [name]: value });
    content.reload();
  };

  const content = region(signal, async (loading) => {
    const [grouping, sum] = [param("group"), param("sum")];
    const isPeriod = /^(day|month|year)\(/.test(grouping);
    const zone = (isPeriod || callsTime(grouping)) && { time_zone: zoneName() };
    const input = { group_by: grouping, sum, groups: isPeriod || sum ? maxPeriods : maxBars, ...zone };
    const counted = await counter(input, loading);
    const column = rows.shape.column(pathsIn(grouping)[0] ?? "type");
    const sizeOf = (/** @type {Group} */ group) => (sum ? Number(textOf(Object.values(group.sum ?? {})[0])) : group.count);
    const all = [...(counted.groups ?? [])];
    if (isPeriod) all.sort((a, b) => String(a.value ?? "").localeCompare(String(b.value ?? "")));
    else all.sort((a, b) => sizeOf(b) - sizeOf(a));
    const groups = isPeriod ? all.slice(-limit) : all.slice(0, limit);
    if (groups.length === 0) return empty("There is nothing to count.");
    const label = await labelsOf(column, groups.map((group) => group.value), rows, loading);
    const longest = Math.max(...groups.map((group) => Math.abs(sizeOf(group))));
    const bars = groups.map((group) => bar(label(group.value), sum ? textOf(Object.values(group.sum ?? {})[0]) : number(group.count),
      sizeOf(group) / longest || 0, () => narrow(conditionOf(column, group.value, isPeriod))));
    const omitted = all.length - groups.length;
    const rest = counted.more_groups ? "Less frequent values" : count(omitted, isPeriod ? "earlier period" : "smaller group");
    const hasHidden = rows.shape.samples.some((o) => isHidden(o, column.path) || isHidden(o, sum));
    return [
      h("ul", { class: "bars", "aria-label": "Groups" }, bars),
      (omitted > 0 || counted.more_groups)
        && note(`${rest} not shown. `, limit < maxBars && button("Show more", showMore, { class: "link" })),
      column.field.kind === "list" && note("An object counts for each item of its list."),
      hasHidden && note("A value that is hidden from you counts as no value."),
      [...gapsOf(counted), ...counted.remarks ?? []].map((text) => note(sentence(text))),
    ];
  });
  const controls = h("div", { class: "controls" },
    field("Group by", select(groupings(columns), param("group"), setter("group"))),
    field("Bars", select({ "": "Number of objects", ...measures }, param("sum"), setter("sum"))));
  const element = h("section", { class: "chart", "aria-label": "Chart" }, controls, content);
  return { element, reload: content.reload, loaded: content.loaded };
}

/**
 * @param {DataColumn} column
 * @param {unknown} value
 * @param {boolean} isPeriod
 */
function conditionOf({ key: path, field: { kind } }, value, isPeriod) {
  if (value === null) return having(path, null);
  return isPeriod ? within(path, String(value), kind !== "date") : oneOf(path, [literalOf(value)]);
}

/**
 * @param {Child} label
 * @param {string} amount
 * @param {number} share of the longest bar; negative for a negative sum
 * @param {() => void} choose
 */
function bar(label, amount, share, choose) {
  const length = h("span", { class: share < 0 ? "length negative" : "length" });
  length.style.width = `${100 * Math.min(1, Math.abs(share))}%`;
  const parts = [h("span", { class: "name" }, label), " ", h("span", { class: "amount" }, amount), h("span", {}, length)];
  return h("li", {}, button(parts, choose, { title: "Show only this group" }));
}
