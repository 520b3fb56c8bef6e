// What the charts share: a canvas that follows its size and the theme, axis steps, and labels.

import { oncePerFrame } from "../shared.js";
import { theme } from "./theme.js";

const COLOURS = /** @type {const} */ (["up", "down", "text", "muted", "grid", "panel", "accent", "second"]);

/**
 * @typedef {object} Surface
 * @property {CanvasRenderingContext2D} pen
 * @property {number} width In CSS pixels.
 * @property {number} height
 * @property {Record<typeof COLOURS[number], string>} colours
 * @property {{x: number, y: number} | undefined} pointer
 */

/**
 * Calls `draw` with a cleared canvas whenever needed. Returns a function that requests a redraw.
 * @param {HTMLCanvasElement} canvas
 * @param {(surface: Surface) => void} draw
 * @param {AbortSignal} [signal] Ends it.
 */
export function animate(canvas, draw, signal) {
  /** @type {Surface["pointer"]} */
  let pointer;
  const redraw = oncePerFrame(() => {
    const { clientWidth: width, clientHeight: height } = canvas;
    const pen = canvas.getContext("2d");
    if (!pen || !width || !height) return;
    [canvas.width, canvas.height] = [Math.round(width * devicePixelRatio), Math.round(height * devicePixelRatio)];
    pen.scale(devicePixelRatio, devicePixelRatio);
    const style = getComputedStyle(canvas);
    const colours = Object.fromEntries(COLOURS.map((name) => [name, style.getPropertyValue(`--${name}`)]));
    [pen.font, pen.textBaseline] = [`11px ${style.fontFamily}`, "middle"];
    draw({ pen, width, height, pointer, colours: /** @type {Surface["colours"]} */ (colours) });
  });
  /** @param {PointerEvent} event */
  const track = (event) => {
    const hasLeft = event.type === "pointerleave";
    pointer = hasLeft ? undefined : { x: event.offsetX, y: event.offsetY };
    redraw();
  };
  for (const type of /** @type {const} */ (["pointerdown", "pointermove", "pointerleave"])) {
    canvas.addEventListener(type, track);
  }
  new ResizeObserver(redraw).observe(canvas);
  theme.addEventListener("change", redraw, { signal });
  return redraw;
}

/**
 * The smallest of 1, 2, 5, 10, 20 … that is at least `minimum`.
 * @param {number} minimum
 */
export function niceStep(minimum) {
  const power = 10 ** Math.floor(Math.log10(minimum));
  return power * ([1, 2, 5].find((factor) => factor * power >= minimum) ?? 10);
}

/**
 * Round multiples of `unit` in a range, for at most `count` + 1 axis labels.
 * @param {number} low In units of 10^-8, like `high`.
 * @param {number} high
 * @param {number} count
 * @param {bigint} unit
 */
export function axisValues(low, high, count, unit) {
  const units = niceStep(Math.max((high - low) / Math.max(count, 1) / Number(unit), 1));
  const step = BigInt(Math.round(units)) * unit;
  const values = [];
  for (let value = BigInt(Math.ceil(low / Number(step))) * step; value <= high; value += step) values.push(value);
  return values;
}

/**
 * A horizontal or vertical line, one pixel wide.
 * @param {CanvasRenderingContext2D} pen
 * @param {string} colour
 * @param {[number, number, number, number]} ends
 * @param {number[]} [dashes]
 */
export function line(pen, colour, ends, dashes = []) {
  const [x1, y1, x2, y2] = ends.map((value) => Math.floor(value) + 0.5);
  [pen.strokeStyle, pen.lineWidth] = [colour, 1];
  pen.setLineDash(dashes);
  pen.beginPath();
  pen.moveTo(x1, y1);
  pen.lineTo(x2, y2);
  pen.stroke();
  pen.setLineDash([]);
}

/**
 * @param {CanvasRenderingContext2D} pen
 * @param {string} colour
 * @param {string} text
 * @param {[number, number, CanvasTextAlign]} place
 */
export function label(pen, colour, text, [x, y, align]) {
  [pen.fillStyle, pen.textAlign] = [colour, align];
  pen.fillText(text, x, y);
}

/**
 * A label on a coloured background, moved into the canvas if necessary.
 * @param {Surface} surface
 * @param {string} colour
 * @param {string} text
 * @param {[number, number, "left" | "center"]} place
 */
export function tag({ pen, width, colours }, colour, text, [x, y, align]) {
  const length = pen.measureText(text).width + 12;
  const left = Math.max(0, Math.min(align === "left" ? x : x - length / 2, width - length));
  pen.fillStyle = colour;
  pen.beginPath();
  pen.roundRect(left, y - 9, length, 18, 3);
  pen.fill();
  label(pen, colours.panel, text, [left + 6, y + 0.5, "left"]);
}
