// The venue-wide settings.

import { createTable } from "../../common/table.js";
import { query } from "../api.js";
import { editEntity } from "../forms/entity.js";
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
  const rows = entity.tiers ?? entity.lines;
  const content = rows ? rowTable(kind, rows) : fieldList(entity);
  return card(kind, content, action("Edit", kind === "Schedule" ? "market-operations" : "administrator", edit));
}

/** @type {import("../router.js").View} */
export async function settings() {
  const [venue, limits, fees, schedule] = await Promise.all(["Venue", "Limits", "Fees", "Schedule"].map(settingsCard));
  return [heading("Settings", []), columns(venue, limits), columns(fees, schedule)];
}
