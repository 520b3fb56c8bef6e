// The form for deposits, withdrawals, transfers and the other ledger entries.

import { format, parse } from "../../common/decimal.js";
import { facts, h, randomHex } from "../../shared.js";
import { dryRun, query } from "../api.js";
import { difference } from "../changes.js";
import { decimal } from "./controls.js";
import { ask } from "./flow.js";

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
 */
async function balanceChange(account, asset, change) {
  let [balance, after] = [0n, undefined];
  do {
    const page = await query("state/balances", { filter: account, search: asset, limit: "1000", after });
    const row = page.rows.find((/** @type {any} */ one) => one.asset === asset);
    if (row) balance = parse(row.balance);
    after = page.next;
  } while (after);
  return difference(`Balance of ${account}`, format(balance), `${format(balance + change)} ${asset}`);
}

/**
 * @param {import("./controls.js").Values} values
 * @returns {Promise<import("./flow.js").Plan>}
 */
async function planEntry({ kind, source, target: receiver, payee, asset, amount: typed, hold, reference }) {
  const target = receiver || payee;
  const amount = decimal(typed, "Amount");
  const body = {
    kind,
    asset,
    amount,
    reference,
    from: source || undefined,
    to: target || undefined,
    hold: hold || undefined,
  };
  const command = { path: "ledger", body };
  if ((await dryRun(command)).repeated) throw new Error("This entry is already booked under this reference.");
  const isDebit = kind === "withdrawal" || kind === "transfer";
  const summary = [
    facts([
      ["Amount", h("b", {}, `${format(parse(amount))} ${asset}`)],
      ["From", source],
      ["To", target],
      ["Hold", hold],
      ["Reference", reference],
    ]),
    isDebit && (await balanceChange(source, asset, -parse(amount))),
    target && (await balanceChange(target, asset, parse(amount))),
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

export function bookEntry(account = "", initial = "deposit") {
  /** @type {(...kinds: string[]) => (values: import("./controls.js").Values) => boolean} */
  const is =
    (...kinds) =>
    ({ kind }) =>
      kinds.includes(kind);
  const hint = "MEMBER/NAME";
  /** @type {import("./controls.js").Control[]} */
  const controls = [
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
    {
      name: "reference",
      label: "Reference",
      value: `manual-${randomHex(6)}`,
      hint: "Booked at most once. Use the payment's own reference if it has one.",
    },
  ];
  ask("Move funds", controls, planEntry);
}
