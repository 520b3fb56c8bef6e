// The line below the top bar that says when the market opens, or when its auction is due to end.

import { get } from "../common/rest.js";
import { dayAndTime } from "../common/time.js";
import { element, h, setText } from "../shared.js";
import { on } from "./events.js";
import { market } from "./market.js";

/** @type {Record<string, string>} */
const PHASES = {
  closed: "Closed",
  "pre-open": "Pre-open",
  "opening-auction": "Opening auction",
  continuous: "Continuous trading",
  "volatility-auction": "Volatility auction",
  "closing-auction": "Closing auction",
  halted: "Halted",
};

/** No stream announces a new schedule, or a change between two kinds of auction. */
const REFRESH_MS = 30_000;
/** The gateway sees a change a moment after it is due. */
const DUE_DELAY_MS = 1000;

const line = h("p", { id: "next-phase", hidden: true });
/** @type {ReturnType<typeof setTimeout> | undefined} */
let timer;
let newestRequest = 0;

/** @param {{phase: string, nextPhase: string, nextTime: number}} phases */
function describe({ phase, nextPhase, nextTime }) {
  const event = nextPhase === "closed" ? "Closes" : (PHASES[nextPhase] ?? nextPhase);
  return `${PHASES[phase] ?? phase}. ${event} ${dayAndTime(nextTime)}`;
}

async function refresh() {
  clearTimeout(timer);
  const { instrument } = market;
  if (!instrument) return;
  newestRequest += 1;
  const request = newestRequest;
  const phases = await get("phase", { symbol: instrument.symbol }).catch(() => undefined);
  if (request !== newestRequest) return;
  line.hidden = !phases?.nextPhase;
  let delay = REFRESH_MS;
  if (phases?.nextPhase) {
    setText(line, describe(phases));
    line.classList.toggle("quiet", phases.phase === "continuous");
    const untilDue = phases.nextTime - Date.now();
    if (untilDue > 0) delay = Math.min(delay, untilDue + DUE_DELAY_MS);
  }
  timer = setTimeout(refresh, delay);
}

export function startNextPhase() {
  element("outage").before(line);
  on(["instrument", "phase"], () => {
    line.hidden = true;
    refresh();
  });
}
