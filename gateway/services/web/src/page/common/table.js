// A table that is updated in place. Unchanged rows keep their elements, and so the focus and clicks.

import { h, setText } from "../shared.js";

/**
 * @template Row
 * @typedef {object} Column
 * @property {string} title
 * @property {(row: Row) => import("../shared.js").Child} cell
 * @property {string} [style] Class names, such as `number`.
 */

/**
 * @template Row
 * @param {string} label
 * @param {Column<Row>[]} columns
 */
export function createTable(label, columns) {
  const titles = columns.map(({ title, style }) => h("th", { scope: "col", class: style }, title));
  const body = h("tbody");
  // The second click of a double click could hit the row that has moved up.
  body.addEventListener("click", (event) => event.detail > 1 && event.stopPropagation(), { capture: true });
  const note = h("p", { class: "empty" });
  const table = h("table", { "aria-label": label, tabindex: "-1" }, h("thead", {}, h("tr", {}, ...titles)), body);
  /** @type {Map<string, HTMLElement>} */
  let shown = new Map();
  return {
    element: h("div", { class: "table" }, table, note),
    /**
     * @param {Row[]} rows
     * @param {string} [text] Appears below the rows.
     */
    show(rows, text = "") {
      const before = shown;
      const focused = [...before.values()].findIndex((row) => row.contains(document.activeElement));
      shown = new Map();
      for (const row of rows) {
        let key = JSON.stringify(row);
        while (shown.has(key)) key += "+";
        const cells = () =>
          columns.map(({ title, cell, style }) => h("td", { class: style, "data-title": title }, cell(row)));
        shown.set(key, before.get(key) ?? h("tr", { tabindex: "-1" }, ...cells()));
      }
      for (const [key, row] of before) if (!shown.has(key)) row.remove();
      let next = body.firstElementChild;
      for (const row of shown.values()) {
        if (row === next) next = next.nextElementSibling;
        else body.insertBefore(row, next);
      }
      if (focused >= 0 && !body.contains(document.activeElement)) {
        // The row and not its button: a second Enter must not cancel the next order.
        ([...shown.values()][Math.min(focused, shown.size - 1)] ?? table).focus({ preventScroll: true });
      }
      setText(note, text);
    },
  };
}
