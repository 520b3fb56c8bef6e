// The newest trades of the selected instrument.

import { parse } from "../common/decimal.js";
import { createTable } from "../common/table.js";
import { dateTime, shortDateTime } from "../common/time.js";
import { element, h, oncePerFrame } from "../shared.js";
import { on } from "./events.js";
import { market } from "./market.js";

/** @typedef {import("./market.js").Trade} Trade */

/** A quiet market's trades get their date this long after midnight at most. */
const REDRAW_MS = 10_000;

/** @param {Trade} trade */
function price({ price: text, isBuyerMaker }) {
  const attributes = isBuyerMaker ? { class: "down", title: "Taker sold" } : { class: "up", title: "Taker bought" };
  return h("span", attributes, market.instrument?.price(parse(text)));
}

export function startTape() {
  /** @type {import("../common/table.js").Column<Trade & {timeText: string}>[]} */
  const columns = [
    { title: "Price", cell: price },
    { title: "Quantity", style: "number", cell: ({ qty }) => market.instrument?.quantity(parse(qty)) },
    { title: "Time", style: "number muted", cell: ({ time, timeText }) => h("time", { title: dateTime(time) }, timeText) },
  ];
  const table = createTable("Market trades", columns);
  element("trades").append(table.element);
  const draw = oncePerFrame(() => {
    // The text is a part of the row, because the table redraws only rows that have changed.
    const rows = market.trades.map((trade) => ({ ...trade, timeText: shortDateTime(trade.time) }));
    table.show(rows, market.tradesProblem || (rows.length ? "" : "No trades yet"));
  });
  on(["trades"], draw);
  setInterval(() => {
    if (market.trades.length) draw();
  }, REDRAW_MS);
}
