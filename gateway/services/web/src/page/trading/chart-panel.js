// The chart's toolbar: switches between price and depth, and passes on the interval and zoom.

import { tabs } from "../common/tabs.js";
import { element } from "../shared.js";
import { startDepthChart } from "./depth-chart.js";
import { on } from "./events.js";
import { market, setCandleInterval } from "./market.js";
import { startPriceChart } from "./price-chart.js";

const ZOOM_FACTOR = 1.4;

export function startChartPanel() {
  const [price, depth] = [startPriceChart(), startDepthChart()];
  let visible = price;
  const markKind = tabs(element("chart-kind"), (kind) => {
    visible = kind === "price" ? price : depth;
    for (const id of ["candles", "intervals"]) element(id).hidden = visible !== price;
    element("depth").hidden = visible !== depth;
  });
  markKind("price");
  const markInterval = tabs(element("intervals"), setCandleInterval);
  on(["candles"], () => markInterval(market.candles.interval));
  element("zoom-in").onclick = () => visible.zoom(ZOOM_FACTOR);
  element("zoom-out").onclick = () => visible.zoom(1 / ZOOM_FACTOR);
  element("zoom-reset").onclick = () => visible.reset();
}
