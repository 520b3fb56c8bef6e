// Market data of the selected instrument. After any gap or failure, it reconnects and reloads everything.

import { parse } from "../common/decimal.js";
import { ApiError, get, isOutdated, PartitionDown, synchronizeClock } from "../common/rest.js";
import { toast } from "../common/toast.js";
import { messageOf, sleep } from "../shared.js";
import { Book, SNAPSHOT_LEVELS } from "./book.js";
import { Candles } from "./candles.js";
import { emit } from "./events.js";
import { Instrument } from "./instrument.js";
import { Listing, LISTING_STREAM, loadSymbols } from "./listing.js";

/** @typedef {{id: number, price: string, qty: string, time: number, isBuyerMaker: boolean}} Trade */
/** @typedef {Record<"last" | "open" | "high" | "low" | "volume", bigint>} Ticker */

const TRADES_MAX = 50;
const RECONNECT_MS = 1000;
/** After a rejection, such as a rate limit. */
const BACK_OFF_MS = 10_000;
/** No stream has the gateway's readiness. */
const POLL_MS = 4000;
/** A gateway that hangs keeps its connections open. */
const READY_TIMEOUT_MS = 4000;
/** A market with fewer one-minute candles opens with one-second candles. */
const MINUTES_MIN = 60;

export const market = {
  /** @type {string[]} All symbols, in listing order. */
  symbols: [],
  /** @type {Instrument | undefined} */
  instrument: undefined,
  /** @type {Ticker | undefined} */
  ticker: undefined,
  /** @type {Trade[]} Newest first. */
  trades: [],
  /** Why earlier trades are missing. */
  tradesProblem: "",
  book: new Book(),
  candles: new Candles("", ""),
  /** @type {"Connecting" | "Live" | "Reconnecting" | "Exchange unavailable" | "Market unavailable" | "No instruments"} */
  state: "Connecting",
  /** Why it is not live. */
  problem: "",
};

let connection = new AbortController();
/** @type {WebSocket | undefined} */
let socket;

/** @param {typeof market.state} state */
function setState(state, problem = "") {
  Object.assign(market, { state, problem });
  emit("connection");
}

/** @param {string[]} values */
function setTicker(...values) {
  const [last, open, high, low, volume] = values.map(parse);
  market.ticker = { last, open, high, low, volume };
}

/** @param {string} interval */
export function setCandleInterval(interval) {
  localStorage.setItem("interval", interval);
  const { symbol, interval: before } = market.candles;
  if (!symbol || interval === before) return;
  if (socket?.readyState === WebSocket.OPEN) {
    const stream = `${symbol.toLowerCase()}@kline_`;
    socket.send(JSON.stringify({ id: 1, method: "UNSUBSCRIBE", params: [stream + before] }));
    socket.send(JSON.stringify({ id: 2, method: "SUBSCRIBE", params: [stream + interval] }));
  }
  market.candles = new Candles(symbol, interval);
  market.candles.loadNewest();
  emit("candles");
}

/** @param {string} symbol */
async function initialInterval(symbol) {
  const chosen = localStorage.getItem("interval");
  if (chosen) return chosen;
  // The chart reports a failure when it loads its own candles.
  const minutes = await get("klines", { symbol, interval: "1m", limit: String(MINUTES_MIN) }).catch(() => []);
  return minutes.length < MINUTES_MIN ? "1s" : "1m";
}

/**
 * An instrument keeps its position when it is renamed, or a new listing takes its name. An archived
 * one leaves the list, and a known symbol moves up.
 * @param {string} symbol
 * @param {string[]} before
 * @param {string[]} now
 */
function newName(symbol, before, now) {
  const position = before.indexOf(symbol);
  const isInPlace = position >= 0 && now[position - 1] === before[position - 1];
  return isInPlace && !before.includes(now[position]) ? now[position] : undefined;
}

/**
 * Reloads the symbols, and returns the one to show.
 * @param {boolean} isReconnect
 * @returns {Promise<string | undefined>}
 */
async function resolveSymbol(isReconnect) {
  const wanted = location.hash.slice(1);
  const before = market.symbols;
  if (before.includes(wanted) && !isReconnect) return wanted;
  const now = (market.symbols = await loadSymbols());
  const renamed = newName(wanted, before, now);
  const named = [wanted, wanted.toUpperCase()].find((name) => now.includes(name));
  const symbol = renamed ?? named ?? now[0];
  if (wanted && symbol && symbol !== named) {
    toast(renamed ? `${wanted} is now named ${symbol}.` : `There is no instrument ${wanted}.`, "error");
  }
  return symbol;
}

/**
 * @param {string} symbol
 * @param {number} id Of a busted trade. It has also left the statistics and the candles.
 */
async function removeTrade(symbol, id) {
  market.trades = market.trades.filter((trade) => trade.id !== id);
  market.candles = new Candles(symbol, market.candles.interval);
  market.candles.loadNewest();
  emit("trades", "candles");
  const ticker = await loadTicker(symbol);
  if (symbol === market.instrument?.symbol) setLoadedTicker(ticker);
  emit("ticker");
}

/** Undefined if it is unavailable. @param {string} symbol */
const loadTicker = (symbol) => get("ticker/24hr", { symbol, type: "MINI" }).catch(() => undefined);

/** @param {any} ticker From `loadTicker`. */
function setLoadedTicker(ticker) {
  market.ticker = undefined;
  if (ticker) setTicker(ticker.lastPrice, ticker.openPrice, ticker.highPrice, ticker.lowPrice, ticker.volume);
}

/**
 * Returns false if the book needs a new snapshot.
 * @param {any} message
 */
function apply(message) {
  switch (message.e) {
    case "depthUpdate":
      emit("book");
      return market.book.apply(message);
    case "trade":
      if (message.t <= (market.trades[0]?.id ?? -1)) break;
      market.trades.unshift({
        id: message.t,
        price: message.p,
        qty: message.q,
        time: message.T,
        isBuyerMaker: message.m,
      });
      market.trades.splice(TRADES_MAX);
      emit("trades");
      break;
    case "tradeBusted":
      if (message.s === market.instrument?.symbol) removeTrade(message.s, message.t);
      break;
    case "kline":
      if (message.k.i === market.candles.interval) market.candles.update(message.k);
      break;
    case "24hrMiniTicker":
      setTicker(message.c, message.o, message.h, message.l, message.v);
      emit("ticker");
  }
  return true;
}

/**
 * Follows one instrument until something fails, and then throws.
 * @param {string} symbol
 * @param {AbortController} attempt
 */
async function follow(symbol, attempt) {
  const { signal } = attempt;
  const interval = symbol === market.candles.symbol ? market.candles.interval : await initialInterval(symbol);
  signal.throwIfAborted();
  const streams = ["depth@100ms", "trade", "miniTicker", `kline_${interval}`].map(
    (name) => `${symbol.toLowerCase()}@${name}`,
  );
  const opened = new WebSocket(`${location.origin.replace("http", "ws")}/ws/${streams.join("/")}/${LISTING_STREAM}`);
  signal.addEventListener("abort", () => opened.close());
  opened.onclose = () => attempt.abort(new Error("The connection was lost."));
  /** @type {any[]} */
  const buffered = [];
  opened.onmessage = ({ data }) => buffered.push(JSON.parse(data));
  const failure = new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
  await Promise.race([failure, new Promise((resolve) => (opened.onopen = resolve))]);

  const [instrument, depth, trades, ticker] = await Promise.all([
    Instrument.load(symbol),
    get("depth", { symbol, limit: String(SNAPSHOT_LEVELS) }).catch((error) => {
      if (!(error instanceof PartitionDown)) throw error;
    }),
    // History can depend on a database, and trading must not.
    get("trades", { symbol, limit: String(TRADES_MAX) }).catch(messageOf),
    loadTicker(symbol),
    synchronizeClock(),
  ]);
  signal.throwIfAborted();
  socket = opened;
  history.replaceState(null, "", `#${symbol}`);
  Object.assign(market, { book: new Book(depth), candles: new Candles(symbol, interval) });
  market.trades = Array.isArray(trades) ? trades.reverse() : [];
  market.tradesProblem = Array.isArray(trades) ? "" : `Earlier trades are unavailable: ${trades}`;
  setLoadedTicker(ticker);
  setInstrument(instrument);
  market.candles.loadNewest();
  if (!depth) {
    emit("ticker", "book", "trades", "candles");
    opened.onmessage = null;
    setState("Market unavailable");
    while (await isOutdated(symbol, signal)) await sleep(RECONNECT_MS);
    throw new Error("The order book must be reloaded.");
  }
  const listing = new Listing(instrument, attempt, setInstrument);
  /** @param {any} message */
  const take = (message) => {
    listing.apply(message);
    if (!apply(message)) attempt.abort(new Error("The order book must be reloaded."));
  };
  buffered.forEach(take);
  opened.onmessage = ({ data }) => take(JSON.parse(data));
  emit("ticker", "book", "trades", "candles");
  await Promise.race([failure, pollReadiness(listing, signal)]);
}

/** @param {Instrument} instrument */
function setInstrument(instrument, symbols = market.symbols) {
  const before = market.instrument;
  Object.assign(market, { instrument, symbols });
  const isSame = /** @type {const} */ (["symbol", "tick", "lot"]).every((name) => before?.[name] === instrument[name]);
  emit(isSame ? "phase" : "instrument");
}

/**
 * @param {Listing} listing
 * @param {AbortSignal} signal
 */
async function pollReadiness(listing, signal) {
  for (;;) {
    const limited = AbortSignal.any([signal, AbortSignal.timeout(READY_TIMEOUT_MS)]);
    const { ok } = await fetch("/ready", { signal: limited, cache: "no-store" });
    const { symbol, partition } = listing.instrument;
    // The gateway is ready as long as any partition is.
    const isDown = ok && partition !== undefined && (await isOutdated(symbol, limited));
    const isLive = ok && !isDown;
    // The gateway may have skipped changes while it caught up.
    if (isLive && ["Exchange unavailable", "Market unavailable"].includes(market.state)) listing.reload();
    setState(isLive ? "Live" : isDown ? "Market unavailable" : "Exchange unavailable");
    await sleep(isLive ? POLL_MS : RECONNECT_MS);
  }
}

/** Shows the instrument that the address names. */
async function connect() {
  connection.abort();
  const { signal } = (connection = new AbortController());
  setState("Connecting");
  for (let isReconnect = false; !signal.aborted; isReconnect = true) {
    const attempt = new AbortController();
    signal.addEventListener("abort", () => attempt.abort(), { signal: attempt.signal });
    try {
      const symbol = await resolveSymbol(isReconnect);
      if (symbol) await follow(symbol, attempt);
      else setState("No instruments");
    } catch (error) {
      attempt.abort();
      if (!signal.aborted) setState("Reconnecting", messageOf(error));
      if (error instanceof ApiError) await sleep(BACK_OFF_MS);
    }
    await sleep(RECONNECT_MS);
  }
}

export function startMarket() {
  addEventListener("hashchange", connect);
  connect();
}
