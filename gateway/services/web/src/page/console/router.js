// Shows the page that the address names: `#/SECTION` or `#/SECTION/ID`, with `?q=` for a search.
// `?partition=` selects a partition, or `all`.

import { rememberFocus } from "../common/focus.js";
import { button, element, h, messageOf, setChildren } from "../shared.js";
import { session } from "./api.js";
import { isPartitioned, partitions, selectPartition } from "./partitions.js";

/** @typedef {import("../shared.js").Child} Child */
/** @typedef {{id: string, signal: AbortSignal}} Visit The signal fires when the page is left. */
/** @typedef {(visit: Visit) => Child[] | Promise<Child[]>} View */
/** @typedef {{path: string, title: string, group?: string, isUnlisted?: boolean, list: View, item?: View}} Section */

/** @type {Section[]} */
let sections = [];
let visit = new AbortController();

/** @type {(section: string, id?: string | number) => string} */
export const addressOf = (section, id) => `#/${section}${id === undefined ? "" : `/${encodeURIComponent(id)}`}`;

/** @param {string} name */
export const addressParameter = (name) => new URLSearchParams(location.hash.split("?")[1]).get(name) ?? "";

export const searchText = () => addressParameter("q");

/** @param {string} text */
export function rememberSearch(text) {
  history.replaceState(null, "", location.hash.split("?")[0] + (text && `?${new URLSearchParams({ q: text })}`));
}

/** Loads the current page again. */
export async function refresh() {
  visit.abort();
  const { signal } = (visit = new AbortController());
  const [, path, id] = location.hash.split("?")[0].split("/");
  const section = sections.find((one) => one.path === path) ?? sections[0];
  for (const link of element("navigation").querySelectorAll("a")) {
    link.ariaCurrent = link.hash === addressOf(section.path) ? "page" : null;
    if (link.ariaCurrent) link.scrollIntoView({ block: "nearest", inline: "nearest" });
  }
  document.title = `${section.title} · portcullis`;
  /** @type {Child[]} */
  let content;
  try {
    content = await ((id && section.item) || section.list)({ id: decodeURIComponent(id ?? ""), signal });
  } catch (error) {
    content = [h("p", { class: "problem", role: "alert" }, messageOf(error)), h("p", {}, button("Try again", refresh))];
  }
  if (signal.aborted) return;
  const restoreFocus = rememberFocus();
  setChildren(element("view"), scopeNotice(), ...content);
  restoreFocus();
}

function scopeNotice() {
  if (!isPartitioned() || session.scope === "all") return undefined;
  const text = `Partition ${session.scope} is selected. Lists and totals leave out the others.`;
  return h("p", { class: "notice warning" }, text);
}

function selectFromAddress() {
  const choice = addressParameter("partition");
  if (choice) selectPartition(choice);
}

/** The buttons of the previous page must not stay usable under another address or partition. */
function replacePage() {
  setChildren(element("view"), h("p", { class: "empty" }, "Loading…"));
  refresh();
}

/** @param {Section[]} all */
export function startRouter(all) {
  sections = all;
  const links = all.flatMap(({ path, title, group, isUnlisted }) => [
    group && h("span", {}, group),
    !isUnlisted && h("a", { href: addressOf(path) }, title),
  ]);
  setChildren(element("navigation"), ...links);
  addEventListener("hashchange", () => {
    selectFromAddress();
    element("view").focus({ preventScroll: true });
    replacePage();
  });
  partitions.updates.addEventListener("change", () => {
    history.replaceState(null, "", location.hash.replace(/\?partition=\w+$/, ""));
    replacePage();
  });
  selectFromAddress();
  refresh();
}
