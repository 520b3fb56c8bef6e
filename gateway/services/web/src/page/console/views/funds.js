// Funds: the venue's totals by asset, and the balances of all accounts.

import { bookEntry } from "../forms/ledger.js";
import { list } from "../list.js";
import { action, heading, link, numberColumn, textColumn } from "../widgets.js";
import { BALANCE_COLUMNS } from "./accounts.js";

const TOTALS = [
  textColumn("Asset", "asset"),
  numberColumn("Net deposits", "netDeposits"),
  numberColumn("Collected fees", "fees"),
];

/** @type {import("../widgets.js").Column} */
const OWNER = {
  title: "Account",
  cell: ({ firm, account }) => (firm === null ? account : link("accounts", `${firm}/${account}`)),
};

/** @type {import("../router.js").View} */
export const funds = ({ signal }) => [
  heading(
    "Funds",
    [],
    ...["Deposit", "Withdrawal", "Transfer"].map((kind) =>
      action(kind, "treasury", () => bookEntry("", kind.toLowerCase())),
    ),
  ),
  list({ title: "Assets", path: "state/fees", columns: TOTALS, search: "Asset", isSecondary: true, signal }),
  list({
    title: "Balances",
    path: "state/balances",
    columns: [OWNER, ...BALANCE_COLUMNS],
    search: "Account name or asset",
    signal,
  }),
];
