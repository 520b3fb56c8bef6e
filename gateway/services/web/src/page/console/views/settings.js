// The venue-wide settings.

import { query } from "../api.js";
import { feeTable } from "../fees.js";
import { editEntity } from "../forms/entity.js";
import { editFees } from "../forms/fees.js";
import { editHolidays } from "../forms/holidays.js";
import { editSchedule } from "../forms/schedule.js";
import { holidayTable } from "../holidays.js";
import { scheduleTable } from "../schedule.js";
import { action, card, columns, fieldList, heading } from "../widgets.js";

/**
 * @param {string} kind
 * @param {Record<string, unknown>} entity
 */
function settingsCard(kind, entity) {
  const path = kind.toLowerCase();
  const edit = () => editEntity({ kind, path, title: path, entity, fixed: ["comp_id", "partition", "holidays"] });
  return card(kind, fieldList(entity), action("Edit", "administrator", edit));
}

/** @type {import("../router.js").View} */
export async function settings() {
  const paths = ["venue", "limits", "fees", "schedule"];
  const [{ holidays = [], ...venue }, limits, { tiers = [] }, { lines }] = await Promise.all(
    paths.map((path) => query(path)),
  );
  return [
    heading("Settings", []),
    columns(settingsCard("Venue", venue), settingsCard("Limits", limits)),
    columns(
      card("Fees", feeTable(tiers), action("Edit", "administrator", editFees)),
      card("Holidays", holidayTable(holidays), action("Edit", "market-operations", editHolidays)),
    ),
    card("Schedule", scheduleTable(lines), action("Edit", "market-operations", editSchedule)),
  ];
}
