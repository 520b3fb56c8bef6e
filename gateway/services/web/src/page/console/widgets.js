// The parts from which the console's pages are built.

import { compare, grouped, parse } from "../common/decimal.js";
import { dateTime } from "../common/time.js";
import { toast } from "../common/toast.js";
import { facts, h, messageOf, onceAtATime } from "../shared.js";
import { session } from "./api.js";
import { addressOf } from "./router.js";

/** @typedef {import("../shared.js").Child} Child */
/** @typedef {import("../common/table.js").Column<any>} Column */

/** @type {Record<string, string>} */
const TONES = {
  active: "good",
  continuous: "good",
  done: "good",
  approved: "good",
  connected: "good",
  up: "good",
  leader: "good",
  follower: "good",
  disconnected: "",
  closed: "",
  "already booked": "",
  superseded: "",
  new: "good",
  "partially filled": "good",
  filled: "",
  canceled: "",
  expired: "",
  rejected: "bad",
  down: "bad",
  halted: "bad",
  blocked: "bad",
  unreachable: "bad",
};

/** `OpeningAuction` and `open_orders` become `Opening auction` and `Open orders`. @param {string} name */
export function sentence(name) {
  const words = name
    .replace(/([a-z])([A-Z])/g, "$1 $2")
    .replace(/[_-]/g, " ")
    .toLowerCase();
  return words.charAt(0).toUpperCase() + words.slice(1);
}

/** @param {string} state */
export function badge(state, tone = TONES[sentence(state).toLowerCase()] ?? "warning") {
  return h("span", { class: `badge ${tone}` }, sentence(state));
}

/** @type {(section: string, id: string | number, text?: string) => HTMLElement} */
export const link = (section, id, text) => h("a", { href: addressOf(section, id) }, text ?? String(id));

/** @param {string[]} gaps What a query lacks of the venue. */
export const gapNotices = (gaps) => gaps.map((gap) => h("p", { class: "notice warning", role: "alert" }, gap));

/** @param {number | string | null | undefined} value */
export const number = (value) => (value === null || value === undefined ? "–" : grouped(value));

/** Compares the digits in names as numbers, so that `4/MAIN` comes before `30/MAIN`. */
export const compareNames = new Intl.Collator("en", { numeric: true }).compare;

/** @type {(title: string, name: string) => Column} */
export const textColumn = (title, name) => ({ title, cell: (row) => String(row[name] ?? "–") });

/** @type {(title: string, name: string) => Column} */
export const numberColumn = (title, name) => ({ title, style: "number", cell: (row) => number(row[name]) });

/**
 * On a phone, a table with a `card-title` column shows each row as a card: its titles, then its
 * figures, then the other columns.
 * @type {(part: "title" | "figure", column: Column) => Column}
 */
export const inCard = (part, column) => ({ ...column, style: `${column.style ?? ""} card-${part}`.trim() });

/** A list has it only while it shows several partitions. */
export const partitionColumn = textColumn("Partition", "partition");

/** Local time with milliseconds. @param {string} time RFC 3339. */
export const exactTime = (time) => `${dateTime(time)}.${String(new Date(time).getMilliseconds()).padStart(3, "0")}`;

/** @type {(title: string, name: string) => Column} */
export const timeColumn = (title, name) => ({
  title,
  style: "muted",
  cell: (row) => h("time", { title: row[name] }, exactTime(row[name])),
});

/** @type {Column} */
export const sideColumn = {
  title: "Side",
  cell: ({ side }) => h("span", { class: sentence(side) === "Buy" ? "up" : "down" }, sentence(side)),
};

/** @type {Column} */
export const feeColumn = {
  title: "Fee",
  style: "number",
  cell: ({ fee, fee_asset: asset }) => `${number(fee)} ${asset ?? ""}`.trim(),
};

/** @type {(buttons: (row: any) => Child[]) => Column} */
export const actionsColumn = (buttons) => ({
  title: "Actions",
  style: "actions",
  cell: (row) => h("span", {}, ...buttons(row)),
});

/**
 * A button that opens a form. It is disabled if the venue would reject the key's role.
 * @param {string} label
 * @param {"viewer" | "market-operations" | "treasury" | "administrator"} role
 * @param {() => unknown} open
 * @param {string} [style]
 */
export function action(label, role, open, style) {
  const disabled = role !== "viewer" && ![role, "administrator"].includes(session.role);
  const onclick = onceAtATime(async () => {
    try {
      await open();
    } catch (error) {
      toast(messageOf(error), "error");
    }
  });
  return h(
    "button",
    { type: "button", class: style, disabled, title: disabled && `Needs the role ${role}`, onclick },
    label,
  );
}

/** @type {(title: string, badges: Child[], ...actions: Child[]) => HTMLElement} */
export const heading = (title, badges, ...actions) =>
  h("header", { class: "heading" }, h("h1", {}, title), ...badges, h("div", { class: "buttons" }, ...actions));

/** @type {(title: string, content: Child, ...tools: Child[]) => HTMLElement} */
export const card = (title, content, ...tools) =>
  h(
    "section",
    { class: "panel", "aria-label": title },
    h("header", {}, h("h2", {}, title), h("div", { class: "buttons" }, ...tools)),
    content,
  );

/** @type {(...cards: Child[]) => HTMLElement} */
export const columns = (...cards) => h("div", { class: "columns" }, ...cards);

/** @type {(title: string, value: string, note?: string) => HTMLElement} */
export const tile = (title, value, note) =>
  h("div", { class: "panel tile" }, h("span", {}, title), h("strong", {}, value), h("small", {}, note));

/** @param {unknown} value */
export const valueText = (value) =>
  value === null || value === undefined ? "(default)" : typeof value === "string" ? value : JSON.stringify(value);

/**
 * The fields of an entity that have a value, under their names in the manual.
 * @param {Record<string, unknown>} entity
 */
export function fieldList(entity) {
  const given = Object.entries(entity).filter(([, value]) => !["0", "false", "{}"].includes(JSON.stringify(value)));
  return facts(given.map(([name, value]) => [name, valueText(value)]));
}

/**
 * The usage and limits of a firm or account.
 * @param {any} state
 * @param {any} [member] The state of the account's firm, whose limits hold too.
 */
export function riskTiles(state, member = {}) {
  /** @param {string} name */
  function limits(name) {
    const all = [
      [state[name], "Limit"],
      [member[name], "Member's limit"],
    ].filter(([max]) => max !== null && max !== undefined);
    return all.map(([max, title]) => `${title} ${number(max)}`).join(". ");
  }
  const positions = [state.positionMax, member.positionMax].filter((max) => max !== null && max !== undefined);
  const position = positions.toSorted((a, b) => compare(parse(a), parse(b))).at(0);
  const whose = position !== undefined && position !== state.positionMax ? ", of the member" : "";
  return [
    tile("Open orders", number(state.openOrders), limits("ordersMax") || "No limit"),
    tile("Open notional", number(state.notional), limits("notionalMax") || "No limit"),
    tile("Position limit", position === undefined ? "None" : number(position), `Per instrument${whose}`),
  ];
}
