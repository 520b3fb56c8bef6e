// The open orders of the venue, or of the selected partition.

import { h } from "../../shared.js";
import { cancelOrder, massAction } from "../forms/market.js";
import { list } from "../list.js";
import {
  action,
  actionsColumn,
  heading,
  inCard,
  link,
  numberColumn,
  partitionColumn,
  sentence,
  sideColumn,
  textColumn,
} from "../widgets.js";

/** @type {import("../widgets.js").Column[]} */
export const ORDER_COLUMNS = [
  { title: "Order id", cell: ({ orderId }) => link("orders", orderId) },
  partitionColumn,
  textColumn("Web order id", "webOrderId"),
  textColumn("ClOrdID", "clOrdId"),
  { title: "Session", cell: ({ session }) => link("sessions", session) },
  textColumn("Account", "account"),
  inCard("title", { title: "Instrument", cell: ({ symbol }) => link("instruments", symbol) }),
  inCard("title", sideColumn),
  inCard("title", {
    title: "Type",
    cell: ({ type, timeInForce }) => h("span", { title: sentence(timeInForce) }, sentence(type)),
  }),
  inCard("figure", numberColumn("Price", "price")),
  inCard("figure", numberColumn("Stop", "stopPx")),
  inCard("figure", numberColumn("Quantity", "quantity")),
  inCard("figure", numberColumn("Filled", "filled")),
  actionsColumn((order) => [action("Cancel", "market-operations", () => cancelOrder(order), "link")]),
];

/** @type {import("../router.js").View} */
export const orders = ({ signal }) => [
  heading("Orders", [], action("Cancel or block", "market-operations", massAction, "caution")),
  list({
    title: "Open orders",
    path: "state/orders",
    columns: ORDER_COLUMNS,
    search: "Id, session, account or symbol",
    signal,
  }),
];
