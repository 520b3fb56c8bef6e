// An order book, kept current from a snapshot and the depth stream (docs/web.md, "Keep a book").

import { ceilTo, compare, floorTo, multiply, parse } from "../common/decimal.js";

/** @typedef {{price: bigint, quantity: bigint, cumulative: bigint}} Level */

export const SNAPSHOT_LEVELS = 1000;
/** A truncated side is reloaded when fewer levels remain. */
const LEVELS_MIN = 200;

class Side {
  /**
   * @param {boolean} isBid
   * @param {string[][]} snapshot
   */
  constructor(isBid, snapshot) {
    this.isBid = isBid;
    /** @type {Map<bigint, bigint>} */
    this.quantities = new Map();
    /** The last price of a truncated snapshot. The levels beyond it are not all known. */
    this.horizon = snapshot.length < SNAPSHOT_LEVELS ? undefined : parse(snapshot[snapshot.length - 1][0]);
    this.update(snapshot);
  }

  /** @param {string[][]} changes */
  update(changes) {
    for (const [price, quantity] of changes.map((change) => change.map(parse))) {
      const isBeyond = this.horizon !== undefined && this.order(price, this.horizon) > 0;
      if (quantity === 0n || isBeyond) this.quantities.delete(price);
      else this.quantities.set(price, quantity);
    }
  }

  /** Sorts better prices first. @type {(a: bigint, b: bigint) => number} */
  order = (a, b) => (this.isBid ? compare(b, a) : compare(a, b));

  /**
   * Best first. Grouping rounds away from the spread, so a row's price reaches all of its quantity.
   * @param {bigint} [step]
   */
  levels(step = 1n) {
    /** @type {Level[]} */
    const levels = [];
    let cumulative = 0n;
    for (const [exact, quantity] of [...this.quantities].sort(([a], [b]) => this.order(a, b))) {
      const price = this.isBid ? floorTo(exact, step) : ceilTo(exact, step);
      const same = levels.at(-1)?.price === price ? levels.pop() : undefined;
      cumulative += quantity;
      levels.push({ price, quantity: quantity + (same?.quantity ?? 0n), cumulative });
    }
    return levels;
  }

  /**
   * What a market order would trade against the displayed orders.
   * @param {bigint} quantity
   */
  sweep(quantity) {
    let [left, total] = [quantity, 0n];
    for (const level of this.levels()) {
      const traded = level.quantity < left ? level.quantity : left;
      [left, total] = [left - traded, total + multiply(traded, level.price)];
    }
    return { filled: quantity - left, total };
  }
}

export class Book {
  /** @param {{lastUpdateId: number, bids: string[][], asks: string[][]}} snapshot */
  constructor({ lastUpdateId, bids, asks } = { lastUpdateId: 0, bids: [], asks: [] }) {
    this.sequence = lastUpdateId;
    this.bids = new Side(true, bids);
    this.asks = new Side(false, asks);
  }

  /**
   * Returns false if the book needs a new snapshot.
   * @param {{U: number, u: number, b: string[][], a: string[][]}} change
   */
  apply({ U: first, u: last, b: bids, a: asks }) {
    if (last <= this.sequence) return true;
    if (first > this.sequence + 1) return false;
    this.sequence = last;
    this.bids.update(bids);
    this.asks.update(asks);
    return [this.bids, this.asks].every((side) => side.horizon === undefined || side.quantities.size >= LEVELS_MIN);
  }
}
