// Writes the conditions that the controls of the data browser add to its filter.
import { endOfDay, isInstant, localDay, startOfDay } from "../ui/zone.js";
import { literalOf } from "./fields.js";

const datePattern = /([1-8]\d{3})[-/](\d\d?)[-/](\d\d?)/.source;
const clockPattern = /[T ]([01]?\d|2[0-3])(:[0-5]\d){1,2}(\.\d+)? ?(Z|UTC|[-+][01]\d(:?[0-5]\d)?)?/.source;
const timeLiteral = new RegExp(`^'${datePattern}(${clockPattern})?'$`, "i");

/**
 * Reports whether time() accepts a literal.
 * @param {string} literal
 */
function isTime(literal) {
  const [, year, month, day] = timeLiteral.exec(literal)?.map(Number) ?? [];
  return new Date(Date.UTC(year, month - 1, day)).getUTCMonth() === month - 1;
}

/**
 * Returns a literal for a comparison. A date or a time is in time(), so that it matches in every spelling.
 * @param {string} literal
 */
const compared = (literal) => (isTime(literal) ? `time(${literal})` : literal);

/**
 * Returns the comparison of a path with a value.
 * @param {string} path
 * @param {string} symbol such as <=
 * @param {unknown} value
 */
export const comparison = (path, symbol, value) => `${path} ${symbol} ${compared(literalOf(value))}`;

/**
 * @param {string} path
 * @param {string[]} operands
 */
const equalTo = (path, operands) =>
  (operands.length === 1 ? `${path} = ${operands[0]}` : `${path} IN (${operands.join(", ")})`);

/**
 * Returns the condition that a path has one of some values.
 * @param {string} path
 * @param {string[]} literals
 */
export function oneOf(path, literals) {
  if (literals.length === 0) return "";
  return equalTo(path, literals.every(isTime) ? literals.map(compared) : literals); // IN does not mix the two
}

/**
 * Returns the literals of a condition in the form of oneOf, also without time(); none for any other condition.
 * @param {string} condition
 * @param {string} path
 */
export function literalsIn(condition, path) {
  const literals = condition.slice(path.length).match(/'(?:[^']|'')*'|"(?:[^"\\]|\\.)*"|-?\d[-+.\w]*|true|false/gs) ?? [];
  return [oneOf(path, literals), equalTo(path, literals)].includes(condition) ? literals : [];
}

/**
 * Returns the condition that a path has a value. For a time, it takes the whole day in the user's zone.
 * @param {string} path
 * @param {unknown} value
 */
export function having(path, value) {
  if (value === null || value === undefined) return `${path} IS NULL`;
  if (isInstant(value)) return within(path, localDay(String(value)), true);
  return oneOf(path, [literalOf(value)]);
}

/**
 * Returns the condition that a date or a time is in a period.
 * @param {string} path
 * @param {string} period a year, a month or a day, such as 2027-03
 * @param {boolean} instants whether the values are times, for which a day begins in the user's zone
 */
export function within(path, period, instants) {
  const [year, month, day] = period.split("-");
  const lastOfMonth = new Date(Date.UTC(Number(year), Number(month ?? 12), 0)).getUTCDate();
  const first = `${year}-${month ?? "01"}-${day ?? "01"}`;
  const last = `${year}-${month ?? "12"}-${day ?? lastOfMonth}`;
  if (!instants && first === last) return oneOf(path, [literalOf(first)]);

  const bounds = instants ? [startOfDay(first), endOfDay(last)] : [first, last];
  return `${path} BETWEEN ${bounds.map((bound) => `time(${literalOf(bound)})`).join(" AND ")}`;
}
