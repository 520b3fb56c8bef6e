// Modal dialogs. The browser traps the focus, and Escape closes them.

import { button, h, messageOf, randomHex } from "../shared.js";
import { rememberFocus } from "./focus.js";
import { toast } from "./toast.js";

/** @typedef {import("../shared.js").Child} Child */

/**
 * @param {string} title
 * @param {Child[]} content
 */
export function openDialog(title, ...content) {
  const id = `title-${randomHex(4)}`;
  const close = h("button", { class: "icon close", "aria-label": "Close", onclick: () => dialog.close() }, "×");
  const heading = h("h2", { id }, title);
  // The browser returns the focus only to an element that still exists.
  const restoreFocus = rememberFocus();
  const onclose = () => {
    dialog.remove();
    restoreFocus();
  };
  /** @type {HTMLDialogElement} */
  const dialog = h("dialog", { "aria-labelledby": id, onclose }, heading, ...content, close);
  document.body.append(dialog);
  dialog.showModal();
  return dialog;
}

/**
 * A dialog with a form. It closes when `submit` succeeds, and otherwise shows the error: as a
 * notification if the user has closed it meanwhile.
 * @param {{title: string, content: Child[], label: string, style?: string, staysOpen?: boolean, submit: () => unknown}} options
 */
export function openForm({ title, content, label, style = "primary", staysOpen, submit }) {
  const problem = h("p", { class: "problem", role: "alert" });
  const confirm = h("button", { class: style }, label);
  const footer = h(
    "footer",
    {},
    button("Back", () => dialog.close()),
    confirm,
  );
  const form = h("form", {}, ...content, problem, footer);
  form.onsubmit = async (event) => {
    event.preventDefault();
    const restoreFocus = rememberFocus();
    [confirm.disabled, problem.textContent] = [true, ""];
    try {
      await submit();
      if (!staysOpen) dialog.close();
    } catch (error) {
      if (!dialog.open) toast(`${label}: ${messageOf(error)}`, "error");
      problem.textContent = messageOf(error);
      problem.scrollIntoView({ block: "center" });
    }
    confirm.disabled = false;
    if (dialog.open) restoreFocus();
  };
  const dialog = openDialog(title, form);
  return dialog;
}

/**
 * Asks whether to take a risk. The safe button has the focus, so a second Enter declines.
 * @param {string} title
 * @param {Child[]} content
 * @param {string} label Of the button that accepts.
 * @returns {Promise<boolean>}
 */
export function confirmRisk(title, content, label) {
  const back = h("button", { class: "primary", autofocus: true, onclick: () => dialog.close() }, "Back");
  const accept = button(label, () => dialog.close("accepted"), "caution");
  const message = h("div", { id: `risk-${randomHex(4)}`, class: "risk" }, ...content);
  const dialog = openDialog(title, message, h("footer", {}, accept, back));
  dialog.setAttribute("role", "alertdialog");
  dialog.setAttribute("aria-describedby", message.id);
  return new Promise((resolve) => dialog.addEventListener("close", () => resolve(dialog.returnValue === "accepted")));
}

/**
 * A labelled control.
 * @param {string} label
 * @param {HTMLElement} control
 * @param {string} [hint]
 */
export function field(label, control, hint) {
  const id = (control.id ||= `field-${randomHex(4)}`);
  if (hint) control.setAttribute("aria-describedby", `${id}-hint`);
  const note = hint && h("small", { id: `${id}-hint` }, hint);
  return h("div", { class: "field" }, h("label", { for: id }, label), control, note);
}
