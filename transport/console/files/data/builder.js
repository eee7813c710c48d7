// Builds conditions for the filter: from frequent values, or from a field, an operator and a value.
import { button, fill, h, note } from "../ui/dom.js";
import { form, select } from "../ui/form.js";
import { region } from "../ui/states.js";
import { number } from "../ui/text.js";
import { param } from "../url.js";
import { pillClass } from "./cells.js";
import { comparison, having, literalsIn, oneOf } from "./conditions.js";
import { gapsOf, unfiltered } from "./counts.js";
import { fieldInput } from "./editor.js";
import { fieldOfValue, literalOf } from "./fields.js";
import { conditionsOf, filterOf, withCondition } from "./filter.js";
import { labelsOf } from "./groups.js";

/** @typedef {import("./columns.js").DataColumn} DataColumn */

/**
 * @typedef {object} Context
 * @property {import("./rows.js").Rows} rows
 * @property {import("./counts.js").Counter} counter
 * @property {(filter: string) => void} change
 */

/** The number of fields whose frequent values are shown at once, and of the values of each. */
const [maxFacets, maxValues] = [4, 12];

/**
 * Returns a value as a part of a pattern of LIKE, in which a backslash before a percent sign is the only escape.
 * @param {unknown} value
 */
function pattern(value) {
  if (String(value).endsWith("\\")) throw new Error("this operator cannot find a backslash at the end of the value; remove it");
  return String(value).replaceAll("%", "\\%");
}

/**
 * @typedef {object} Operator
 * @property {string} label
 * @property {RegExp} kinds the kinds of fields that offer it
 * @property {(path: string, value: unknown) => string} write
 * @property {boolean} [alone] it takes no value
 */

const [ordered, texts] = [/^(number|json)$/, /^(text|long|json)$/];

/** @type {(symbol: string) => Operator["write"]} */
const comparing = (symbol) => (path, value) => comparison(path, symbol, value);

/** @type {Operator[]} */
const operators = [
  { label: "is", kinds: /^(?!object|time)/, write: comparing("=") },
  { label: "is not", kinds: /^(?!object|time)/, write: comparing("!=") },
  { label: "contains", kinds: texts, write: (path, value) => `${path} LIKE ${literalOf(`%${pattern(value)}%`)}` },
  { label: "does not contain", kinds: texts, write: (path, value) => `${path} NOT LIKE ${literalOf(`%${pattern(value)}%`)}` },
  { label: "starts with", kinds: texts, write: (path, value) => `${path} LIKE ${literalOf(`${pattern(value)}%`)}` },
  { label: "is more than", kinds: ordered, write: comparing(">") },
  { label: "is at least", kinds: ordered, write: comparing(">=") },
  { label: "is less than", kinds: ordered, write: comparing("<") },
  { label: "is at most", kinds: ordered, write: comparing("<=") },
  { label: "is before", kinds: /^(date|time)$/, write: comparing("<") },
  { label: "is after", kinds: /^(date|time)$/, write: comparing(">") },
  { label: "is on the day of", kinds: /^time$/, write: having },
  { label: "is empty", kinds: /^(text|long)$/, alone: true, write: (path) => `(${path} IS NULL OR ${path} = '')` },
  { label: "is not empty", kinds: /^(text|long)$/, alone: true, write: (path) => `(${path} IS NOT NULL AND ${path} != '')` },
  { label: "is empty", kinds: /^(?!text|long)/, alone: true, write: (path) => `${path} IS NULL` },
  { label: "is not empty", kinds: /^(?!text|long)/, alone: true, write: (path) => `${path} IS NOT NULL` },
];

/**
 * Returns the content of the panel.
 * @param {Context} context
 * @param {AbortSignal} signal
 * @param {() => void} close
 */
export function builder(context, signal, close) {
  const { shape, columns: shown } = context.rows;
  const paths = shown.flatMap((column) => [column.path, column.target && column.key]);
  const keys = new Set([...paths.filter(Boolean), ...shape.keys()]);
  const columns = [...keys].map((key) => shape.column(key));
  const frequent = columns.filter((column) => column.categories || column.field.kind === "boolean").slice(0, maxFacets);
  const facets = frequent.map((column) => facet(column, context, signal));
  const further = h("div", { class: "region" });
  const showValues = (/** @type {DataColumn} */ column) => {
    const mayRepeat = /^(text|number|choice|boolean|reference|list)$/.test(column.field.kind) && column.path !== "id";
    fill(further, mayRepeat && !frequent.includes(column) && facet(column, context, signal));
  };
  const add = (/** @type {string} */ condition) => {
    context.change(withCondition(param("filter"), condition));
    close();
  };
  return [facets, conditionForm(columns, showValues, add, (field) => fieldInput(field, undefined, signal, context.rows.view)), further];
}

/**
 * Returns the form for one condition.
 * @param {DataColumn[]} columns
 * @param {(column: DataColumn) => void} chosen
 * @param {(condition: string) => void} add
 * @param {(field: import("./fields.js").DataField) => ReturnType<typeof fieldInput>} inputFor
 */
function conditionForm(columns, chosen, add, inputFor) {
  const [operatorSlot, valueSlot] = [h("div"), h("div", { class: "value" })];
  /** @type {() => string} */
  let write;
  /** @param {DataColumn} column */
  const showField = (column) => {
    const field = comparedField(column);
    const offered = operators.filter((operator) => operator.kinds.test(field.kind));
    const input = inputFor(field);
    const showOperator = (/** @type {Operator} */ operator) => {
      valueSlot.hidden = !!operator.alone;
      write = () => {
        const value = operator.alone ? null : input.read();
        if (value === undefined) throw new Error("enter a value, or choose the operator “is empty”");
        return operator.write(column.key, value);
      };
    };
    const labels = Object.fromEntries(offered.map((operator, i) => [i, operator.label]));
    fill(operatorSlot, select(labels, "0", (i) => showOperator(offered[Number(i)]), { "aria-label": "Operator" }));
    fill(valueSlot, input.element);
    showOperator(offered[0]);
  };
  const choose = (/** @type {string} */ key) => {
    const column = columns.find((other) => other.key === key) ?? columns[0];
    showField(column);
    chosen(column);
  };
  showField(columns[0]);
  const fields = select(Object.fromEntries(columns.map((column) => [column.key, column.label])), columns[0].key, choose, { "aria-label": "Field" });
  const controls = [h("h3", {}, "Condition"), h("div", { class: "condition" }, fields, operatorSlot, valueSlot)];
  return form(controls, "Add the condition", () => add(write()));
}

/**
 * Returns the field for the value with which a column is compared: one item of a list, without the limits of the contract.
 * @param {DataColumn} column
 * @returns {import("./fields.js").DataField}
 */
function comparedField(column) {
  const field = column.field.kind === "list" ? column.field.item() : column.field;
  const isText = field.kind === "long" || field.kind === "list" || (field.kind === "json" && !field.declared && column.field.kind === "list");
  const plain = isText ? fieldOfValue(field.names, "text") : field;
  return { ...plain, label: "Value", required: false, nullable: false, integer: false, keywords: {} };
}

/**
 * Returns the frequent values of a column. Each is a button that includes it in the filter, or takes it out again.
 * @param {DataColumn} column
 * @param {Context} context
 * @param {AbortSignal} signal
 */
function facet(column, { rows, counter, change }, signal) {
  const path = column.key;
  const selected = () => conditionsOf(param("filter")).map((condition) => literalsIn(condition, path)).find((list) => list.length > 0) ?? [];
  const others = () => {
    const conditions = conditionsOf(param("filter"));
    const own = conditions.find((condition) => literalsIn(condition, path).length > 0);
    return conditions.filter((condition) => condition !== own);
  };
  const toggle = (/** @type {string} */ literal) => {
    const literals = selected().includes(literal) ? selected().filter((other) => other !== literal) : [...selected(), literal];
    change(filterOf([...others(), oneOf(path, literals)]));
  };
  const values = region(signal, async () => {
    const all = await counter({ ...unfiltered, group_by: path, groups: maxValues }, signal);
    const found = [...(column.field.choices ?? []).slice(0, maxValues), ...(all.groups ?? []).map((group) => group.value)];
    const byLiteral = new Map(found.filter((value) => value !== null).map((value) => [literalOf(value), value]));
    const label = await labelsOf(column, [...byLiteral.values()], rows, signal);
    const buttons = new Map([...byLiteral].map(([literal, value]) =>
      [literal, button([label(value), " ", h("span", { class: "amount" })], () => toggle(literal), { class: pillClass(column, value) })]));
    reserveRoom(buttons, all);
    /** @type {string | undefined} */
    let asked;
    // Each number counts the rows that a click would show.
    const recount = async () => {
      for (const [literal, element] of buttons) element.ariaPressed = String(selected().includes(literal));
      const filter = filterOf(others());
      if (asked === filter) return;
      asked = filter;
      const isAll = !filter && Object.keys(unfiltered).every((name) => name === "filter" || !param(name));
      const counted = isAll ? all : await counter({ filter, group_by: path, groups: 10 * maxValues }, signal).catch(() => undefined);
      if (asked === filter) showCounts(buttons, counted);
    };
    addEventListener("weir-query", recount, { signal });
    recount();
    return [h("div", { class: "pills" }, [...buttons.values()]), buttons.size === 0 && note("No object has a value."),
      gapsOf(all).map((gap) => note(gap))];
  });
  return h("div", { class: "facet", role: "group", "aria-label": column.label },
    h("h3", {}, h("bdi", {}, column.label)), values);
}

/** @param {import("./counts.js").Counted | undefined} counted */
const countsOf = (counted) => new Map(counted?.groups?.map((group) => [literalOf(group.value), number(group.count)]));

/**
 * Gives each button the width for its largest number, so that none moves after a click.
 * @param {Map<string, HTMLElement>} buttons by literal
 * @param {import("./counts.js").Counted} all
 */
function reserveRoom(buttons, all) {
  const counts = countsOf(all);
  for (const [literal, element] of buttons) {
    /** @type {HTMLElement} */ (element.lastElementChild).style.minWidth = `${counts.get(literal)?.length ?? 1}ch`;
  }
}

/**
 * @param {Map<string, HTMLElement>} buttons by literal
 * @param {import("./counts.js").Counted | undefined} counted
 */
function showCounts(buttons, counted) {
  const counts = countsOf(counted);
  const otherwise = counted && !counted.more_groups ? "0" : "";
  for (const [literal, element] of buttons) fill(/** @type {Element} */ (element.lastElementChild), counts.get(literal) ?? otherwise);
}
