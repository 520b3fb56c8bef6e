// The dialog that amends an open order. It says beforehand whether the order keeps its priority.

import { account, available } from "../account.js";
import { editable, multiply, parse, plain } from "../common/decimal.js";
import { field, openForm } from "../common/dialog.js";
import { toast } from "../common/toast.js";
import { h, setText } from "../shared.js";
import { Instrument } from "./instrument.js";
import { isOpen, isStop, termsText } from "./order-text.js";
import { current, notifyOfArrival, reduce, replace } from "./orders.js";
import { confirmPrice } from "./price-guard.js";

/** @param {any} order */
export async function openAmend(order) {
  const instrument = await Instrument.load(order.symbol);
  const [price, stopPrice] = [order.price, order.stopPrice ?? "0"].map(parse);
  let filled = parse(order.executedQty);
  let open = parse(order.origQty) - filled;
  const isWaiting = order.type.endsWith("_LIMIT") && !order.isWorking;
  // A replacement would leave its list, or lose terms that the API cannot express.
  const isReplaceable =
    order.orderListId < 0 &&
    order.timeInForce === "GTC" &&
    !order.trailingDelta &&
    order.type.includes("LIMIT");
  /** @type {(value: bigint, places: number, isEditable: boolean) => HTMLInputElement} */
  const box = (value, places, isEditable) =>
    h("input", { value: editable(value, places), inputmode: "decimal", disabled: !isEditable });
  const boxes = {
    stopPrice: box(stopPrice, instrument.pricePlaces, isReplaceable),
    price: box(price, instrument.pricePlaces, isReplaceable),
    quantity: box(open, 0, true),
  };

  function plan() {
    const quantity = instrument.readQuantity(boxes.quantity.value);
    /** @type {Record<string, string>} */
    const terms = { quantity: plain(quantity) };
    if (isReplaceable) terms.price = plain(instrument.readPrice(boxes.price.value, "Price", price));
    if (isReplaceable && isWaiting) {
      terms.stopPrice = plain(instrument.readPrice(boxes.stopPrice.value, "Stop price", stopPrice));
    }
    // A stop that was triggered has become a limit order.
    if (isStop(order) && !isWaiting) terms.type = "LIMIT";
    const isRepriced = Object.entries({ price, stopPrice }).some(
      ([name, value]) => terms[name] && terms[name] !== plain(value),
    );
    if (!isRepriced && quantity === open) throw new Error("Nothing has changed.");
    if (!isRepriced && quantity < open) {
      return { effect: "The order keeps its place in the queue.", send: () => sendReduction(filled + quantity) };
    }
    if (!isReplaceable) throw new Error("This order can only be reduced.");
    return {
      effect: `The order is cancelled and replaced, and loses its place in the queue.${shortage(quantity, parse(terms.price))}`,
      replacement: { side: order.side, type: order.type, ...terms },
      send: async () => notifyOfArrival(await replace(order, terms), "Order replaced. "),
    };
  }

  /** @param {bigint} quantity In total. */
  async function sendReduction(quantity) {
    const { amendedOrder: amended } = await reduce(order, quantity);
    toast(isOpen(amended) ? `Order reduced: ${termsText(amended)}` : "The order has ended, because it had traded that much");
  }

  /**
   * A warning if the balance cannot cover a replacement, even with what the cancel releases.
   * @param {bigint} quantity
   * @param {bigint} limit
   */
  function shortage(quantity, limit) {
    if (!instrument.quote || account.balancesGap) return "";
    const isBuy = order.side === "BUY";
    const asset = isBuy ? instrument.quote : instrument.base;
    const more = isBuy ? multiply(quantity, limit) - multiply(open, price) : quantity - open;
    if (more <= available(asset)) return "";
    return ` Your available ${asset} does not cover the new one, so you would be left without an order.`;
  }

  const effect = h("p", { class: "muted", role: "status" });
  const progress = h("p", { class: "muted" });
  const showProgress = () =>
    setText(progress, filled ? `${instrument.quantity(filled)} ${instrument.base} has been filled.` : "");
  showProgress();

  /** The trader must confirm again if the order has traded since the dialog was filled in. */
  async function checkFills() {
    const now = await current(order);
    if (!isOpen(now)) throw new Error("The order is no longer open.");
    if (isWaiting && now.isWorking) throw new Error("The order has been triggered. Close this dialog, and amend it again.");
    if (now.executedQty === order.executedQty && now.origQty === order.origQty) return;
    const isEdited = boxes.quantity.value !== editable(open);
    [order, filled] = [now, parse(now.executedQty)];
    open = parse(now.origQty) - filled;
    if (!isEdited) boxes.quantity.value = editable(open);
    showProgress();
    showEffect();
    const rest = `${instrument.quantity(open)} ${instrument.base}`;
    throw new Error(`The order has changed: ${rest} is open now. Check the quantity and confirm again.`);
  }

  function showEffect() {
    try {
      setText(effect, plan().effect);
    } catch {
      setText(effect, ""); // Submitting says what is wrong.
    }
  }

  const dialog = openForm({
    title: `Amend ${order.side.toLowerCase()} order in ${instrument.name}`,
    content: [
      isWaiting && field("Stop price", boxes.stopPrice),
      price !== 0n && field("Price", boxes.price),
      field("Open quantity", boxes.quantity),
      progress,
      effect,
    ],
    label: "Amend order",
    staysOpen: true,
    async submit() {
      const { replacement, send } = plan();
      if (replacement && !(await confirmPrice(replacement, instrument))) return;
      await checkFills();
      await send();
      dialog.close();
    },
  });
  dialog.oninput = showEffect;
}
