// The form of the fees, with a row for each tier. Rates are typed in percent, and sent in millionths.

import { abs, compare, editable, ONE, parse, parseTyped, unambiguous } from "../../common/decimal.js";
import { h, messageOf } from "../../shared.js";
import { AdminError, query } from "../api.js";
import { compareScopes, PPM } from "../fees.js";
import { decimal } from "./controls.js";
import { review } from "./flow.js";
import { createFrame, openRowForm, planEdits, VERBATIM } from "./rows.js";

/** @typedef {Partial<import("../fees.js").Tier>} Tier A new one has no rates yet. */
/** @typedef {import("./rows.js").Row<Tier>} Row */

/**
 * @typedef {object} Field
 * @property {keyof Tier} name
 * @property {string} title
 * @property {string} [placeholder] What an empty field means. Absent: it is required.
 * @property {(value: any) => string} write
 * @property {(text: string, title: string) => unknown} read
 */

const RATE_MAX = 10n * ONE;
const HINT =
  "Rates are in percent of a trade's value: 0.1% is 1000 ppm. A negative rate is a rebate. " +
  "Each plan and fee group needs one tier without a volume. " +
  "An account changes its tier at the end of the day, and when the fees change.";

/** @type {Field[]} */
const FIELDS = [
  { name: "plan", title: "Plan", placeholder: "Default", write: String, read: String },
  { name: "fee_group", title: "Fee group", placeholder: "Default", write: String, read: String },
  { name: "volume_min", title: "30-day volume from", placeholder: "0", write: unambiguous, read: readVolume },
  { name: "maker_ppm", title: "Maker %", write: writeRate, read: readRate },
  { name: "taker_ppm", title: "Taker %", write: writeRate, read: readRate },
];
const TITLES = FIELDS.map(({ title }) => title);

/** A field's text is not valid. */
class FieldError extends Error {
  /**
   * @param {string} key
   * @param {string} message
   */
  constructor(key, message) {
    super(message);
    this.key = key;
  }
}

/** The first tier must have no volume, not one of 0. @type {(text: string, title: string) => string | undefined} */
function readVolume(text, title) {
  const volume = decimal(text, title);
  return volume === "0" ? undefined : volume;
}

/** @param {number} ppm */
function writeRate(ppm) {
  return editable(BigInt(ppm) * PPM);
}

/** @type {(text: string, title: string) => number} */
function readRate(text, title) {
  const rate = parseTyped(text.replace(/\s*%$/, ""), title, RATE_MAX);
  if (abs(rate) > RATE_MAX) throw new Error(`${title} must be between -10 and 10. For 1000 ppm, write 0.1.`);
  if (rate % PPM !== 0n) throw new Error(`${title} must be a multiple of 0.0001.`);
  return Number(rate / PPM);
}

/**
 * @param {Tier} tier
 * @param {import("./rows.js").Actions} actions
 * @returns {Row}
 */
function createRow(tier, { remove }) {
  const contents = FIELDS.map(({ name, title, placeholder, write }) => {
    const value = tier[name] === undefined ? "" : write(tier[name]);
    // No decimal keypad: on some phones it has no minus sign.
    return h("input", { ...VERBATIM, name, "aria-label": title, value, placeholder, required: !placeholder });
  });
  const inputs = Object.fromEntries(contents.map((input) => [input.name, input]));

  /** The tier with only the edited fields replaced, so that it keeps the fields of a later release. */
  function read() {
    /** @type {Record<string, unknown>} */
    const edited = { ...tier };
    for (const field of FIELDS) {
      const { value, defaultValue } = inputs[field.name];
      const text = value.trim();
      if (text === defaultValue) continue;
      try {
        edited[field.name] = !text && field.placeholder ? undefined : field.read(text, field.title);
      } catch (error) {
        throw new FieldError(field.name, messageOf(error));
      }
    }
    return edited;
  }

  return { ...createFrame({ noun: "tier", titles: TITLES, contents, inputs }, { remove }), read };
}

/** @param {Tier} tier */
const volumeOf = (tier) => parse(tier.volume_min ?? "0");

/** @param {Tier} tier */
const idOf = (tier) => JSON.stringify([tier.plan, tier.fee_group, String(volumeOf(tier))]);

/** The venue requires rising volumes within a plan and group. @param {Tier[]} tiers */
const arrange = (tiers) => tiers.toSorted((a, b) => compareScopes(a, b) || compare(volumeOf(a), volumeOf(b)));

/**
 * Shows an error in the row of the tier that it names, and throws any other.
 * @param {unknown} error
 * @param {(Row | undefined)[]} rows Of the tiers that were sent. Another operator's tier has none.
 */
function showInRow(error, rows) {
  if (!(error instanceof AdminError) || error.problems.length !== 1) throw error;
  const { key, problem, fix } = error.problems[0];
  const [, index, name] = key.match(/^fee_tier\[(\d+)\]\.(\w+)$/) ?? [];
  const row = rows[Number(index)];
  if (!row) throw error;
  // The form sorts the tiers, so only a missing first tier or a repeated volume causes this error.
  const advice = "Each plan and fee group needs one tier without a volume, and a different volume in each other tier.";
  row.showProblem(name, problem === "out of order" ? advice : `${problem}\nFix: ${fix}`);
}

/**
 * @param {Row[]} rows
 * @param {Tier[]} loaded
 * @param {() => void} close
 */
async function submit(rows, loaded, close) {
  /** @type {Tier[]} */
  const edited = [];
  for (const row of rows) {
    try {
      edited.push(row.read());
    } catch (error) {
      if (!(error instanceof FieldError)) throw error;
      row.showProblem(error.key, error.message);
      return;
    }
  }
  const { entries, plan } = await planEdits({ path: "fees", field: "tiers", loaded, edited, idOf, arrange });
  const sentRows = entries.map((tier) => rows[edited.includes(tier) ? edited.indexOf(tier) : edited.map(idOf).indexOf(idOf(tier))]);
  await review(plan, close).catch((error) => showInRow(error, sentRows));
}

export async function editFees() {
  /** @type {{tiers?: Tier[]}} */
  const fees = await query("fees", {}, 1);
  const tiers = arrange(fees.tiers ?? []);
  openRowForm({
    title: "Edit fees",
    style: "fees",
    hint: HINT,
    noun: "tier",
    titles: TITLES,
    entries: tiers,
    blank: {},
    createRow,
    submit: (rows, close) => submit(rows, tiers, close),
  });
}
