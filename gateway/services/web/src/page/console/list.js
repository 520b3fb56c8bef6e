// A table that the venue searches and pages, so that the browser never loads a whole collection.

import { createTable } from "../common/table.js";
import { button, debounced, h, messageOf, setText } from "../shared.js";
import { query } from "./api.js";
import { rememberSearch, searchText } from "./router.js";
import { card } from "./widgets.js";

const PAGE = 50;
/** A search of a large collection takes several requests. After this time, the user decides whether it continues. */
const SEARCH_MS = 10_000;

/**
 * @typedef {object} Options
 * @property {string} title
 * @property {string} path
 * @property {import("../common/table.js").Column<any>[]} columns
 * @property {AbortSignal} signal
 * @property {Record<string, string>} [parameters]
 * @property {string} [search] The placeholder of a search box; absent: there is none.
 * @property {string} [searchParameter] Takes the text of that box; absent: `search`.
 * @property {boolean} [isSecondary] The address does not keep its search.
 * @property {(row: any) => boolean} [only] Narrows the venue's matches.
 * @property {import("../shared.js").Child[]} [tools]
 */

/** @param {Options} options */
export function list({
  title,
  path,
  columns,
  signal,
  parameters,
  search,
  searchParameter = "search",
  isSecondary,
  only,
  tools = [],
}) {
  const table = createTable(title, columns);
  const value = search && !isSecondary && searchText();
  const box = h("input", { type: "search", placeholder: search, "aria-label": `Search ${title.toLowerCase()}`, value });
  const problem = h("p", { class: "problem", role: "alert" });
  const more = button("Load more", () => load(generation));
  /** @type {any[]} */
  let rows = [];
  /** @type {string | undefined} */
  let after;
  let generation = 0;

  /** @param {number} mine */
  async function load(mine) {
    const [wanted, text] = [rows.length + PAGE, box.value.trim()];
    more.hidden = true;
    setText(problem, "");
    table.show(rows, "Loading…");
    try {
      const deadline = performance.now() + SEARCH_MS;
      do {
        const page = await query(path, { [searchParameter]: text, ...parameters, after, limit: String(PAGE) });
        if (mine !== generation || signal.aborted) return;
        [rows, after] = [[...rows, ...(page.items ?? page.rows).filter(only ?? Boolean)], page.next];
        table.show(rows, "Loading…");
      } while (after && rows.length < wanted && performance.now() < deadline);
      table.show(rows, rows.length ? "" : after ? "No matches so far" : text ? "No matches" : "None");
    } catch (error) {
      if (mine !== generation) return;
      table.show(rows);
      setText(problem, messageOf(error));
    }
    more.hidden = !after;
  }

  function restart() {
    if (signal.aborted) return;
    if (search && !isSecondary) rememberSearch(box.value.trim());
    [rows, after] = [[], undefined];
    load(++generation);
  }

  box.oninput = debounced(restart);
  load(generation);
  const reload = h("button", { class: "icon", "aria-label": `Reload ${title.toLowerCase()}`, onclick: restart }, "↻");
  return card(title, h("div", { class: "list" }, table.element, problem, more), search && box, ...tools, reload);
}
