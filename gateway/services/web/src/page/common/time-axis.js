// Chooses the round times that a chart labels.

import { clock, date } from "./time.js";

const [SECOND, MINUTE, HOUR, DAY] = [1000, 60_000, 3_600_000, 86_400_000];
const STEPS = [
  ...[1, 2, 5, 10, 15, 30].map((count) => count * SECOND),
  ...[1, 2, 5, 10, 15, 30].map((count) => count * MINUTE),
  ...[1, 2, 4, 6, 12].map((count) => count * HOUR),
  ...[1, 2, 7, 14, 28, 91, 182, 364].map((count) => count * DAY),
];

/** @param {number} time */
const local = (time) => time - new Date(time).getTimezoneOffset() * MINUTE;

/**
 * Returns a function that labels a candle if a round time lies between its start and the previous one.
 * @param {number} intervalMs
 * @param {number} distanceMs The least time between two labels.
 * @returns {(start: number) => string | undefined}
 */
export function timeLabels(intervalMs, distanceMs) {
  const step = STEPS.find((one) => one >= Math.max(distanceMs, intervalMs)) ?? distanceMs;
  return (start) => {
    /** @param {number} length */
    const begins = (length) => Math.floor(local(start) / length) !== Math.floor(local(start - intervalMs) / length);
    if (!begins(step)) return undefined;
    if (step > 14 * DAY) return date(start);
    if (begins(DAY)) return new Date(start).toLocaleDateString("en", { month: "short", day: "numeric" });
    return step < MINUTE ? clock(start) : clock(start).slice(0, 5);
  };
}
