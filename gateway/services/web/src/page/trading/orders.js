// Sends orders, amendments and cancels.

import { account, reload } from "../account.js";
import { format, ONE, parse, plain } from "../common/decimal.js";
import { ApiError, execute, get, read, UnknownOutcome } from "../common/rest.js";
import { toast } from "../common/toast.js";
import { randomHex, sleep } from "../shared.js";
import { ownCancels, sentIds } from "./order-news.js";
import { describeResponse, termsText } from "./order-text.js";

/** @typedef {Record<string, string>} Parameters */

const LOOKUP_MS = 2000;
const NO_SUCH_ORDER = -2013;

function newId() {
  const id = `page-${randomHex(12)}`;
  sentIds.add(id);
  return id;
}

/**
 * Asks for an order until the venue responds. Undefined: it has not arrived, and no longer can.
 * @param {import("../common/rest.js").Credentials} credentials
 * @param {[string, Parameters]} lookup
 */
async function lookUpLater(credentials, lookup) {
  while (credentials === account.credentials) {
    await sleep(LOOKUP_MS);
    try {
      return await read(credentials, ...lookup);
    } catch (error) {
      if (error instanceof ApiError && error.code === NO_SUCH_ORDER) return undefined;
    }
  }
  throw new Error("You have logged out. Check your orders before you try again.");
}

/**
 * The API names only the filter.
 * @param {{message: string}} error
 * @param {Parameters} parameters Of the rejected request.
 */
async function explainFilter({ message }, { symbol, ...terms }) {
  const limits = message.endsWith("PERCENT_PRICE") && (await get("phase", { symbol }).catch(() => undefined));
  if (!limits) return message;
  const [low, high] = limits.staticBand?.map(parse) ?? [];
  const prices = [terms.price, terms.abovePrice, terms.belowPrice].filter(Boolean).map(parse);
  if (low !== undefined && prices.some((price) => price < low || price > high)) {
    return `The price must be within the band, from ${format(low)} to ${format(high)}.`;
  }
  const collar = `${format((BigInt(limits.collarBps) * ONE) / 100n)}%`;
  return limits.collarBps ? `The price is more than ${collar} beyond the best opposite price.` : message;
}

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
    if (error instanceof ApiError) error.message = await explainFilter(error, parameters);
    if (!(error instanceof UnknownOutcome)) throw error;
    const found = lookup && (await read(credentials, ...lookup).catch(() => undefined));
    if (found) return found;
    const unknown = new UnknownOutcome(`${error.message} The outcome is unknown: check your orders before you try again.`);
    unknown.lateResult = lookup && lookUpLater(credentials, lookup);
    throw unknown;
  } finally {
    reload();
  }
}

/**
 * Sends a request that cancels orders. Its caller tells the trader, and not the stream.
 * @param {(order: any) => boolean} isAffected
 * @param {[string, string, Parameters, [string, Parameters]?]} request
 */
async function sendCancel(isAffected, ...request) {
  const keys = account.openOrders.filter(isAffected).map(({ symbol, orderId }) => `${symbol} ${orderId}`);
  for (const key of keys) ownCancels.add(key);
  try {
    return await send(...request);
  } catch (error) {
    const hasCancelled = error instanceof ApiError && error.data?.cancelResult === "SUCCESS";
    if (!hasCancelled) for (const key of keys) ownCancels.delete(key);
    throw error;
  }
}

/** @type {(symbol: string, name: string, id: number) => (order: any) => boolean} */
const having = (symbol, name, id) => (order) => order.symbol === symbol && order[name] === id;

/**
 * Notifies the trader of what a new order or list has done.
 * @param {any} response
 */
export function notifyOfArrival(response, title = "") {
  if (response.contingencyType) {
    // A list that was looked up has no reports.
    return toast(`OCO placed: ${response.orderReports?.map(termsText).join(", or ") ?? response.symbol}`);
  }
  const { text, kind } = describeResponse(response);
  toast(title + text, kind);
}

/**
 * Returns the response.
 * @param {{path: string, parameters: Parameters}} request
 */
export function place({ path, parameters }) {
  const id = newId();
  if (path !== "order") {
    return send("POST", path, { ...parameters, listClientOrderId: id }, ["orderList", { origClientOrderId: id }]);
  }
  const named = { ...parameters, newClientOrderId: id, newOrderRespType: "FULL" };
  return send("POST", path, named, ["order", { symbol: parameters.symbol, origClientOrderId: id }]);
}

/**
 * Cancels an order, or the whole list to which it belongs.
 * @param {any} order
 */
export function cancel({ symbol, orderId, orderListId }) {
  const [path, name, id] = orderListId < 0 ? ["order", "orderId", orderId] : ["orderList", "orderListId", orderListId];
  return sendCancel(having(symbol, name, id), "DELETE", path, { symbol, [name]: String(id) });
}

/** @param {string} symbol */
export async function cancelAll(symbol) {
  try {
    await sendCancel((order) => order.symbol === symbol, "DELETE", "openOrders", { symbol });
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
 * Cancels an order and, if that succeeds, enters one with other terms. Returns that order.
 * @param {any} order
 * @param {Parameters} terms
 */
export async function replace({ symbol, orderId, side, type, timeInForce, status, icebergQty }, terms) {
  const id = newId();
  /** @type {Parameters} */
  const parameters = { symbol, side, type, ...terms, newClientOrderId: id, newOrderRespType: "FULL" };
  Object.assign(parameters, { cancelOrderId: String(orderId), cancelReplaceMode: "STOP_ON_FAILURE" });
  if (parameters.type !== "LIMIT_MAKER") parameters.timeInForce = timeInForce;
  if (icebergQty && parse(icebergQty)) parameters.icebergQty = icebergQty;
  // After a first fill, the new quantity would be more than the trader intended.
  if (status === "NEW") parameters.cancelRestrictions = "ONLY_NEW";
  try {
    /** @type {[string, Parameters]} */
    const lookup = ["order", { symbol, origClientOrderId: id }];
    const response = await sendCancel(having(symbol, "orderId", orderId), "POST", "order/cancelReplace", parameters, lookup);
    return response.newOrderResponse ?? response;
  } catch (error) {
    if (!(error instanceof ApiError) || !error.data) throw error;
    const { cancelResult, cancelResponse, newOrderResponse } = error.data;
    if (cancelResult !== "SUCCESS") throw new Error(`The order was not replaced: ${cancelResponse.msg}`);
    const cause = await explainFilter({ message: newOrderResponse.msg }, parameters);
    throw new Error(`The order was cancelled, but its replacement failed: ${cause}`);
  }
}
