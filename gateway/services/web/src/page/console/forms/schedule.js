// The form of the schedule, with a row of `schedule-row.js` for each line. The venue validates the lines.

import { h } from "../../shared.js";
import { AdminError, query, request } from "../api.js";
import { review } from "./flow.js";
import { areEqual, checkUnchanged, openRowForm } from "./rows.js";
import { createRow, TIME_ZONES_ID, TITLES } from "./schedule-row.js";

/** @typedef {import("../schedule.js").Line} Line */
/** @typedef {import("./rows.js").Row<Line>} Row */

/** The engine's `SCHEDULE_LINES_MAX`. */
const LINES_MAX = 256;
const HINT =
  "A line without days or dates acts every day. A holiday postpones an opening, except on a date. " +
  "Write dates as 2026-11-27, 2026-12-24. Lines with the same time act in their order.";
const OVERWRITES = "The schedule has changed since you opened the form. Applying your lines undoes that change.";

/** From partition 1, which takes the command. @returns {Promise<Line[]>} */
const currentLines = async () => (await query("schedule", {}, 1)).lines;

/**
 * Shows an error in the row that it names, and throws any other.
 * @param {unknown} error
 * @param {Row[]} rows
 */
function showInRow(error, rows) {
  if (!(error instanceof AdminError) || error.problems.length !== 1) throw error;
  const { key, problem, fix } = error.problems[0];
  const [, index, name] = key.match(/^schedule\[(\d+)\]\.(\w+)$/) ?? [];
  const row = rows[Number(index)];
  if (!row) throw error;
  row.showProblem(name, `${problem}\nFix: ${fix}`);
}

/**
 * @param {Row[]} rows
 * @param {Line[]} loaded The lines with which the form opened.
 * @returns {Promise<import("./flow.js").Plan>}
 */
async function planOf(rows, loaded) {
  const lines = rows.map((row) => row.read());
  if (areEqual(lines, loaded)) throw new Error("Nothing has changed.");
  const current = await currentLines();
  const isStale = !areEqual(current, loaded);
  return {
    command: { method: "PATCH", path: "schedule", body: { lines } },
    summary: [isStale && h("p", { class: "notice warning" }, OVERWRITES)],
    label: "Apply changes",
    done: "Changes applied",
    check: () => checkUnchanged("lines", currentLines, current),
  };
}

export async function editSchedule() {
  const [lines, venue, api] = await Promise.all([currentLines(), query("venue", {}, 1), request("openapi.json")]);
  const { Phase, Weekday } = api.components.schemas;
  const choices = { phases: Phase.enum, weekdays: Weekday.enum };
  const dialog = openRowForm({
    title: "Edit schedule",
    style: "schedule",
    hint: HINT,
    noun: "line",
    titles: TITLES,
    entries: lines,
    blank: { time: "", time_zone: venue.time_zone, phase: "" },
    max: LINES_MAX,
    createRow: (line, actions) => createRow(line, choices, actions),
    submit: async (rows, close) => review(await planOf(rows, lines), close).catch((error) => showInRow(error, rows)),
  });
  const zones = Intl.supportedValuesOf("timeZone").map((value) => h("option", { value }));
  dialog.append(h("datalist", { id: TIME_ZONES_ID }, ...zones));
}
