// Converts between the instants of the API and the days and times of the user's zone, as input elements hold them.

const two = (/** @type {number} */ n) => String(n).padStart(2, "0");

/**
 * Reports whether a value is a time with an offset. Only such a value may be shown in another zone; 2027-03-01 is not one.
 * @param {unknown} value
 */
export const isInstant = (value) =>
  typeof value === "string" && /^\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:\d\d)$/i.test(value) && !Number.isNaN(Date.parse(value));

/** Returns the name of the user's zone, such as Europe/Berlin. */
export const zoneName = () => new Intl.DateTimeFormat().resolvedOptions().timeZone;

/**
 * Returns the offset of the user's zone at an instant, such as GMT+5:30.
 * @param {string | number} time
 */
export function offsetAt(time) {
  const east = -Math.round(new Date(time).getTimezoneOffset());
  if (east === 0) return "UTC";
  const minutes = Math.abs(east) % 60;
  return `GMT${east > 0 ? "+" : "-"}${Math.floor(Math.abs(east) / 60)}${minutes ? ":" + two(minutes) : ""}`;
}

/**
 * Returns an instant as the value of a datetime-local input, such as 2027-03-01T14:30:00; empty if it is not an instant.
 * @param {string | number} time
 */
export function localTime(time) {
  if (typeof time === "string" && !isInstant(time)) return "";
  const t = new Date(time);
  const date = `${String(t.getFullYear()).padStart(4, "0")}-${two(t.getMonth() + 1)}-${two(t.getDate())}`;
  return `${date}T${two(t.getHours())}:${two(t.getMinutes())}:${two(t.getSeconds())}`;
}

/**
 * Returns the day of an instant as the value of a date input. A plain date stays as it is.
 * @param {string | number} time
 */
export const localDay = (time) => (/^\d{4}-\d\d-\d\d$/.test(String(time)) ? String(time) : localTime(time).split("T")[0]);

/** The last second that RFC 3339 can express. */
const lastSecond = Date.parse("9999-12-31T23:59:59Z");

/** @param {number} time in milliseconds */
const wholeSeconds = (time) => new Date(Math.min(time, lastSecond)).toISOString().slice(0, 19);

/**
 * Returns the instant that the value of a datetime-local input stands for. It throws if the clocks skip that time.
 * @param {string} local
 * @param {string} [shown] the instant that the input was filled with. It is returned if the input still shows it, which keeps
 * its fraction of a second, and its place in an hour that occurs twice
 */
export function instantOf(local, shown = "") {
  const text = local.slice(0, 19).padEnd(19, ":00");
  if (localTime(shown) === text) return shown;
  const time = new Date(text).getTime();
  if (localTime(time) !== text) throw new Error(`${text.slice(0, 16).replace("T", " ")} does not exist in ${zoneName()}; choose another time`);
  return wholeSeconds(time) + "Z";
}

/**
 * Returns the first instant of a day.
 * @param {string} day
 */
export const startOfDay = (day) => wholeSeconds(new Date(`${day}T00:00:00`).getTime()) + "Z";

/**
 * Returns the last instant of a day, which may have 23 or 25 hours.
 * @param {string} day
 */
export function endOfDay(day) {
  const next = new Date(`${day}T12:00:00`);
  next.setHours(24);
  return wholeSeconds(next.getTime() - 1000) + ".999999Z";
}
