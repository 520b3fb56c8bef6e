// Notifications. Errors stay until they are dismissed.

import { element, h } from "../shared.js";

const VISIBLE_MS = 6000;
const SUCCESSES_MAX = 2;

/**
 * @param {string} text
 * @param {"success" | "error"} [kind]
 */
export function toast(text, kind = "success") {
  const close = h("button", { class: "icon", "aria-label": "Dismiss", onclick: () => note.remove() }, "×");
  /** @type {HTMLElement} */
  const note = h("div", { class: `toast ${kind}` }, h("span", {}, text), close);
  element("toasts").append(note);
  for (const old of [...element("toasts").querySelectorAll(".success")].slice(0, -SUCCESSES_MAX)) old.remove();
  if (kind === "success") setTimeout(() => note.remove(), VISIBLE_MS);
}
