// The newest trades, which an operator can bust.

import { format, parse } from "../../common/decimal.js";
import { dateTime } from "../../common/time.js";
import { bust, reviewBust } from "../forms/market.js";
import { list } from "../list.js";
import { action, actionsColumn, heading, inCard, link, textColumn } from "../widgets.js";

/** @type {(title: string, name: string) => import("../widgets.js").Column} */
const partyColumn = (title, name) => ({
  title,
  style: "card-half",
  cell: (trade) => (trade[name] ? link("accounts", trade[name]) : "–"),
});

/** @type {import("../widgets.js").Column[]} */
export const TRADE_COLUMNS = [
  { ...textColumn("Trade id", "trade_id"), style: "card-half" },
  { title: "Time", style: "muted card-half", cell: ({ time }) => dateTime(time) },
  inCard("title", { title: "Instrument", cell: ({ symbol }) => link("instruments", symbol) }),
  inCard("figure", { title: "Price", style: "number", cell: ({ price }) => format(parse(price), 2) }),
  inCard("figure", { title: "Quantity", style: "number", cell: ({ quantity }) => format(parse(quantity)) }),
  inCard("figure", {
    title: "Value",
    style: "number",
    cell: ({ notional, quote }) => `${format(parse(notional), 2)} ${quote}`,
  }),
  partyColumn("Buyer", "buyer"),
  partyColumn("Seller", "seller"),
  actionsColumn((trade) => [action("Bust", "market-operations", () => reviewBust(trade), "link")]),
];

/** @type {import("../router.js").View} */
export const trades = ({ signal }) => [
  heading("Trades", [], action("Bust by id", "market-operations", bust, "caution")),
  list({
    title: "Newest trades",
    path: "trades",
    columns: TRADE_COLUMNS,
    search: "Symbol",
    searchParameter: "filter",
    signal,
  }),
];
