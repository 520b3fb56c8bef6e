// The dialog that amends an open order. It says beforehand whether the order keeps its priority.

import { editable, parse, plain } from "../common/decimal.js";
import { field, openForm } from "../common/dialog.js";
import { toast } from "../common/toast.js";
import { h, setText } from "../shared.js";
import { Instrument } from "./instrument.js";
import { current, reduce, replace } from "./orders.js";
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
    (isWaiting || order.type.startsWith("LIMIT"));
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
    const isRepriced = Object.entries({ price, stopPrice }).some(
      ([name, value]) => terms[name] && terms[name] !== plain(value),
    );
    if (!isRepriced && quantity === open) throw new Error("Nothing has changed.");
    if (!isRepriced && quantity < open) {
      return { effect: "The order keeps its place in the queue.", send: () => reduce(order, filled + quantity) };
    }
    if (!isReplaceable) throw new Error("This order can only be reduced.");
    return {
      effect: "The order is cancelled and replaced, and loses its place in the queue.",
      replacement: { side: order.side, type: order.type, ...terms },
      send: () => replace(order, terms),
    };
  }

  const effect = h("p", { class: "muted", role: "status" });
  const progress = h("p", { class: "muted" });
  const showProgress = () =>
    setText(progress, filled ? `${instrument.quantity(filled)} ${instrument.base} has been filled.` : "");
  showProgress();

  /** The trader must confirm again if the order has traded since the dialog was filled in. */
  async function checkFills() {
    const now = await current(order);
    if (!["NEW", "PENDING_NEW", "PARTIALLY_FILLED"].includes(now.status)) throw new Error("The order is no longer open.");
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
      toast("Order amended");
      dialog.close();
    },
  });
  dialog.oninput = showEffect;
}
