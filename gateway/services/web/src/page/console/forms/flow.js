// The steps of every command: fill in a form, review a preview, confirm.
//
// The request id is fixed with the preview, so confirming again after a failure cannot execute twice.

import { openDialog, openForm } from "../../common/dialog.js";
import { toast } from "../../common/toast.js";
import { button, facts, h, messageOf, randomHex, setText } from "../../shared.js";
import { dryRun, execute, isRejection, withoutCommands } from "../api.js";
import { describeChanges } from "../changes.js";
import { isPartitioned } from "../partitions.js";
import { refresh } from "../router.js";
import { number } from "../widgets.js";
import { createControls } from "./controls.js";

/**
 * @typedef {object} Plan
 * @property {import("../api.js").Command} command
 * @property {string} label Of the button that confirms it.
 * @property {string | (() => Promise<string>)} done The notification afterwards, or reads it from the venue.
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
function describeWarnings({ warnings = [] }) {
  // `describeLacking` names the partitions that lack the command.
  const others = warnings.filter((/** @type {string} */ warning) => !/^partition \d+ does not have it/.test(warning));
  return others.map((/** @type {string} */ warning) => `\nWarning: ${withoutCommands(warning)}`).join("");
}

/**
 * @param {any} response
 * @param {string} done The text if all of the command has taken effect.
 */
function notify(response, done) {
  const { result, affected, changes = [], data, repeated, partitions = [] } = response;
  const caveats = describeLacking(partitions) + describeWarnings(response);
  if (result in NOT_APPROVED) return toast(NOT_APPROVED[result] + describeWarnings(response), "warning");
  if (result === "AlreadyBooked") {
    return toast(`This was already booked. Nothing has changed.${caveats}`, caveats ? "warning" : "success");
  }
  const text = done + (affected > 0 ? `. Orders cancelled: ${number(affected)}` : "");
  if (!data?.approvals?.length) return caveats ? toast(`${text}.${caveats}`, "warning") : toast(text);
  const where = `under Approvals (${data.approvals.join(", ")})`;
  // The response to a retry also has the ids that were decided in the meantime.
  if (repeated) return toast(`This needed a second key. Check its state ${where}.${caveats}`, "warning");
  const waits = changes.length
    ? `${text}, but a part waits. A second key must approve it`
    : "Nothing has changed yet. A second key must approve it";
  toast(`${waits} ${where}.${caveats}`, "warning");
}

/** @param {[string, string][]} secrets */
function showSecrets(secrets) {
  // It takes the focus, so that a second Enter does not close the dialog.
  const attributes = { class: "notice warning", tabindex: "-1", autofocus: true };
  const note = h("p", attributes, "Copy these now. The venue cannot show them again.");
  const values = facts(secrets.map(([name, value]) => [name, h("code", {}, value)]));
  const copy = button("Copy", async () => {
    const text = secrets.map(([name, value]) => `${name}: ${value}`).join("\n");
    await navigator.clipboard.writeText(text).then(
      () => setText(copy, "Copied"),
      () => setText(copy, "Select and copy them"),
    );
  });
  const done = button("Done", () => dialog.close(), "primary");
  // Browsers have a clipboard only with HTTPS or on localhost.
  const dialog = openDialog("Credentials", note, values, h("footer", {}, isSecureContext && copy, done));
}

/** @param {unknown} error Of an attempt without a result. */
const describeSilence = (error) =>
  messageOf(error).startsWith("Cannot reach") || /no (reachable )?leader/.test(messageOf(error))
    ? "The venue has no leader that responds. A cluster needs a majority of its hosts."
    : messageOf(error);

/**
 * Throws if another operator has meanwhile changed a field that the command sets.
 * @param {import("../api.js").Command} command
 * @param {any} preview
 */
async function checkPreview(command, { changes = [] }) {
  /** @param {any[]} all */
  const replaced = (all) => JSON.stringify(all.map(({ before }) => before));
  // A restriction must not wait for a second preview.
  if (command.method !== "PATCH" || "status" in Object(command.body)) return;
  // If the venue does not respond, the command itself finds out.
  const now = await dryRun(command).catch(() => ({ changes }));
  if (replaced(now.changes ?? []) === replaced(changes)) return;
  throw new Error("This has changed since the preview. Go back and review your edits again.");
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
  const progress = h("p", { class: "muted", role: "status" });
  let isSent = false;
  const dialog = openForm({
    title: `Review: ${label}`,
    content: [isPartitioned() && command.partition !== undefined && where, ...content, progress],
    label,
    style: plan.isDestructive ? "danger" : "primary",
    async submit() {
      // A retry would see the command's own effect.
      if (!isSent) await (plan.check ? plan.check() : checkPreview(command, preview));
      isSent = true;
      setText(progress, "Waiting for the venue…");
      /** @param {unknown} error */
      const onRetry = (error) => setText(progress, `Trying again. ${describeSilence(error)}`);
      const result = await execute(command, id, onRetry).catch((error) => {
        if (error?.result in NOT_APPROVED) return error;
        setText(progress, "");
        const advice = `\nThe outcome is unknown. Confirm again to find out: request ${id} is executed at most once.`;
        throw new Error(isRejection(error) ? messageOf(error) : describeSilence(error) + advice);
      });
      notify(result, typeof done === "string" ? done : await done().catch(() => `Executed: ${label}`));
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
