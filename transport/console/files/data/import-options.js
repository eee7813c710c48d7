// The controls of the import dialog that state how a file is written.
import { h } from "../ui/dom.js";
import { field, select } from "../ui/form.js";

/** @typedef {import("./import-rows.js").Parsed} Parsed */
/** @typedef {(name: keyof typeof fileOptions, value: string) => void} Setter */

const separators = { "": "Detect", ",": "Comma", ";": "Semicolon", tab: "Tab", "|": "Bar" };
const decimalMarks = { "": "Detect", ".": "Period (1.5)", ",": "Comma (1,5)" };
const columnNames = { "": "Keep them", true: "Match the declared fields" };
const encodings = [
  "utf-8", "utf-16le", "windows-1250", "windows-1251", "windows-1252", "iso-8859-15", "macintosh",
  "cp850", "shift_jis", "gbk", "big5", "euc-kr",
];

/** The choices that describe one file, as members of object.parse. */
export const fileOptions = {
  separator: "", encoding: "", decimal: "", header_line: "", sheet: "", time_zone: "", match_columns: "",
};

/**
 * Returns the fields, each with a function that reports whether it applies to a file.
 * @param {Setter} set
 * @param {Setter} reshape sets an option that changes the positions of the columns
 */
export function optionalFields(set, reshape) {
  const match = select(columnNames, "", (value) => set("match_columns", value));
  const ownZone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  /** @type {string[]} */
  const allZones = /** @type {any} */ (Intl).supportedValuesOf?.("timeZone") ?? [];
  const zones = Object.fromEntries([ownZone, ...allZones].map((name) => [name, name]));
  const zone = select({ "": "UTC", ...zones }, "", (value) => set("time_zone", value));
  const encodingNames = { "": "Detect", ...Object.fromEntries(encodings.map((name) => [name, name])) };
  const encoding = select(encodingNames, "", (value) => reshape("encoding", value));
  const separator = select(separators, "", (value) => reshape("separator", value));
  const headerLine = h("input", {
    type: "number", min: 1, placeholder: "Detect", onchange: (event) => reshape("header_line", event.target.value),
  });

  /** @param {Parsed} parsed */
  const isTable = ({ format }) => format === "csv" || format === "xlsx";
  /** @param {Parsed} parsed */
  const hasLocalTimes = ({ notes }) => notes.some((text) => text.endsWith("set the time zone"));
  /** @param {Parsed} parsed */
  const hasSimilarColumns = ({ findings }) => (findings ?? []).some(({ code }) => code === "column-similar");

  /** @type {[HTMLElement, (parsed: Parsed) => boolean][]} */
  const fields = [
    [field("Encoding", encoding), ({ format }) => format !== "xlsx"],
    [field("Separator", separator), ({ format }) => format === "csv"],
    [field("Decimal mark", select(decimalMarks, "", (value) => set("decimal", value))), isTable],
    [field("Header line", headerLine), isTable],
    [field("Similar column names", match), (parsed) => hasSimilarColumns(parsed) || match.value !== ""],
    [field("Time zone", zone), (parsed) => hasLocalTimes(parsed) || zone.value !== ""],
  ];
  for (const [element] of fields.slice(-2)) element.hidden = true;

  return fields;
}
