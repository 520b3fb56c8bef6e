// The candles of one instrument and interval: history from REST, then the kline stream.

import { parse } from "../common/decimal.js";
import { ApiError, get } from "../common/rest.js";
import { messageOf, sleep } from "../shared.js";
import { emit } from "./events.js";

/**
 * @typedef {object} Candle
 * @property {number} start
 * @property {number} end Its last millisecond.
 * @property {bigint} open
 * @property {bigint} high
 * @property {bigint} low
 * @property {bigint} close
 * @property {bigint} volume
 */

const PAGE = 500;
const CANDLES_MAX = 10_000;
const RETRY_MS = 2000;

/**
 * @param {any[]} row As REST has it.
 * @returns {Candle}
 */
function candleOf([start, ...rest]) {
  const [open, high, low, close, volume] = rest.slice(0, 5).map(parse);
  return { start, end: rest[5], open, high, low, close, volume };
}

export class Candles {
  /** @type {Candle[]} Oldest first. */
  items = [];
  hasOlder = true;
  isLoaded = false;
  /** Why the last request failed. */
  problem = "";
  #isBusy = false;
  /** @type {Candle[]} Stream messages that arrived during a request. */
  #pending = [];

  /**
   * @param {string} symbol
   * @param {string} interval
   */
  constructor(symbol, interval) {
    this.symbol = symbol;
    this.interval = interval;
  }

  loadNewest() {
    return this.#load({}, (page) => {
      const isJoined = page.length > 0 && page[0].start <= (this.items.at(-1)?.end ?? -Infinity) + 1;
      if (!isJoined) this.hasOlder = page.length === PAGE;
      this.items = [...(isJoined ? this.items.filter(({ start }) => start < page[0].start) : []), ...page];
      this.isLoaded = true;
    });
  }

  loadOlder() {
    if (!this.isLoaded || !this.hasOlder || !this.items.length || this.items.length >= CANDLES_MAX) return;
    this.#load({ endTime: String(this.items[0].start - 1) }, (page) => {
      this.hasOlder = page.length === PAGE;
      this.items.unshift(...page);
    });
  }

  /** @param {any} kline The `k` of a stream message. */
  update({ t, o, h, l, c, v, T }) {
    const candle = candleOf([t, o, h, l, c, v, T]);
    if (this.#isBusy) this.#pending.push(candle);
    else if (!this.isLoaded || !this.#merge(candle)) this.loadNewest();
    emit("candles");
  }

  /**
   * Returns false if candles are missing before this one.
   * @param {Candle} candle
   */
  #merge(candle) {
    const last = this.items.at(-1);
    if (last && candle.start > last.end + 1) return false;
    const index = this.items.findLastIndex(({ start }) => start === candle.start);
    if (index >= 0) this.items[index] = candle;
    else if (!last || candle.start > last.start) this.items.push(candle);
    if (this.items.length > CANDLES_MAX + PAGE) [this.items, this.hasOlder] = [this.items.slice(1), true];
    return true;
  }

  /**
   * @param {Record<string, string>} range
   * @param {(page: Candle[]) => void} take
   */
  async #load(range, take) {
    if (this.#isBusy) return;
    this.#isBusy = true;
    try {
      const { symbol, interval } = this;
      take((await get("klines", { symbol, interval, limit: String(PAGE), ...range })).map(candleOf));
      this.problem = "";
    } catch (error) {
      this.problem = `Earlier candles are unavailable: ${messageOf(error)}`;
      if (error instanceof ApiError && range.endTime) this.hasOlder = false;
      emit("candles");
      await sleep(RETRY_MS);
    }
    this.#isBusy = false;
    for (const candle of this.#pending.splice(0)) {
      // Without history, the chart begins again after a gap.
      if (!this.#merge(candle) && this.problem) this.items = [candle];
    }
    emit("candles");
  }
}
