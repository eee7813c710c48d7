// The moment that screens show: a time, a revision, or now.
import { go, here, param } from "../url.js";
import { openDialog } from "./dialog.js";
import { button, h, note } from "./dom.js";
import { form, textField } from "./form.js";
import { exact, number, timeText } from "./text.js";
import { endOfDay, instantOf, isInstant, localDay, localTime, zoneName } from "./zone.js";

/**
 * Returns a moment in milliseconds; NaN for a revision or now.
 * @param {string} at
 */
export const timeOf = (at) => (isInstant(at) ? Date.parse(at) : NaN);

/** @param {string} at */
export function momentText(at) {
  if (/^\d+$/.test(at)) return `revision ${number(Number(at))}`;
  return Number.isNaN(timeOf(at)) ? at || "now" : exact(at);
}

/**
 * Returns momentText with UTC on hover.
 * @param {string} at
 */
export const momentView = (at) => (isInstant(at) ? timeText(at) : momentText(at));

/**
 * Returns the moment at a time of a day in the user's zone, by default its end. A moment in the future is now.
 * @param {string} day
 * @param {string} [time]
 */
export function momentOn(day, time = "") {
  if (!day) return "";
  const at = time ? instantOf(`${day}T${time}`, param("at")) : endOfDay(day);
  return Date.parse(at) < Date.now() ? at : "";
}

export function openMoment() {
  const at = param("at");
  const [day, time] = localTime(at).split("T");
  const show = (/** @type {string} */ moment) => {
    dialog.close();
    go(here({ at: moment }));
  };
  const dialog = openDialog("Show an earlier moment", form([
    h("div", { class: "row" },
      textField("Day", "day", { type: "date", required: false, value: day, max: localDay(Date.now()) }),
      textField("Time", "time", { type: "time", required: false, value: time, step: 1 })),
    note(`Your time zone is ${zoneName()}. Without a time, screens show the end of the day.`),
    textField("Or a revision", "revision", { type: "number", required: false, min: 1, value: /^\d+$/.test(at) && at }),
  ], "Show this moment", ({ day, time, revision }) => {
    if (!day && !revision) throw new Error("enter a day or a revision");
    show(revision && !(day && revision === at) ? revision : momentOn(day, time));
  }), at && button("Return to now", () => show("")));
}
