// One order, open or finished, with its timeline from the records.

import { facts, h, messageOf } from "../../shared.js";
import { lacksRecords, pathOf, query, singlePartition } from "../api.js";
import { cancelOrder, reviewBust } from "../forms/market.js";
import { list } from "../list.js";
import {
  action,
  actionsColumn,
  badge,
  card,
  exactTime,
  feeColumn,
  heading,
  inCard,
  link,
  number,
  numberColumn,
  sentence,
  textColumn,
  timeColumn,
} from "../widgets.js";
import { ORDER_COLUMNS } from "./orders.js";

/** @type {(busted: Set<string>) => import("../widgets.js").Column[]} */
const eventColumns = (busted) => [
  { ...timeColumn("Time", "time"), style: "muted words" },
  inCard("title", {
    title: "Event",
    style: "words",
    cell: ({ what, reason }) => h("span", {}, h("b", {}, sentence(what)), reason && ` (${sentence(reason).toLowerCase()})`),
  }),
  { title: "Status", cell: ({ status }) => badge(status) },
  { ...textColumn("ClOrdID", "cl_ord_id"), style: "wrapped" },
  numberColumn("Price", "price"),
  numberColumn("Quantity", "quantity"),
  numberColumn("Filled", "filled"),
  textColumn("Trade id", "trade_id"),
  {
    title: "Trade",
    style: "number",
    cell: ({ last_quantity: quantity, last_price: price }) =>
      quantity ? `${number(quantity)} at ${number(price)}` : "–",
  },
  feeColumn,
  textColumn("ExecID", "exec_id"),
  actionsColumn((event) => {
    const canBust = event.what === "trade" && !busted.has(event.trade_id);
    return [canBust && action("Bust", "market-operations", () => reviewBust(event), "link")];
  }),
];

/** @param {any} recorded */
function details({ account, session, symbol, entered, ...recorded }) {
  /** @param {string} name */
  const amount = (name) => recorded[name] && number(recorded[name]);
  return facts([
    ["Web order id", recorded.web_order_id],
    ["ClOrdID", recorded.cl_ord_id],
    ["List id", recorded.list_id],
    ["Account", account && link("accounts", account)],
    ["Session", session && link("sessions", session)],
    ["Instrument", symbol && link("instruments", symbol)],
    ["Side", sentence(recorded.side)],
    ["Type", sentence(recorded.type)],
    ["Time in force", sentence(recorded.time_in_force)],
    ["Price", amount("price")],
    ["Stop price", amount("stop_price")],
    ["Quantity", amount("quantity")],
    ["Filled", amount("filled")],
    ["Average price", amount("average_price")],
    ["Reason", recorded.reason && sentence(recorded.reason)],
    ["Entered", entered ? exactTime(entered) : "Before the records began"],
    ["Changed", exactTime(recorded.changed)],
  ]);
}

/** @type {import("../router.js").View} */
export async function order({ id, signal }) {
  const [title, path] = [`Order ${id}`, pathOf("orders", id)];
  let found;
  try {
    found = await query(path, { limit: "1000" });
  } catch (error) {
    if (!lacksRecords(error)) throw error;
    const reason = `There is no timeline, and only an open order can be shown. ${messageOf(error)}.`;
    return [
      heading(title, []),
      h("p", { class: "notice warning", role: "alert" }, reason),
      list({
        title: "Open order",
        path: "state/orders",
        columns: ORDER_COLUMNS,
        parameters: { search: id },
        only: ({ orderId }) => String(orderId) === id,
        signal,
      }),
    ];
  }
  const { order: recorded, partition = singlePartition() } = found;
  const cancel = () => cancelOrder({ ...recorded, orderId: id, partition });
  const isOpen = ["New", "PartiallyFilled"].includes(recorded.status);
  /** @type {any[]} */
  const events = found.items;
  const busted = new Set(events.filter(({ what }) => what === "bust").map((event) => event.trade_id));
  return [
    heading(title, [badge(recorded.status)], isOpen && action("Cancel", "market-operations", cancel, "caution")),
    card("Details", details(recorded)),
    list({ title: "Timeline", path, columns: eventColumns(busted), scope: partition, signal }),
  ];
}
