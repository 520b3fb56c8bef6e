// Formats times in the browser's time zone, with a 24-hour clock and ISO dates.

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

/** @param {number | string} time */
export const dateTime = (time) => `${date(time)} ${clock(time)}`;
