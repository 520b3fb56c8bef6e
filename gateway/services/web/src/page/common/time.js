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
