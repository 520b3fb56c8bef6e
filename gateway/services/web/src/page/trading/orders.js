// Sends orders, amendments and cancels, and describes their results.

import { account, reload } from "../account.js";
import { divide, format, parse, plain } from "../common/decimal.js";
import { ApiError, execute, read, UnknownOutcome } from "../common/rest.js";
import { randomHex } from "../shared.js";

/** @typedef {Record<string, string>} Parameters */

const newId = () => `page-${randomHex(12)}`;

/**
 * @param {string} method
 * @param {string} path
 * @param {Parameters} parameters
 * @param {[string, Parameters]} [lookup] A request that finds the result if the response is lost.
 */
async function send(method, path, parameters, lookup) {
  const { credentials } = account;
  if (!credentials) throw new Error("Log in first.");
  try {
    return await execute(credentials, method, path, parameters);
  } catch (error) {
    if (!(error instanceof UnknownOutcome)) throw error;
    const found = lookup && (await read(credentials, ...lookup).catch(() => undefined));
    if (found) return found;
    throw new UnknownOutcome(`${error.message} The outcome is unknown: check your orders before you try again.`);
  } finally {
    reload();
  }
}

/**
 * @param {any} order
 * @param {import("./instrument.js").Instrument} instrument
 */
function describe({ side, status, ...order }, instrument) {
  const [quantity, filled, paid] = [order.origQty, order.executedQty, order.cummulativeQuoteQty].map(parse);
  const isOpen = ["NEW", "PARTIALLY_FILLED"].includes(status);
  if (filled > 0n) {
    const trade = `${side === "BUY" ? "Bought" : "Sold"} ${format(filled)} ${instrument.base} at ${instrument.price(divide(paid, filled))}`;
    return filled === quantity ? trade : `${trade}; the rest ${isOpen ? "is open" : "has expired"}`;
  }
  if (!isOpen) return "The order has expired without a trade";
  return `Order placed: ${side.toLowerCase()} ${format(quantity)} ${instrument.base} at ${instrument.price(parse(order.price))}`;
}

/**
 * Returns a description of the result.
 * @param {{path: string, parameters: Parameters}} request
 * @param {import("./instrument.js").Instrument} instrument
 */
export async function place({ path, parameters }, instrument) {
  const id = newId();
  if (path !== "order") {
    await send("POST", path, { ...parameters, listClientOrderId: id }, ["orderList", { origClientOrderId: id }]);
    return `OCO placed: ${parameters.side.toLowerCase()} ${parameters.quantity} ${instrument.base}`;
  }
  const named = { ...parameters, newClientOrderId: id, newOrderRespType: "RESULT" };
  return describe(
    await send("POST", path, named, ["order", { symbol: parameters.symbol, origClientOrderId: id }]),
    instrument,
  );
}

/**
 * Cancels an order, or the whole list to which it belongs.
 * @param {any} order
 */
export function cancel({ symbol, orderId, orderListId }) {
  if (orderListId >= 0) return send("DELETE", "orderList", { symbol, orderListId: String(orderListId) });
  return send("DELETE", "order", { symbol, orderId: String(orderId) });
}

/** @param {string} symbol */
export async function cancelAll(symbol) {
  try {
    await send("DELETE", "openOrders", { symbol });
  } catch (error) {
    const hadNoOrders = error instanceof ApiError && error.code === -2011 && error.message.startsWith("Unknown order");
    if (!hadNoOrders) throw error;
  }
}

/**
 * The order as it is now.
 * @param {any} order
 */
export function current({ symbol, orderId }) {
  if (!account.credentials) throw new Error("Log in first.");
  return read(account.credentials, "order", { symbol, orderId: String(orderId) });
}

/**
 * Reduces an order's total quantity. It keeps its place in the queue.
 * @param {any} order
 * @param {bigint} quantity
 */
export function reduce({ symbol, orderId }, quantity) {
  return send("PUT", "order/amend/keepPriority", { symbol, orderId: String(orderId), newQty: plain(quantity) });
}

/**
 * Cancels an order and, if that succeeds, enters one with other terms.
 * @param {any} order
 * @param {Parameters} terms
 */
export async function replace({ symbol, orderId, side, type, timeInForce, status, icebergQty }, terms) {
  const id = newId();
  /** @type {Parameters} */
  const parameters = { symbol, side, type, ...terms, newClientOrderId: id };
  Object.assign(parameters, { cancelOrderId: String(orderId), cancelReplaceMode: "STOP_ON_FAILURE" });
  if (type !== "LIMIT_MAKER") parameters.timeInForce = timeInForce;
  if (icebergQty && parse(icebergQty)) parameters.icebergQty = icebergQty;
  // After a first fill, the new quantity would be more than the trader intended.
  if (status === "NEW") parameters.cancelRestrictions = "ONLY_NEW";
  try {
    await send("POST", "order/cancelReplace", parameters, ["order", { symbol, origClientOrderId: id }]);
  } catch (error) {
    if (!(error instanceof ApiError) || !error.data) throw error;
    const { cancelResult, cancelResponse, newOrderResponse } = error.data;
    if (cancelResult !== "SUCCESS") throw new Error(`The order was not replaced: ${cancelResponse.msg}`);
    throw new Error(`The order was cancelled, but its replacement failed: ${newOrderResponse.msg}`);
  }
}
