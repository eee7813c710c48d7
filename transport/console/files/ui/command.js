// The generated form of an operation.
import { call, describe, isAbort, Problem, randomID, send } from "../api.js";
import { permitted } from "../available.js";
import { defaultsOf, isTooNew, switchesOf } from "../defaults.js";
import { load, resultOf } from "../openapi.js";
import { me } from "../session.js";
import { allSteps, Interrupted } from "../steps.js";
import { traitsOf } from "../traits.js";
import { difference } from "./difference.js";
import { fill, h, note } from "./dom.js";
import { field, messageOf, select } from "./form.js";
import { control, labelOf, mistakesOf, nameOfID } from "./inputs.js";
import { commandLine, line } from "./requests.js";
import { count, sentence } from "./text.js";
import { forgetChanges } from "./unsaved.js";

/**
 * What a screen adds to a form.
 * @typedef {object} Preset
 * @property {Input} [fixed] members without a control
 * @property {Input} [values] the first values of controls
 * @property {string} [newer] members of values that need a recent feature level, the newest first and separated by spaces; each refusal resets one
 * @property {string} [shown] optional members that are not folded, separated by spaces
 * @property {Record<string, string>} [labels]
 * @property {Record<string, (field: import("../openapi.js").Field, signal: AbortSignal) => Control>} [controls] replace the generated ones
 * @property {string} [action] the label of the button
 * @property {string} [org]
 * @property {Record<string, string>} [headers] for the command, and for the query that reads its record
 * @property {string} [name] the name of the target
 * @property {boolean} [creates] the command must not replace a record
 * @property {boolean} [harmless] a final command needs no typed confirmation
 * @property {(input: Input, current: Row, outdated: boolean) => [string, Input]} [rewrite] returns the call that is sent instead
 */

/** @typedef {Map<Control, import("./inputs.js").Mistake[]>} Problems */

/** @typedef {{result: any, request: string, line: string}} Outcome request is the ID in its audit entries */

export class CommandForm {
  /** @type {Row | undefined} The record as it was read. */
  #current;
  /** @type {Row | undefined} The record after a conflict. */
  #newer;
  /** @type {WeakMap<Row, Record<string, string>>} The headers that make a command depend on a record as it was read. */
  #preconditions = new WeakMap();
  #readFor = "";
  /** The timer that ends with a pause in the typing. */
  #typing = 0;
  /** The request that was sent last, and the keys that its repetitions keep. */
  #attempt = { text: "", key: "", request: "" };
  #message = h("p", { class: "message", role: "alert" });
  #line = h("div", { class: "requests" });
  #conflict = h("aside", { class: "conflict", "aria-label": "Newer data", hidden: true });
  #overwrite = h("input", { type: "checkbox" });
  #question = h("label");
  /** @type {string[]} The texts that confirm a final command. */
  #answers = [];

  /**
   * @param {Operation} o
   * @param {Preset} preset
   * @param {AbortSignal} signal
   * @param {(outcome: Outcome) => unknown} done
   */
  constructor(o, preset, signal, done) {
    this.o = o;
    this.preset = preset;
    this.signal = signal;
    const { fixed = {}, org = "", shown = traitsOf(o.name).shown ?? "" } = preset;
    const { confines, wholeCluster } = traitsOf(o.name);
    this.defaults = defaultsOf(o.name);
    /** @type {Input} */
    const values = { ...this.defaults, ...(confines && org.startsWith("org_") && { org_id: org }), ...preset.values };
    this.reads = !preset.creates && !!o.reader && permitted(o.reader);
    this.controls = o.fields.filter((f) => !(f.name in fixed) && !(f.name === "version" && (this.reads || preset.creates && o.versioned)))
      .map((f) => preset.controls?.[f.name]?.(f, signal) ?? control(f, preset.labels?.[f.name] ?? labelOf(f, o.noun), signal));
    for (const c of this.controls) c.write(values[c.field.name]);
    this.target = o.fields.find((f) => f.inPath) ?? o.fields.find((f) => f.required && f.schema["x-prefixes"]);
    const orgs = Object.fromEntries(me.tenants.filter((t) => t.accepted !== false).map((t) => [t.id, t.name]));
    const choosesOrg = o.inOrg && !confines && !wholeCluster && (org || me.tenants.length > 0) && !o.prefixes.length &&
      (org === "none" || !o.fields.some((f) => f.name === "org_id"));
    this.org = select({ "": "Default", none: "Personal", ...orgs }, choosesOrg ? org : "", () => {});
    const [replaces, showsOrg] = [o.method === "PUT" && /^(set|configure|require)/.test(o.verb.replace("admin_", "")) && !preset.creates, !!this.org.value || traitsOf(o.name).showsOrg];

    const isMain = (/** @type {Control} */ { field: f }) => f.required || values[f.name] !== undefined || shown.split(" ").includes(f.name) || (replaces && f.schema.writeOnly);
    const [required, optional] = [this.controls.filter(isMain).sort((a, b) => Number(b.field.required) - Number(a.field.required)), this.controls.filter((c) => !isMain(c))];
    const orgField = choosesOrg && field("Organization", this.org);
    const folded = [...optional.map((c) => c.element), !showsOrg && orgField].filter(Boolean);
    this.confirmation = control({ name: "confirmation", schema: { type: "string" }, description: "", required: true }, "", signal);
    this.#question.htmlFor = this.confirmation.input.id;
    this.confirmation.element.firstChild?.replaceWith(this.#question);
    this.submitter = h("button", { class: "primary" }, preset.action ?? "Run");
    const refresh = () => {
      this.#showLine();
      clearTimeout(this.#typing);
      this.#typing = setTimeout(() => this.#adapt(), 300);
    };
    this.element = h("form", { class: "form generated", novalidate: true, method: "post", oninput: refresh, onchange: () => this.#follow(), onsubmit: (event) => this.#submit(event, done) },
      h("div", { class: "form" }, this.#message, required.map((c) => c.element), showsOrg && orgField,
        replaces && this.controls.some((c) => !c.field.required) && note("This replaces the current values. Fields that you leave empty are reset, also secret ones."),
        folded.length > 0 && h("details", { open: required.every((c) => c.field.inPath) && o.method === "PATCH" }, h("summary", {}, `More options (${folded.length})`), h("div", { class: "form" }, folded)),
        o.final && h("div", { class: "final" }, h("p", {}, h("strong", {}, "This has no Undo. "), sentence(o.final)), !preset.harmless && this.confirmation.element),
        h("div", { class: "row submit" }, this.submitter, h("span", { class: "note waiting" })), this.#line),
      this.#conflict);
    this.loaded = this.#follow();
  }

  /**
   * Returns the input, and the problems of the controls that are invalid.
   * @returns {{input: Input, problems: Problems}}
   */
  #read() {
    const [input, problems] = [{ ...this.defaults, ...this.preset.fixed }, new Map()];
    for (const c of this.controls) {
      try {
        const typed = c.read();
        const [value, changed] = [typed === undefined ? this.defaults[c.field.name] : typed, c.text() !== c.initial];
        if (value === undefined && c.field.required) throw new Error("is required");
        const isKept = traitsOf(this.o.name).keptLists?.split(" ").includes(c.field.name);
        if (changed && isKept) input[c.field.name] = value ?? (c.field.schema.items ? [] : {});
        else if (this.o.method !== "PATCH" || !this.#current || c.field.required) input[c.field.name] = value;
        else if (changed) input[c.field.name] = c.change(value, this.#current[c.field.name]);
      } catch (error) {
        problems.set(c, mistakesOf(error));
      }
    }
    return { input, problems };
  }

  /** @param {string} [requestID] */
  #options(requestID) {
    const record = this.#newer ?? this.#current ?? this.preset.values ?? {};
    const { version, inherited } = record;
    const unchanged = typeof version === "number" && !inherited &&
      { "If-Match": `"v${version}"`, ...this.#preconditions.get(record) };
    const ifMatch = this.o.versioned && (this.preset.creates ? { "If-None-Match": "*" } : unchanged);
    const headers = { ...this.o.headers, ...this.preset.headers, ...ifMatch, ...(requestID && { "X-Request-Id": requestID }) };
    return { layout: this.o.layout, org: this.org.value, signal: this.signal, headers };
  }

  /** @param {Input} input @returns {[string, Input]} */
  #callFor(input) {
    return this.preset.rewrite?.(input, this.#current ?? {}, !!this.#newer) ?? [this.o.name, input];
  }

  #showLine() {
    const missing = Object.fromEntries(this.o.path.map((name) => [name, name.toUpperCase()]));
    const input = Object.fromEntries(Object.entries(this.#read().input).filter(([, value]) => value !== undefined));
    let [name, members] = [this.o.name, input];
    try {
      [name, members] = this.#callFor(input);
    } catch { /* a submission shows the reason */ }
    const text = commandLine(name, describe(name, { ...missing, ...members }, this.#options()), this.o.layout);
    fill(this.#line, line("command", text));
    return text;
  }

  /** Reads the record and the name of the target, if the target or the organization has changed. */
  async #follow() {
    const { o, signal, target, preset } = this;
    const { input } = this.#read();
    const [id, key] = [String(input[target?.name ?? ""] ?? ""), JSON.stringify([this.org.value, input[target?.name ?? ""], o.path.map((name) => input[name])])];
    this.#showLine();
    if (key === this.#readFor) return this.#adapt();
    this.#readFor = key;
    this.#ask(id, preset.name);
    try {
      const [name, record] = await Promise.all([o.final && id && !preset.name && nameOfID(id, target?.schema["x-prefixes"] ?? [], signal), this.#fetch(input)]);
      if (key !== this.#readFor) return;
      if (name) this.#ask(id, name);
      [this.#current, this.#newer, this.#conflict.hidden] = [record, undefined, true];
      this.#prefill(record);
    } catch (error) {
      if (!isAbort(error)) fill(this.#message, messageOf(error));
    }
    return this.#adapt();
  }

  /** Updates the controls that depend on other members. */
  async #adapt() {
    const dependent = this.controls.filter((c) => c.follow);
    if (dependent.length === 0) return;
    const { input } = this.#read();
    try {
      await Promise.all(dependent.map((c) => c.follow?.(input, this.org.value, this.#current)));
      this.#showLine();
    } catch (error) {
      if (!isAbort(error)) fill(this.#message, messageOf(error));
    }
  }

  /**
   * Returns the record that the command changes; undefined if it does not exist, or if its key is invalid.
   * @param {Input} input
   * @returns {Promise<Row | undefined>}
   */
  async #fetch(input) {
    const { reader, path } = this.o;
    if (!this.reads || path.some((name) => input[name] === undefined)) return undefined;
    const members = Object.fromEntries((await load(reader)).path.map((name, i) => [name, input[path[i]]]));
    /** @type {Record<string, string>} */
    const precondition = {};
    const received = (/** @type {Headers} */ headers) => {
      const [tag, incarnation] = [headers.get("ETag")?.match(/v\d+-view[a-z]+/), headers.get("Weir-Incarnation")];
      if (tag) precondition["If-Match"] = `"${tag[0]}"`;
      if (incarnation) precondition["Weir-Incarnation"] = incarnation;
    };
    const options = { signal: this.signal, org: this.org.value, headers: this.preset.headers, received };
    const record = await call(reader, members, options)
      .catch((error) => ([400, 404, 422].includes(error.status) ? undefined : Promise.reject(error)));
    if (record) this.#preconditions.set(record, precondition);
    return record;
  }

  /**
   * Writes the members of a record into the controls that the user has not changed.
   * @param {Row} result
   */
  #prefill(result = {}) {
    const record = traitsOf(this.o.reader).asInput?.(result) ?? result;
    for (const c of this.controls) {
      const { name, inPath, schema } = c.field;
      if (inPath || schema.writeOnly || /^(reason|email)$/.test(name) || c.text() !== c.initial) continue;
      c.write(record[name]);
      c.initial = c.text();
    }
    this.#showLine();
  }

  /**
   * @param {string} id
   * @param {string} [name]
   */
  #ask(id, name) {
    const digits = /_[0-9a-f]{32}$/.test(id) ? id.slice(-6) : id || this.o.verb.replaceAll("_", " ");
    this.#answers = [digits, id, name ?? ""].filter(Boolean).map((text) => text.trim().toLowerCase());
    fill(this.#question, "To confirm, type ", name && name !== digits && [h("strong", {}, h("bdi", {}, name)), " or "], h("strong", {}, digits));
  }

  /**
   * Shows problems at their controls, and reports whether there are any.
   * @param {Problems} problems
   */
  #mark(problems) {
    const all = [...this.controls, this.confirmation];
    for (const c of all) c.fail(problems.get(c) ?? []);
    for (const c of problems.keys()) c.element.closest("details")?.setAttribute("open", "");
    all.find((c) => problems.has(c))?.input.focus();
    return problems.size > 0;
  }

  /**
   * @param {SubmitEvent} event
   * @param {(outcome: Outcome) => unknown} done
   */
  async #submit(event, done) {
    event.preventDefault();
    if (this.submitter.ariaDisabled) return;
    this.submitter.ariaDisabled = "true";
    fill(this.#message);
    try {
      const outcome = await this.#send();
      if (outcome) {
        forgetChanges(this.element);
        await done(outcome);
      }
    } catch (error) {
      const reason = error instanceof Interrupted ? error.reason : error;
      if (!isAbort(reason)) await this.#fail(reason);
      if (error instanceof Interrupted) this.#message.append(` ${count(error.completed, "step")} had been completed. Submit the form again to continue.`);
    }
    this.submitter.ariaDisabled = null;
  }

  /** @returns {Promise<Outcome | undefined>} */
  async #send() {
    const { o, preset } = this;
    const { input, problems } = this.#read();
    if (o.final && !preset.harmless && !input.dry_run && !this.#answers.includes(this.confirmation.text().trim().toLowerCase())) {
      problems.set(this.confirmation, [{ detail: "type one of the texts in bold" }]);
    }
    if (this.#mark(problems)) return undefined;
    if (this.#newer && !this.#overwrite.checked) throw new Error("compare your input with the newer data, and confirm it there");
    if (this.#current && o.method === "PATCH" && this.controls.every((c) => c.field.inPath || c.text() === c.initial)) throw new Error("nothing was changed");
    const [name, members] = this.#callFor(input);
    const [{ layout }, text] = [await load(name), this.#showLine()];
    const attempt = JSON.stringify([text, members, input.file instanceof File && input.file.lastModified]);
    if (attempt !== this.#attempt.text) this.#attempt = { text: attempt, key: randomID(), request: randomID() };
    const { key, request } = this.#attempt;
    const result = await this.#call(name, members, { ...this.#options(request), layout, idempotencyKey: o.kind === "c" ? key : "" });
    this.#attempt.text = "";
    return { result, request, line: text };
  }

  /**
   * Sends a call as the command line does: with all its steps, and again without a switch that the cluster is too old for.
   * @param {string} name
   * @param {Input} members
   * @param {import("../api.js").Options} options
   * @returns {Promise<any>}
   */
  async #call(name, members, options) {
    const key = options.idempotencyKey;
    /** @type {Parameters<typeof allSteps>[0]} */
    const step = (more, n) => send(name, { ...members, ...more }, { ...options, idempotencyKey: key && n > 0 ? `${key}-${n}` : key }, resultOf);
    try {
      return await (this.o.fields.some((f) => f.name === "cursor") ? allSteps(step) : step({}, 0));
    } catch (error) {
      const tooNew = switchesOf(name).find((member) => members[member] !== undefined && isTooNew(error, member));
      if (!tooNew || this.#newerControl()) throw error;
      return this.#call(name, { ...members, [tooNew]: undefined }, { ...options, idempotencyKey: key && `${key}-${tooNew}` });
    }
  }

  /** Returns the first control of Preset.newer that has a value, which is then the likelier cause of a refusal. */
  #newerControl() {
    const names = this.preset.newer ? this.preset.newer.split(" ") : [];
    return names.map((name) => this.controls.find((c) => c.field.name === name && c.text() !== "")).find(Boolean);
  }

  /** @param {unknown} error */
  async #fail(error) {
    const { document: { errors = [], code } } = error instanceof Problem ? error : new Problem(0, {});
    if (error instanceof Problem && error.status < 500) this.#attempt.text = ""; // nothing was applied, and the key would replay the refusal
    /** @type {Problems} */
    const problems = new Map();
    const placed = errors.filter((e) => {
      const [, member = e.parameter, ...rest] = e.pointer?.split("/") ?? [];
      const c = this.controls.find(({ field: { name } }) => name === member || (e.header && this.o.layout.headers[name] === e.header));
      const names = rest.map((token) => token.replaceAll("~1", "/").replaceAll("~0", "~"));
      return c && problems.set(c, [...(problems.get(c) ?? []), { names, detail: e.detail }]);
    });
    if (!this.#mark(problems) || placed.length < errors.length) {
      fill(this.#message, messageOf(error));
      this.#message.scrollIntoView({ block: "nearest" });
    }
    const unsupported = code === "feature-level" && this.#newerControl();
    if (unsupported) {
      unsupported.write(undefined);
      fill(this.#message, `The cluster's feature level has no ${unsupported.field.name} yet, so that field was reset. Submit the form again.`);
      this.#showLine();
    }
    if (code === "version-conflict" && this.preset.creates) fill(this.#message, "This name is in use. Choose another one, or open the record to change it.");
    const newer = code === "version-conflict" && this.#current && (await this.#fetch(this.#read().input).catch(() => undefined)); // the message stays
    if (!newer) return;
    const part = (/** @type {Row} */ record = {}) => Object.fromEntries(this.controls.map((c) => [c.field.name, record[c.field.name]]));
    [this.#newer, this.#overwrite.checked, this.#conflict.hidden] = [newer, false, false];
    fill(this.#message, "The record was changed after you opened this form. Nothing was saved.");
    fill(this.#conflict, h("h2", {}, "Changed meanwhile"), difference(part(this.#current), part(newer), ["You read", `Version ${newer.version}`]),
      h("label", { class: "check" }, this.#overwrite, `Apply my changes to version ${newer.version}`));
    this.#prefill(newer);
  }
}
