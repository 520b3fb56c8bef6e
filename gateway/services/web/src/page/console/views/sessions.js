// Sessions: the list, and one session with its message log, orders and settings.

import { h } from "../../shared.js";
import { pathOf, query, stateRow } from "../api.js";
import { createSession, rotate } from "../forms/credentials.js";
import { editEntity } from "../forms/entity.js";
import { massAction } from "../forms/market.js";
import { disconnect, setStatus } from "../forms/participants.js";
import { list } from "../list.js";
import { inactive } from "../status.js";
import {
  action,
  badge,
  card,
  fieldList,
  gapNotices,
  heading,
  link,
  number,
  numberColumn,
  textColumn,
  tile,
} from "../widgets.js";
import { messageLog } from "./message-log.js";
import { ORDER_COLUMNS } from "./orders.js";

/**
 * @param {any} state
 * @param {string} [status] A session that is not active is always blocked.
 */
function connection({ connected, blocked }, status = "active") {
  const restriction = status === "active" ? blocked && "blocked" : status;
  return h("span", {}, badge(connected ? "connected" : "disconnected"), restriction && badge(restriction));
}

/** @type {(statuses: Map<string, string>) => import("../widgets.js").Column[]} */
const columnsWith = (statuses) => [
  { title: "Session", cell: ({ session }) => link("sessions", session) },
  { title: "Connection", cell: (state) => connection(state, statuses.get(state.session)) },
  textColumn("Protocol", "protocol"),
  { title: "Member", cell: ({ firm }) => (firm === null ? "–" : link("members", firm, `Member ${firm}`)) },
  numberColumn("Received", "received"),
  numberColumn("Sent", "sent"),
  numberColumn("Open orders", "openOrders"),
  numberColumn("Idle (s)", "silentSeconds"),
];

/** @type {import("../router.js").View} */
export async function sessions({ signal }) {
  const columns = columnsWith(await inactive("sessions", "comp_id"));
  return [
    heading("Sessions", [], action("Create a FIX session", "administrator", createSession, "primary")),
    list({ title: "Sessions", path: "state/sessions", columns, search: "CompID", signal }),
  ];
}

/** @type {import("../router.js").View} */
export async function sessionPage({ id, signal }) {
  const path = pathOf("sessions", id);
  const [entity, state] = await Promise.all([query(path), stateRow("sessions", id)]);
  const account = state.firm !== null && entity.account && `${state.firm}/${entity.account}`;
  const isFix = entity.protocol === "fix";
  const counts = [
    tile("Messages received", number(state.received)),
    tile("Messages sent", number(state.sent)),
    tile("Open orders", number(state.openOrders)),
  ];
  return [
    heading(
      `Session ${id}`,
      [
        entity.status === "active" && badge("active"),
        connection(state, entity.status),
        account && link("accounts", account, `Account ${account}`),
      ],
      action("Edit", "administrator", () =>
        editEntity({ kind: "Session", path, title: `session ${id}`, entity, fixed: ["comp_id"] }),
      ),
      !entity.customers &&
        action(isFix ? "New password" : "New secret", "administrator", () =>
          rotate("sessions", id, isFix ? "password" : "hmac_key"),
        ),
      action("Status", "administrator", () => setStatus("sessions", id, entity.status)),
      state.connected &&
        action(
          "Disconnect",
          "market-operations",
          () => disconnect(state, entity.cancel_on_disconnect, entity.keep_good_till),
          "caution",
        ),
      action("Cancel or block", "market-operations", () => massAction({ scope: "session", target: id }), "caution"),
    ),
    ...gapNotices(state.gaps),
    h("div", { class: "tiles" }, ...counts),
    isFix && messageLog(id, Boolean(entity.message_log)),
    list({
      title: "Open orders",
      path: "state/orders",
      columns: ORDER_COLUMNS,
      parameters: { filter: id },
      search: "Order id, ClOrdID or symbol",
      signal,
    }),
    card("Settings", fieldList(entity)),
  ];
}
