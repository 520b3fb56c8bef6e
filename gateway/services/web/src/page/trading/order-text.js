// Puts an order and its trades into words, for the notifications.

import { divide, format, parse } from "../common/decimal.js";
import { market } from "./market.js";

/** @typedef {{text: string, kind: "success" | "warning"}} News */

/** @type {Record<string, string>} */
const EXPIRY_REASONS = {
  OCO_TRIGGER: "its linked order has traded or was triggered",
  OTO_PHASE_ONE_EXPIRED: "the order for which it waited has ended",
  EXECUTION_RULE_PRICE_RANGE_EXCEEDED: "the next price is outside the band, or beyond its protection",
  REJECTED: "the balance no longer covers it",
  EXCHANGE_CANCELED: "the exchange has ended it",
};

/** @param {{status: string}} order */
export const isOpen = ({ status }) => ["NEW", "PENDING_NEW", "PARTIALLY_FILLED"].includes(status);

/** @param {{type: string}} order */
export const isStop = ({ type }) => /^(STOP_LOSS|TAKE_PROFIT)/.test(type);

/** @param {string} text */
export const capitalized = (text) => text[0].toUpperCase() + text.slice(1);

/**
 * Of the selected instrument, the page knows the base asset and the tick.
 * @param {string} symbol
 */
function formatsOf(symbol) {
  const known = market.instrument?.symbol === symbol ? market.instrument : undefined;
  return {
    /** @param {bigint} value */
    quantity: (value) => `${format(value)} ${known?.base ?? symbol}`,
    /** @param {bigint} value */
    price: (value) => format(value, known?.pricePlaces ?? 2),
  };
}

/**
 * Such as `sell 10 DOT at 97.00, stop 98.00`, with the quantity that has not traded.
 * @param {any} order As the REST API has it.
 */
export function termsText({ symbol, side, type, price, stopPrice = "0", origQty, executedQty }) {
  const formats = formatsOf(symbol);
  const limit = type.includes("LIMIT") ? formats.price(parse(price)) : "market";
  const stop = parse(stopPrice) === 0n ? "" : `, stop ${formats.price(parse(stopPrice))}`;
  return `${side.toLowerCase()} ${formats.quantity(parse(origQty) - parse(executedQty))} at ${limit}${stop}`;
}

/**
 * Such as `sold 10 DOT at 97.50`, and what has become of the rest of the order.
 * @param {any} order
 * @param {{quantity: bigint, value: bigint, baseFee: bigint}} trades
 */
export function tradeText(order, { quantity, value, baseFee }) {
  const formats = formatsOf(order.symbol);
  const verb = order.side === "BUY" ? "bought" : "sold";
  const fee = baseFee > 0n ? `, less a fee of ${formats.quantity(baseFee)}` : "";
  const trade = `${verb} ${formats.quantity(quantity)} at ${formats.price(divide(value, quantity))}${fee}`;
  const rest = parse(order.origQty) - parse(order.executedQty);
  return rest ? `${trade}; ${formats.quantity(rest)} ${isOpen(order) ? "is open" : "has expired"}` : trade;
}

/** @param {any} order It has expired. */
export function expiryText({ status, expiryReason }) {
  const reason = status === "EXPIRED_IN_MATCH" ? "it would have traded with your own order" : EXPIRY_REASONS[expiryReason];
  return reason ? `, because ${reason}` : "";
}

/** @param {any} cancelled An order, or a list with its reports. */
export const cancelText = (cancelled) =>
  cancelled.orderReports
    ? `Order list cancelled: ${cancelled.orderReports.map(termsText).join(", and ")}`
    : `Order cancelled: ${termsText(cancelled)}`;

/**
 * The part of a fee that is in the base asset.
 * @param {string} symbol
 * @param {string} fee
 * @param {string | null} asset
 */
export const baseFeeOf = (symbol, fee, asset) =>
  market.instrument?.symbol === symbol && market.instrument.base === asset ? parse(fee) : 0n;

/**
 * What an order has done on its arrival.
 * @param {any} order The response.
 * @returns {News}
 */
export function describeResponse(order) {
  const [quantity, value] = [order.executedQty, order.cummulativeQuoteQty].map(parse);
  const kind = isOpen(order) || order.status === "FILLED" ? "success" : "warning";
  if (quantity > 0n) {
    /** @type {any[]} */
    const fills = order.fills ?? [];
    const baseFee = fills.reduce((sum, fill) => sum + baseFeeOf(order.symbol, fill.commission, fill.commissionAsset), 0n);
    return { text: capitalized(tradeText(order, { quantity, value, baseFee })), kind };
  }
  const text = isOpen(order) ? `Order placed: ${termsText(order)}` : `The order has expired without a trade${expiryText(order)}`;
  return { text, kind };
}
