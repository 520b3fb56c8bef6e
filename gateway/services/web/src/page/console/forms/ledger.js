// The form for deposits, withdrawals, transfers and the other ledger entries, and for their reversal.

import { editable, format, parse, unambiguous } from "../../common/decimal.js";
import { facts, h, messageOf, randomHex } from "../../shared.js";
import { dryRun, isRejection, pathOf, query, singlePartition } from "../api.js";
import { describeChanges, difference } from "../changes.js";
import { isPartitioned, partitionChoices, wholeVenue } from "../partitions.js";
import { decimal } from "./controls.js";
import { ask, review } from "./flow.js";

/** @type {Record<string, string>} */
const KINDS = {
  deposit: "Deposit",
  withdrawal: "Withdrawal",
  transfer: "Transfer",
  hold: "Hold",
  release: "Release",
  "fee-payout": "Fee payout",
};

/**
 * @param {string} account
 * @param {string} asset
 * @param {bigint} change
 * @param {number} [partition] Absent: the whole venue.
 */
async function balanceChange(account, asset, change, partition) {
  const scope = partition ?? wholeVenue();
  let [balance, after] = [0n, undefined];
  do {
    const page = await query("state/balances", { filter: account, search: asset, limit: "1000", after }, scope);
    const row = page.rows.find((/** @type {any} */ one) => one.asset === asset);
    if (row) balance = parse(row.balance);
    after = page.next;
  } while (after);
  const name = `Balance of ${account}${partition ? ` in partition ${partition}` : ""}`;
  return difference(name, format(balance), `${format(balance + change)} ${asset}`);
}

/** @param {import("./controls.js").Values} values */
const entryOf = ({ kind, source, target, payee, asset, amount, hold, reference }) => ({
  kind,
  asset,
  amount: decimal(amount, "Amount"),
  reference,
  from: source || undefined,
  to: target || payee || undefined,
  hold: hold || undefined,
});

/** @param {any} entry */
export const entryFacts = ({ amount, asset, from, to, hold, reference }) =>
  facts([
    ["Amount", h("b", {}, `${unambiguous(format(parse(amount)))} ${asset}`)],
    ["From", from],
    ["To", to],
    ["Hold", hold],
    ["Reference", reference],
  ]);

/** The direction in which a reversal moves the amount. @param {any} entry As it was booked. */
export const reversed = (entry) => ({ ...entry, from: entry.to, to: entry.from });

/**
 * @param {import("./controls.js").Values} values
 * @returns {Promise<import("./flow.js").Plan>}
 */
async function planEntry(values) {
  const body = entryOf(values);
  const { kind, asset, amount, from: source = "", to: target } = body;
  const command = { path: "ledger", body, partition: Number(values.partition) || undefined };
  const preview = await dryRun(command);
  if (preview.repeated) throw new Error("This entry is already booked under this reference.");
  // The venue can book many entries while a partition is down, but cannot add up a balance.
  /** @param {unknown} error */
  const unknownBalance = (error) => h("p", { class: "notice warning" }, `The balance is unknown. ${messageOf(error)}`);
  const isDebit = kind === "withdrawal" || kind === "transfer";
  const summary = [
    entryFacts(body),
    isDebit && (await balanceChange(source, asset, -parse(amount)).catch(unknownBalance)),
    target && (await balanceChange(target, asset, parse(amount)).catch(unknownBalance)),
    ...describeChanges({ warnings: preview.warnings }),
  ];
  const label = `Book ${KINDS[kind].toLowerCase()}`;
  return {
    command,
    summary,
    label,
    done: `${KINDS[kind]} booked`,
    hasNoDryRun: true,
    isDestructive: isDebit || kind === "fee-payout",
  };
}

/**
 * @param {any} entry As it was booked.
 * @param {number} partition Where it was booked.
 * @returns {import("./flow.js").Plan}
 */
const planReversal = (entry, partition) => ({
  command: { path: "reverse", body: entry, partition },
  summary: [entryFacts(reversed(entry)), h("p", {}, "The amount moves back, even if that leaves a debt.")],
  label: `Reverse ${KINDS[entry.kind].toLowerCase()}`,
  done: "Entry reversed",
  isDestructive: true,
});

/** The venue no longer has the content of an old entry, so the operator copies it from the records. */
export function reverseEntry() {
  ask("Reverse an entry", [{ name: "reference", label: "Reference" }], async ({ reference }) => {
    const { entry, reversal_sequence: reversal, partition = singlePartition() } = await query(pathOf("ledger", reference));
    if (reversal) throw new Error("This entry is already reversed.");
    if (entry) return planReversal(entry, partition);
    const given = { name: "reference", label: "Reference", value: reference };
    ask("Repeat the old entry", [...entryControls("", "deposit"), given], (values) =>
      planReversal(entryOf(values), partition),
    );
    throw new Error("This entry is older than 30 days. Enter its content from the records.");
  });
}

/** @param {any} hold A row of `state/holds`. */
export async function releaseHold({ account, asset, held, reference, partition }) {
  const amount = editable(parse(held));
  const values = { kind: "release", source: account, asset, amount, hold: reference, partition };
  await review(await planEntry({ ...values, reference: `manual-${randomHex(6)}` }));
}

/**
 * @param {string} account
 * @param {string} initial
 * @returns {import("./controls.js").Control[]}
 */
function entryControls(account, initial) {
  /** @type {(...kinds: string[]) => (values: import("./controls.js").Values) => boolean} */
  const is =
    (...kinds) =>
    ({ kind }) =>
      kinds.includes(kind);
  const hint = "MEMBER/NAME";
  return [
    { name: "kind", label: "Kind", choices: KINDS, value: initial },
    {
      name: "source",
      label: "From account",
      value: account,
      hint,
      when: is("withdrawal", "transfer", "hold", "release"),
    },
    {
      name: "target",
      label: "To account",
      value: initial === "deposit" ? account : "",
      hint,
      when: is("deposit", "transfer"),
    },
    { name: "payee", label: "Credit to", hint, isOptional: true, placeholder: "Outside the venue", when: is("fee-payout") },
    { name: "asset", label: "Asset" },
    { name: "amount", label: "Amount" },
    { name: "hold", label: "Reference of the hold", isOptional: true, when: is("withdrawal", "transfer", "release") },
  ];
}

/**
 * @param {import("./controls.js").Values} values
 * @returns {Promise<import("./flow.js").Plan>}
 */
async function planPartitionTransfer({ source, target, asset, reference, ...values }) {
  const [from, to, amount] = [Number(values.from), Number(values.to), decimal(values.amount, "Amount")];
  if (from === to) throw new Error("Choose two different partitions.");
  if (from !== 1 && to !== 1) throw new Error("One side must be partition 1. Transfer the funds there first.");
  const body = { reference, asset, amount, from: source, to: target || source, to_partition: to };
  const command = { path: "transfer", body, partition: from };
  const preview = await dryRun(command);
  if (preview.repeated) throw new Error("This transfer is already booked under this reference.");
  const unreachable = `Partition ${to} cannot be reached. The funds stay in transit until it is back.`;
  const summary = [
    entryFacts(body),
    await balanceChange(source, asset, -parse(amount), from),
    await balanceChange(body.to, asset, parse(amount), to).catch((error) =>
      h("p", { class: "notice warning" }, isRejection(error) ? messageOf(error) : unreachable),
    ),
    ...describeChanges({ warnings: preview.warnings }),
  ];
  return { command, summary, label: `Transfer to partition ${to}`, done: "Transfer booked", hasNoDryRun: true };
}

export function transferBetweenPartitions(account = "") {
  const [choices, hint] = [partitionChoices(), "MEMBER/NAME"];
  const controls = [
    { name: "from", label: "From partition", choices, value: String(singlePartition()) },
    { name: "to", label: "To partition", choices, value: singlePartition() === 1 ? "2" : "1" },
    { name: "source", label: "From account", value: account, hint },
    { name: "target", label: "To account", hint, isOptional: true, placeholder: "The same" },
    { name: "asset", label: "Asset" },
    { name: "amount", label: "Amount" },
    { name: "reference", label: "Reference", value: `manual-${randomHex(6)}`, hint: "Booked at most once." },
  ];
  ask("Transfer between partitions", controls, planPartitionTransfer);
}

export function bookEntry(account = "", initial = "deposit") {
  const reference = {
    name: "reference",
    label: "Reference",
    value: `manual-${randomHex(6)}`,
    hint: "Booked at most once. Use the payment's own reference if it has one.",
  };
  /** @type {import("./controls.js").Control} */
  const partition = {
    name: "partition",
    label: "Fees of",
    choices: partitionChoices(),
    value: String(singlePartition()),
    when: ({ kind }) => kind === "fee-payout" && isPartitioned(),
  };
  ask("Move funds", [...entryControls(account, initial), partition, reference], planEntry);
}
