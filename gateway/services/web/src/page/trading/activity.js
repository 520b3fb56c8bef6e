// The trader's tables: open orders, order history and trade history.

import { account } from "../account.js";
import { divide, format, parse } from "../common/decimal.js";
import { field, openForm } from "../common/dialog.js";
import { rememberFocus } from "../common/focus.js";
import { createTable } from "../common/table.js";
import { tabs } from "../common/tabs.js";
import { dateTime } from "../common/time.js";
import { toast } from "../common/toast.js";
import { button, element, h, messageOf, setChildren, setText } from "../shared.js";
import { openAmend } from "./amend.js";
import { on } from "./events.js";
import { chooseHistory, startHistoryBar, visibleHistory } from "./history-bar.js";
import { cancelText, isOpen, isStop } from "./order-text.js";
import { cancel, cancelAll } from "./orders.js";

/** @typedef {import("../common/table.js").Column<any>} Column */

const ROWS_MAX = 200;

/** @type {Record<string, string>} */
const TYPES = { LIMIT_MAKER: "Post only", STOP_LOSS_LIMIT: "Stop loss", TAKE_PROFIT_LIMIT: "Take profit" };

/** `PARTIALLY_FILLED` becomes `Partially filled`. @param {string} name */
const sentence = (name) => name[0] + name.slice(1).toLowerCase().replaceAll("_", " ");

/** @param {unknown} error */
const report = (error) => toast(messageOf(error), "error");

/** @type {(title: string, name: string, places?: number) => Column} */
const amount = (title, name, places = 0) => ({
  title,
  style: "number",
  cell: (row) => format(parse(row[name]), places),
});

/** @param {boolean} isBuy */
const side = (isBuy) => h("span", { class: isBuy ? "up" : "down" }, isBuy ? "Buy" : "Sell");

/** A further line of a cell, in place of a column that a phone hides. @param {string | false} text */
const onPhone = (text) => text && h("small", { class: "muted narrow" }, text);

/** @param {any} order */
function kind(order) {
  const name = `${TYPES[order.type] ?? sentence(order.type)}${order.orderListId < 0 ? "" : " (linked)"}`;
  return isStop(order) && isOpen(order) ? `${name}, ${order.isWorking ? "triggered" : "waiting"}` : name;
}

/** Empty without a trade. @param {any} order */
function averagePrice({ executedQty, cummulativeQuoteQty }) {
  return parse(executedQty) ? format(divide(parse(cummulativeQuoteQty), parse(executedQty)), 2) : "";
}

/** @param {any} order */
function quantity(order) {
  const filled = parse(order.executedQty) > 0n && `${format(parse(order.executedQty))} at ${averagePrice(order)}`;
  return h("span", {}, format(parse(order.origQty)), onPhone(filled && `filled ${filled}`));
}

/** @param {any} order */
function limit({ type, price, stopPrice = "0" }) {
  const stop = parse(stopPrice) !== 0n && h("small", { class: "muted" }, `stop ${format(parse(stopPrice), 2)} `);
  return h("span", {}, stop, type.includes("LIMIT") ? format(parse(price), 2) : "Market");
}

/** @param {any} order */
function actions(order) {
  const remove = async () => {
    // `disabled` would drop the focus.
    if (cancelButton.ariaDisabled) return;
    cancelButton.ariaDisabled = "true";
    await cancel(order).then((response) => toast(cancelText(response)), report);
    cancelButton.ariaDisabled = null;
  };
  const cancelButton = button("Cancel", remove, "link");
  return h(
    "span",
    {},
    button("Amend", () => openAmend(order).catch(report), "link"),
    cancelButton,
  );
}

/** @type {Column} */
const TIME = { title: "Time", style: "muted wide", cell: ({ time }) => dateTime(time) };
/** @type {Column} */
const ORDER_ID = { title: "Order id", style: "muted", cell: ({ orderId }) => String(orderId) };

/** @type {Column[]} */
const ORDER = [
  {
    title: "Symbol",
    cell: (order) => {
      const link = h("a", { class: "quiet", href: `#${order.symbol}` }, order.symbol);
      return h("span", {}, link, onPhone(kind(order)));
    },
  },
  { title: "Type", style: "wide", cell: kind },
  { title: "Side", cell: (order) => side(order.side === "BUY") },
  { title: "Price", style: "number", cell: limit },
  { title: "Quantity", style: "number", cell: quantity },
  { ...amount("Filled", "executedQty"), style: "number wide" },
  { title: "Average price", style: "number wide", cell: (order) => averagePrice(order) || "–" },
];

/** @type {Column[]} */
const FILL = [
  TIME,
  ORDER_ID,
  { title: "Side", cell: ({ isBuyer }) => side(isBuyer) },
  { title: "Role", style: "wide", cell: ({ isMaker }) => (isMaker ? "Maker" : "Taker") },
  amount("Price", "price", 2),
  amount("Quantity", "qty"),
  amount("Value", "quoteQty", 2),
  { title: "Fee", style: "number", cell: (fill) => `${format(parse(fill.commission))} ${fill.commissionAsset}` },
];

function confirmCancelAll() {
  const symbols = [...new Set(account.openOrders.map(({ symbol }) => symbol))];
  /** @param {string} symbol */
  const option = (symbol) => {
    const count = account.openOrders.filter((order) => order.symbol === symbol).length;
    return h("option", { value: symbol }, `${symbol} (${count})`);
  };
  const scope = h(
    "select",
    {},
    h("option", { value: "" }, `All instruments (${account.openOrders.length})`),
    ...symbols.map(option),
  );
  openForm({
    title: "Cancel all orders",
    content: [field("Instrument", scope)],
    label: "Cancel orders",
    style: "danger",
    async submit() {
      for (const symbol of scope.value ? [scope.value] : symbols) await cancelAll(symbol);
      toast("Orders cancelled");
    },
  });
}

export function startActivity() {
  /** @type {Record<string, ReturnType<typeof createTable<any>>>} */
  const tables = {
    open: createTable("Open orders", [
      TIME,
      { ...ORDER_ID, style: "muted wide" },
      ...ORDER,
      { title: "Actions", style: "actions", cell: actions },
    ]),
    orders: createTable("Order history", [
      TIME,
      ORDER_ID,
      ...ORDER,
      { title: "Status", style: "number", cell: ({ status }) => sentence(status) },
    ]),
    fills: createTable("Trade history", FILL),
  };
  let tab = "open";

  function show() {
    const { credentials, isLoaded, openOrders } = account;
    const pending = !credentials ? "Log in to see your account" : !isLoaded ? "Loading…" : "";
    const more = openOrders.length > ROWS_MAX ? `Showing the newest ${ROWS_MAX}` : "";
    tables.open.show(openOrders.slice(0, ROWS_MAX), pending || (openOrders.length ? more : "No open orders"));
    if (tab !== "open") {
      const page = visibleHistory();
      const isFirst = page?.endTime === undefined && page?.missingUntil === undefined;
      const none = isFirst ? `Nothing yet in ${page?.symbol}` : "Nothing more";
      const note = page ? (page.problem ?? (page.rows.length ? "" : none)) : "Loading…";
      tables[tab].show(page?.rows ?? [], pending || note);
    }
    setText(element("open-count"), isLoaded ? `(${openOrders.length})` : "");
    setText(element("account-problem"), account.problem || account.ordersGap);
    const restoreFocus = rememberFocus();
    element("cancel-all").hidden = tab !== "open" || !openOrders.length;
    restoreFocus();
  }

  tabs(element("activity-tabs"), (value) => {
    tab = value;
    setChildren(element("activity-table"), tables[tab].element);
    chooseHistory(tab === "open" ? "" : tab);
  })(tab);
  element("activity-table").append(tables.open.element);
  element("cancel-all").onclick = confirmCancelAll;
  startHistoryBar();
  on(["account"], show);
  show();
}
