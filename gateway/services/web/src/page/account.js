// The trader's orders, trades and balances. They are reloaded whenever the user data stream reports a change.

import { parse } from "./common/decimal.js";
import { isBadKey, PartitionDown, read, sign, synchronizeClock } from "./common/rest.js";
import { toast } from "./common/toast.js";
import { messageOf, sleep } from "./shared.js";
import { emit, on } from "./trading/events.js";
import { readPage } from "./trading/history.js";
import { market } from "./trading/market.js";
import { announce, announceMissed } from "./trading/order-news.js";

/** @typedef {import("./common/rest.js").Credentials} Credentials */
/** @typedef {{asset: string, free: string, locked: string}} Balance */
/** @typedef {{kind: string, symbol: string, endTime: number | undefined, problem?: string}} HistoryState */

const HISTORY_PAGE_ROWS = 100;
const RETRY_MS = 1000;
/** Beyond a burst of reloads, the pause keeps a busy account within the rate limit. */
const [BURST, PAUSE_MS] = [8, 2500];
/** No stream reports an outage of a partition. */
const [PARTITIONS_POLL_MS, OUTAGE_POLL_MS] = [15_000, 5000];

const empty = () => ({
  /** @type {Credentials | undefined} */
  credentials: undefined,
  /** @type {any[]} Newest first, like the history. */
  openOrders: [],
  /** @type {Balance[]} */
  balances: [],
  hasStaleBalances: false,
  /** Why open orders are missing. */
  ordersGap: "",
  /** Why the balances are unknown. */
  balancesGap: "",
  /** @type {(HistoryState & import("./trading/history.js").Page) | undefined} */
  history: undefined,
  /** @type {{symbol: string, maker: bigint, taker: bigint} | undefined} */
  fees: undefined,
  isLoaded: false,
  canTrade: true,
  /** Why the data may be stale. */
  problem: "",
});

export const account = empty();

/** @type {WebSocket | undefined} */
let socket;
/** @type {{kind: string, endTime: number | undefined}} The visible page of `orders` or `fills`, or of neither. */
let watched = { kind: "", endTime: undefined };
let historyRequests = 0;
let [isReloading, isStale] = [false, false];
/** @type {number[]} */
let reloadTimes = [];
/** @type {number | undefined} */
let pollTimer;
/** Whether the stream reports changes now, and whether it has reported all since the last reload. */
let [hasStream, hasReportedAll] = [false, false];

/**
 * @param {string} kind
 * @param {number | undefined} endTime
 */
export async function watchHistory(kind, endTime) {
  watched = { kind, endTime };
  emit("account");
  // A click must not wait for the pause between reloads.
  if (account.credentials && market.instrument) await loadHistory(account.credentials, market.instrument.symbol);
}

/** @param {string} asset */
export function available(asset) {
  return parse(account.balances.find((one) => one.asset === asset)?.free ?? "0");
}

/**
 * History can depend on a database, so its failure must not hide the open orders.
 * @param {Credentials} credentials
 * @param {string} symbol
 */
async function loadHistory(credentials, symbol) {
  const [{ kind, endTime }, request] = [watched, ++historyRequests];
  if (!kind) return;
  const page = await readPage({ credentials, kind, symbol }, HISTORY_PAGE_ROWS, endTime).catch((error) => ({
    rows: [],
    problem: `The history is unavailable: ${messageOf(error)}`,
  }));
  if (request !== historyRequests || credentials !== account.credentials) return;
  account.history = { kind, symbol, endTime, ...page };
  emit("account");
}

/** @param {unknown} error */
function unlessPartitionDown(error) {
  if (!(error instanceof PartitionDown)) throw error;
  return [];
}

/**
 * While the gateway lacks the state of a partition, it lists open orders only by instrument.
 * @param {Credentials} credentials
 * @param {string} symbol
 * @returns {Promise<{openOrders: any[], ordersGap: string}>}
 */
async function loadOpenOrders(credentials, symbol) {
  try {
    return { openOrders: (await read(credentials, "openOrders")).reverse(), ordersGap: "" };
  } catch (error) {
    unlessPartitionDown(error);
    const orders = await read(credentials, "openOrders", { symbol }).catch(unlessPartitionDown);
    const ordersGap = "Part of the exchange is unavailable. At most the selected instrument's orders are listed.";
    return { openOrders: orders.reverse(), ordersGap };
  }
}

/**
 * While the gateway lacks the state of a partition, it has no totals. The others still trade.
 * @param {Credentials} credentials
 */
async function loadBalances(credentials) {
  try {
    const response = await read(credentials, "account", { omitZeroBalances: "true" });
    const { balances, canTrade, unavailablePartitions = [] } = response;
    return { balances, canTrade, hasStaleBalances: unavailablePartitions.length > 0, balancesGap: "" };
  } catch (error) {
    unlessPartitionDown(error);
    const balancesGap = "Balances are unknown while part of the exchange is unavailable.";
    return { balances: [], hasStaleBalances: false, balancesGap };
  }
}

/**
 * @param {Credentials} credentials
 * @param {string} symbol
 */
async function load(credentials, symbol) {
  const [orders, funds, [rates]] = await Promise.all([
    loadOpenOrders(credentials, symbol),
    loadBalances(credentials),
    read(credentials, "asset/tradeFee", { symbol }).catch(unlessPartitionDown),
    loadHistory(credentials, symbol),
  ]);
  const fees = rates && { symbol, maker: parse(rates.makerCommission), taker: parse(rates.takerCommission) };
  return { ...orders, ...funds, fees };
}

export async function reload() {
  isStale = true;
  if (isReloading) return;
  isReloading = true;
  while (isStale && account.credentials && market.instrument) {
    const { credentials } = account;
    isStale = false;
    try {
      const hadStream = hasStream;
      const loaded = await load(credentials, market.instrument.symbol);
      if (credentials === account.credentials) {
        if (!hasReportedAll && !loaded.ordersGap) announceMissed(account.openOrders, loaded.openOrders);
        hasReportedAll = hadStream && hasStream;
        Object.assign(account, loaded, { isLoaded: true, problem: "" });
      }
    } catch (error) {
      if (credentials === account.credentials) fail(error);
      isStale = true;
    }
    emit("account");
    reloadTimes = [...reloadTimes.slice(1 - BURST), performance.now()];
    const isBusy = reloadTimes.length === BURST && performance.now() - reloadTimes[0] < BURST * PAUSE_MS;
    await sleep(isBusy || account.problem ? PAUSE_MS : 100);
  }
  isReloading = false;
  clearTimeout(pollTimer);
  const isOutage = account.hasStaleBalances || account.balancesGap !== "";
  if (account.credentials && (isOutage || market.instrument?.partition !== undefined)) {
    pollTimer = window.setTimeout(reload, isOutage ? OUTAGE_POLL_MS : PARTITIONS_POLL_MS);
  }
}

/** @param {unknown} error */
function fail(error) {
  if (!isBadKey(error)) {
    account.problem = `Orders and balances may be out of date: ${messageOf(error)}`;
    return;
  }
  logOut();
  toast(`You have been logged out: ${messageOf(error)}`, "error");
}

/** @param {Credentials} credentials */
function subscribe(credentials) {
  const opened = new WebSocket(`${location.origin.replace("http", "ws")}/ws-api/v3`);
  socket = opened;
  opened.onopen = async () => {
    const params = Object.fromEntries(await sign(credentials, { apiKey: credentials.key }));
    opened.send(JSON.stringify({ id: 1, method: "userDataStream.subscribe.signature", params }));
  };
  opened.onmessage = ({ data }) => {
    const { error, event } = JSON.parse(data);
    if (error) return opened.close();
    if (event?.e === "serverShutdown") return; // The connection is closed next, and then opened again.
    if (event?.e === "executionReport") announce(event);
    if (!event) hasStream = true;
    // Trades before the response to the subscription were not reported.
    if (!event || event.x === "TRADE" || event.bustedTradeId) emit("execution");
    reload();
  };
  opened.onclose = async () => {
    if (socket !== opened) return;
    [hasStream, hasReportedAll] = [false, false];
    reload();
    await sleep(RETRY_MS);
    if (socket === opened) subscribe(credentials);
  };
}

/**
 * Verifies a key and logs in with it.
 * @param {Credentials} credentials
 */
export async function logIn(credentials) {
  await synchronizeClock();
  await read(credentials, "account", { omitZeroBalances: "true" });
  resume(credentials);
}

/** @param {Credentials} credentials */
function resume({ key, secret }) {
  logOut();
  account.credentials = { key, secret };
  sessionStorage.setItem("member", JSON.stringify(account.credentials));
  subscribe(account.credentials);
  emit("account");
}

export function logOut() {
  socket?.close();
  socket = undefined;
  hasStream = false;
  sessionStorage.removeItem("member");
  Object.assign(account, empty());
  emit("account");
}

/** Restores the login of this tab. */
export function startAccount() {
  on(["instrument"], reload);
  let wasDown = false;
  on(["connection"], () => {
    const isDown = market.state === "Market unavailable";
    if (isDown !== wasDown) reload();
    wasDown = isDown;
  });
  const stored = sessionStorage.getItem("member");
  if (stored) resume(JSON.parse(stored));
}
