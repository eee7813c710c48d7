// The data of an object in a generated form: an input for each field, or all of them as JSON.
import { call, isObject, Problem } from "../api.js";
import { fill, h } from "../ui/dom.js";
import { describeMistake, mistakesOf } from "../ui/inputs.js";
import { viewSwitch } from "../ui/switch.js";
import { sentence } from "../ui/text.js";
import { declareChanges } from "../ui/unsaved.js";
import { contractsOf, fieldsFrom, joinedOrg } from "./fields.js";
import { membersWidget } from "./members.js";
import { jsonWidget } from "./widgets.js";

/** Data with more fields begins as JSON. */
const maxFields = 200;

/** The number of objects that show the fields of a type without a contract. */
const maxSamples = 20;

/**
 * Returns the data of some objects of a type; none if the caller cannot list them.
 * @param {string} type
 * @param {import("../api.js").Options} options
 */
async function samplesOf(type, options) {
  try {
    const page = await call("object.list", { type, order: "-created_at", limit: maxSamples }, options); // one page: any samples will do
    return page.items.filter((o) => !o.redacted).map((o) => o.data);
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    return [];
  }
}

let controls = 0;

/** @implements {Control} */
export class DataControl {
  initial = "";
  /** @type {Row[]} */
  #contracts = [];
  /** @type {unknown[]} */
  #samples = [];
  /** @type {string[]} */
  #hidden = [];
  /** @type {import("../api.js").Options} */
  #options = {};
  /** The type and the organization whose fields were requested last, and that request. */
  #loading = { key: "", done: Promise.resolve() };
  /** The text of the data before the user's changes. */
  #unchanged = "";
  /** @type {"Fields" | "JSON"} */
  #mode = "JSON";
  #hasChosenMode = false;
  #widget = jsonWidget(undefined);
  #id = `data-${++controls}`;
  #body = h("div", { class: "field" });
  #message = h("p", { id: `${this.#id}-error`, class: "message" });
  #switch = viewSwitch("Form of the data", ["Fields", "JSON"], (mode) => this.#choose(mode));

  /**
   * @param {import("../openapi.js").Field} field
   * @param {AbortSignal} signal
   */
  constructor(field, signal) {
    this.field = field;
    this.signal = signal;
    this.element = h("div", { class: "field data", "data-member": field.name },
      h("div", { class: "row" }, h("label", { for: this.#id }, "Data"), this.#switch.element), this.#body, this.#message);
    declareChanges(this.element, () => this.text() !== this.#unchanged);
  }

  get input() {
    const invalid = this.#body.querySelector("[aria-invalid=true]");
    const input = invalid?.matches("[role=group]") ? invalid.querySelector("input, select, textarea, button") : invalid;
    return /** @type {HTMLElement} */ (input ?? this.#body.querySelector("input, select, textarea, button"));
  }

  /** @returns {Row} */
  read() {
    const data = this.#widget.text() === "" ? {} : this.#widget.read();
    if (!isObject(data)) throw new Error("must be a JSON object, in { }");
    return data;
  }

  text() {
    try {
      return JSON.stringify(this.read()).replace(/^\{\}$/, "");
    } catch {
      return "invalid: " + this.#widget.text();
    }
  }

  /** @param {unknown} value */
  write(value) {
    this.#show(isObject(value) ? value : {});
    this.#unchanged = this.text();
  }

  /** @param {unknown} value */
  change(value) {
    return value;
  }

  /** @param {import("../ui/inputs.js").Mistake[]} mistakes */
  fail(mistakes) {
    for (const message of this.element.querySelectorAll(".message")) fill(message);
    for (const input of this.element.querySelectorAll("[aria-invalid]")) input.removeAttribute("aria-invalid");
    for (const { names = [], detail } of mistakes) {
      if (names.length > 0 && this.#widget.fail?.(names, detail)) continue;
      this.#message.append(h("span", {}, sentence(describeMistake({ names, detail }))));
      this.#widget.input?.setAttribute("aria-invalid", "true");
    }
  }

  /**
   * Loads the fields of the record's type, or of the type that the form names.
   * @param {Input} input
   * @param {string} org
   * @param {Row} [record]
   */
  follow(input, org, record) {
    const type = String(record?.type ?? input.type ?? "");
    const owner = record ? record.org_id ?? "none" : String(input.org_id ?? org);
    const key = JSON.stringify([type, owner]);
    const environment = String(record?.environment_id ?? input.environment_id ?? "");
    this.#options = { org: joinedOrg(owner), headers: environment ? { "Weir-Environment": environment } : {} }; // a branch has further targets
    this.#hidden = record?.redacted ?? [];
    if (key !== this.#loading.key) this.#loading = { key, done: this.#load(key, type, owner, !record) };
    return this.#loading.done;
  }

  /**
   * @param {string} key
   * @param {string} type
   * @param {string} org
   * @param {boolean} isNew
   */
  async #load(key, type, org, isNew) {
    const contracts = await contractsOf(type, org, this.signal);
    const needsSamples = isNew && type !== "" && fieldsFrom(contracts, []).every((field) => field.references !== undefined);
    const samples = needsSamples ? await samplesOf(type, { ...this.#options, signal: this.signal }) : [];
    if (key !== this.#loading.key) return;
    const hasChanged = JSON.stringify([contracts, samples]) !== JSON.stringify([this.#contracts, this.#samples]);
    this.#contracts = contracts;
    this.#samples = samples;
    if (this.#body.contains(document.activeElement) || (isNew && !hasChanged)) return;
    if (this.text() === this.#unchanged) this.#restart(isNew);
    else if (!this.text().startsWith("invalid")) this.#show(this.read());
  }

  /**
   * Shows unchanged data in the form that suits its fields. A new object starts with the defaults of its contract.
   * @param {boolean} isNew
   */
  #restart(isNew) {
    const data = isNew ? {} : this.read();
    const fields = this.#fieldsOf(data);
    if (!this.#hasChosenMode) this.#mode = fields.length > maxFields || (isNew && fields.length === 0) ? "JSON" : "Fields";
    const defaults = fields.filter((field) => field.keywords.default !== undefined).map((field) => [field.name, field.keywords.default]);
    this.write(isNew ? Object.fromEntries(defaults) : data);
  }

  /** @param {Row} data */
  #fieldsOf(data) {
    return fieldsFrom(this.#contracts, [data, ...this.#samples]);
  }

  /** @param {Row} data */
  #show(data) {
    if (this.#mode === "Fields") {
      this.#widget = membersWidget(this.#fieldsOf(data), data, [], { signal: this.signal, options: () => this.#options, hidden: this.#hidden });
    } else {
      this.#widget = jsonWidget(Object.keys(data).length > 0 ? data : undefined);
      Object.assign(this.#widget.element, { id: this.#id, placeholder: '{"title": "Printer", "status": "open"}' });
      this.#widget.element.setAttribute("aria-describedby", this.#message.id);
    }
    fill(this.#body, this.#widget.element);
    this.#switch.select(this.#mode);
  }

  /**
   * Shows the input in another form. Invalid input stays, since the other form cannot hold it.
   * @param {"Fields" | "JSON"} mode
   */
  #choose(mode) {
    this.#hasChosenMode = true;
    if (mode === this.#mode) return;
    try {
      const data = this.read();
      this.#mode = mode;
      this.#show(data);
      this.fail([]);
    } catch (error) {
      this.fail(mistakesOf(error));
      this.input.focus();
    }
  }
}
