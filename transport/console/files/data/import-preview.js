// The parts of the import dialog that show a parsed file.
import { parse } from "../api.js";
import { button, fill, h, note, save } from "../ui/dom.js";
import { select } from "../ui/form.js";
import { table } from "../ui/table.js";
import { count, number, sentence } from "../ui/text.js";
import { withTargets } from "./import-rows.js";

/** @typedef {import("./import-rows.js").Parsed} Parsed */
/** @typedef {Parsed["columns"][number]} ParsedColumn */

const shownRows = 5;
const shownMembers = 6;
const shownFindings = 20;

const kinds = {
  text: "Text", number: "Number", boolean: "Boolean", "date-dmy": "Date, day first", "date-mdy": "Date, month first", json: "JSON", skip: "Skip",
};

/** @type {Record<string, string>} */
const sources = { option: "your choice", contract: "the contract", objects: "stored objects", cells: "the cells" };

/** The controls for the path and the kind of one column. */
class ColumnRow {
  /** What the user has chosen; empty for what the node proposes. */
  chosen = { path: "", kind: "", key: "" };
  /** The path in the newest reading. */
  proposed = "";

  /**
   * @param {ParsedColumn} column
   * @param {() => void} change
   */
  constructor({ name, position, path, example }, change) {
    this.name = name;
    this.position = position;
    /** @param {"path" | "kind" | "key"} member @param {string} value */
    const choose = (member, value) => {
      this.chosen[member] = value.trim();
      if (member !== "key") this.chosen.key = ""; // the column may no longer be that reference
      change();
    };
    this.path = h("input", { value: path, spellcheck: "false", "aria-label": `Path of ${name}`, onchange: (event) => choose("path", event.target.value) });
    this.kind = select(kinds, "text", (value) => choose("kind", value), { "aria-label": `Kind of ${name}` });
    this.source = h("span", { class: "note" });
    this.key = select({}, "", (value) => choose("key", value), { "aria-label": `Targets of ${name}`, hidden: true });

    const title = h("div", {}, h("strong", {}, h("bdi", {}, name)), h("bdi", { class: "note" }, example));
    this.element = h("li", {}, title, this.path, this.kind, this.source, this.key);
  }

  /** @param {ParsedColumn} column */
  show({ path, kind, source, target_keys }) {
    const isProposed = this.path.value === this.proposed && !this.chosen.path;
    if (this.path.value === "" || isProposed) this.path.value = path;
    this.proposed = path;

    const keys = target_keys ?? [];
    const choices = keys.map((name) => h("option", { value: name }, `Find the targets by ${name}`));
    fill(this.key, h("option", { value: "" }, "The cells are IDs"), choices);
    this.key.value = this.chosen.key;
    this.key.hidden = keys.length === 0;

    this.kind.value = kind;
    this.element.classList.toggle("skipped", kind === "skip");
    fill(this.source, sources[source]);
  }

  /** The line for the member columns of object.parse; empty without a choice. */
  get option() {
    const { path, kind } = this.chosen;
    return (path || kind) && `#${this.position}=${path}:${kind}`;
  }

  /** The line for the member references of object.parse; empty without a choice. */
  get reference() {
    return this.chosen.key && `${this.proposed}=${this.chosen.key}`;
  }
}

/** The columns of a table. Their controls stay while the file is read again, so that they keep the focus and unfinished input. */
export class ColumnList {
  /** @type {Map<number, ColumnRow>} */
  #rows = new Map();
  #list = h("ul", { "aria-label": "Columns" });
  element = h("div", { class: "columns-of-file", hidden: true },
    h("div", { class: "note", "aria-hidden": "true" }, ["Column", "Path", "Kind", "Kind comes from"].map((title) => h("span", {}, title))), this.#list);

  /** @param {() => void} change */
  constructor(change) {
    this.change = change;
  }

  get options() {
    return [...this.#rows.values()].map((row) => row.option).filter(Boolean).join("\n");
  }

  get references() {
    return [...this.#rows.values()].map((row) => row.reference).filter(Boolean).join("\n");
  }

  /** Forgets the keys of targets, which belong to the contract of one type. */
  clearReferences() {
    for (const row of this.#rows.values()) row.chosen.key = "";
  }

  /** Forgets the columns and their choices, since their positions are about to change. */
  clear() {
    this.#rows.clear();
    fill(this.#list);
    this.element.hidden = true;
  }

  /** @param {ParsedColumn[]} columns */
  show(columns) {
    for (const column of columns) this.#rowOf(column).show(column);
  }

  /**
   * Adds a column that needs a path or must be skipped before the file can be read.
   * @param {number} position
   */
  ask(position) {
    this.#rowOf({ position, name: `Column ${position}`, path: "", pointer: "", kind: "", source: "", example: "" });
  }

  /** @param {ParsedColumn} column */
  #rowOf(column) {
    const known = this.#rows.get(column.position);
    if (known) return known;
    const row = new ColumnRow(column, this.change);
    const later = [...this.#rows.keys()].filter((position) => position > column.position);
    this.#list.insertBefore(row.element, this.#rows.get(Math.min(...later))?.element ?? null);
    this.#rows.set(column.position, row);
    this.element.hidden = false;
    return row;
  }
}

/**
 * Returns the first objects of a file. Texts have quotes, so that 100 and "100" differ.
 * @param {Parsed} parsed
 */
export function firstRows({ rows, columns }) {
  /** @param {number} index */
  const nameOf = (index) => `the object of line ${rows[index].line}`;
  const first = rows.filter((row) => row.data).slice(0, shownRows)
    .map((row) => ({ line: row.line, data: parse(withTargets(row, row.data ?? "", nameOf)) }));
  if (first.length === 0) return false;
  const present = new Set(first.flatMap((row) => Object.keys(row.data)));
  const inFileOrder = columns.map((c) => c.pointer.split("/")[2].replaceAll("~1", "/").replaceAll("~0", "~")).filter((name) => present.has(name));
  const names = [...new Set([...inFileOrder, ...present])];
  /** @param {string} name @param {number} i @returns {Column<typeof first[0]>} */
  const columnOf = (name, i) => ({
    title: name,
    minor: i > 1,
    cell: ({ data }) => Object.hasOwn(data, name) && h("bdi", {}, JSON.stringify(data[name]).slice(0, 200)),
  });
  return [
    h("h3", {}, "First rows"),
    table(first, { label: "First rows", columns: [{ title: "Line", width: 56, cell: (row) => row.line }, ...names.slice(0, shownMembers).map(columnOf)] }),
    names.length > shownMembers && note(`The rows have ${count(names.length - shownMembers, "further field")}.`),
  ];
}

/** @param {string[]} notes */
export const noteList = (notes) => notes.length > 0 && h("ul", { class: "findings", "aria-label": "Notes" }, notes.map((text) => h("li", {}, sentence(text))));

/**
 * Returns the first errors or warnings, and a button that saves all of them.
 * @param {"error" | "warning"} noun
 * @param {import("./import-rows.js").Finding[]} findings
 */
export function findingList(noun, findings) {
  if (findings.length === 0) return false;
  const sorted = [...findings].sort((a, b) => a.line - b.line);
  const report = () => new Blob(sorted.map(({ line, text }) => `line ${line}: ${text.replace(/\s+/g, " ")}\n`), { type: "text/plain" });
  return [
    h("div", { class: "row" },
      h("h3", {}, count(findings.length, noun)),
      findings.length > shownFindings && note(`The first ${shownFindings} are shown.`),
      button(`Save the ${noun}s`, () => save(`import-${noun}s.txt`, report()), { class: "link" })),
    h("ul", { class: `findings of-${noun}s`, "aria-label": `${noun}s` },
      sorted.slice(0, shownFindings).map(({ line, text }) => h("li", {}, h("strong", {}, `Line ${line}: `), text))),
  ];
}

/**
 * Returns the counts of an import or a dry run.
 * @param {import("./import-rows.js").RowSender} sender
 */
export function summary({ counts, errors, input }) {
  const words = input.dry_run ? ["to create", "to update", "unchanged", "would fail"] : ["created", "updated", "unchanged", "failed"];
  const numbers = [counts.created, counts.updated, counts.unchanged, errors.length];
  return numbers.flatMap((n, i) => (n > 0 ? `${number(n)} ${words[i]}` : [])).join(", ") || `0 ${words[0]}`;
}
