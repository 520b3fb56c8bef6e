// Notifies the trader of what happens to an order after its arrival: a trigger, a fill, an expiry, a bust, or a
// cancel from elsewhere.

import { parse } from "../common/decimal.js";
import { toast } from "../common/toast.js";
import { baseFeeOf, expiryText, isOpen, isStop, termsText, tradeText } from "./order-text.js";

/** @typedef {import("./order-text.js").News} News */

/** One event, such as a trigger, has several reports. They become one notification. */
const GATHER_MS = 150;
const LINES_MAX = 4;

/** The client order ids that this tab has sent. The response describes their arrival. @type {Set<string>} */
export const sentIds = new Set();

/** The orders that this tab cancels, as `SYMBOL ID`. The response describes that. @type {Set<string>} */
export const ownCancels = new Set();

/** The reports of each order since the last notification. @type {Map<string, any[]>} */
const gathered = new Map();

/** @param {any} report An `executionReport` of the user data stream. */
export function announce(report) {
  const isArrival = report.T === report.O && !report.m && (sentIds.has(report.c) || sentIds.has(report.C));
  if (isArrival && !report.bustedTradeId) return;
  const key = `${report.s} ${report.i}`;
  if (report.x === "CANCELED" && ownCancels.delete(key)) return;
  if (!gathered.size) setTimeout(notify, GATHER_MS);
  const reports = gathered.get(key) ?? [];
  reports.push(report);
  gathered.set(key, reports);
}

/**
 * The stream does not repeat what happened while it was down.
 * @param {any[]} before The open orders when it was lost.
 * @param {any[]} now
 */
export function announceMissed(before, now) {
  /** @param {any} order */
  const stateOf = ({ symbol, orderId, executedQty, isWorking }) => `${symbol} ${orderId} ${executedQty} ${isWorking}`;
  const unchanged = new Set(now.map(stateOf));
  const changed = before.filter((order) => !unchanged.has(stateOf(order)));
  if (!changed.length) return;
  const subject = changed.length > 1 ? `${changed.length} orders have` : `The order to ${termsText(changed[0])} has`;
  toast(`${subject} changed while the page was not connected. See the order history.`, "warning");
}

function notify() {
  const news = [...gathered.values()].flatMap(describe);
  gathered.clear();
  if (!news.length) return;
  const warnings = news.filter(({ kind }) => kind === "warning");
  // What is cut off must not be a warning.
  const lines = (news.length > LINES_MAX ? [...new Set([...warnings, ...news])] : news).map(({ text }) => text);
  const more = lines.length > LINES_MAX ? [`And ${lines.length - LINES_MAX} more: see the order history`] : [];
  toast([...lines.slice(0, LINES_MAX), ...more].join("\n"), warnings.length ? "warning" : "success");
}

/**
 * The order of a report, with the names of the REST API.
 * @param {any} report
 */
const orderOf = ({ s, S, o, p, P, q, z, X, eR }) => ({
  symbol: s,
  side: S,
  type: o,
  price: p,
  stopPrice: P,
  origQty: q,
  executedQty: z,
  status: X,
  expiryReason: eR,
});

/**
 * @param {any[]} reports Of one order.
 * @returns {News[]}
 */
function describe(reports) {
  const order = orderOf(reports.at(-1));
  const busts = reports.filter((report) => report.bustedTradeId);
  const change = describeChange(
    order,
    reports.filter((report) => !report.bustedTradeId),
  );
  const whose = `your ${order.side.toLowerCase()} order in ${order.symbol}`;
  /** @type {News[]} */
  const reverted = busts.map(({ bustedTradeId: id }) => ({
    text: `The exchange has busted trade ${id} of ${whose}, and has reverted your balances`,
    kind: "warning",
  }));
  /** @type {News[]} */
  const cancelled = reports
    .filter(({ x }) => x === "CANCELED")
    .map(() => ({ text: `Order cancelled by the exchange or from elsewhere: ${termsText(order)}`, kind: "warning" }));
  return [...(change ? [change] : []), ...cancelled, ...reverted];
}

/**
 * @param {any} order After the reports.
 * @param {any[]} reports
 * @returns {News | undefined}
 */
function describeChange(order, reports) {
  const trades = reports.filter(({ x }) => x === "TRADE");
  const hasExpired = reports.some(({ X }) => X.startsWith("EXPIRED"));
  const isTriggered = isStop(order) && reports.some(({ x, w }) => x === "NEW" && w);
  const trigger = isTriggered && `${order.type.startsWith("STOP") ? "Stop loss" : "Take profit"} triggered`;
  if (trades.length) {
    /** @param {(report: any) => bigint} valueOf */
    const sum = (valueOf) => trades.reduce((total, report) => total + valueOf(report), 0n);
    const text = tradeText(order, {
      quantity: sum(({ l }) => parse(l)),
      value: sum(({ Y }) => parse(Y)),
      baseFee: sum(({ s, n, N }) => baseFeeOf(s, n, N)),
    });
    const isFilled = order.status === "FILLED";
    const title = trigger || (isFilled ? "Order filled" : "Order partly filled");
    return { text: `${title}: ${text}`, kind: hasExpired || (trigger && !isFilled) ? "warning" : "success" };
  }
  if (trigger && isOpen(order)) {
    return { text: `${trigger}, but nothing has traded: ${termsText(order)} is open`, kind: "warning" };
  }
  if (!hasExpired) return undefined;
  const title = trigger ? `${trigger}, but expired without a trade` : "Order expired";
  return { text: `${title}: ${termsText(order)}${expiryText(order)}`, kind: "warning" };
}
