// DOM helpers of both pages. Strings only ever become text nodes, so users' names cannot be markup.

/** @typedef {Node | string | false | null | undefined} Child */

/**
 * @param {string} id
 * @returns {HTMLElement}
 */
export function element(id) {
  const found = document.getElementById(id);
  if (!found) throw new Error(`the page has no element ${id}`);
  return found;
}

/** @param {string} id */
export const input = (id) => /** @type {HTMLInputElement} */ (element(id));

/**
 * Creates an element. A function is an event listener; `false` and `undefined` omit an attribute.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Record<string, string | boolean | undefined | ((event: any) => unknown)>} [attributes]
 * @param {Child[]} children
 */
export function h(tag, attributes = {}, ...children) {
  const created = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") created.addEventListener(name.slice("on".length), value);
    else if (value !== false && value !== undefined) created.setAttribute(name, value === true ? "" : value);
  }
  setChildren(created, ...children);
  return created;
}

/**
 * @param {Element} parent
 * @param {Child[]} children
 */
export function setChildren(parent, ...children) {
  parent.replaceChildren(...children.flatMap((child) => (child ? [child] : [])));
}

/**
 * Leaves an unchanged text alone, which keeps selections and does not disturb screen readers.
 * @param {Element} target
 * @param {string} text
 */
export function setText(target, text) {
  if (target.textContent !== text) target.textContent = text;
}

/**
 * Returns a function that calls `run`, unless its previous call is still under way. So a double
 * click opens one dialog, also if that waits for a response.
 * @param {() => unknown} run
 */
export function onceAtATime(run) {
  let isRunning = false;
  return async () => {
    if (isRunning) return;
    isRunning = true;
    try {
      await run();
    } finally {
      isRunning = false;
    }
  };
}

/**
 * @param {string} label
 * @param {() => unknown} onclick
 * @param {string} [style] Class names.
 */
export const button = (label, onclick, style) =>
  h("button", { type: "button", class: style, onclick: onceAtATime(onclick) }, label);

/**
 * A description list. It omits the terms without a value.
 * @param {[string, Child][]} entries
 */
export function facts(entries) {
  const rows = entries.map(([term, value]) => value && h("div", {}, h("dt", {}, term), h("dd", {}, value)));
  return h("dl", { class: "facts" }, ...rows);
}

/**
 * Returns a function that schedules `draw` for the next frame, at most once.
 * @param {() => void} draw
 */
export function oncePerFrame(draw) {
  let isScheduled = false;
  return () => {
    if (isScheduled) return;
    isScheduled = true;
    requestAnimationFrame(() => {
      isScheduled = false;
      draw();
    });
  };
}

/**
 * Returns a function that calls `run` once it has not been called for a while.
 * @param {() => unknown} run
 */
export function debounced(run) {
  /** @type {number | undefined} */
  let timer;
  return () => {
    clearTimeout(timer);
    timer = window.setTimeout(run, 200);
  };
}

/** @param {number} ms */
export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/** @param {unknown} error */
export const messageOf = (error) => (error instanceof Error ? error.message : String(error));

/**
 * Hexadecimal digits of random bytes.
 * @param {number} bytes
 */
export const randomHex = (bytes) => hex(crypto.getRandomValues(new Uint8Array(bytes)));

/** @param {Uint8Array} bytes */
export const hex = (bytes) => [...bytes].map((byte) => byte.toString(16).padStart(2, "0")).join("");
