// Forms that operate the market: halts and other phases, mass actions, reference prices and busts.

import { format, parse } from "../../common/decimal.js";
import { dateTime } from "../../common/time.js";
import { facts, h } from "../../shared.js";
import { pathOf, query, queryPage, singlePartition, stateRow } from "../api.js";
import { difference } from "../changes.js";
import { isPartitioned, partitionChoices, queryReferenceData, wholeVenue } from "../partitions.js";
import { addressOf } from "../router.js";
import { gapNotices, number, sentence } from "../widgets.js";
import { decimal, integer } from "./controls.js";
import { ask, review } from "./flow.js";

/** @typedef {import("./flow.js").Plan} Plan */

const PHASES = [
  "halted",
  "continuous",
  "pre-open",
  "opening-auction",
  "volatility-auction",
  "closing-auction",
  "closed",
];
const ACTIONS = {
  cancel: "Cancel open orders",
  block: "Block new orders",
  kill: "Block and cancel",
  unblock: "Unblock",
};
const SCOPES = { session: "Session", account: "Account", firm: "Member", user: "User", everyone: "Everyone" };

/**
 * Commands for one instrument go straight to its partition, so they also work while partition 1 is down.
 * @param {string} symbol `*` for all instruments.
 * @returns {Promise<number | undefined>}
 */
async function partitionOf(symbol) {
  if (!isPartitioned() || symbol === "*") return undefined;
  return (await queryReferenceData(pathOf("instruments", symbol))).partition || 1;
}

/** Counts the instruments in each phase, and their orders. */
async function countInstruments() {
  /** @type {Map<string, number>} */
  const phases = new Map();
  let orders = 0;
  const gaps = [];
  /** @type {string | undefined} */
  let after;
  do {
    const page = await queryPage("state/instruments", { limit: "1000", after }, wholeVenue());
    for (const { phase, shownOrders } of page.rows) {
      phases.set(phase, (phases.get(phase) ?? 0) + 1);
      orders += shownOrders;
    }
    gaps.push(...page.gaps);
    after = page.next;
  } while (after);
  return {
    gaps,
    phase: [...phases].map(([phase, count]) => `${number(count)} ${sentence(phase).toLowerCase()}`).join(", "),
    shownOrders: orders,
  };
}

/**
 * @param {string} symbol `*` for all instruments.
 * @param {number} [partition]
 */
const stateOf = (symbol, partition) => (symbol === "*" ? countInstruments() : stateRow("instruments", symbol, partition));

/**
 * The phase as it is now. Another halt, or an extension, can keep it from the requested one.
 * @param {string} symbol `*` for all instruments.
 * @param {number} [partition]
 */
async function describePhase(symbol, partition) {
  const { phase } = await stateOf(symbol, partition);
  return symbol === "*" ? `Instruments: ${phase}` : `Phase of ${symbol}: ${sentence(phase).toLowerCase()}`;
}

/**
 * @param {string} symbol `*` for all instruments.
 * @param {string} phase
 * @returns {Promise<Plan>}
 */
async function planPhase(symbol, phase) {
  const name = symbol === "*" ? "all instruments" : symbol;
  const partition = await partitionOf(symbol);
  const state = await stateOf(symbol, partition);
  const orders = facts([["Displayed orders", number(state.shownOrders)]]);
  const effect =
    phase === "halted" &&
    h("p", { class: "notice warning" }, "Matching stops, and new orders are rejected. Open orders stay.");
  return {
    command: { path: "phase", body: { instrument: symbol, phase }, partition },
    summary: [difference("Phase", sentence(state.phase), sentence(phase)), orders, ...gapNotices(state.gaps), effect],
    label: phase === "halted" ? `Halt ${name}` : `Set the phase of ${name}`,
    done: () => describePhase(symbol, partition),
    isDestructive: phase !== "continuous",
    // A halt must not wait for a preview.
    hasNoDryRun: phase === "halted",
  };
}

/** @type {(symbol: string, phase: string) => Promise<void>} */
export const reviewPhase = async (symbol, phase) => review(await planPhase(symbol, phase));

/** @param {string} symbol */
export function setPhase(symbol) {
  const choices = Object.fromEntries(PHASES.map((phase) => [phase, sentence(phase)]));
  ask(
    `Phase of ${symbol === "*" ? "all instruments" : symbol}`,
    [{ name: "phase", label: "Phase", choices }],
    ({ phase }) => planPhase(symbol, phase),
  );
}

/** Partition 1 passes it on to the others. A further one gets it directly, in case partition 1 is down. */
export function reviewReopen() {
  const partition = singlePartition() === 1 ? undefined : singlePartition();
  return review({
    command: { path: "reopen", body: {}, partition },
    summary: [h("p", {}, "Ends the time for cancels after an outage or a halted start. Open orders can trade again.")],
    label: isPartitioned() && partition === undefined ? "Reopen all partitions" : "Reopen trading",
    done: "Reopening confirmed",
  });
}

/** @param {string} old */
export function rename(old) {
  ask(`Rename ${old}`, [{ name: "symbol", label: "New symbol" }], ({ symbol }) => ({
    command: { method: "PATCH", path: pathOf("instruments", old), body: { symbol } },
    label: "Rename instrument",
    done: `${old} is now ${symbol}`,
    next: addressOf("instruments", symbol),
  }));
}

/** @param {string} symbol */
export const archive = (symbol) =>
  review({
    command: { method: "PATCH", path: pathOf("instruments", symbol), body: { archived: true } },
    summary: [h("p", { class: "notice warning" }, "Archiving cannot be undone. The instrument can never trade again.")],
    label: `Archive ${symbol}`,
    done: `${symbol} is archived`,
    isDestructive: true,
    next: addressOf("instruments"),
  });

/** @param {string} symbol */
export function setReferencePrice(symbol) {
  ask(`Reference price of ${symbol}`, [{ name: "typed", label: "Price" }], async ({ typed }) => {
    const [price, partition] = [decimal(typed, "Price"), await partitionOf(symbol)];
    const { reference, last } = await stateRow("instruments", symbol, partition);
    return {
      command: { path: "reference-price", body: { instrument: symbol, price }, partition },
      summary: [difference("Reference price", number(reference), number(price)), facts([["Last price", number(last)]])],
      label: "Set reference price",
      done: "Reference price set",
    };
  });
}

/** @type {(symbol: string, price: string) => Promise<unknown>} */
export const reviewUncross = async (symbol, price) =>
  review({
    command: { path: "uncross", body: { instrument: symbol, price }, partition: await partitionOf(symbol) },
    summary: [h("p", {}, "The auction price is outside its range."), facts([["Auction price", number(price)]])],
    label: `Release the auction of ${symbol}`,
    done: async () => describePhase(symbol, await partitionOf(symbol)),
    isDestructive: true,
  });

/** @param {string} symbol `*` for the whole market. */
export async function reviewResume(symbol) {
  const name = symbol === "*" ? "the market" : symbol;
  const partition = await partitionOf(symbol);
  return review({
    command: { path: "resume", body: { instrument: symbol }, partition },
    summary: [h("p", {}, "Trading continues in the current phase of the schedule.")],
    label: `Resume ${name}`,
    done: () => describePhase(symbol, partition),
  });
}

/** @param {any} order A row of `state/orders`. */
export async function cancelOrder({ orderId, session: owner, side, quantity, symbol, partition }) {
  return review({
    command: { path: "cancel-order", body: { order_id: String(orderId) }, partition },
    summary: [h("p", {}, `Order ${orderId} of ${owner}: ${side.toLowerCase()} ${quantity} ${symbol}.`)],
    label: "Cancel the order",
    done: `Order ${orderId} is cancelled`,
    isDestructive: true,
  });
}

/** @param {{scope?: string, target?: string, instrument?: string}} [initial] */
export function massAction(initial = {}) {
  /** @param {import("./controls.js").Values} values */
  const isCancel = ({ action }) => action === "cancel";
  /** @type {import("./controls.js").Control[]} */
  const controls = [
    { name: "action", label: "Action", choices: ACTIONS },
    { name: "scope", label: "Scope", choices: SCOPES, value: initial.scope },
    {
      name: "target",
      label: "Target",
      value: initial.target,
      hint: "A CompID, MEMBER/NAME or a number",
      when: ({ scope }) => scope !== "everyone",
    },
    { name: "instrument", label: "Instrument", value: initial.instrument, isOptional: true, when: isCancel },
    { name: "side", label: "Side", choices: { "": "Both", buy: "Buy", sell: "Sell" }, when: isCancel },
  ];
  // Partition 1 forwards these commands to all others, so it cannot be chosen alone.
  const places = { "": "All", ...Object.fromEntries(Object.entries(partitionChoices()).slice(1)) };
  if (isPartitioned()) controls.push({ name: "only", label: "Partitions", choices: places, value: "" });
  ask("Cancel or block orders", controls, ({ only, ...values }) => {
    const body = Object.fromEntries(Object.entries(values).filter(([, value]) => value));
    const { action, scope, target, instrument, side } = values;
    const [label, whose] = [Reflect.get(ACTIONS, action), `${Reflect.get(SCOPES, scope)} ${target}`];
    return {
      command: { path: "mass-action", body, partition: only ? Number(only) : undefined },
      summary: [
        facts([
          ["Scope", whose],
          ["Instrument", instrument || "All"],
          ["Side", sentence(side || "both")],
        ]),
      ],
      label,
      done: "Done",
      isDestructive: action !== "unblock",
      cancelsOrders: action === "cancel" || action === "kill",
    };
  });
}

/**
 * @param {number} id
 * @param {number} [known] Its partition.
 * @returns {Promise<Plan>}
 */
async function planBust(id, known) {
  const found = await query(pathOf("trades", id), {}, known);
  const partition = known ?? found.partition ?? singlePartition();
  const { time, symbol, price, quantity, notional, quote, buyer, seller } = found;
  const [priceText, quantityText, value] = [price, quantity, notional].map((text) => format(parse(text)));
  const trade = facts([
    ["Instrument", symbol],
    ["Time", dateTime(time)],
    ["Buyer", buyer],
    ["Seller", seller],
    ["Price", priceText],
    ["Quantity", quantityText],
    ["Value", `${value} ${quote}`],
  ]);
  const effect =
    "Positions, balances and fees of both sides are reverted. The orders do not return to the book. A bust cannot be undone.";
  return {
    command: { path: "bust", body: { trade_id: id }, partition },
    summary: [trade, h("p", { class: "notice warning" }, effect)],
    label: `Bust trade ${id}`,
    done: `Trade ${id} busted`,
    isDestructive: true,
  };
}

/** @param {{trade_id: number | string, partition: number}} trade */
export const reviewBust = async ({ trade_id: id, partition }) => review(await planBust(Number(id), partition));

export function bust() {
  ask("Bust a trade", [{ name: "id", label: "Trade id", hint: "FIX tag 527" }], ({ id }) =>
    planBust(integer(id, "Trade id")),
  );
}
