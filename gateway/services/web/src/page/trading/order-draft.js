// Turns the ticket's fields into a request, and estimates its total and fee.

import { abs, floorTo, format, multiply, ONE, parse, plain } from "../common/decimal.js";

/**
 * @typedef {object} Draft The ticket's fields, as typed.
 * @property {string} side `BUY` or `SELL`.
 * @property {string} type `limit`, `market`, `stop` or `oco`.
 * @property {string} execution A time in force, or `POST`.
 * @property {string} trigger `STOP_LOSS` or `TAKE_PROFIT`.
 * @property {string} price
 * @property {string} stopPrice
 * @property {string} stopLimit
 * @property {string} quantity
 */

/**
 * @typedef {object} Context
 * @property {import("./instrument.js").Instrument} instrument
 * @property {import("./book.js").Book} book
 * @property {{maker: bigint, taker: bigint} | undefined} fees
 * @property {bigint | undefined} last The last price.
 * @property {bigint} offered What the trader's own open orders sell.
 */

/** @type {(a: bigint, b: bigint) => bigint} */
const max = (a, b) => (a > b ? a : b);

/** @type {(draft: Draft, context: Context) => Context["book"]["bids"]} */
const opposite = ({ side }, { book }) => (side === "BUY" ? book.asks : book.bids);

/**
 * The limit price; of an OCO the higher one, which decides the funds that it needs.
 * @param {Draft} draft
 * @param {Context} context
 */
function limitOf({ type, price, stopLimit }, { instrument, last }) {
  const prices = [];
  if (type === "limit" || type === "oco") prices.push(instrument.readPrice(price, "Price", last));
  if (type === "stop" || type === "oco") prices.push(instrument.readPrice(stopLimit, "Stop limit", last));
  return prices.reduce(max);
}

/**
 * Throws if a field is invalid.
 * @param {Draft} draft
 * @param {Context} context
 * @returns {{path: string, parameters: Record<string, string>}}
 */
export function toRequest(draft, { instrument, last }) {
  const { side, type, execution } = draft;
  const price = () => plain(instrument.readPrice(draft.price, "Price", last));
  const stopPrice = () => plain(instrument.readPrice(draft.stopPrice, "Stop price", last));
  const stopLimit = () => plain(instrument.readPrice(draft.stopLimit, "Stop limit", last));
  /** @type {Record<string, string>} */
  let terms = { type: "MARKET" };
  if (type === "limit") {
    terms = execution === "POST" ? { type: "LIMIT_MAKER" } : { type: "LIMIT", timeInForce: execution };
    terms.price = price();
  } else if (type === "stop") {
    terms = { type: `${draft.trigger}_LIMIT`, stopPrice: stopPrice(), price: stopLimit(), timeInForce: "GTC" };
  } else if (type === "oco") {
    const [limit, stop] = side === "SELL" ? ["above", "below"] : ["below", "above"];
    terms = {
      [`${limit}Type`]: "LIMIT_MAKER",
      [`${limit}Price`]: price(),
      [`${stop}Type`]: "STOP_LOSS_LIMIT",
      [`${stop}StopPrice`]: stopPrice(),
      [`${stop}Price`]: stopLimit(),
      [`${stop}TimeInForce`]: "GTC",
    };
    const isAbove = parse(price()) > parse(stopPrice());
    if (isAbove !== (side === "SELL")) throw new Error(`Price must be ${limit} the stop price.`);
  }
  const quantity = plain(instrument.readQuantity(draft.quantity));
  const parameters = { symbol: instrument.symbol, side, quantity, ...terms };
  return { path: type === "oco" ? "orderList/oco" : "order", parameters };
}

/**
 * The value at the limit price, or for a market order at the displayed book. The fee is the taker's
 * unless the order would rest. Throws if a field is invalid.
 * @param {Draft} draft
 * @param {Context} context
 */
export function estimate(draft, context) {
  const { instrument, fees } = context;
  const { side, type, execution } = draft;
  const quantity = instrument.readQuantity(draft.quantity);
  let [value, isMaker, warning] = [0n, false, ""];
  if (type === "market") {
    const { filled, total } = opposite(draft, context).sweep(quantity);
    if (filled < quantity) warning = `The book shows only ${format(filled)} ${instrument.base}.`;
    value = total;
  } else {
    const [limit, best] = [limitOf(draft, context), opposite(draft, context).levels().at(0)?.price];
    const crosses = best !== undefined && (side === "BUY" ? limit >= best : limit <= best);
    isMaker = type === "limit" && (execution === "POST" || (execution === "GTC" && !crosses));
    value = multiply(limit, quantity);
    if (abs(value) < instrument.notionalMin)
      warning = `The minimum value is ${instrument.money(instrument.notionalMin)}.`;
  }
  const rate = isMaker ? fees?.maker : fees?.taker;
  const isFeeInBase = side === "BUY" && instrument.isFeeInReceivedAsset;
  const fee = rate === undefined ? undefined : multiply(isFeeInBase ? quantity : abs(value), rate);
  const total = fee === undefined ? undefined : isFeeInBase ? value : side === "BUY" ? value + fee : value - fee;
  return { value, isMaker, rate, fee, isFeeInBase, total, warning };
}

/**
 * The largest quantity whose reservation these funds cover (docs/rulebook.md, "Balances").
 * @param {bigint} funds
 * @param {Draft} draft
 * @param {Context} context
 */
export function affordable(funds, draft, context) {
  const { instrument, fees, offered } = context;
  const { lot } = instrument;
  if (draft.side === "SELL") return floorTo(funds, lot);
  const rates = instrument.isFeeInReceivedAsset ? [] : [fees?.maker ?? 0n, fees?.taker ?? 0n];
  const rate = rates.reduce(max, 0n);

  /** @param {bigint} price */
  function coveredAt(price) {
    if (price <= 0n) throw new Error("A share of the balance needs a positive price.");
    return floorTo((funds * ONE * ONE) / (price * (ONE + rate)), lot);
  }

  if (draft.type !== "market") return coveredAt(limitOf(draft, context));
  // All of the quantity counts at the farthest offer that it reaches. Own offers may not trade.
  const levels = opposite(draft, context).levels();
  const reaching = levels.map(({ price, cumulative }, at) => {
    const reach = at === levels.length - 1 ? cumulative : cumulative - offered;
    return coveredAt(price) < reach ? coveredAt(price) : reach;
  });
  return floorTo(reaching.reduce(max, 0n), lot);
}
