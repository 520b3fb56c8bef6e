// Members, which the venue calls firms: the list, and one member with its accounts and sessions.

import { h } from "../../shared.js";
import { pathOf, query, stateRow } from "../api.js";
import { editEntity } from "../forms/entity.js";
import { massAction } from "../forms/market.js";
import { onboard, setLimits, setStatus } from "../forms/participants.js";
import { list } from "../list.js";
import { action, badge, gapNotices, heading, link, riskTiles, textColumn } from "../widgets.js";
import { accountColumns, LIMIT_COLUMNS, STATUS_COLUMN } from "./accounts.js";

/** @type {import("../router.js").View} */
export function members({ signal }) {
  const columns = [
    { title: "Member", cell: (/** @type {any} */ { number }) => link("members", number, `Member ${number}`) },
    textColumn("Name", "display_name"),
    STATUS_COLUMN,
    ...LIMIT_COLUMNS,
  ];
  return [
    heading("Members", [], action("Onboard a member", "administrator", onboard, "primary")),
    list({ title: "Members", path: "firms", columns, search: "Member number or name", signal }),
  ];
}

/** @type {import("../router.js").View} */
export async function member({ id, signal }) {
  const path = pathOf("firms", id);
  const [entity, state] = await Promise.all([query(path), stateRow("firms", id)]);
  const ofMember = {
    parameters: { search: `${id}/` },
    only: (/** @type {any} */ { firm }) => firm === entity.number,
    signal,
  };
  const sessionColumns = [
    { title: "Session", cell: (/** @type {any} */ { comp_id: compId }) => link("sessions", compId) },
    STATUS_COLUMN,
    { title: "Protocol", cell: (/** @type {any} */ { protocol }) => protocol.toUpperCase() },
    textColumn("Account", "account"),
  ];
  return [
    heading(
      `Member ${id}`,
      [entity.display_name, badge(entity.status), state.blocked && entity.status === "active" && badge("blocked")],
      action("Add an account", "administrator", () => onboard(id)),
      action("Limits", "market-operations", () => setLimits("firms", id, entity)),
      action("Edit", "administrator", () =>
        editEntity({ kind: "Firm", path, title: `member ${id}`, entity, fixed: ["number"] }),
      ),
      action("Status", "administrator", () => setStatus("firms", id, entity.status)),
      action("Cancel or block", "market-operations", () => massAction({ scope: "firm", target: id }), "caution"),
    ),
    ...gapNotices(state.gaps),
    h("div", { class: "tiles" }, ...riskTiles(state)),
    list({ title: "Accounts", path: "accounts", columns: accountColumns(new Map([[id, entity.status]])), ...ofMember }),
    list({ title: "Sessions", path: "sessions", columns: sessionColumns, ...ofMember }),
  ];
}
