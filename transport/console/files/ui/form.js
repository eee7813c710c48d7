// Fields, forms and the filters of lists.
import { isAbort, Problem } from "../api.js";
import { param, update } from "../url.js";
import { fill, h } from "./dom.js";
import { duration, sentence } from "./text.js";
import { saving } from "./unsaved.js";
import { endOfDay, localDay, startOfDay } from "./zone.js";

/**
 * @param {string} label
 * @param {Child} control
 */
export const field = (label, control) => h("label", { class: "field" }, h("span", {}, label), control);

/**
 * @param {string} label
 * @param {string} name
 * @param {import("./dom.js").Attributes} [attributes]
 */
export const textField = (label, name, attributes = {}) => field(label, h("input", { name, required: true, spellcheck: "false", ...attributes }));

/**
 * Returns the message for a failed submission.
 * @param {unknown} error
 */
export function messageOf(error) {
  if (!(error instanceof Problem)) return sentence(error instanceof Error ? error.message : String(error));
  const { attempts_left: left, errors = [] } = error.document;
  const details = errors.map((e) => e.detail).filter((detail) => !error.message.includes(detail));
  return sentence([error.message, ...details].join(": ")) + (left ? ` Attempts left: ${left}.` : "") +
    (error.retryAfter ? ` Try again in ${duration(error.retryAfter)}.` : "");
}

/**
 * Returns a form that is submitted once at a time. It keeps its input after an error, which it shows above its button.
 * @param {Child} fields
 * @param {string} action the label of the button
 * @param {(values: Record<string, string>) => unknown} submit
 * @param {string} [style] the class of the button
 */
export function form(fields, action, submit, style = "primary") {
  const message = h("p", { class: "message", role: "alert" });
  const submitter = h("button", { class: style }, action);
  /** @param {SubmitEvent} event */
  const onsubmit = async (event) => {
    event.preventDefault();
    if (submitter.ariaDisabled) return;
    submitter.ariaDisabled = "true";
    fill(message);
    try {
      await saving(element, () => submit(/** @type {Record<string, string>} */ (Object.fromEntries(new FormData(element)))));
    } catch (error) {
      if (!isAbort(error)) fill(message, messageOf(error));
    }
    submitter.ariaDisabled = null;
  };
  /** @type {HTMLFormElement} */
  const element = h("form", { class: "form", method: "post", onsubmit }, fields, message, submitter);
  return element;
}

/**
 * @param {Record<string, string>} options labels by value
 * @param {string} selected
 * @param {(value: string) => void} change
 * @param {import("./dom.js").Attributes} [attributes]
 */
export const select = (options, selected, change, attributes = {}) =>
  h("select", { onchange: (event) => change(event.target.value), ...attributes },
    Object.entries({ ...options, [selected]: options[selected] ?? selected }).map(([value, label]) => h("option", { value, selected: value === selected }, label)));

/** The controls above a list. Each one is a parameter of the URL. */
export class Filters {
  /** @type {Set<string>} */
  #names = new Set();

  /** @param {() => unknown} apply is called after each change */
  constructor(apply) {
    this.apply = apply;
  }

  /** Whether a filter is set. */
  get any() {
    return [...this.#names].some(param);
  }

  /**
   * Returns a function that sets a filter.
   * @param {string} name
   */
  setter(name) {
    this.#names.add(name);
    return (/** @type {string} */ value) => {
      if (value === param(name)) return;
      update({ [name]: value });
      this.apply();
    };
  }

  /**
   * @param {string} label
   * @param {string} name
   * @param {string} placeholder
   */
  text(label, name, placeholder) {
    const set = this.setter(name);
    let timer = 0;
    /** @type {HTMLInputElement} */
    const input = h("input", { type: "search", value: param(name), placeholder, spellcheck: "false", autocomplete: "off", oninput: () => {
      clearTimeout(timer);
      timer = setTimeout(() => input.isConnected && set(input.value.trim()), 200);
    } });
    return field(label, input);
  }

  /**
   * @param {string} label
   * @param {string} name
   * @param {Record<string, string>} options
   */
  choice(label, name, options) {
    return field(label, select(options, param(name), this.setter(name)));
  }

  /**
   * Returns a field for a day in the user's zone. The parameter is its first or last instant.
   * @param {string} label
   * @param {string} name
   * @param {"start" | "end"} edge
   */
  day(label, name, edge) {
    const set = this.setter(name);
    const instant = edge === "start" ? startOfDay : endOfDay;
    return field(label, dayInput(param(name), (day) => set(day && instant(day))));
  }
}

/**
 * @param {string} time
 * @param {(day: string) => void} change is not called for the years that appear while one is typed
 */
export const dayInput = (time, change) =>
  h("input", { type: "date", min: "1970-01-01", max: "9999-12-31", value: localDay(time),
    onchange: (event) => event.target.validity.valid && change(event.target.value) });

/** @param {...Child} controls */
export const filterBar = (...controls) => h("div", { class: "filters", role: "search" }, controls);
