// Funds: the venue's totals by asset, the controls of each asset, open holds,
// transfers in transit and all balances.

import { dateTime } from "../../common/time.js";
import { pathOf } from "../api.js";
import { editEntity } from "../forms/entity.js";
import { ask, review } from "../forms/flow.js";
import { bookEntry, releaseHold, reverseEntry, transferBetweenPartitions } from "../forms/ledger.js";
import { list } from "../list.js";
import { isPartitioned } from "../partitions.js";
import { action, actionsColumn, badge, heading, link, numberColumn, partitionColumn, textColumn } from "../widgets.js";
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

const FLOWS = ["deposits", "withdrawals"];

/** @type {(asset: any, flow: string) => HTMLElement} */
function stopOrAllow(asset, flow) {
  const stops = !asset[`${flow}_stopped`];
  const label = `${stops ? "Stop" : "Allow"} ${flow}`;
  const command = { method: "PATCH", path: pathOf("assets", asset.name), body: { [`${flow}_stopped`]: stops } };
  return action(label, "treasury", () => review({ command, label, done: "Changes applied", isDestructive: stops }), "link");
}

/** @param {any} entity */
const editAsset = (entity) =>
  editEntity({ kind: "Asset", path: pathOf("assets", entity.name), title: entity.name, entity, fixed: ["name"] });

/** @param {string} old */
function renameAsset(old) {
  const hint = "Balances and the symbols of instruments stay. Clients must use the new name.";
  ask(`Rename ${old}`, [{ name: "name", label: "New name", hint }], ({ name }) => ({
    command: { method: "PATCH", path: pathOf("assets", old), body: { name } },
    label: "Rename asset",
    done: `${old} is now ${name}`,
  }));
}

/** @type {(title: string, field: string) => import("../widgets.js").Column} */
const flowColumn = (title, field) => ({
  title,
  cell: (asset) => (asset[field] ? badge("stopped", "bad") : badge("allowed", "good")),
});

const CONTROLS = [
  textColumn("Asset", "name"),
  flowColumn("Deposits", "deposits_stopped"),
  flowColumn("Withdrawals", "withdrawals_stopped"),
  numberColumn("Approval above", "approval_above"),
  numberColumn("Daily approval limit", "approval_daily"),
  actionsColumn((asset) => [
    ...FLOWS.map((flow) => stopOrAllow(asset, flow)),
    action("Edit", "treasury", () => editAsset(asset), "link"),
    action("Rename", "treasury", () => renameAsset(asset.name), "link"),
  ]),
];

/** @type {import("../widgets.js").Column[]} */
const HOLDS = [
  { title: "Time", style: "muted", cell: ({ time }) => dateTime(time) },
  textColumn("Reference", "reference"),
  { title: "Account", cell: ({ account }) => link("accounts", account) },
  textColumn("Asset", "asset"),
  numberColumn("Held", "held"),
  actionsColumn((hold) => [action("Release", "treasury", () => releaseHold(hold), "link")]),
];

/** @type {import("../widgets.js").Column[]} */
const TRANSFERS = [
  { title: "Time", style: "muted", cell: ({ time }) => dateTime(time) },
  partitionColumn,
  textColumn("To partition", "toPartition"),
  textColumn("Reference", "reference"),
  textColumn("From", "from"),
  textColumn("To", "to"),
  textColumn("Asset", "asset"),
  numberColumn("Amount", "amount"),
  { title: "State", cell: ({ returning }) => badge(returning ? "returning" : "in transit") },
];

/** @type {import("../router.js").View} */
export const funds = ({ signal }) => [
  heading(
    "Funds",
    [],
    ...["Deposit", "Withdrawal", "Transfer"].map((kind) =>
      action(kind, "treasury", () => bookEntry("", kind.toLowerCase())),
    ),
    isPartitioned() && action("Transfer between partitions", "treasury", () => transferBetweenPartitions()),
    action("Reverse", "treasury", reverseEntry, "caution"),
  ),
  isPartitioned() &&
    list({ title: "Transfers in transit", path: "state/transfers", columns: TRANSFERS, signal }),
  list({ title: "Assets", path: "state/fees", columns: TOTALS, search: "Asset", isSecondary: true, signal }),
  list({ title: "Controls", path: "assets", columns: CONTROLS, search: "Asset", isSecondary: true, signal }),
  list({
    title: "Holds",
    path: "state/holds",
    columns: HOLDS,
    search: "Exact account, as MEMBER/NAME",
    searchParameter: "filter",
    isSecondary: true,
    signal,
  }),
  list({
    title: "Balances",
    path: "state/balances",
    columns: [OWNER, ...BALANCE_COLUMNS],
    search: "Account or asset",
    signal,
  }),
];
