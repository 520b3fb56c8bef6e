// An instrument's rules, and the formats and input checks that follow from them.

import { abs, format, parse, parseTyped, placesOf } from "../common/decimal.js";
import { get, PartitionDown } from "../common/rest.js";

/** The two readings of `1,085` differ by a factor of 1000. Its square root selects the nearer one. */
const PLAUSIBLE_FACTOR = 32n;

export class Instrument {
  /** @param {any} info An entry of `exchangeInfo`. */
  constructor({ symbol, baseAsset, quoteAsset, status, partition, feeInReceivedAsset, filters }) {
    /** @param {string} type */
    const filter = (type) => filters.find((/** @type {any} */ one) => one.filterType === type);
    const [price, lot, notional] = ["PRICE_FILTER", "LOT_SIZE", "NOTIONAL"].map(filter);
    /** @type {string} */
    this.symbol = symbol;
    /** @type {string} */
    this.base = baseAsset;
    /** @type {string} Empty if the instrument has positions but no balances. */
    this.quote = quoteAsset;
    /** @type {string} */
    this.status = status;
    /** @type {number | undefined} Absent if the venue has only one. */
    this.partition = partition;
    /** Whether a buyer pays its fee in the base asset. */
    this.isFeeInReceivedAsset = Boolean(feeInReceivedAsset);
    this.name = this.quote ? `${this.base}/${this.quote}` : this.base;
    this.tick = parse(price.tickSize);
    this.lot = parse(lot.stepSize);
    this.priceRange = [price.minPrice, price.maxPrice].map(parse);
    this.quantityRange = [lot.minQty, lot.maxQty].map(parse);
    this.notionalMin = parse(notional?.minNotional ?? "0");
    this.pricePlaces = placesOf(this.tick);
    this.quantityPlaces = placesOf(this.lot);
  }

  /** @param {string} symbol */
  static async load(symbol) {
    const { symbols } = await get("exchangeInfo", { symbol }).catch((error) => {
      if (!(error instanceof PartitionDown)) throw error;
      return get("exchangeInfo", { symbols: JSON.stringify([symbol]) }); // Any partition can respond to this.
    });
    return new Instrument(symbols[0]);
  }

  /** @param {bigint} value */
  price(value) {
    return format(value, this.pricePlaces);
  }

  /** @param {bigint} value */
  quantity(value) {
    return format(value, this.quantityPlaces);
  }

  /** @param {bigint} value An amount of the quote asset. */
  money(value) {
    return `${format(value, Math.min(this.pricePlaces, 2))} ${this.quote}`.trim();
  }

  /**
   * @param {string} text
   * @param {string} name
   * @param {bigint} [current] A price of the market, or of the amended order.
   */
  readPrice(text, name, current) {
    // With a tick of 0.001, `1,085` is an everyday price. It is clear if nobody can mean 1085.
    const [min, max] = this.priceRange.map(abs);
    const rangeLimit = min > max ? min : max;
    const limit = current ? abs(current) * PLAUSIBLE_FACTOR : rangeLimit;
    const price = parseTyped(text, name, this.pricePlaces >= 3 ? limit : undefined);
    return checked(price, name, this.tick, this.priceRange);
  }

  /** @param {string} text */
  readQuantity(text) {
    return checked(parseTyped(text, "Quantity"), "Quantity", this.lot, this.quantityRange);
  }
}

/**
 * Throws rather than rounds: an order has exactly the values that were typed.
 * @param {bigint} value
 * @param {string} name
 * @param {bigint} step
 * @param {bigint[]} range
 */
function checked(value, name, step, [min, max]) {
  if (value % step !== 0n) throw new Error(`${name} must be a multiple of ${format(step)}.`);
  if (value < min || value > max) throw new Error(`${name} must be between ${format(min)} and ${format(max)}.`);
  return value;
}
