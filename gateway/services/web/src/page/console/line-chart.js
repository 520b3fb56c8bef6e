// A chart of values over time. Missing samples leave a gap.

import { animate, label, line, niceStep, tag } from "../common/canvas.js";
import { clock } from "../common/time.js";
import { timeLabels } from "../common/time-axis.js";
import { h, setChildren } from "../shared.js";

/** @typedef {{time: number, value: number | undefined}} Point */
/** @typedef {{name: string, colour: "accent" | "second", points: Point[]}} Series */

const [LEFT, BOTTOM, TOP] = [58, 24, 10];
/** Points that are further apart are not connected. */
const GAP_MS = 2500;

/**
 * @param {CanvasRenderingContext2D} pen
 * @param {Point[]} points
 * @param {(time: number) => number} x
 * @param {(value: number) => number} y
 */
function paintLine(pen, points, x, y) {
  pen.beginPath();
  points.forEach(({ time, value }, at) => {
    if (value === undefined) return;
    const isJoined = points[at - 1]?.value !== undefined && time - points[at - 1].time < GAP_MS;
    if (!isJoined) pen.moveTo(x(time), y(value));
    pen.lineTo(x(time) + 0.1, y(value));
  });
  [pen.lineWidth, pen.lineJoin, pen.lineCap] = [2, "round", "round"];
  pen.stroke();
}

/**
 * @param {string} title
 * @param {{series: () => Series[], spanMs: () => number, format: (value: number) => string, signal: AbortSignal}} options
 */
export function createLineChart(title, { series, spanMs, format, signal }) {
  const canvas = h("canvas", { role: "img", "aria-label": title });
  const legend = h("div", { class: "legend" });
  /** @param {import("../common/canvas.js").Surface} surface */
  const draw = (surface) => {
    const { pen, width, height, colours, pointer } = surface;
    const [span, bottom, right] = [spanMs(), height - BOTTOM, width - 12];
    const start = Date.now() - span;
    const visible = series().map((one) => ({ ...one, points: one.points.filter(({ time }) => time >= start) }));
    const largest = Math.max(...visible.flatMap(({ points }) => points.map(({ value }) => value ?? 0)), 4);
    const step = niceStep(largest / 4);
    const top = Math.ceil(largest / step) * step;
    /** @param {number} time */
    const x = (time) => LEFT + ((time - start) / span) * (right - LEFT);
    /** @param {number} value */
    const y = (value) => bottom - (value / top) * (bottom - TOP);
    for (let value = 0; value <= top; value += step) {
      line(pen, colours.grid, [LEFT, y(value), right, y(value)]);
      label(pen, colours.muted, value ? format(value) : "0", [LEFT - 8, y(value), "right"]);
    }
    const labelOf = timeLabels(1000, (span * 80) / (right - LEFT));
    for (let time = Math.ceil(start / 1000) * 1000; x(time) < width - 26; time += 1000) {
      const text = labelOf(time);
      if (text) label(pen, colours.muted, text, [x(time), bottom + BOTTOM / 2, "center"]);
    }
    for (const { colour, points } of visible) {
      pen.strokeStyle = colours[colour];
      paintLine(pen, points, x, y);
    }
    const time = visible[0].points.findLast((point) => !pointer || x(point.time) <= pointer.x)?.time;
    if (pointer && time) {
      line(pen, colours.muted, [x(time), TOP, x(time), bottom], [4, 4]);
      tag(surface, colours.text, clock(time), [x(time), bottom + BOTTOM / 2, "center"]);
    }
    const entries = visible.map(({ name, colour, points }) => {
      const value = points.find((point) => point.time === time)?.value;
      return h(
        "span",
        { class: `series-${colour}` },
        `${name} `,
        h("b", {}, value === undefined ? "–" : format(value)),
      );
    });
    setChildren(legend, ...entries);
  };
  return { element: h("div", { class: "chart" }, legend, canvas), redraw: animate(canvas, draw, signal) };
}
