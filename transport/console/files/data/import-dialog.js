// The dialog of an import. The node parses the file again after each choice, and a dry run checks its rows.
import { call, isAbort, Problem } from "../api.js";
import { me } from "../session.js";
import { changed } from "../ui/actions.js";
import { button, fill, h, note } from "../ui/dom.js";
import { warningsOf } from "../ui/findings.js";
import { field, messageOf, select } from "../ui/form.js";
import { readersOf } from "../ui/reasons.js";
import { bytes, count, number, sentence } from "../ui/text.js";
import { declareChanges } from "../ui/unsaved.js";
import { here } from "../url.js";
import { fileOptions, optionalFields } from "./import-options.js";
import { ColumnList, findingList, firstRows, noteList, summary } from "./import-preview.js";
import { RowSender } from "./import-rows.js";
import { differsFromStored, proposeType } from "./import-type.js";

/** @typedef {import("./import-rows.js").Parsed} Parsed */
/** @typedef {Pick<import("./view.js").DataView, "type" | "scope_id" | "environment_id" | "org">} Destination */

/** The limit of object.parse. Browsers report the refusal of a running upload as a failure of the network. */
const maxMebibytes = 32;

const levels = { read: "Read", write: "Read and change" };

export class ImportDialog {
  /** @type {File | undefined} */
  #file;
  /** The user's choices, as members of object.parse. */
  #options = { key: "", ...fileOptions };
  #level = "read";
  /** Whether the type was only proposed from the name of the file. */
  #isProposed = true;
  /** Whether the user has entered the type. */
  #isTyped = false;
  #isImporting = false;
  /** Ends the newest reading and its dry run. */
  #checking = new AbortController();
  /** @type {Promise<Parsed | undefined>} The newest reading; undefined if it has failed. */
  #parsed = Promise.resolve(undefined);

  #columns = new ColumnList(() => this.#check());
  #type = h("input", { spellcheck: "false", maxlength: 128, onchange: () => this.#changeType() });
  #key = h("select", { onchange: (event) => this.#set("key", event.target.value) });
  #keyField = field("Existing objects", this.#key);
  #sheet = h("select", { onchange: (event) => this.#reshape("sheet", event.target.value) });
  #sheetField = field("Sheet", this.#sheet);
  /** @type {[HTMLElement, (parsed: Parsed) => boolean][]} The options that apply only to some files. */
  #optionalFields = [];
  #chosenFile = h("p", {}, "Drop a CSV, XLSX or JSON file here.");
  #settings = h("div", { class: "region" });
  #preview = h("div", { class: "region" });
  #findings = h("div", { class: "region" });
  #message = h("p", { class: "message", role: "alert" });
  #status = h("p", { role: "status" });
  #progress = h("progress", { hidden: true, "aria-label": "Progress" });
  #buttons = h("div", { class: "row" });
  #submit = button("Import", () => this.#start(), { class: "primary" });
  #footer = h("footer", { hidden: true }, this.#message, this.#progress, h("div", { class: "row" }, this.#status, this.#buttons));

  /**
   * @param {Destination} view
   * @param {HTMLDialogElement} dialog
   * @param {AbortSignal} signal
   */
  constructor(view, dialog, signal) {
    this.view = view;
    this.dialog = dialog;
    this.signal = signal;
    signal.addEventListener("abort", () => this.#checking.abort());
    this.#type.value = view.type;
    /** @type {HTMLInputElement} */
    const input = h("input", { type: "file", hidden: true, onchange: () => {
      this.#choose(input.files?.[0]);
      input.value = ""; // the user may correct the file and choose it again
    } });
    this.chooser = button("Choose a file", () => input.click(), { class: "primary" });
    this.zone = h("div", { class: "drop-zone" }, this.#chosenFile, this.chooser, input);
    this.element = h("div", { class: "region importing" }, this.zone, this.#settings, this.#findings, this.#preview, this.#footer);
    declareChanges(this.element, () => this.#isImporting || (this.zone.isConnected && this.#hasChoices()));
    fill(this.#settings, note(`Up to ${maxMebibytes} MiB and ${number(100_000)} rows. You see a preview before anything is written.`));
    for (const type of ["dragover", "dragleave", "drop"]) {
      addEventListener(type, (event) => this.#drag(/** @type {DragEvent} */ (event)), { signal });
    }
  }

  #hasChoices() {
    return this.#columns.options + this.#columns.references !== "" || Object.values(this.#options).some(Boolean);
  }

  /** @param {DragEvent} event */
  #drag(event) {
    if (!event.dataTransfer?.types.includes("Files")) return;
    event.preventDefault(); // or the browser would leave the page
    this.zone.classList.toggle("dropping", event.type === "dragover");
    if (event.type === "drop" && this.zone.isConnected) this.#choose(event.dataTransfer.files[0]);
  }

  /** @param {File | undefined} file */
  #choose(file) {
    if (!file) return;
    this.#file = file;
    this.#options = { key: this.#options.key, ...fileOptions };
    this.#columns.clear();
    fill(this.#chosenFile, h("strong", {}, h("bdi", {}, file.name)), " ", h("span", { class: "secondary" }, bytes(file.size)));
    fill(this.chooser, "Choose another file");
    this.chooser.classList.remove("primary");
    this.#keyField.hidden ||= this.#key.length === 0;
    fill(this.#settings, this.#controls(), this.#columns.element);
    fill(this.#buttons, this.#submit);
    this.#footer.hidden = false;
    if (!this.#isTyped) {
      this.#type.value = this.view.type;
      this.#isProposed = !this.view.type;
    }
    this.#check();
  }

  #controls() {
    const level = select(levels, this.#level, (value) => {
      this.#level = value;
      this.#check();
    });
    this.#optionalFields = optionalFields(this.#set.bind(this), this.#reshape.bind(this));
    this.#sheetField.hidden = true;

    return [
      h("div", { class: "import-options" },
        field("Type", this.#type),
        this.#sheetField,
        this.#keyField,
        this.view.scope_id && !this.view.environment_id && field("Scope members may", level)),
      h("div", { class: "import-options" }, this.#optionalFields.map(([element]) => element)),
    ];
  }

  /**
   * @param {"key" | keyof typeof fileOptions} name
   * @param {string} value
   */
  #set(name, value) {
    this.#options[name] = value;
    this.#check();
  }

  /**
   * Sets an option that changes the positions of the columns.
   * @param {keyof typeof fileOptions} name
   * @param {string} value
   */
  #reshape(name, value) {
    this.#columns.clear();
    this.#set(name, value);
  }

  #changeType() {
    this.#columns.clearReferences();
    this.#isProposed = false;
    this.#isTyped = true;
    this.#type.value = this.#type.value.trim();
    this.#set("key", "");
  }

  /** Reads the file with the current choices, and checks its rows. */
  async #check() {
    this.#checking.abort();
    this.#checking = new AbortController();
    const { signal } = this.#checking;
    this.element.style.minHeight = `${this.element.offsetHeight}px`; // a click on Import can end an input, so the button must not move
    fill(this.#message);
    fill(this.#findings);
    fill(this.#preview);
    this.#showProgress("Reading the file…");
    this.#submit.disabled = false;
    const reading = this.#read(signal);
    this.#parsed = reading.catch(() => undefined);
    try {
      const parsed = await reading;
      this.#show(parsed);
      const trial = this.#sender(parsed, true);
      await trial.run(signal, () => this.#showProgress("Checking", trial));
      this.#showResult(trial, parsed.notes, warningsOf(parsed));
      this.#submit.disabled = trial.errors.length === parsed.rows.length;
    } catch (error) {
      if (signal.aborted) return;
      this.#fail(error);
      this.#submit.disabled = !(await this.#parsed);
    }
  }

  /**
   * @param {AbortSignal} signal
   * @returns {Promise<Parsed>}
   */
  async #read(signal) {
    const file = /** @type {File} */ (this.#file);
    if (file.size > maxMebibytes * 2 ** 20) throw new Error(`the file has more than ${maxMebibytes} MiB; split it, or import it with weir import`);
    const { scope_id, environment_id, org } = this.view;
    // The upload of a file that has changed on disk would look like a failure of the network, and be repeated without end.
    const content = await file.arrayBuffer().catch(() => Promise.reject(new Error("the file has changed or cannot be read; choose it again")));
    if (this.#isProposed && !this.#type.value) {
      const type = await proposeType(file.name, { org, signal });
      signal.throwIfAborted();
      this.#type.value = type;
    }
    /** @param {string} type */
    const parse = (type) => {
      const { options: columns, references } = this.#columns;
      const members = Object.entries({ ...this.#options, type, scope_id, environment_id, columns, references })
        .filter(([, value]) => value);
      const layout = { whole: "file", type: "", query: members.map(([name]) => name) };
      return call("object.parse", { ...Object.fromEntries(members), file: new Blob([content]) }, { org, signal, layout });
    };
    const parsed = await this.#withFittingType(parse, file.name, { org, signal });
    if (parsed.format !== "package" || !this.#isProposed) return parsed;
    this.#type.value = ""; // a package has its own types
    return parse("");
  }

  /**
   * Reads the file. If it does not fit the type of the view, the type comes from its name. A type that does not fit gets a note.
   * @param {(type: string) => Promise<Parsed>} parse
   * @param {string} fileName
   * @param {{org: string, signal: AbortSignal}} options
   * @returns {Promise<Parsed>}
   */
  async #withFittingType(parse, fileName, options) {
    const type = this.#type.value;
    const parsed = await parse(type);
    const differs = await differsFromStored(parsed, type, options);
    const proposed = differs && !this.#isTyped && !this.#isProposed ? await proposeType(fileName, options) : type;
    options.signal.throwIfAborted();
    if (!differs) return parsed;
    const difference = `the file has other fields than the objects of the type ${type}`;
    if (proposed === type) return { ...parsed, notes: [`${difference}; check the type`, ...parsed.notes] };
    this.#type.value = proposed;
    this.#isProposed = true;
    const other = await this.#withFittingType(parse, fileName, options);
    return { ...other, notes: [`${difference}, so the type comes from its name`, ...other.notes] };
  }

  /** @param {Parsed} parsed */
  #show(parsed) {
    for (const [element, applies] of this.#optionalFields) element.hidden = !applies(parsed);
    this.#showSheets(parsed.sheets ?? [], parsed.sheet ?? "");
    this.#columns.show(parsed.columns);
    const keys = this.view.environment_id ? [] : parsed.keys; // constraints apply only outside of environments
    fill(this.#key, h("option", { value: "" }, "Create new ones only"), keys.map((name) => h("option", { value: name }, `Update by ${name}`)));
    this.#key.value = this.#options.key;
    this.#keyField.hidden = keys.length === 0;
    fill(this.#findings, noteList(parsed.notes));

    const place = parsed.sheet ? `the sheet ${parsed.sheet}` : parsed.encoding;
    fill(this.#preview, firstRows(parsed), note(`${count(parsed.rows.length, "row")} in ${place}. `, this.#destination(parsed)));
  }

  /**
   * @param {string[]} names
   * @param {string} chosen
   */
  #showSheets(names, chosen) {
    fill(this.#sheet, names.map((name) => h("option", { value: name }, name)));
    this.#sheet.value = chosen;
    this.#sheetField.hidden = names.length === 0 || (names.length === 1 && chosen !== "");
  }

  /**
   * Returns a sentence that states where the objects go.
   * @param {Parsed} parsed
   */
  #destination(parsed) {
    const org = me.tenants.find((tenant) => tenant.id === parsed.org_id);
    const owner = org ? ["New objects belong to you, in ", h("bdi", {}, org.name), ". "] : "New objects belong to you. ";
    if (this.view.environment_id) return [owner, "They stay in this environment until they are merged or promoted."];
    return [owner, this.view.scope_id ? "They are shared into this scope." : "They are not shared."];
  }

  /**
   * @param {Parsed} parsed
   * @param {boolean} isDryRun
   */
  #sender(parsed, isDryRun) {
    const { scope_id, environment_id, org } = this.view;
    /** @type {Input} */
    const input = { dry_run: isDryRun, key: this.#options.key || undefined };
    if (environment_id) input.environment_id = environment_id;
    else if (scope_id) Object.assign(input, { scope_id, level: this.#level });
    return new RowSender(parsed, this.#type.value, input, org);
  }

  /**
   * @param {string} activity
   * @param {RowSender} [sender]
   */
  #showProgress(activity, sender) {
    this.#progress.hidden = false;
    this.#progress.max = sender?.total || 1;
    this.#progress.value = sender?.sent ?? 0;
    fill(this.#status, activity, sender && `: ${number(sender.sent)} of ${count(sender.total, "row")}`);
    return true;
  }

  /**
   * @param {RowSender} sender
   * @param {string[]} notes
   * @param {string[]} [warnings] about the file
   */
  #showResult(sender, notes, warnings = []) {
    this.#progress.hidden = true;
    fill(this.#status, h("strong", {}, summary(sender)));
    fill(this.#findings,
      sender.public?.read && h("p", { class: "warning" }, `The scope is public: ${readersOf(sender.public)} can read its objects.`),
      [...warnings, ...sender.generalWarnings].map((text) => h("p", { class: "warning" }, sentence(text))),
      noteList(notes), findingList("error", sender.errors), findingList("warning", sender.warnings));
  }

  /** @param {unknown} error */
  #fail(error) {
    this.#progress.hidden = true;
    fill(this.#status);
    fill(this.#message, messageOf(error));
    const position = error instanceof Problem && /** @type {Row} */ (error.document).column;
    if (position) this.#columns.ask(position);

    const sheets = error instanceof Problem && /** @type {Row} */ (error.document).sheets;
    if (sheets) this.#showSheets(sheets, this.#options.sheet);
  }

  async #start() {
    const reading = this.#parsed;
    const parsed = await reading; // the click may have ended the input of a choice
    if (!parsed || reading !== this.#parsed || !this.#submit.isConnected) return;
    this.#checking.abort();
    const sender = this.#sender(parsed, false);
    const page = location.href;
    this.dialog.addEventListener("close", () => this.#report(sender, page));
    this.element.style.minHeight = "";
    fill(this.element, this.#chosenFile, this.#findings, this.#footer);
    this.#import(sender);
  }

  /**
   * Sends the remaining rows. The dialog stays if the user has something to read or to decide.
   * @param {RowSender} sender
   */
  async #import(sender) {
    let isStopped = false;
    const stop = button("Stop", () => {
      isStopped = true;
    });
    fill(this.#message);
    fill(this.#findings);
    fill(this.#buttons, stop);
    stop.focus();
    this.#isImporting = true;
    this.element.dispatchEvent(new Event("change", { bubbles: true })); // so that leaving asks first
    try {
      await sender.run(this.signal, () => !isStopped && this.#showProgress("Importing", sender));
    } catch (error) {
      if (isAbort(error)) return;
      fill(this.#message, messageOf(error));
    }
    this.#isImporting = false;
    if (sender.complete && sender.errors.length + sender.warnings.length + sender.generalWarnings.size === 0) {
      this.dialog.close();
      return;
    }
    this.#showResult(sender, []);
    const done = button(sender.complete ? "Done" : "Close", () => this.dialog.close(), { class: sender.complete && "primary" });
    const resume = !sender.complete && button("Continue", () => this.#import(sender), { class: "primary" });
    if (resume) this.#status.append(`; ${count(sender.total - sender.sent, "row")} left`);
    fill(this.#buttons, done, resume);
    (resume || done).focus();
  }

  /**
   * Shows the objects, with a band that can undo the import.
   * @param {RowSender} sender
   * @param {string} page the address at which the import began
   */
  #report(sender, page) {
    const { created, updated, unchanged } = sender.counts;
    if (created + updated + unchanged === 0 && !sender.uncertain) return;
    const outcome = [sender.complete ? ": " : " stopped: ", summary(sender), sender.uncertain ? ", and perhaps the next rows." : "."];
    const opensType = location.href === page && sender.type !== "" && sender.type !== this.view.type;
    const address = opensType ? here({ type: sender.type, filter: "", order: "", search: "", columns: "", group: "", sum: "" }) : "";
    changed([h("strong", {}, "Import"), outcome], sender.request, address);
  }
}
