// The ledger entries, busts and looser controls that wait for a second key, and those that have waited.

import { dateTime } from "../../common/time.js";
import { facts, messageOf, setChildren, sleep } from "../../shared.js";
import { queryPage, session } from "../api.js";
import { review } from "../forms/flow.js";
import { entryFacts, reversed } from "../forms/ledger.js";
import { list } from "../list.js";
import {
  action,
  actionsColumn,
  badge,
  heading,
  inCard,
  number,
  numberColumn,
  partitionColumn,
  sentence,
  textColumn,
  tile,
} from "../widgets.js";

const RECOUNT_MS = 5000;
const COUNT_MAX = 1000;

/** @type {Record<string, string>} */
const LIMITS = { approval_above: "approval limit", approval_daily: "daily approval limit" };

/** @type {Record<string, "market-operations" | "administrator">} */
const ROLES = { bust: "market-operations", loosen: "administrator" };

/** @param {any} row `kind` is the field of a looser control, and `amount` its new value. */
function describe({ command, kind, trade, amount }) {
  if (command === "bust") return `Bust of trade ${trade}`;
  if (command === "reverse") return `Reversal of a ${kind}`;
  if (command !== "loosen") return sentence(kind ?? command);
  if (kind === "bust_approval") return "Allow busts without approval";
  return amount === null ? `Remove the ${LIMITS[kind] ?? kind}` : `Raise the ${LIMITS[kind] ?? kind} to`;
}

/** A reversal's row has the direction of its entry. @param {any} row */
const asMoved = (row) => (row.command === "reverse" ? reversed(row) : row);

/** @param {any} row */
function details(row) {
  const { command, kind, amount, asset } = row;
  const isLoosening = command === "loosen";
  const request = facts([
    ["Command", describe(row) + (isLoosening && amount ? ` ${number(amount)} ${asset}` : "")],
    ["Setting", isLoosening && `${kind} of ${asset ?? "the venue"}`],
    ["Requested by", row.author],
    ["Time", dateTime(row.time)],
    ["Expires", row.expires && dateTime(row.expires)],
  ]);
  return [request, !isLoosening && amount && entryFacts(asMoved(row))];
}

/** @type {(row: any, verb: string, done: string) => HTMLElement} */
function decision(row, verb, done) {
  const command = { path: verb.toLowerCase(), body: { approval: row.approval }, partition: row.partition };
  const open = () => review({ command, summary: details(row), label: `${verb} command`, done });
  const button = action(verb, ROLES[row.command] ?? "treasury", open, "link");
  if (verb === "Approve" && row.author === session.caller) {
    Object.assign(button, { disabled: true, title: "Another key must approve your own command" });
  }
  return button;
}

/** @type {(title: string, name: string) => import("../widgets.js").Column} */
const timeColumn = (title, name) => ({ title, style: "muted", cell: (row) => (row[name] ? dateTime(row[name]) : "–") });

/** @type {import("../widgets.js").Column[]} */
const REQUEST = [
  textColumn("Id", "approval"),
  partitionColumn,
  textColumn("Author", "author"),
  inCard("title", { title: "Command", cell: describe }),
  inCard("figure", numberColumn("Amount", "amount")),
  inCard("figure", textColumn("Asset", "asset")),
  { title: "From", cell: (row) => asMoved(row).from ?? "–" },
  { title: "To", cell: (row) => asMoved(row).to ?? "–" },
  textColumn("Reference", "reference"),
];

const PENDING = [
  ...REQUEST,
  timeColumn("Expires", "expires"),
  actionsColumn((row) => [decision(row, "Approve", "Approved and executed"), decision(row, "Reject", "Rejected")]),
];

/** @type {import("../widgets.js").Column[]} */
const DECIDED = [
  ...REQUEST,
  { title: "State", cell: ({ state }) => badge(state) },
  textColumn("Decided by", "decidedBy"),
  timeColumn("Decided", "decidedAt"),
];

/** @returns {Promise<[string, string]>} The number of pending commands, and what it lacks. */
async function countPending() {
  try {
    const { rows, next, gaps } = await queryPage("state/approvals", { limit: String(COUNT_MAX) });
    return [number(rows.length) + (next || gaps.length ? " or more" : ""), gaps.join(". ")];
  } catch (error) {
    return ["Unknown", messageOf(error)];
  }
}

/**
 * A tile that keeps counting the pending commands.
 * @param {AbortSignal} signal
 */
export function approvalsTile(signal) {
  const title = "Waiting approvals";
  const shown = tile(title, "–");
  const poll = async () => {
    while (!signal.aborted) {
      setChildren(shown, ...tile(title, ...(await countPending())).children);
      await sleep(RECOUNT_MS);
    }
  };
  poll();
  return shown;
}

/** @type {import("../router.js").View} */
export const approvals = ({ signal }) => [
  heading("Approvals", []),
  list({ title: "Pending commands", path: "state/approvals", columns: PENDING, signal }),
  list({
    title: "Decided in the last 30 days",
    path: "state/approvals",
    columns: DECIDED,
    parameters: { filter: "decided" },
    search: "Account, reference, key or state",
    signal,
  }),
];
