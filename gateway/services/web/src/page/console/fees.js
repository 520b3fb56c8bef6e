// Shows the fee tiers. `forms/fees.js` edits them.

import { format, ONE } from "../common/decimal.js";
import { createTable } from "../common/table.js";
import { h } from "../shared.js";
import { compareNames, inCard, number } from "./widgets.js";

/**
 * @typedef {object} Tier A `[[fee_tier]]` table of docs/configuration.md.
 * @property {string} [plan]
 * @property {string} [fee_group]
 * @property {string} [volume_min]
 * @property {number} maker_ppm
 * @property {number} taker_ppm
 */

/** One millionth as a decimal number of percent. */
export const PPM = ONE / 10_000n;

/** @param {number} ppm */
export const percent = (ppm) => `${format(BigInt(ppm) * PPM)}%`;

/** @param {Tier} tier */
const accountsText = ({ plan }) => (plan ? `Plan ${plan}` : "Default plan");

/** @param {Tier} tier */
const instrumentsText = ({ fee_group: group }) => (group ? `Group ${group}` : "Default group");

/** @param {Tier} tier */
export const tierText = (tier) =>
  [
    accountsText(tier),
    instrumentsText(tier),
    `Volume from ${number(tier.volume_min ?? 0)}`,
    `Maker ${percent(tier.maker_ppm)}`,
    `Taker ${percent(tier.taker_ppm)}`,
  ].join(" · ");

/** @type {(a: Partial<Tier>, b: Partial<Tier>) => number} */
export const compareScopes = (a, b) =>
  compareNames(a.plan ?? "", b.plan ?? "") || compareNames(a.fee_group ?? "", b.fee_group ?? "");

/** @param {Tier[]} tiers Those of one plan and group are in the order of their volume. */
export function feeTable(tiers) {
  const table = createTable("Fees", [
    inCard("title", { title: "Accounts", cell: accountsText }),
    inCard("title", { title: "Instruments", cell: instrumentsText }),
    inCard("figure", { title: "30-day volume from", style: "number", cell: (tier) => number(tier.volume_min ?? 0) }),
    inCard("figure", { title: "Maker", style: "number", cell: (tier) => percent(tier.maker_ppm) }),
    inCard("figure", { title: "Taker", style: "number", cell: (tier) => percent(tier.taker_ppm) }),
  ]);
  table.show(tiers.toSorted(compareScopes), tiers.length ? "" : "None");
  return h("div", { class: "bounded" }, table.element);
}
