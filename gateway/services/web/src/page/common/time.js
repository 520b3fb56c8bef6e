// Formats times in the browser's time zone, with a 24-hour clock and, where they fit, ISO dates.

/** @param {number} part */
const two = (part) => String(part).padStart(2, "0");

/** @param {number | string} time Milliseconds since 1970, or RFC 3339. */
export function clock(time) {
  const at = new Date(time);
  return [at.getHours(), at.getMinutes(), at.getSeconds()].map(two).join(":");
}

/** @param {number | string} time */
export function date(time) {
  const at = new Date(time);
  return [at.getFullYear(), at.getMonth() + 1, at.getDate()].map(two).join("-");
}

const MONTHS = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
/** Below this age, a day and a month cannot be taken for those of another year. */
const RECENT_MS = 300 * 86_400_000;

/**
 * For a narrow column: `14:05:09` today, `3 Jan 14:05:09` on another day, and `2025-01-03` long ago.
 * @param {number} time
 */
export function shortDateTime(time) {
  const now = Date.now();
  if (date(time) === date(now)) return clock(time);
  if (now - time > RECENT_MS) return date(time);
  const at = new Date(time);
  return `${at.getDate()} ${MONTHS[at.getMonth()]} ${clock(time)}`;
}

/** @param {number | string} time */
export const dateTime = (time) => `${date(time)} ${clock(time)}`;

/** Within so many days, a weekday says which day is meant. */
const WEEKDAY_MS_MAX = 6 * 86_400_000;

/**
 * A coming time: `today at 17:30`, `on Monday at 08:50`, or `on Monday 2027-01-11 at 08:50`.
 * @param {number} time
 */
export function dayAndTime(time) {
  const now = Date.now();
  const timeOfDay = clock(time).replace(/:00$/, "");
  if (date(time) === date(now)) return `today at ${timeOfDay}`;
  const weekday = new Date(time).toLocaleDateString("en", { weekday: "long" });
  const day = time - now < WEEKDAY_MS_MAX ? weekday : `${weekday} ${date(time)}`;
  return `on ${day} at ${timeOfDay}`;
}
