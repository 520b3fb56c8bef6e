// The venue-wide settings.

import { createTable } from "../../common/table.js";
import { query } from "../api.js";
import { editEntity } from "../forms/entity.js";
import { editSchedule } from "../forms/schedule.js";
import { scheduleTable } from "../schedule.js";
import { action, card, columns, fieldList, heading, textColumn } from "../widgets.js";

/**
 * @param {string} title
 * @param {Record<string, unknown>[]} rows
 */
function rowTable(title, rows) {
  const table = createTable(
    title,
    [...new Set(rows.flatMap(Object.keys))].map((name) => textColumn(name, name)),
  );
  table.show(rows, rows.length ? "" : "None");
  return table.element;
}

/** @param {string} kind */
async function settingsCard(kind) {
  const path = kind.toLowerCase();
  const entity = await query(path);
  const edit = () => editEntity({ kind, path, title: path, entity, fixed: ["comp_id", "partition"] });
  const content = entity.tiers ? rowTable(kind, entity.tiers) : fieldList(entity);
  return card(kind, content, action("Edit", "administrator", edit));
}

async function scheduleCard() {
  const { lines } = await query("schedule");
  return card("Schedule", scheduleTable(lines), action("Edit", "market-operations", editSchedule));
}

/** @type {import("../router.js").View} */
export async function settings() {
  const cards = [...["Venue", "Limits", "Fees"].map(settingsCard), scheduleCard()];
  const [venue, limits, fees, schedule] = await Promise.all(cards);
  return [heading("Settings", []), columns(venue, limits), fees, schedule];
}
