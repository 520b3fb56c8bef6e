// The ledger entries and busts that wait for a second key.

import { dateTime } from "../../common/time.js";
import { facts } from "../../shared.js";
import { review } from "../forms/flow.js";
import { entryFacts } from "../forms/ledger.js";
import { list } from "../list.js";
import { action, actionsColumn, heading, numberColumn, sentence, textColumn } from "../widgets.js";

/** @param {any} row */
function describe({ command, kind, trade }) {
  if (command === "bust") return `Bust of trade ${trade}`;
  return command === "reverse" ? `Reversal of a ${kind}` : sentence(kind ?? command);
}

/** @type {(row: any, verb: string, done: string) => HTMLElement} */
function decision(row, verb, done) {
  const request = facts([
    ["Command", describe(row)],
    ["Requested by", row.author],
    ["Time", dateTime(row.time)],
  ]);
  const open = () =>
    review({
      command: { path: verb.toLowerCase(), body: { approval: row.approval } },
      summary: [request, row.amount && entryFacts(row)],
      label: `${verb} command`,
      done,
    });
  return action(verb, row.command === "bust" ? "market-operations" : "treasury", open, "link");
}

/** @type {import("../widgets.js").Column[]} */
const COLUMNS = [
  textColumn("Id", "approval"),
  { title: "Time", style: "muted", cell: ({ time }) => dateTime(time) },
  textColumn("Author", "author"),
  { title: "Command", cell: describe },
  numberColumn("Amount", "amount"),
  ...["Asset", "From", "To", "Reference"].map((title) => textColumn(title, title.toLowerCase())),
  actionsColumn((row) => [decision(row, "Approve", "Approved and executed"), decision(row, "Reject", "Rejected")]),
];

/** @type {import("../router.js").View} */
export const approvals = ({ signal }) => [
  heading("Approvals", []),
  list({ title: "Pending commands", path: "state/approvals", columns: COLUMNS, signal }),
];
