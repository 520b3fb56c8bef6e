// The form of the venue's holidays, with a row for each date. The venue validates the dates.

import { h, setText } from "../../shared.js";
import { AdminError, query } from "../api.js";
import { weekdayOf } from "../holidays.js";
import { compareNames } from "../widgets.js";
import { review } from "./flow.js";
import { createFrame, openRowForm, planEdits, VERBATIM } from "./rows.js";

/** @typedef {import("./rows.js").Row<string>} Row */

const TITLES = ["Date", "Day"];
const HINT = "On a holiday, the schedule's lines with days open nothing before its end. Write a date as 2026-12-25.";

/**
 * @param {string} date
 * @param {import("./rows.js").Actions} actions
 * @returns {Row}
 */
function createRow(date, { remove }) {
  const input = h("input", { ...VERBATIM, "aria-label": "Date", value: date, placeholder: "YYYY-MM-DD", required: true });
  const weekday = h("span", { class: "muted" }, weekdayOf(date));
  const read = () => input.value.trim();
  input.oninput = () => setText(weekday, weekdayOf(read()));
  const frame = createFrame({ noun: "holiday", titles: TITLES, contents: [input, weekday], inputs: { input } }, { remove });
  return { ...frame, read };
}

/**
 * Shows an error in the row whose date it quotes, and throws any other.
 * @param {unknown} error
 * @param {Row[]} rows
 */
function showInRow(error, rows) {
  if (!(error instanceof AdminError) || error.problems.length !== 1) throw error;
  const { key, problem, fix } = error.problems[0];
  const row = rows.find((one) => problem.includes(JSON.stringify(one.read())));
  if (!row) throw error;
  row.showProblem(key, `${problem}\nFix: ${fix}`);
}

/** @param {string[]} dates */
const arrange = (dates) => [...new Set(dates)].sort(compareNames);

export async function editHolidays() {
  /** @type {{holidays?: string[]}} */
  const venue = await query("venue", {}, 1);
  const holidays = arrange(venue.holidays ?? []);
  openRowForm({
    title: "Edit holidays",
    style: "holidays",
    hint: HINT,
    noun: "holiday",
    titles: TITLES,
    entries: holidays,
    blank: "",
    createRow,
    async submit(rows, close) {
      const edited = rows.map((row) => row.read());
      const list = { path: "venue", field: "holidays", loaded: holidays, edited, idOf: String, arrange };
      const { plan } = await planEdits(list);
      await review(plan, close).catch((error) => showInRow(error, rows));
    },
  });
}
