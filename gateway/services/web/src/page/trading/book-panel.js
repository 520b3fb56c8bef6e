// The order book with price grouping. Choosing a level copies its price into the ticket.

import { account } from "../account.js";
import { ceilTo, floorTo, format, parse, placesOf } from "../common/decimal.js";
import { element, h, input, oncePerFrame, setChildren, setText } from "../shared.js";
import { on } from "./events.js";
import { market } from "./market.js";
import { setPrice } from "./ticket.js";

/** @typedef {import("./book.js").Level} Level */

/** Height of a row, as in trading.css. */
const ROW_PX = 19;
const GROUPINGS = [1n, 10n, 100n, 1000n, 10_000n];

function createRow() {
  const row = h("button", { class: "level", tabindex: "-1" }, h("span"), h("span"), h("span"));
  row.onclick = () => setPrice(BigInt(row.value));
  return row;
}

/**
 * Reuses the rows, so that the focus survives an update.
 * @param {HTMLElement} container
 * @param {Level[]} levels
 * @param {{step: bigint, largest: bigint, own: Set<bigint>}} options
 */
function showSide(container, levels, { step, largest, own }) {
  while (container.children.length > levels.length) container.lastElementChild?.remove();
  while (container.children.length < levels.length) container.append(createRow());
  container.querySelectorAll("button").forEach((row, at) => {
    const { price, quantity, cumulative } = levels[at];
    const quantities = [quantity, cumulative].map((value) => market.instrument?.quantity(value) ?? "");
    [format(price, placesOf(step)), ...quantities].forEach((text, column) => setText(row.children[column], text));
    [row.value, row.tabIndex] = [String(price), at === 0 ? 0 : -1];
    row.style.setProperty("--share", `${(cumulative * 100n) / largest}%`);
    row.classList.toggle("own", own.has(price));
  });
}

function show() {
  const { instrument, book, trades } = market;
  if (!instrument) return;
  const step = BigInt(input("grouping").value);
  const count = Math.floor(element("bids").clientHeight / ROW_PX);
  const [bids, asks] = [book.bids, book.asks].map((side) => side.levels(step).slice(0, count));
  const largest = [...bids, ...asks].reduce((most, { cumulative }) => (cumulative > most ? cumulative : most), 1n);
  /** @type {(side: string, round: typeof floorTo) => Set<bigint>} */
  const own = (side, round) => {
    const orders = account.openOrders.filter(
      (one) => one.symbol === instrument.symbol && one.side === side && one.isWorking,
    );
    return new Set(orders.map(({ price }) => round(parse(price), step)));
  };
  showSide(element("bids"), bids, { step, largest, own: own("BUY", floorTo) });
  showSide(element("asks"), asks, { step, largest, own: own("SELL", ceilTo) });

  const [bid, ask] = [book.bids, book.asks].map((side) => side.levels().at(0)?.price);
  const hasSpread = bid !== undefined && ask !== undefined;
  setText(
    element("spread"),
    hasSpread ? `Spread ${instrument.price(ask - bid)}` : bids.length + asks.length ? "" : "No orders",
  );
  setText(element("last"), trades.length ? instrument.price(parse(trades[0].price)) : "");
  element("last").className = trades[0]?.isBuyerMaker ? "down" : "up";
}

/** @param {KeyboardEvent} event */
function moveFocus(event) {
  const move = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  const rows = [...[...element("asks").children].reverse(), ...element("bids").children];
  const at = rows.findIndex((row) => row === event.target);
  if (!move || at < 0) return;
  event.preventDefault();
  /** @type {HTMLElement | undefined} */ (rows[at + move])?.focus();
}

export function startBookPanel() {
  const redraw = oncePerFrame(show);
  on(["instrument"], () => {
    const steps = GROUPINGS.map((factor) => factor * (market.instrument?.tick ?? 1n));
    setChildren(element("grouping"), ...steps.map((step) => h("option", { value: String(step) }, format(step))));
  });
  on(["book", "trades", "account"], redraw);
  element("grouping").onchange = redraw;
  element("book").onkeydown = moveFocus;
  new ResizeObserver(redraw).observe(element("bids"));
}
