// Accounts: the list, and one account with its balances, positions, keys, orders and activity.

import { h } from "../../shared.js";
import { pathOf, query, queryPage, stateRow } from "../api.js";
import { percent } from "../fees.js";
import { createApiKey, createSession } from "../forms/credentials.js";
import { editEntity } from "../forms/entity.js";
import { bookEntry, transferBetweenPartitions } from "../forms/ledger.js";
import { massAction } from "../forms/market.js";
import { onboard, setLimits, setStatus } from "../forms/participants.js";
import { list } from "../list.js";
import { isPartitioned } from "../partitions.js";
import { accountBadge, inactive } from "../status.js";
import {
  action,
  badge,
  columns,
  gapNotices,
  heading,
  link,
  number,
  numberColumn,
  riskTiles,
  textColumn,
  tile,
} from "../widgets.js";
import { accountActivity } from "./account-activity.js";
import { API_KEY_COLUMNS } from "./keys.js";
import { ORDER_COLUMNS } from "./orders.js";

/** @typedef {import("../widgets.js").Column} Column */

/** @type {Column} */
export const STATUS_COLUMN = { title: "Status", cell: ({ status }) => badge(status) };

/** @type {Column[]} */
export const LIMIT_COLUMNS = [
  { title: "Open orders limit", style: "number", cell: (row) => number(row.open_orders_max || null) },
  numberColumn("Notional limit", "open_notional_max"),
  numberColumn("Position limit", "position_max"),
];

/** @type {(members: Map<string, string>) => Column[]} `members` has the status of those that are not active. */
export const accountColumns = (members) => [
  { title: "Account", cell: ({ firm, name }) => link("accounts", `${firm}/${name}`) },
  textColumn("Name", "display_name"),
  { title: "Status", cell: ({ firm, status }) => accountBadge(status, members.get(String(firm))) },
  textColumn("Fee plan", "fee_plan"),
  ...LIMIT_COLUMNS,
];

export const BALANCE_COLUMNS = [
  textColumn("Asset", "asset"),
  numberColumn("Balance", "balance"),
  numberColumn("Reserved", "reserved"),
];
const POSITION_COLUMNS = [
  textColumn("Instrument", "symbol"),
  ...["Position", "Buying", "Selling"].map((title) => numberColumn(title, title.toLowerCase())),
];

/** @type {import("../router.js").View} */
export async function accounts({ signal }) {
  const columns = accountColumns(await inactive("firms", "number"));
  return [
    heading("Accounts", [], action("Add an account", "administrator", onboard, "primary")),
    list({ title: "Accounts", path: "accounts", columns, search: "MEMBER/NAME, or a part", signal }),
  ];
}

/** @type {import("../router.js").View} */
export async function account({ id, signal }) {
  const [path, parameters] = [pathOf("accounts", id), { filter: id }];
  const entity = await query(path);
  const { rows, gaps } = await queryPage("state/accounts", parameters);
  const [state] = rows;
  const [member, memberState] = await Promise.all([
    query(pathOf("firms", entity.firm)),
    stateRow("firms", String(entity.firm)),
  ]);
  return [
    heading(
      `Account ${id}`,
      [
        entity.display_name,
        accountBadge(entity.status, member.status),
        state.blocked && entity.status === "active" && badge("blocked"),
        memberState.blocked && member.status === "active" && badge("member blocked", "bad"),
        !state.funded && badge("unfunded"),
        link("members", entity.firm, `Member ${entity.firm}`),
      ],
      action("Move funds", "treasury", () => bookEntry(id), "primary"),
      isPartitioned() && action("Transfer between partitions", "treasury", () => transferBetweenPartitions(id)),
      action("Add a FIX session", "administrator", () => createSession(id)),
      action("Limits", "market-operations", () => setLimits("accounts", id, entity)),
      action("Edit", "administrator", () =>
        editEntity({ kind: "Account", path, title: `account ${id}`, entity, fixed: ["firm", "name"] }),
      ),
      action("Status", "administrator", () => setStatus("accounts", id, entity.status)),
      action("Cancel or block", "market-operations", () => massAction({ scope: "account", target: id }), "caution"),
    ),
    ...gapNotices(gaps),
    h(
      "div",
      { class: "tiles" },
      ...riskTiles(state, memberState),
      tile("Taker fee", percent(state.takerPpm), `Maker fee ${percent(state.makerPpm)}`),
    ),
    columns(
      list({ title: "Balances", path: "state/balances", columns: BALANCE_COLUMNS, parameters, signal }),
      list({ title: "Positions", path: "state/positions", columns: POSITION_COLUMNS, parameters, signal }),
    ),
    list({
      title: "API keys",
      path: "api-keys",
      columns: API_KEY_COLUMNS,
      parameters: { search: id },
      only: (key) => key.account === id,
      tools: [action("Create an API key", "administrator", () => createApiKey(id))],
      signal,
    }),
    list({
      title: "Open orders",
      path: "state/orders",
      columns: ORDER_COLUMNS,
      parameters,
      search: "Order id, ClOrdID or symbol",
      signal,
    }),
    ...accountActivity(id, signal),
  ];
}
