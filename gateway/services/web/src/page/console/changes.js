// Shows what a command would change, or has changed.

import { h } from "../shared.js";
import { capitalized, withoutCommands } from "./api.js";
import { tierText } from "./fees.js";
import { holidayText } from "./holidays.js";
import { scheduleDifference } from "./schedule.js";
import { number, sentence, valueText } from "./widgets.js";

const CHANGES_MAX = 100;

/** @type {(name: string, before: unknown, after: unknown, isNew?: boolean) => HTMLElement} */
export const difference = (name, before, after, isNew) =>
  h(
    "div",
    { class: "difference" },
    h("span", {}, name),
    h("span", {}, !isNew && h("del", {}, valueText(before)), h("ins", {}, valueText(after))),
  );

/**
 * The entries that `others` lacks. Each of the others cancels only one of several equal entries.
 * @template Entry
 * @param {Entry[]} entries
 * @param {Entry[]} others
 */
export function without(entries, others) {
  const unmatched = others.map((entry) => JSON.stringify(entry));
  const lacking = [];
  for (const entry of entries) {
    const at = unmatched.indexOf(JSON.stringify(entry));
    if (at < 0) lacking.push(entry);
    else unmatched.splice(at, 1);
  }
  return lacking;
}

/**
 * The removed and the added entries of a list. An edited entry is both.
 * @template Entry
 * @param {string} name
 * @param {Entry[]} before
 * @param {Entry[]} after
 * @param {(entry: Entry) => string} textOf
 */
function listDifference(name, before, after, textOf) {
  const removed = without(before, after).map((entry) =>
    h("li", {}, h("span", { class: "down" }, "Removed"), h("del", {}, textOf(entry))),
  );
  const added = without(after, before).map((entry) =>
    h("li", {}, h("span", { class: "up" }, "Added"), h("ins", {}, textOf(entry))),
  );
  return h(
    "div",
    {},
    h("ul", { class: "line-changes", "aria-label": `Changed ${name}` }, ...removed, ...added),
    h("p", { class: "muted" }, `Unchanged ${name}: ${after.length - added.length}`),
  );
}

/** @param {any} change */
function entityChange({ kind, id, before, after, effects = [] }) {
  const isNoise = (/** @type {unknown} */ value) => !before && ["0", "false", "{}"].includes(JSON.stringify(value));
  const fields = Object.entries(after).filter(([, value]) => !isNoise(value));
  /** @param {[string, any]} field */
  function describeField([name, value]) {
    const old = before?.[name];
    if (name === "status") return difference(name, old ?? "active", value ?? "active", !before);
    if (!Array.isArray(value)) return difference(name, old, value, !before);
    if (kind === "schedule") return scheduleDifference(old ?? [], value);
    if (kind === "fees" && name === "tiers") return listDifference(name, old ?? [], value, tierText);
    if (kind === "venue" && name === "holidays") return listDifference(name, old ?? [], value, holidayText);
    return difference(name, old, value, !before);
  }
  return h(
    "section",
    { class: "change" },
    h("h3", {}, `${before ? "Change" : "Create"} ${kind.replace("api-", "API-").replace("-", " ")} ${id}`),
    ...fields.map(describeField),
    ...effects.map((/** @type {string} */ effect) => h("p", { class: "notice warning" }, effect)),
  );
}

/**
 * @param {any} result A response or an audit entry.
 * @returns {import("../shared.js").Child[]}
 */
export function describeChanges({
  changes = [],
  changes_omitted: omitted = 0,
  values = [],
  approvals = [],
  decisions = [],
  warnings = [],
  problems = [],
  data,
}) {
  const hidden = omitted + Math.max(changes.length - CHANGES_MAX, 0);
  return [
    ...changes.slice(0, CHANGES_MAX).map(entityChange),
    hidden > 0 && h("p", { class: "muted" }, `${number(hidden)} more changes are not shown.`),
    ...values.map((/** @type {any} */ { name, account, asset, instrument, before, after }) =>
      difference([sentence(name), account, asset, instrument].filter(Boolean).join(" "), before, after),
    ),
    ...(data?.effects ?? []).map((/** @type {string} */ effect) => h("p", {}, `${capitalized(effect)}.`)),
    approvals.length > 0 && h("p", {}, `Began to wait for approval: ${approvals.join(", ")}`),
    ...decisions.map((/** @type {any} */ { approval, state }) => difference(`Approval ${approval}`, "pending", state)),
    ...warnings.map((/** @type {string} */ warning) => h("p", { class: "notice warning" }, withoutCommands(warning))),
    ...problems.map((/** @type {any} */ { key, problem }) => h("p", { class: "problem" }, `${key}: ${problem}`)),
  ];
}
