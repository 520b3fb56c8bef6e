// Shows the lines of the schedule, and the difference between two schedules. `forms/schedule.js` edits them.

import { createTable } from "../common/table.js";
import { h } from "../shared.js";
import { inCard, sentence, textColumn } from "./widgets.js";

/**
 * @typedef {object} Line A `[[schedule]]` table of docs/configuration.md.
 * @property {string} time
 * @property {string} [time_zone]
 * @property {string[]} [days]
 * @property {string[]} [dates]
 * @property {string} phase
 * @property {string} [instrument]
 * @property {string} [group]
 */

/** `monday` becomes `Mon`. @param {string} day */
export const shortDay = (day) => sentence(day).slice(0, 3);

/** An empty list of days differs from an absent one, which means every day. @param {Line} line */
export const neverActs = ({ days, dates }) => days?.length === 0 && !dates?.length;

/** @param {Line} line */
function daysText(line) {
  if (neverActs(line)) return "Never";
  return [...(line.days ?? []).map(shortDay), ...(line.dates ?? [])].join(", ") || "Every day";
}

/** @param {Line} line */
const targetText = ({ instrument, group }) => instrument ?? (group ? `Group ${group}` : "All instruments");

/** @param {Line} line */
const lineText = (line) =>
  [`${line.time} ${line.time_zone ?? "UTC"}`, sentence(line.phase), targetText(line), daysText(line)].join(" · ");

/** @param {Line[]} lines */
export function scheduleTable(lines) {
  const table = createTable("Schedule", [
    inCard("title", textColumn("Time", "time")),
    { title: "Time zone", cell: (line) => line.time_zone ?? "UTC" },
    inCard("title", { title: "Phase", cell: (line) => sentence(line.phase) }),
    { title: "Applies to", cell: targetText },
    { title: "Days", style: "days", cell: daysText },
  ]);
  table.show(lines, lines.length ? "" : "None");
  return h("div", { class: "bounded" }, table.element);
}

/**
 * Element `[i][j]` is the length of the longest common subsequence of `before` from `i` and `after` from `j`.
 * @param {string[]} before
 * @param {string[]} after
 */
function commonLengths(before, after) {
  const lengths = Array.from({ length: before.length + 1 }, () => new Uint16Array(after.length + 1));
  for (let i = before.length - 1; i >= 0; i--) {
    for (let j = after.length - 1; j >= 0; j--) {
      lengths[i][j] =
        before[i] === after[j] ? lengths[i + 1][j + 1] + 1 : Math.max(lengths[i + 1][j], lengths[i][j + 1]);
    }
  }
  return lengths;
}

/**
 * The removed and the added lines, with their numbers. An edited or moved line is both.
 * @param {Line[]} linesBefore
 * @param {Line[]} linesAfter
 */
export function scheduleDifference(linesBefore, linesAfter) {
  const before = linesBefore.map((line) => JSON.stringify(line));
  const after = linesAfter.map((line) => JSON.stringify(line));
  const lengths = commonLengths(before, after);
  const items = [];
  let i = 0;
  let j = 0;
  while (i < before.length || j < after.length) {
    if (before[i] === after[j]) {
      i++;
      j++;
    } else if (j === after.length || (i < before.length && lengths[i + 1][j] >= lengths[i][j + 1])) {
      const removed = h("del", {}, lineText(linesBefore[i]));
      items.push(h("li", {}, h("span", { class: "down" }, `Old line ${i + 1}`), removed));
      i++;
    } else {
      const added = h("ins", {}, lineText(linesAfter[j]));
      items.push(h("li", {}, h("span", { class: "up" }, `New line ${j + 1}`), added));
      j++;
    }
  }
  return h(
    "div",
    {},
    h("ul", { class: "line-changes", "aria-label": "Changed lines" }, ...items),
    h("p", { class: "muted" }, `Unchanged lines: ${lengths[0][0]}`),
  );
}
