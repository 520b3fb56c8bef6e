// The top bar: instrument, trading phase, 24-hour statistics and connection state.

import { parse, percentChange } from "../common/decimal.js";
import { get } from "../common/rest.js";
import { element, facts, h, setChildren, setText, sleep } from "../shared.js";
import { on } from "./events.js";
import { market } from "./market.js";
import { startNextPhase } from "./next-phase.js";

/** @type {Record<string, string>} */
const PHASES = { PRE_TRADING: "Pre-open", AUCTION_MATCH: "Auction", HALT: "Halted", BREAK: "Closed" };

const AUCTION_POLL_MS = 1000;
const auctionBanner = h("p", { id: "auction", hidden: true });

function showInstrument() {
  auctionBanner.hidden = true;
  const { instrument } = market;
  if (!instrument) return;
  setText(element("instrument"), instrument.name);
  setText(element("phase"), PHASES[instrument.status] ?? instrument.status);
  element("phase").hidden = instrument.status === "TRADING";
  for (const asset of /** @type {const} */ (["base", "quote"])) {
    for (const unit of document.querySelectorAll(`[data-asset=${asset}]`)) setText(unit, instrument[asset]);
  }
}

function showTicker() {
  const { instrument, ticker, trades } = market;
  if (!instrument) return;
  if (!ticker) return setChildren(element("ticker"), h("span", { class: "muted" }, "Statistics are unavailable"));
  const { open, high, low, volume } = ticker;
  // Trades arrive at once, tickers every second.
  const last = trades.length ? parse(trades[0].price) : ticker.last;
  document.title = `${last ? `${instrument.price(last)} · ` : ""}${instrument.name} · portcullis`;
  if (!last && !volume) return setChildren(element("ticker"), h("span", { class: "muted" }, "No trades yet"));
  const direction = last < open ? "down" : "up";
  const change = `${last < open ? "" : "+"}${instrument.price(last - open)}  ${percentChange(open, last)}`;
  const statistics = facts([
    ["24h change", h("span", { class: direction }, change)],
    ["24h high", instrument.price(last > high && volume ? last : high)],
    ["24h low", instrument.price(last < low && volume ? last : low)],
    [`24h volume (${instrument.base})`, instrument.quantity(volume)],
  ]);
  setChildren(element("ticker"), h("strong", { class: direction }, instrument.price(last)), statistics);
}

function showConnection() {
  const [state, isLive] = [element("state"), market.state === "Live"];
  setText(state, market.state);
  [state.title, state.className] = [market.problem, `status ${isLive ? "good" : "warning"}`];
  const outage = `${market.instrument?.name} cannot trade at the moment. Other instruments may be available.`;
  setText(element("outage"), market.state === "Market unavailable" ? outage : "");
  document.body.classList.toggle("stale", !isLive);
}

const auctioned = () => (market.instrument?.status === "AUCTION_MATCH" ? market.instrument : undefined);

async function showIndicativePrice() {
  const instrument = auctioned();
  if (!instrument) return;
  const auction = await get("auction", { symbol: instrument.symbol }).catch(() => undefined);
  if (instrument !== auctioned()) return;
  let text = "No indicative auction price is published at the moment.";
  if (auction?.indicativePrice) {
    const quantity = `${instrument.quantity(parse(auction.indicativeQty))} ${instrument.base}`;
    text = `Indicative auction price ${instrument.price(parse(auction.indicativePrice))}, for ${quantity}`;
  }
  setText(auctionBanner, text);
  auctionBanner.hidden = false;
}

async function pollAuction() {
  for (;;) {
    await showIndicativePrice();
    await sleep(AUCTION_POLL_MS);
  }
}

export function startHeader() {
  startNextPhase();
  element("outage").before(auctionBanner);
  pollAuction();
  on(["instrument", "phase"], showInstrument);
  on(["ticker", "trades"], showTicker);
  on(["connection"], showConnection);
}
