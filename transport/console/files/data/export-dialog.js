// Saves all rows of a view. The node writes the parts of the file, and the browser joins them.
import { pages } from "../pages.js";
import { announce, button, fill, h, note, save } from "../ui/dom.js";
import { warningsOf } from "../ui/findings.js";
import { field, form, select } from "../ui/form.js";
import { count, number, sentence } from "../ui/text.js";
import { localDay } from "../ui/zone.js";
import { param } from "../url.js";
import { callOptions } from "./view.js";

/** The limits of a file, which the browser keeps in memory until it is complete. */
const maxObjects = 100_000;
const maxMebibytes = 256;

const formats = { csv: "CSV, with the shown columns", json: "JSON, with the shown columns", all: "JSON, with all fields" };

/** @param {string} excess */
const tooLarge = (excess) => new Error(`the view has more than ${excess}, so nothing was saved. Narrow it with a filter, or use weir export`);

/**
 * Returns the parts of a file. It throws rather than returning an incomplete one.
 * @param {Input} input
 * @param {import("../api.js").Options} options
 * @param {HTMLProgressElement} progress
 */
async function readParts(input, options, progress) {
  const file = { parts: /** @type {Blob[]} */ ([]), bytes: 0, objects: 0, redacted: 0, offersOmitted: false, denied: 0 };
  const load = pages("object.render", { ...input, limit: 200 }, options);
  let page = await pages("object.render", { ...input, limit: 200, count: "exact" }, options)("");
  const total = page.total ?? 0;
  /** @type {Set<string>} */
  const warnings = new Set();
  progress.max = total || 1;
  for (;;) {
    for (const { text, objects, redacted } of page.items) {
      const part = new Blob([text]);
      file.parts.push(part);
      file.bytes += part.size;
      file.objects += objects;
      file.redacted += redacted;
    }
    const examined = page.denied ? { findings: page.findings } : page; // its warning has the number of one page
    for (const text of warningsOf(examined)) warnings.add(text);
    file.denied += page.denied ?? 0;
    file.offersOmitted ||= !!page.offers_omitted;
    if (Math.max(total, file.objects) > maxObjects) throw tooLarge(count(maxObjects, "object"));
    if (file.bytes > maxMebibytes * 2 ** 20) throw tooLarge(`${maxMebibytes} MiB`);
    progress.value = file.objects;
    if (!page.next_cursor) return { ...file, warnings, missing: total - file.objects };
    page = await load(page.next_cursor);
  }
}

/**
 * @param {import("./view.js").DataView} view
 * @param {string[]} withNames the shown paths, and the paths to the names of their targets
 * @param {HTMLDialogElement} dialog
 * @param {AbortSignal} signal
 */
export function exportForm(view, withNames, dialog, signal) {
  const progress = h("progress", { hidden: true, "aria-label": "Export" });
  const moment = param("at");
  const hasNames = withNames.length > view.columns.length;
  const offered = { ...(hasNames && { names: "CSV, with the shown columns and the names for IDs" }), ...formats };
  /** @type {Record<string, string[]>} */
  const paths = { names: withNames, csv: view.columns, json: view.columns, all: [] };

  /** @param {Record<string, string>} values */
  async function run(values) {
    const format = /^(csv|names)$/.test(values.format) ? "csv" : "json";
    const columns = paths[values.format].join(",");
    progress.removeAttribute("value");
    progress.hidden = false;
    const file = await readParts({ ...view.query, format, columns, as_of: moment }, { ...callOptions(view), signal }, progress)
      .finally(() => progress.setAttribute("hidden", ""));
    const name = `${view.type || "objects"}-${localDay(new Date().toISOString())}.${format}`;
    save(name, new Blob(file.parts, { type: format === "csv" ? "text/csv" : "application/json" }));
    const done = button("Done", () => dialog.close(), { class: "primary" });
    announce("Saved");
    fill(element,
      h("p", {}, `Saved ${count(file.objects, "object")} as `, h("strong", {}, h("bdi", {}, name)), "."),
      file.redacted > 0 && h("p", { class: "warning" },
        `${count(file.redacted, "row has", "rows have")} values that are hidden from you or erased. The file has masks or gaps in their place.`),
      file.missing > 0 && h("p", { class: "warning" }, `The file lacks ${count(file.missing, "object")} that you can no longer read.`),
      file.denied > 0 && h("p", { class: "warning" }, `The file lacks ${count(file.denied, "object")} that a rule denies you to read.`),
      [...file.warnings].map((text) => h("p", { class: "warning" }, sentence(text))),
      file.offersOmitted && h("p", { class: "warning" }, "Some objects that are only offered to you are missing. Accept the offers to export them."),
      h("div", { class: "row" }, done));
    done.focus();
  }

  const element = h("div", { class: "region", "data-transient": true }, form([
    h("p", { class: "secondary" }, "The file has all rows of this view in their order, as of one moment."),
    field("Format", select(offered, hasNames ? "names" : "csv", () => {}, { name: "format" })),
    note(`Up to ${number(maxObjects)} objects and ${maxMebibytes} MiB. For more, and for all versions, use `, h("code", {}, "weir export"), "."),
    progress,
  ], "Save the file", run));
  return element;
}
