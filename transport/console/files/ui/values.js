// Shows the members of records and results whose types only the API knows.
import { isObject } from "../api.js";
import { principals, recordLink, titleOf } from "../names.js";
import { screenOfID } from "../nouns.js";
import { href } from "../url.js";
import { facts, h, section } from "./dom.js";
import { grantTable, referenceTable } from "./references.js";
import { secretView } from "./secret.js";
import { table } from "./table.js";
import { ago, bytes, count, idText, json, number, shortID, status, timeText, withoutDirectionMarks, words } from "./text.js";
import { isInstant, localTime } from "./zone.js";

/** @param {unknown} value */
const isNested = (value) => isObject(value) || (Array.isArray(value) && value.some(isObject));

/**
 * Returns an amount in the smallest unit of a currency as text.
 * @param {number} amount
 * @param {string} currency
 */
export function money(amount, currency) {
  const format = new Intl.NumberFormat("en-US", { style: "currency", currency });
  return format.format(amount / 10 ** (format.resolvedOptions().maximumFractionDigits ?? 2));
}

/**
 * Returns a member of a record in one line.
 * @param {Row} record
 * @param {string} name
 * @param {boolean} [plain] without links
 * @returns {Child}
 */
function valueOf(record, name, plain = false) {
  const value = name === "title" && record.checksum ? titleOf(/** @type {any} */ (record)) : record[name];
  if (value === undefined || (value === null && name !== "value")) return undefined;
  if (name === "value" || isObject(value) || JSON.isRawJSON?.(value)) return h("code", {}, h("bdi", {}, withoutDirectionMarks(JSON.stringify(value)).slice(0, 200)));
  if (Array.isArray(value)) {
    if (name === "attempts" && value.length > 0) return `${value.length}, last: ${value.at(-1).error || value.at(-1).status}`;
    const names = value.map((item) => (isObject(item) ? item.name ?? item.metric : item));
    return names.includes(undefined) ? count(value.length, "item") : names.slice(0, 50).map((item, i) => [i > 0 && ", ", valueOf({ [name]: item }, name, plain)]);
  }
  if (typeof value === "boolean") return value ? "yes" : "no";
  if (name === "size" && "owner_id" in record) return bytes(value);
  if (typeof value === "number") return /^(total|amount|price|remaining_credit)$/.test(name) && /^[a-z]{3}$/i.test(record.currency) ? money(value, record.currency) : number(value);
  if (/^(status|lifecycle|state|outcome)$/.test(name)) return status(value);
  if (isInstant(value) && /(^at|_at|_until|_since|not_before)$/.test(name)) return ago(value);
  if (isInstant(value) && /^(time|timestamp|from|to|since|until|start|end)$|_(time|from|start|end|after|before)$/.test(name)) return timeText(value);
  if (!value || !/(_ids?|_by|_to|_of|^by|^id)$/.test(name)) return value && h("bdi", {}, value);
  if (/(_by|^by|(owner|principal|user|actor|runner|holder|subject|deployer|reviewer|publisher)_id)$/.test(name) && !value.startsWith("org_")) {
    const given = record[name + "_name"];
    return plain || given ? principals.text(value, given) : principals.link(value);
  }
  if (plain || name === "id") return plain ? h("code", { title: value }, shortID(value)) : idText(value, { full: true });
  const screen = screenOfID(value.split("_")[0]);
  return screen?.idLinks ? h("a", { href: href(screen.path, value) }, h("code", {}, shortID(value))) : recordLink(value, "");
}

/**
 * Returns the columns for some members. Without names, it shows the first ones that have values.
 * @param {Row[]} items
 * @param {string} [names] separated by spaces
 * @param {boolean} [linked] whether the first cell is inside the link of its row
 * @returns {Column<Row>[]}
 */
export function columnsFor(items, names, linked = false) {
  const present = [...new Set(items.flatMap(Object.keys))].filter((name) => items.some((item) => item[name] !== null && item[name] !== ""));
  const first = present.filter((name) => !/^(id|org_id)$/.test(name)).sort((a, b) => Number(b.endsWith("name")) - Number(a.endsWith("name")));
  return (names?.split(" ") ?? (first.length > 0 ? first : present)).slice(0, 6).map((name, i) => {
    const sample = items.find((item) => item[name] !== undefined && item[name] !== null)?.[name];
    const narrow = /_at$|^(status|lifecycle|state|role|kind|mode)$/.test(name) || /^(number|boolean|undefined)$/.test(typeof sample);
    return {
      title: words(name.replace(/^display_|_name$/, "")), numeric: typeof sample === "number" && i > 0, width: narrow && i > 0 ? 136 : undefined,
      minor: i > 1 && !/^(text|total)$/.test(name), wrap: /^(text|description)$/.test(name),
      cell: (item) => valueOf(item, name, i === 0 && linked) || (i === 0 && h("code", {}, shortID(item.id ?? item.target_id ?? ""))),
    };
  });
}

/**
 * Returns the columns for the lines of an invoice, which have too many members to show all.
 * @param {Row[]} lines
 * @returns {Column<Row>[]}
 */
function lineColumns(lines) {
  const time = (/** @type {string} */ at) => timeText(at, localTime(at).slice(0, 16).replace("T", " ").replace(" 00:00", ""));
  return [
    { title: "Line", cell: (l) => [words(l.kind ?? "charge"), l.metric && ` for ${l.metric}`], wrap: true },
    { title: "Plan and period", cell: (l) => l.plan && [l.plan, ", ", time(l.from), " to ", time(l.until)], wrap: true },
    ...columnsFor(lines, "quantity included").map((column) => ({ ...column, width: 96, numeric: true, minor: true })),
    { title: "Amount", cell: (l) => valueOf(l, "amount"), numeric: true },
  ];
}

/**
 * Returns all members of a record: facts, and a section for each nested one.
 * @param {Row} record
 * @param {RegExp} [omitted]
 */
export function recordView(record, omitted = /^$/) {
  const names = Object.keys(record).filter((name) => !omitted.test(name));
  const isFlat = (/** @type {unknown} */ value) => Array.isArray(value) && value.every((item) => isObject(item) && Object.keys(item).length <= 6 && !Object.values(item).some(isNested));
  const isLong = (/** @type {string} */ name) => isNested(record[name]) || (name === "value" && JSON.stringify(record[name]).length > 200);
  const isLines = (/** @type {string} */ name) => name === "lines" && "currency" in record;
  return [
    h("div", { class: "record" }, facts(...names.filter((name) => !isLong(name)).map((name) => /** @type {[string, Child]} */ ([words(name), valueOf(record, name)])))),
    names.filter((name) => isLong(name) && Object.keys(record[name]).length > 0).map((name) => section(words(name), name === "references" && "schema" in record
      ? referenceTable(record[name]) : name === "grants" && "schema" in record ? grantTable(record[name]) : (isLines(name) || isFlat(record[name])) && !/^(value|payload|result|data)$/.test(name)
      ? table(record[name].slice(0, 200).map((/** @type {Row} */ item) => ({ currency: record.currency, ...item })),
        { label: words(name), columns: (isLines(name) ? lineColumns : columnsFor)(record[name]) }) : json(words(name), record[name]))),
  ];
}

/** The members of results that are one-time secrets. */
const secrets = /(^|_)(token|secret)$|^(key|value|invitation|recovery_codes|otpauth_uri)$/;

/**
 * Returns the one-time secrets of a result, and its other members.
 * @param {Operation} o
 * @param {unknown} result
 */
export function resultView(o, result) {
  if (!isObject(result)) return { secrets: [], rest: !!result && json("Result", result) };
  const names = Object.keys(result).filter((name) => o.secret && secrets.test(name) && result[name] && (name !== "key" || typeof result[name] === "string"));
  const rest = Object.fromEntries(Object.entries(result).filter(([name]) => !names.includes(name)));
  return { secrets: names.map((name) => secretView(words(name), result[name])),
    rest: [o.kind === "c" && result.has_more && h("p", { class: "band warning" }, "This command works in steps, and more remains. Run it again."), recordView(rest)] };
}
