// An account's trades and other movements from the records, newest first.

import { h } from "../../shared.js";
import { pathOf } from "../api.js";
import { list } from "../list.js";
import { badge, feeColumn, link, numberColumn, sentence, sideColumn, textColumn, timeColumn } from "../widgets.js";

/** @type {import("../widgets.js").Column[]} */
const TRADE_COLUMNS = [
  timeColumn("Time", "time"),
  { title: "Trade id", cell: (trade) => h("span", {}, `${trade.trade_id} `, trade.is_busted && badge("busted", "bad")) },
  { title: "Order id", cell: ({ order_id: id }) => link("orders", id) },
  textColumn("Web order id", "web_order_id"),
  textColumn("Instrument", "symbol"),
  sideColumn,
  { title: "Role", cell: ({ is_taker: isTaker }) => (isTaker ? "Taker" : "Maker") },
  numberColumn("Price", "price"),
  numberColumn("Quantity", "quantity"),
  feeColumn,
];

/** @type {import("../widgets.js").Column[]} */
const MOVEMENT_COLUMNS = [
  timeColumn("Time", "time"),
  { title: "Kind", cell: ({ kind }) => sentence(kind) },
  textColumn("Asset", "asset"),
  numberColumn("Amount", "amount"),
  { title: "Other account", cell: ({ counterparty }) => (counterparty ? link("accounts", counterparty) : "–") },
  textColumn("Reference", "reference"),
  textColumn("Hold", "hold"),
];

/**
 * @param {string} account `FIRM/NAME`
 * @param {AbortSignal} signal
 */
export function accountActivity(account, signal) {
  const cards = [
    list({ title: "Trades", path: pathOf("account-trades", account), columns: TRADE_COLUMNS, signal }),
    list({ title: "Movements", path: pathOf("account-movements", account), columns: MOVEMENT_COLUMNS, signal }),
  ];
  for (const card of cards) card.classList.add("bounded");
  return cards;
}
