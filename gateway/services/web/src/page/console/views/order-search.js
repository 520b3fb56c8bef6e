// The search box of the top bar, and its results: the orders that have an id of any kind.

import { createTable } from "../../common/table.js";
import { element, h, input, messageOf } from "../../shared.js";
import { lacksRecords, queryPage } from "../api.js";
import { list } from "../list.js";
import { addressOf, addressParameter, refresh, searchText } from "../router.js";
import {
  badge,
  card,
  gapNotices,
  heading,
  inCard,
  link,
  numberColumn,
  sentence,
  sideColumn,
  textColumn,
  timeColumn,
} from "../widgets.js";
import { ORDER_COLUMNS } from "./orders.js";

/** @type {Record<string, string>} */
const MATCHES = {
  order_id: "Order id",
  web_order_id: "Web order id",
  cl_ord_id: "ClOrdID",
  list_id: "List id",
  trade_id: "Trade id",
  exec_id: "ExecID",
};

/** @type {import("../widgets.js").Column[]} */
const COLUMNS = [
  { title: "Order id", cell: ({ order_id: id }) => link("orders", id) },
  { title: "Matched", cell: ({ matched }) => h("b", {}, MATCHES[matched] ?? matched) },
  textColumn("Web order id", "web_order_id"),
  textColumn("ClOrdID", "cl_ord_id"),
  { title: "Account", cell: ({ account }) => (account ? link("accounts", account) : "–") },
  inCard("title", textColumn("Instrument", "symbol")),
  inCard("title", sideColumn),
  inCard("figure", numberColumn("Price", "price")),
  inCard("figure", numberColumn("Quantity", "quantity")),
  inCard("title", { title: "Status", cell: ({ status }) => badge(status) }),
  timeColumn("Changed", "changed"),
];

/** @type {import("../widgets.js").Column[]} */
const REJECTED_COLUMNS = [
  timeColumn("Time", "time"),
  textColumn("ClOrdID", "cl_ord_id"),
  { title: "Account", cell: ({ account }) => (account ? link("accounts", account) : "–") },
  textColumn("Session", "session"),
  inCard("title", textColumn("Instrument", "symbol")),
  inCard("title", textColumn("Side", "side")),
  inCard("figure", numberColumn("Price", "price")),
  inCard("figure", numberColumn("Quantity", "quantity")),
  inCard("title", {
    title: "Status",
    cell: ({ reason }) => h("span", { class: "down" }, `Rejected: ${sentence(reason ?? "").toLowerCase()}`),
  }),
];

/** @param {any[]} rows */
function rejectedCard(rows) {
  const table = createTable("Rejected orders", REJECTED_COLUMNS);
  table.show(rows);
  return rows.length > 0 && card("Rejected orders", table.element);
}

/** @type {(id: string, account?: string) => void} */
function search(id, account) {
  const address = `${addressOf("search")}?${new URLSearchParams({ q: id, ...(account && { account }) })}`;
  if (address === location.hash) refresh();
  else location.hash = address;
}

/** @type {(id: string, account: string) => HTMLElement} */
function accountFilter(id, account) {
  const label = "Only the account MEMBER/NAME";
  const box = h("input", { type: "search", value: account, placeholder: label, "aria-label": label });
  box.onkeydown = (event) => {
    if (event.key === "Enter") search(id, box.value.trim());
  };
  return box;
}

/** @type {import("../router.js").View} */
export async function orderSearch({ signal }) {
  const [id, account] = [searchText(), addressParameter("account")];
  input("order-id").value = id;
  if (!id) return [heading("Search", []), h("p", { class: "empty" }, "Enter an id in the search box.")];
  const [title, filter] = [heading(`Search: ${id}`, []), accountFilter(id, account)];
  const table = createTable("Found orders", COLUMNS);
  try {
    const [found, rejected] = await Promise.all(
      ["orders", "rejected-orders"].map((path) => queryPage(path, { search: id, filter: account })),
    );
    const none = rejected.rows.length ? "No accepted order has this id" : "No order has exactly this id";
    table.show(found.rows, found.rows.length || found.gaps.length ? "" : none);
    const cut = `Only ${found.rows.length + rejected.rows.length} orders are shown, and others are left out.`;
    const advice = !account && " Name an account to narrow the search.";
    const note = (found.more || rejected.more) && h("p", { class: "notice warning" }, cut, advice);
    const gaps = gapNotices([...new Set([...found.gaps, ...rejected.gaps])]);
    return [title, ...gaps, note, card("Found orders", table.element, filter), rejectedCard(rejected.rows)];
  } catch (error) {
    if (!lacksRecords(error)) {
      return [title, card("Found orders", h("p", { class: "problem empty", role: "alert" }, messageOf(error)), filter)];
    }
    const reason = `Only open orders were searched. ${messageOf(error)}.`;
    const parameters = { search: id, filter: account };
    return [
      title,
      h("p", { class: "notice warning", role: "alert" }, reason),
      list({
        title: "Open orders",
        path: "state/orders",
        columns: ORDER_COLUMNS,
        parameters,
        tools: [filter],
        signal,
      }),
    ];
  }
}

export function startOrderSearch() {
  element("order-search").hidden = false;
  element("order-search").onsubmit = (event) => {
    event.preventDefault();
    search(input("order-id").value.trim());
  };
}
