// The newest trades of the selected instrument.

import { parse } from "../common/decimal.js";
import { createTable } from "../common/table.js";
import { clock } from "../common/time.js";
import { element, h, oncePerFrame } from "../shared.js";
import { on } from "./events.js";
import { market } from "./market.js";

/** @typedef {import("./market.js").Trade} Trade */

/** @param {Trade} trade */
function price({ price: text, isBuyerMaker }) {
  const attributes = isBuyerMaker ? { class: "down", title: "Taker sold" } : { class: "up", title: "Taker bought" };
  return h("span", attributes, market.instrument?.price(parse(text)));
}

export function startTape() {
  const table = createTable("Market trades", [
    { title: "Price", cell: price },
    { title: "Quantity", style: "number", cell: ({ qty }) => market.instrument?.quantity(parse(qty)) },
    { title: "Time", style: "number muted", cell: ({ time }) => clock(time) },
  ]);
  element("trades").append(table.element);
  on(
    ["trades"],
    oncePerFrame(() =>
      table.show(market.trades, market.tradesProblem || (market.trades.length ? "" : "No trades yet")),
    ),
  );
}
