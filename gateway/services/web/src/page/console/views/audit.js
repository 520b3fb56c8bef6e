// The audit trail of the last 30 days, newest first.

import { openDialog } from "../../common/dialog.js";
import { dateTime } from "../../common/time.js";
import { button, facts, h } from "../../shared.js";
import { describeChanges } from "../changes.js";
import { list } from "../list.js";
import { badge, heading, inCard, number, partitionColumn, sentence, textColumn, valueText } from "../widgets.js";

/** @param {{approval: number, state: string}[]} decisions */
const decisionsText = (decisions) => decisions.map(({ approval, state }) => `approval ${approval} ${state}`).join(", ");

/** @param {any} entry */
function summary({ arguments: given, changes, decisions = [] }) {
  const { kind, id, fields, ...rest } = given;
  const assignments = Object.entries(fields ?? rest).map(([name, value]) => `${name}=${valueText(value)}`);
  const words = [kind, id, ...assignments].filter(Boolean);
  if (!words.length && decisions.length) return decisionsText(decisions);
  return words.length
    ? words.join(" ")
    : changes
        .slice(0, 8)
        .map((/** @type {any} */ one) => `${one.kind} ${one.id}`.trim())
        .join(", ");
}

/**
 * What has become of a request. Its `result` is that of its time, before any decision.
 * @param {any} entry
 * @returns {string[]}
 */
function currentResults({ result, approval_state: state, changes }) {
  if (!state) return [result === "ApprovalPending" ? "NeededApproval" : result];
  const decision = state === "pending" ? "ApprovalPending" : state;
  const isPartial = result === "Done" && changes.length > 0 && state !== "approved";
  return isPartial ? ["PartlyDone", decision] : [decision];
}

/** @param {any} entry */
function open(entry) {
  const details = facts([
    ["Time", dateTime(entry.time)],
    ["Author", entry.author],
    ["Result", currentResults(entry).map(sentence).join(". ")],
    ["Request id", h("code", {}, entry.request_id)],
    ["Sequence", number(entry.sequence)],
    ["Orders cancelled", entry.affected > 0 && number(entry.affected)],
    ["Arguments", Object.keys(entry.arguments).length > 0 && h("code", {}, summary(entry))],
  ]);
  openDialog(sentence(entry.command), details, ...describeChanges(entry));
}

/** @type {import("../widgets.js").Column[]} */
const COLUMNS = [
  { title: "Time", style: "muted narrow", cell: ({ time }) => dateTime(time) },
  partitionColumn,
  { ...textColumn("Author", "author"), style: "narrow" },
  inCard("title", {
    title: "Command",
    style: "narrow",
    cell: (entry) => button(sentence(entry.command), () => open(entry), "link"),
  }),
  inCard("title", {
    title: "Result",
    style: "narrow",
    cell: (entry) => h("span", {}, ...currentResults(entry).map((one) => badge(one))),
  }),
  { title: "Details", style: "clipped", cell: (entry) => h("code", {}, summary(entry)) },
];

/** @type {import("../router.js").View} */
export const audit = ({ signal }) => [
  heading("Audit trail", []),
  list({
    title: "Requests",
    path: "audit/recent",
    columns: COLUMNS,
    search: "Words of the author, command, details or result",
    signal,
  }),
];
