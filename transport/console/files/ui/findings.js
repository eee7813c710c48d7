// The reasons why a guard has less effect than it appears to have.
import { param } from "../url.js";
import { h, note } from "./dom.js";
import { sentence, status } from "./text.js";

/** @typedef {{code: string, pointer: string, detail: string, fix: string}} Finding */

/**
 * Returns the findings in a result. Those of other checks, such as of backups, have no pointer.
 * @param {any} result
 * @returns {Finding[]}
 */
export const findingsOf = (result) =>
  (Array.isArray(result?.findings) ? result.findings : []).filter((/** @type {any} */ f) => f?.pointer !== undefined);

/**
 * Returns the member with which a query asks for findings, if it has one. They describe the present.
 * @param {{fields: {name: string}[]}} operation
 * @returns {Input}
 */
export const askForFindings = ({ fields }) =>
  (!param("at") && fields.some((f) => f.name === "findings") ? { findings: true } : {});

/**
 * Returns the texts of the warnings and findings in the result of a command. The warnings can repeat the findings.
 * @param {any} result
 * @returns {string[]}
 */
export function warningsOf(result) {
  const own = [result?.warnings ?? result?.warning ?? []].flat().filter((text) => typeof text === "string");
  const found = findingsOf(result).map((f) => `${f.detail}; ${f.fix}`);

  return [...own, ...found.filter((text) => !own.some((warning) => warning.includes(text)))];
}

/**
 * Returns the findings of a stored guard, or nothing.
 * @param {any} record
 */
export const findingNotes = (record) => findingsOf(record).map((f) =>
  note(status(f.code, "warning"), " ", h("bdi", {}, sentence(f.detail), " ", sentence(f.fix))));

/**
 * Returns a column for the findings in the result of a query, if it has them.
 * @param {{fields: {name: string}[]}} operation
 * @returns {Column<Row>[]}
 */
export const findingColumns = (operation) =>
  (askForFindings(operation).findings ? [{ title: "Findings", cell: findingNotes, wrap: true }] : []);
