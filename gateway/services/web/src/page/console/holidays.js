// Shows the venue's holidays. `forms/holidays.js` edits them.

import { createTable } from "../common/table.js";
import { h } from "../shared.js";
import { compareNames } from "./widgets.js";

/** Empty if the text is not a date. @param {string} date Such as `2026-12-25`. */
export function weekdayOf(date) {
  const midnight = new Date(`${date}T00:00Z`);
  // `Date` takes 30 February for a day in March.
  if (midnight.toJSON()?.slice(0, 10) !== date) return "";
  return midnight.toLocaleDateString("en", { weekday: "long", timeZone: "UTC" });
}

/** @param {string} date */
export const holidayText = (date) => [date, weekdayOf(date)].filter(Boolean).join(" · ");

/** @param {string[]} holidays */
export function holidayTable(holidays) {
  const table = createTable("Holidays", [
    { title: "Date", cell: (/** @type {string} */ date) => date },
    { title: "Day", cell: weekdayOf },
  ]);
  table.show(holidays.toSorted(compareNames), holidays.length ? "" : "None");
  return h("div", { class: "bounded" }, table.element);
}
