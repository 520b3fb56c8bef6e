// The order ticket.

import { account, available } from "../account.js";
import { editable, format, parse } from "../common/decimal.js";
import { UnknownOutcome } from "../common/rest.js";
import { tabs } from "../common/tabs.js";
import { element, facts, input, messageOf, oncePerFrame, setChildren, setText } from "../shared.js";
import { on } from "./events.js";
import { market } from "./market.js";
import { affordable, estimate, toRequest } from "./order-draft.js";
import { notifyOfArrival, place } from "./orders.js";
import { confirmPrice } from "./price-guard.js";

let [side, type, isSending] = ["BUY", "limit", false];
/** Also while the trader is asked to confirm the price. */
let isSubmitting = false;

/** @returns {import("./order-draft.js").Draft} */
function draft() {
  const ids = ["execution", "trigger", "price", "stop-price", "stop-limit", "quantity"];
  const [execution, trigger, price, stopPrice, stopLimit, quantity] = ids.map((id) => input(id).value);
  return { side, type, execution, trigger, price, stopPrice, stopLimit, quantity };
}

function context() {
  const { instrument, book } = market;
  if (!instrument) throw new Error("No instrument is selected.");
  const fees = account.fees?.symbol === instrument.symbol ? account.fees : undefined;
  const last = market.trades.length ? parse(market.trades[0].price) : undefined;
  const offers = account.openOrders.filter((order) => order.symbol === instrument.symbol && order.side === "SELL");
  const offered = offers.reduce((sum, order) => sum + parse(order.origQty) - parse(order.executedQty), 0n);
  return { instrument, book, fees, last, offered };
}

/** The asset that the order spends; empty if the instrument has no balances. */
const spentAsset = () =>
  (market.instrument?.quote && side === "SELL" ? market.instrument.base : market.instrument?.quote) ?? "";

function tryEstimate() {
  try {
    return estimate(draft(), context());
  } catch {
    return undefined; // The fields are incomplete. Submitting says what is wrong.
  }
}

function show() {
  const { instrument } = market;
  if (!instrument) return;
  for (const box of element("ticket").querySelectorAll("label"))
    box.hidden = box.dataset.types?.includes(type) === false;
  const [asset, result] = [spentAsset(), tryEstimate()];
  /** @param {bigint | undefined} value */
  const money = (value) => (value === undefined ? "–" : `${type === "market" ? "≈ " : ""}${instrument.money(value)}`);
  const rate =
    result?.rate === undefined ? "" : ` (${result.isMaker ? "maker" : "taker"} ${format(result.rate * 100n)}%)`;
  const free = account.isLoaded && !account.balancesGap ? `${format(available(asset))} ${asset}` : "–";
  const baseFee = result?.isFeeInBase && result.fee !== undefined && `${format(result.fee)} ${instrument.base}`;
  const summary = facts([
    ["Available", asset && free],
    ["Value", money(result?.value)],
    [`Fee${rate}`, baseFee || money(result?.fee)],
    ["Total", money(result?.total)],
  ]);
  setChildren(element("estimate"), summary, result?.warning);
  element("shares").hidden = !asset;
  const verb = `${side === "BUY" ? "Buy" : "Sell"} ${instrument.base}`;
  setText(element("submit"), isSending ? "Sending…" : account.canTrade ? verb : "This key cannot trade");
  element("ticket").dataset.side = side;
  element("submit").ariaDisabled = String(isSending || !account.canTrade);
}

/** @param {unknown} [error] */
function showProblem(error) {
  setText(element("ticket-problem"), error ? messageOf(error) : "");
}

function onEdit() {
  showProblem();
  show();
}

/** @param {bigint} price */
export function setPrice(price) {
  input(type === "stop" ? "stop-limit" : "price").value = editable(price, market.instrument?.pricePlaces);
  onEdit();
}

/**
 * @param {"price" | "quantity"} name A market order has only a quantity, and a stop order's price is its stop.
 * @param {string} [chosenSide]
 */
export function focusTicket(name, chosenSide) {
  for (const one of element("side").querySelectorAll("button")) if (one.value === chosenSide) one.click();
  const field = input(name === "quantity" || type === "market" ? "quantity" : type === "stop" ? "stop-price" : "price");
  field.focus();
  field.select();
}

/** @param {string} percent */
function setShare(percent) {
  try {
    if (!account.isLoaded) throw new Error("Log in first.");
    if (account.balancesGap) throw new Error(account.balancesGap);
    const funds = available(spentAsset());
    input("quantity").value = editable(affordable((funds * BigInt(percent)) / 100n, draft(), context()));
    onEdit();
  } catch (error) {
    showProblem(error);
  }
}

/**
 * @param {any} response
 * @param {import("./order-draft.js").Draft} typed
 */
function onArrival(response, typed) {
  notifyOfArrival(response);
  // A second click must not send the order again.
  if (input("quantity").value === typed.quantity) input("quantity").value = "";
}

/**
 * @param {any} found Undefined: the venue has no such order.
 * @param {import("./order-draft.js").Draft} typed
 */
function onLateResult(found, typed) {
  if (!found) return showProblem("The exchange has not accepted the order. You can send it again.");
  onArrival(found, typed);
  onEdit();
}

async function submit() {
  if (isSubmitting) return;
  isSubmitting = true;
  onEdit();
  const typed = draft();
  try {
    if (market.state === "Connecting") throw new Error("The instrument is still loading.");
    if (market.state === "Market unavailable") throw new Error("The order was not sent: the market is unavailable.");
    const terms = context();
    const request = toRequest(typed, terms);
    if (!account.credentials) throw new Error("Log in first.");
    if (await confirmPrice(request.parameters, terms.instrument)) {
      isSending = true;
      show();
      onArrival(await place(request), typed);
    }
  } catch (error) {
    showProblem(error);
    if (error instanceof UnknownOutcome) error.lateResult?.then((found) => onLateResult(found, typed), showProblem);
  }
  [isSubmitting, isSending] = [false, false];
  show();
}

export function startTicket() {
  tabs(element("side"), (value) => {
    side = value;
    onEdit();
  })(side);
  tabs(element("type"), (value) => {
    type = value;
    onEdit();
  })(type);
  for (const share of element("shares").querySelectorAll("button")) share.onclick = () => setShare(share.value);
  element("ticket").oninput = onEdit;
  element("ticket").onsubmit = (event) => {
    event.preventDefault();
    submit();
  };
  on(["instrument"], () => {
    for (const field of element("ticket").querySelectorAll("input")) field.value = "";
    const [last] = market.trades;
    if (last) input("price").value = editable(parse(last.price), market.instrument?.pricePlaces);
    onEdit();
  });
  on(["book", "account"], oncePerFrame(show));
}
