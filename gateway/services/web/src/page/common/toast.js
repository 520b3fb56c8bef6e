// Notifications. Errors stay until they are dismissed; warnings until then, or until newer ones replace them.

import { element, h } from "../shared.js";

const VISIBLE_MS = 6000;
const NON_ERRORS_MAX = 2;

/**
 * @param {string} text
 * @param {"success" | "warning" | "error"} [kind]
 */
export function toast(text, kind = "success") {
  const close = h("button", { class: "icon", "aria-label": "Dismiss", onclick: () => note.remove() }, "×");
  const message = h("span", {}, text);
  /** @type {HTMLElement} */
  const note = h("div", { class: `toast ${kind}` }, message, close);
  element("toasts").append(note);
  // Only a text that scrolls takes the focus and the pointer.
  if (message.scrollHeight > message.clientHeight) message.tabIndex = 0;
  const others = [...element("toasts").querySelectorAll(".toast:not(.error)")];
  for (const old of others.slice(0, -NON_ERRORS_MAX)) old.remove();
  if (kind === "success") setTimeout(() => note.remove(), VISIBLE_MS);
}
