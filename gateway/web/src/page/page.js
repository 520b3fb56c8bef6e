// @ts-check
// The market: one instrument at a time, kept current by WebSocket.

import * as account from "./account.js";
import { element, fill, number } from "./shared.js";

const LEVELS = 12;
const TRADES = 30;
const INTERVALS = ["1m", "5m", "1h", "1d"];

/** @typedef {{begin: number, open: number, high: number, low: number, close: number, volume: number}} Candle */
/** @typedef {import("./shared.js").Market} Market */

/** @type {Market[]} */
let markets = [];
/** @type {Market | undefined} */
let market;
let interval = INTERVALS[0];
/** @type {Candle[]} */
let candles = [];
/** @type {WebSocket | undefined} */
let socket;

/**
 * @param {string} path
 * @returns {Promise<any>}
 */
async function get(path) {
  const answer = await fetch(`/api/v3/${path}`);
  if (!answer.ok) throw new Error(`${path}: ${answer.status}`);
  return answer.json();
}

/**
 * Decimals that a step such as 0.01000000 needs.
 * @param {string} step
 */
const digitsOf = (step) => step.replace(/0+$/, "").split(".")[1]?.length ?? 0;

/** @param {{lastUpdateId?: number, bids: [string, string][], asks: [string, string][]}} book */
function showBook({ lastUpdateId, bids, asks }) {
  if (!market) return;
  element("sequence").textContent = lastUpdateId ? `at ${lastUpdateId}` : "";
  const { digits, lotDigits } = market;
  const most = Math.max(...[...bids, ...asks].map(([, quantity]) => Number(quantity)), 0);
  /** @param {string} kind */
  const row = (kind) => (/** @type {[string, string]} */ [price, quantity]) => ({
    cells: [number(price, digits), number(quantity, lotDigits)],
    kind,
    share: Number(quantity) / most,
    onclick: () => account.takePrice(price),
  });
  fill("asks", asks.slice(0, LEVELS).reverse().map(row("down")));
  fill("bids", bids.slice(0, LEVELS).map(row("up")));
  const spread = bids.length && asks.length ? Number(asks[0][0]) - Number(bids[0][0]) : undefined;
  element("spread").textContent = spread === undefined ? "one side is empty" : `spread ${number(spread, digits)}`;
}

/** @type {{price: string, quantity: string, time: number, sold: boolean}[]} */
let trades = [];

function showTrades() {
  const { digits, lotDigits } = market ?? { digits: 2, lotDigits: 2 };
  trades = trades.slice(0, TRADES);
  const rows = trades.map(({ price, quantity, time, sold }) => ({
    cells: [number(price, digits), number(quantity, lotDigits), new Date(time).toLocaleTimeString()],
    kind: sold ? "down" : "up",
  }));
  fill("trades", rows);
}

/** @param {{s: string, c: string, o: string}[]} tickers */
function showTickers(tickers) {
  for (const { s, c, o } of tickers) {
    const known = markets.find(({ symbol }) => symbol === s);
    const button = known && document.querySelector(`#markets [data-symbol="${CSS.escape(s)}"]`);
    if (!known || !button) continue;
    const hasTraded = Number(o) > 0;
    const change = hasTraded ? (100 * (Number(c) - Number(o))) / Number(o) : 0;
    const price = hasTraded ? number(c, known.digits) : "–";
    const percent = hasTraded ? `${change < 0 ? "" : "+"}${change.toFixed(2)} %` : "";
    const [, last, small] = button.children;
    [last.textContent, small.textContent] = [price, percent];
    if (known === market) {
      [element("last").textContent, element("change").textContent] = [price, percent];
      element("change").className = change < 0 ? "down" : "up";
      document.title = `${price} ${s} · portcullis`;
    }
  }
}

function draw() {
  const canvas = /** @type {HTMLCanvasElement} */ (element("candles"));
  const { clientWidth: width, clientHeight: height } = canvas;
  const scale = window.devicePixelRatio;
  [canvas.width, canvas.height] = [width * scale, height * scale];
  const pen = canvas.getContext("2d");
  if (!pen || !market || !candles.length) return;
  pen.scale(scale, scale);
  const style = getComputedStyle(document.body);
  const [right, below, step] = [70, height / 5, 8];
  const shown = candles.slice(-Math.floor((width - right) / step));
  const [high, low] = [Math.max(...shown.map((c) => c.high)), Math.min(...shown.map((c) => c.low))];
  const room = (high - low || high / 100 || 1) * 1.1;
  /** @param {number} price */
  const y = (price) => 10 + ((high + room / 22 - price) / room) * (height - below - 20);
  const volume = Math.max(...shown.map((c) => c.volume)) || 1;
  // Colours of the style sheet, as this browser resolves them.
  const probe = document.createElement("i");
  canvas.after(probe);
  const colours = ["up", "down", "faint", "line"].map((name) => {
    probe.style.color = `var(--${name})`;
    return getComputedStyle(probe).color;
  });
  probe.remove();
  const [up, down, faint, line] = colours;
  pen.font = `12px ${style.fontFamily}`;
  for (let n = 0; n <= 4; n++) {
    const price = low + ((high - low) * n) / 4;
    pen.fillStyle = line;
    pen.fillRect(0, y(price), width - right, 1);
    pen.fillStyle = faint;
    pen.fillText(number(price, market.digits), width - right + 6, y(price) + 4);
  }
  shown.forEach((candle, n) => {
    const x = width - right - (shown.length - n) * step;
    pen.fillStyle = candle.close < candle.open ? down : up;
    pen.fillRect(x + 2, y(candle.high), 1, Math.max(y(candle.low) - y(candle.high), 1));
    const top = y(Math.max(candle.open, candle.close));
    pen.fillRect(x, top, 5, Math.max(y(Math.min(candle.open, candle.close)) - top, 1));
    pen.globalAlpha = 0.4;
    const bar = (candle.volume / volume) * (below - 10);
    pen.fillRect(x, height - bar, 5, bar);
    pen.globalAlpha = 1;
  });
}

/** @param {{t: number, o: string, h: string, l: string, c: string, v: string}} k */
function showCandle(k) {
  const [open, high, low, close, volume] = [k.o, k.h, k.l, k.c, k.v].map(Number);
  if (candles.at(-1)?.begin === k.t) candles.pop();
  candles.push({ begin: k.t, open, high, low, close, volume });
  draw();
}

/** Shows the chosen instrument from the beginning, then as it changes. */
async function connect() {
  socket?.close();
  if (!market) return;
  const { symbol } = market;
  const name = symbol.toLowerCase();
  const streams = [`${name}@depth20@100ms`, `${name}@trade`, `${name}@kline_${interval}`, "!miniTicker@arr"];
  const opened = new WebSocket(`${location.origin.replace("http", "ws")}/stream?streams=${streams.join("/")}`);
  socket = opened;
  opened.onmessage = ({ data }) => {
    if (socket !== opened) return;
    const { stream, data: message } = JSON.parse(data);
    if (stream.includes("@depth")) showBook(message);
    else if (stream.endsWith("@trade")) {
      trades.unshift({ price: message.p, quantity: message.q, time: message.T, sold: message.m });
      showTrades();
    } else if (stream.includes("@kline")) showCandle(message.k);
    else showTickers(message);
  };
  opened.onclose = () => {
    if (socket !== opened) return;
    document.body.classList.add("stale");
    element("state").textContent = "connection lost, trying again …";
    setTimeout(() => socket === opened && connect(), 1000);
  };
  opened.onopen = async () => {
    try {
      const [past, recent, tickers] = await Promise.all([
        get(`klines?symbol=${symbol}&interval=${interval}&limit=300`),
        get(`trades?symbol=${symbol}&limit=${TRADES}`),
        get("ticker/24hr?type=MINI"),
      ]);
      if (socket !== opened) return;
      // A new listing has taken the name of an instrument.
      if (markets.some((one, at) => one.symbol !== tickers[at]?.symbol)) return await begin();
      candles = past.map((/** @type {any[]} */ [begin, ...rest]) => {
        const [open, high, low, close, volume] = rest.map(Number);
        return { begin, open, high, low, close, volume };
      });
      trades = recent.reverse().map((/** @type {any} */ trade) => {
        const { price, qty: quantity, time, isBuyerMaker: sold } = trade;
        return { price, quantity, time, sold };
      });
      showTrades();
      showTickers(tickers.map((/** @type {any} */ t) => ({ s: t.symbol, c: t.lastPrice, o: t.openPrice })));
      draw();
      document.body.classList.remove("stale");
      element("state").textContent = "live";
    } catch {
      opened.close();
    }
  };
}

/** @param {Market} chosen */
function choose(chosen) {
  market = chosen;
  [candles, trades] = [[], []];
  showBook({ bids: [], asks: [] });
  showTrades();
  draw();
  for (const id of ["last", "change"]) element(id).textContent = "";
  element("name").textContent = chosen.symbol;
  account.choose(chosen, markets);
  for (const button of document.querySelectorAll("#markets button")) {
    button.setAttribute("aria-current", String(button.getAttribute("data-symbol") === chosen.symbol));
  }
  connect();
}

async function begin() {
  const { symbols } = await get("exchangeInfo");
  // Unlike its name, the position of an instrument never changes.
  const position = market ? markets.indexOf(market) : 0;
  markets = symbols.map((/** @type {any} */ { symbol, baseAsset, quoteAsset, filters }) => ({
    symbol,
    base: baseAsset,
    quote: quoteAsset,
    digits: digitsOf(filters[0].tickSize),
    lotDigits: digitsOf(filters[1].stepSize),
  }));
  const buttons = markets.map((one) => {
    const button = document.createElement("button");
    button.dataset.symbol = one.symbol;
    for (const tag of ["span", "span", "small"]) button.append(document.createElement(tag));
    button.children[0].textContent = one.symbol;
    button.onclick = () => choose(one);
    return button;
  });
  element("markets").replaceChildren(...buttons);
  const choices = INTERVALS.map((name) => {
    const button = document.createElement("button");
    button.textContent = name;
    button.setAttribute("aria-current", String(name === interval));
    button.onclick = () => {
      interval = name;
      for (const other of choices) other.setAttribute("aria-current", String(other === button));
      connect();
    };
    return button;
  });
  element("intervals").replaceChildren(...choices);
  if (markets[0]) choose(markets[position] ?? markets[0]);
}

async function beginWhenReady() {
  try {
    await begin();
  } catch {
    element("state").textContent = "the exchange cannot be reached, trying again …";
    setTimeout(beginWhenReady, 1000);
  }
}

new ResizeObserver(draw).observe(element("candles"));
account.begin();
beginWhenReady();
