// The steps of every command: fill in a form, review a preview, confirm.
//
// The request id is fixed with the preview, so confirming again after a failure cannot execute twice.

import { openDialog, openForm } from "../../common/dialog.js";
import { toast } from "../../common/toast.js";
import { button, facts, h, messageOf, randomHex } from "../../shared.js";
import { dryRun, execute, isRejection } from "../api.js";
import { describeChanges } from "../changes.js";
import { isPartitioned } from "../partitions.js";
import { refresh } from "../router.js";
import { number } from "../widgets.js";
import { createControls } from "./controls.js";

/**
 * @typedef {object} Plan
 * @property {import("../api.js").Command} command
 * @property {string} label Of the button that confirms it.
 * @property {string} done The notification afterwards.
 * @property {import("../../shared.js").Child[]} [summary]
 * @property {boolean} [isDestructive]
 * @property {boolean} [hasNoDryRun] The summary is the whole preview.
 * @property {boolean} [cancelsOrders] The preview gives their number even if it is 0.
 * @property {() => Promise<void>} [check] Throws if the preview is out of date. It runs before the command is first sent.
 * @property {[string, string][]} [secrets] Shown once, afterwards.
 * @property {string} [next] The address of the page to show afterwards.
 */

/** @type {Record<string, string>} */
const NOT_APPROVED = {
  ApprovalPending: "Nothing has changed yet. A second key must approve it under Approvals.",
  ApprovalRejected: "Nothing has changed. It waited for an approval, and was rejected.",
  ApprovalExpired: "Nothing has changed. It waited for an approval, and has expired.",
};

/** @param {{partition: number, applied: boolean, reason?: string}[]} outcomes */
const describeLacking = (outcomes) =>
  outcomes
    .filter(({ applied }) => !applied)
    .map(({ partition, reason }) => ` Partition ${partition} does not have it${reason ? `: ${reason}` : ""}.`)
    .join("");

/** A response can have warnings that its preview lacked. @param {any} response */
function notifyOfWarnings({ warnings = [] }) {
  // `notify` names the partitions that lack the command.
  const others = warnings.filter((/** @type {string} */ warning) => !/^partition \d+ does not have it/.test(warning));
  if (others.length) toast(others.map((/** @type {string} */ warning) => `Warning: ${warning}`).join("\n"), "warning");
}

/**
 * @param {any} response
 * @param {string} done The text if all of the command has taken effect.
 */
function notify({ result, affected, changes = [], data, repeated, partitions = [] }, done) {
  if (result in NOT_APPROVED) return toast(NOT_APPROVED[result], "warning");
  const lacking = describeLacking(partitions);
  if (result === "AlreadyBooked") {
    return toast(`This was already booked. Nothing has changed.${lacking}`, lacking ? "warning" : "success");
  }
  const text = done + (affected > 0 ? `. Orders cancelled: ${number(affected)}` : "");
  if (!data?.approvals?.length) return lacking ? toast(`${text}.${lacking}`, "warning") : toast(text);
  const where = `under Approvals (${data.approvals.join(", ")})`;
  // The response to a retry also has the ids that were decided in the meantime.
  if (repeated) return toast(`This needed a second key. Check its state ${where}.${lacking}`, "warning");
  const waits = changes.length
    ? `${text}, but a part waits. A second key must approve it`
    : "Nothing has changed yet. A second key must approve it";
  toast(`${waits} ${where}.${lacking}`, "warning");
}

/** @param {[string, string][]} secrets */
function showSecrets(secrets) {
  const note = h("p", { class: "notice warning" }, "Copy these now. The venue cannot show them again.");
  const values = facts(secrets.map(([name, value]) => [name, h("code", {}, value)]));
  const dialog = openDialog(
    "Credentials",
    note,
    values,
    h(
      "footer",
      {},
      button("Done", () => dialog.close(), "primary"),
    ),
  );
}

/**
 * Previews a command, and executes it once the operator confirms.
 * @param {Plan} plan
 * @param {() => void} [onDone]
 */
export async function review({ command, label, done, summary = [], secrets, next, ...plan }, onDone) {
  const preview = plan.hasNoDryRun ? {} : await dryRun(command);
  const id = `console-${randomHex(12)}`;
  const cancels =
    (preview.affected > 0 || plan.cancelsOrders) && `Open orders that this cancels: ${number(preview.affected)}`;
  const content = [...summary, ...describeChanges(preview), cancels && h("p", { class: "notice warning" }, cancels)];
  if (!content.some(Boolean)) throw new Error("Nothing would change.");
  const where = facts([["Partition", String(command.partition)]]);
  let isSent = false;
  const dialog = openForm({
    title: `Review: ${label}`,
    content: [isPartitioned() && command.partition !== undefined && where, ...content],
    label,
    style: plan.isDestructive ? "danger" : "primary",
    async submit() {
      // A retry would see the command's own effect.
      if (!isSent) await plan.check?.();
      isSent = true;
      const result = await execute(command, id).catch((error) => {
        if (error?.result in NOT_APPROVED) return error;
        const advice = `\nThe outcome is unknown. Confirm again to find out: request ${id} is executed at most once.`;
        const message = messageOf(error) + (isRejection(error) ? "" : advice);
        if (!dialog.open) toast(`${label}: ${message}`, "error");
        throw new Error(message);
      });
      notifyOfWarnings(result);
      notify(result, done);
      dialog.close();
      onDone?.();
      if (secrets) showSecrets(secrets);
      if (next && next !== location.hash) location.hash = next;
      else refresh();
    },
  });
}

/**
 * A form whose values become a command. It stays open behind the preview, for corrections.
 * @param {string} title
 * @param {import("./controls.js").Control[]} controls
 * @param {(values: import("./controls.js").Values) => Plan | Promise<Plan>} plan
 */
export function ask(title, controls, plan) {
  const { element, values } = createControls(controls);
  const dialog = openForm({
    title,
    content: [element],
    label: "Review",
    staysOpen: true,
    submit: async () => review(await plan(values()), () => dialog.close()),
  });
}
