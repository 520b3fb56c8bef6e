// Starts the operator console: `console/views/` has its pages, and `console/forms/` its commands.

import { startTheme } from "./common/theme.js";
import { session } from "./console/api.js";
import { logOut, showLogin } from "./console/login.js";
import { startMonitor } from "./console/monitor.js";
import { startPartitions } from "./console/partitions.js";
import { startRouter } from "./console/router.js";
import { account, accounts } from "./console/views/accounts.js";
import { approvals } from "./console/views/approvals.js";
import { audit } from "./console/views/audit.js";
import { commandLine } from "./console/views/command-line.js";
import { funds } from "./console/views/funds.js";
import { instrument, instruments } from "./console/views/instruments.js";
import { keys } from "./console/views/keys.js";
import { member, members } from "./console/views/members.js";
import { order } from "./console/views/order.js";
import { orderSearch, startOrderSearch } from "./console/views/order-search.js";
import { orders } from "./console/views/orders.js";
import { overview } from "./console/views/overview.js";
import { sessionPage, sessions } from "./console/views/sessions.js";
import { settings } from "./console/views/settings.js";
import { trades } from "./console/views/trades.js";
import { element } from "./shared.js";

/** @type {import("./console/router.js").Section[]} */
const SECTIONS = [
  { path: "overview", title: "Overview", list: overview },
  { path: "members", title: "Members", group: "Participants", list: members, item: member },
  { path: "accounts", title: "Accounts", list: accounts, item: account },
  { path: "sessions", title: "Sessions", list: sessions, item: sessionPage },
  { path: "funds", title: "Funds", list: funds },
  { path: "approvals", title: "Approvals", list: approvals },
  { path: "instruments", title: "Instruments", group: "Market", list: instruments, item: instrument },
  { path: "orders", title: "Orders", list: orders, item: order },
  { path: "trades", title: "Trades", list: trades },
  { path: "keys", title: "Keys", group: "Venue", list: keys },
  { path: "settings", title: "Settings", list: settings },
  { path: "audit", title: "Audit trail", list: audit },
  { path: "search", title: "Search", isUnlisted: true, list: orderSearch },
];

/** An operator key of the `--accounts` file has no access to the admin API. */
const OPERATOR_KEY_SECTIONS = [SECTIONS[0], { path: "commands", title: "Commands", list: commandLine }];

startTheme();
element("log-out").onclick = () => logOut();
if (session.login) {
  document.body.classList.add("logged-in");
  if (session.login.token) {
    startOrderSearch();
    startPartitions();
  }
  startMonitor(() => startRouter(session.login?.token ? SECTIONS : OPERATOR_KEY_SECTIONS));
} else {
  showLogin();
}
