// A table that the venue searches and pages, so that the browser never loads a large collection.

import { createTable } from "../common/table.js";
import { button, debounced, h, messageOf, setText } from "../shared.js";
import { isRejection, queryPage, session } from "./api.js";
import { rememberSearch, searchText } from "./router.js";
import { card, compareNames, inCard, number, partitionColumn } from "./widgets.js";

const PAGE = 50;
/** A search of a large collection takes several requests. After this time, the user decides whether it continues. */
const SEARCH_MS = 10_000;
const SELECT_ONE = "\nTo see the part of a partition that is up, select it in the top bar.";
/** The venue's greatest page. */
const SORTED_PAGE = 1000;
/** A sorted list reads this many rows ahead. */
const SORTED_ROWS_MAX = 5000;

/**
 * The name by which a list is sorted, by its path. The venue sends these lists in the order of
 * their creation, or as text, where 30 comes before 4.
 * @type {Record<string, ((row: any) => string) | undefined>}
 */
const SORT_NAMES = {
  firms: (firm) => String(firm.number),
  accounts: ({ firm, name }) => `${firm}/${name}`,
  sessions: (row) => row.comp_id,
  assets: ({ name }) => name,
  "api-keys": ({ account, session: compId, key }) => `${account ?? compId} ${key}`,
  "admin-keys": ({ name }) => name,
  "state/sessions": (row) => row.session,
  "state/fees": ({ asset }) => asset,
  "state/balances": ({ firm, account, asset }) => `${firm}/${account} ${asset}`,
};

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
 * @property {import("./api.js").Scope} [scope] Absent: the selected one.
 * @property {(row: any) => boolean} [only] Narrows the venue's matches.
 * @property {import("../shared.js").Child[]} [tools]
 */

/**
 * On a phone, a row with buttons is a card, so that they do not cover it.
 * @param {Options["columns"]} columns
 */
function asCards([first, ...others]) {
  /** @param {string} name */
  const has = (name) => [first, ...others].some(({ style }) => style?.includes(name));
  return [has("actions") && !has("card-title") ? inCard("title", first) : first, ...others];
}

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
  scope = session.scope,
  only,
  tools = [],
}) {
  const shown = scope === "all" ? columns : columns.filter((column) => column !== partitionColumn);
  const table = createTable(title, asCards(shown));
  const value = search && !isSecondary && searchText();
  const box = h("input", { type: "search", placeholder: search, "aria-label": `Search ${title.toLowerCase()}`, value });
  const problem = h("p", { class: "problem", role: "alert" });
  const more = button("Load more", () => load(generation));
  /** @type {any[]} */
  let rows = [];
  /** @type {string | undefined} */
  let after;
  let isComplete = false;
  /** @type {Set<string>} */
  const gaps = new Set();
  let generation = 0;
  const sortName = SORT_NAMES[path];
  /** A sorted list has more rows than it shows. */
  let shownMax = 0;

  /** @param {string[]} failures */
  const showProblems = (...failures) => setText(problem, [...gaps, ...failures].join("\n"));

  /** @param {string} [note] */
  const showRows = (note) => table.show(sortName ? rows.slice(0, shownMax) : rows, note);

  /** @param {string} text Of the search. */
  function finalNote(text) {
    if (sortName && after && rows.length) {
      return `Only the ${number(rows.length)} rows read so far are sorted. Search to find others.`;
    }
    if (rows.length || gaps.size) return "";
    if (after) return "No matches so far";
    return text ? "No matches" : "None";
  }

  /** @param {number} mine */
  async function load(mine) {
    const text = box.value.trim();
    const limit = String(sortName ? SORTED_PAGE : PAGE);
    shownMax = Math.min(shownMax, rows.length) + PAGE;
    let wanted = rows.length + PAGE;
    if (sortName) wanted = rows.length < shownMax ? rows.length + SORTED_ROWS_MAX : 0;
    more.hidden = true;
    showProblems();
    showRows("Loading…");
    try {
      const deadline = performance.now() + SEARCH_MS;
      while (!isComplete && rows.length < wanted && performance.now() < deadline) {
        const page = await queryPage(path, { [searchParameter]: text, ...parameters, after, limit }, scope);
        if (mine !== generation || signal.aborted) return;
        // An action on a row goes to its partition.
        const origin = scope === "all" ? {} : { partition: scope };
        rows = [...rows, ...page.rows.filter(only ?? Boolean).map((row) => ({ ...origin, ...row }))];
        if (sortName) rows.sort((a, b) => compareNames(sortName(a), sortName(b)));
        after = page.next;
        isComplete = !after;
        for (const gap of page.gaps) gaps.add(gap);
        showProblems();
        showRows("Loading…");
      }
      showRows(finalNote(text));
    } catch (error) {
      if (mine !== generation) return;
      showRows();
      showProblems(messageOf(error) + (scope === "all" && !isRejection(error) ? SELECT_ONE : ""));
    }
    const hasHiddenRows = sortName && rows.length > shownMax;
    more.hidden = !after && !hasHiddenRows;
  }

  function restart() {
    if (signal.aborted) return;
    if (search && !isSecondary) rememberSearch(box.value.trim());
    rows = [];
    after = undefined;
    isComplete = false;
    gaps.clear();
    shownMax = 0;
    load(++generation);
  }

  box.oninput = debounced(restart);
  load(generation);
  const reload = h("button", { class: "icon", "aria-label": `Reload ${title.toLowerCase()}`, onclick: restart }, "↻");
  return card(title, h("div", { class: "list" }, table.element, problem, more), search && box, ...tools, reload);
}
