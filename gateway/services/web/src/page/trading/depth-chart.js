// The depth chart: cumulative quantity by price, around the middle of the spread.

import { animate, axisValues, label, line, tag } from "../common/canvas.js";
import { format, percentChange } from "../common/decimal.js";
import { element, h, setChildren } from "../shared.js";
import { on } from "./events.js";
import { addGestures } from "./gestures.js";
import { market } from "./market.js";

/** @typedef {import("./book.js").Level} Level */

const PRICE_AXIS_PX = 24;
const ZOOM_MAX = 200;

/** At 1, the nearer end of the book is at the edge. */
let magnification = 1;

/**
 * @param {CanvasRenderingContext2D} pen
 * @param {string} colour
 * @param {[number, number][]} points Best price first.
 * @param {[number, number]} corner Where the area ends, on the price axis.
 */
function paintSteps(pen, colour, points, [end, bottom]) {
  if (!points.length) return;
  let height = bottom;
  pen.beginPath();
  for (const [x, y] of points) {
    pen.lineTo(x, height);
    pen.lineTo(x, (height = y));
  }
  pen.lineTo(end, height);
  [pen.strokeStyle, pen.fillStyle, pen.lineWidth] = [colour, colour, 1.5];
  pen.stroke();
  pen.lineTo(end, bottom);
  pen.globalAlpha = 0.15;
  pen.fill();
  pen.globalAlpha = 1;
}

/** @param {import("../common/canvas.js").Surface} surface */
function draw(surface) {
  const { pen, width, height, colours, pointer } = surface;
  const { instrument, book } = market;
  const sides = [book.bids.levels(), book.asks.levels()];
  const filled = sides.filter((levels) => levels.length);
  if (!instrument || !filled.length) return setChildren(element("legend"), "No orders");
  const middle = (filled[0][0].price + filled[filled.length - 1][0].price) / 2n;
  /** @param {Level} level */
  const distance = ({ price }) => Math.abs(Number(price - middle));
  const extent = Math.min(...filled.map((levels) => distance(levels[levels.length - 1])));
  const reach = Math.max((extent * 1.05) / magnification, 2 * distance(filled[0][0]), 5 * Number(instrument.tick));
  const [bids, asks] = sides.map((levels) => levels.filter((level) => distance(level) <= reach));
  const top = Math.max(...[bids, asks].map((levels) => Number(levels.at(-1)?.cumulative ?? 1n))) * 1.15;
  const bottom = height - PRICE_AXIS_PX;
  /** @param {bigint} price */
  const x = (price) => (width / 2) * (1 + Number(price - middle) / reach);
  /** @param {bigint} quantity */
  const y = (quantity) => bottom * (1 - Number(quantity) / top);

  const quantities = axisValues(1, top * 0.95, bottom / 60, instrument.lot);
  for (const quantity of quantities) line(pen, colours.grid, [0, y(quantity), width, y(quantity)]);
  for (const price of axisValues(
    Number(middle) - reach * 0.88,
    Number(middle) + reach * 0.88,
    width / 100,
    instrument.tick,
  )) {
    line(pen, colours.grid, [x(price), 0, x(price), bottom]);
    label(pen, colours.muted, instrument.price(price), [x(price), bottom + PRICE_AXIS_PX / 2, "center"]);
  }
  /** @type {(level: Level) => [number, number]} */
  const point = ({ price, cumulative }) => [x(price), y(cumulative)];
  // A truncated side ends where its known levels do.
  paintSteps(pen, colours.up, bids.map(point), [Math.max(0, book.bids.horizon ? x(book.bids.horizon) : 0), bottom]);
  paintSteps(pen, colours.down, asks.map(point), [
    Math.min(width, book.asks.horizon ? x(book.asks.horizon) : width),
    bottom,
  ]);
  for (const quantity of quantities) label(pen, colours.muted, format(quantity), [width - 8, y(quantity) - 8, "right"]);

  /** @type {(name: string, value: string) => HTMLElement} */
  const item = (name, value) => h("span", {}, `${name} `, h("b", {}, value));
  setChildren(element("legend"), filled.length === 2 && item("Mid price", instrument.price(middle)));
  if (!pointer) return;
  const isBid = pointer.x < width / 2;
  const level = (isBid ? bids : asks).findLast(({ price }) => (isBid ? x(price) >= pointer.x : x(price) <= pointer.x));
  if (!level) return;
  const [left, above] = point(level);
  const total = `${instrument.quantity(level.cumulative)} ${instrument.base}`;
  line(pen, colours.muted, [left, above, left, bottom], [4, 4]);
  tag(surface, colours.text, instrument.price(level.price), [left, bottom + PRICE_AXIS_PX / 2, "center"]);
  tag(surface, isBid ? colours.up : colours.down, total, [left, above - 14, "center"]);
  element("legend").append(item("Distance", percentChange(middle, level.price)), item("Cumulative", total));
}

export function startDepthChart() {
  const canvas = /** @type {HTMLCanvasElement} */ (element("depth"));
  const redraw = animate(canvas, draw);
  const view = {
    /** @param {number} factor */
    zoom(factor) {
      magnification = Math.min(Math.max(magnification * factor, 1 / ZOOM_MAX), ZOOM_MAX);
      redraw();
    },
    reset: () => view.zoom(1 / magnification),
  };
  addGestures(canvas, view);
  on(["book"], redraw);
  on(["instrument"], view.reset);
  return view;
}
