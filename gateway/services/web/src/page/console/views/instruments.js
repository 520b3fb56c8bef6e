// Instruments: the list with halts, and one instrument with its settings and trades.

import { h } from "../../shared.js";
import { pathOf, stateRow } from "../api.js";
import { createEntity, editEntity } from "../forms/entity.js";
import {
  archive,
  massAction,
  rename,
  reviewPhase,
  reviewResume,
  reviewUncross,
  setPhase,
  setReferencePrice,
} from "../forms/market.js";
import { setStatus } from "../forms/participants.js";
import { list } from "../list.js";
import { isPartitioned, queryReferenceData } from "../partitions.js";
import {
  action,
  actionsColumn,
  badge,
  card,
  fieldList,
  heading,
  link,
  number,
  numberColumn,
  partitionColumn,
  tile,
} from "../widgets.js";
import { TRADE_COLUMNS } from "./trades.js";

const PRICES = ["Bid", "Offer", "Last", "Reference"];

/** @type {(state: any, style: string) => HTMLElement} */
const haltOrResume = ({ symbol, phase }, style) =>
  phase === "Halted"
    ? action("Resume", "market-operations", () => reviewResume(symbol), style)
    : action("Halt", "market-operations", () => reviewPhase(symbol, "halted"), style);

/** @type {import("../widgets.js").Column[]} */
const COLUMNS = [
  { title: "Instrument", cell: ({ symbol }) => link("instruments", symbol) },
  partitionColumn,
  { title: "Phase", cell: ({ phase }) => badge(phase) },
  ...PRICES.map((title) => numberColumn(title, title.toLowerCase())),
  numberColumn("Displayed orders", "shownOrders"),
  actionsColumn((state) => [haltOrResume(state, "link")]),
];

/** Fields that belong together. The others follow. */
const LISTING_ORDER = `symbol base quote tick tick_table lot quantity_max price_min price_max notional_min notional_max
  fee_group fee_asset reference_price static_band_bps dynamic_band_bps band_action volatility_auction_ms collar_bps
  protection_bps allocation top_order_percent minimum_lots`.split(/\s+/);

const create = () =>
  createEntity({
    kind: "Instrument",
    path: "instruments",
    title: "List an instrument",
    first: LISTING_ORDER,
  });

/** @type {import("../router.js").View} */
export const instruments = ({ signal }) => [
  heading(
    "Instruments",
    [],
    action("List an instrument", "market-operations", create, "primary"),
    action("Set all phases", "market-operations", () => setPhase("*")),
    action("Halt all", "market-operations", () => reviewPhase("*", "halted"), "caution"),
    action("Resume all", "market-operations", () => reviewResume("*")),
  ),
  list({
    title: "Instruments",
    path: "state/instruments",
    columns: COLUMNS,
    search: "Symbol or phase",
    signal,
  }),
];

/** @type {import("../router.js").View} */
export async function instrument({ id, signal }) {
  const path = pathOf("instruments", id);
  const entity = await queryReferenceData(path);
  const [partition, parameters] = [isPartitioned() ? entity.partition || 1 : 1, { filter: id }];
  const { phase, reference_price: reference, ...lasting } = entity;
  const initial = Object.entries({ "phase at the listing": phase, "reference_price at the listing": reference });
  const cards = [
    card("Settings", fieldList({ ...lasting, ...Object.fromEntries(initial.filter(([, value]) => value)) })),
    list({ title: "Newest trades", path: "trades", columns: TRADE_COLUMNS, parameters, scope: partition, signal }),
  ];
  // It has no row in the trading state.
  if (entity.archived) return [heading(id, [badge("archived", "")]), ...cards];
  const state = await stateRow("instruments", id, partition);
  return [
    heading(
      id,
      [badge(entity.status), badge(state.phase), isPartitioned() && badge(`partition ${partition}`, "")],
      state.extendedPrice &&
        action("Release auction", "market-operations", () => reviewUncross(id, state.extendedPrice)),
      action("Phase", "market-operations", () => setPhase(id)),
      action("Reference price", "market-operations", () => setReferencePrice(id)),
      action("Edit", "market-operations", () =>
        editEntity({ kind: "Instrument", path, title: id, entity, fixed: ["symbol", "base", "quote", "partition"] }),
      ),
      action("Rename", "market-operations", () => rename(id)),
      action("Status", "market-operations", () => setStatus("instruments", id, entity.status)),
      entity.status === "closed" && action("Archive", "market-operations", () => archive(id), "caution"),
      action("Cancel orders", "market-operations", () => massAction({ scope: "everyone", instrument: id }), "caution"),
      haltOrResume(state, "caution"),
    ),
    h(
      "div",
      { class: "tiles" },
      ...PRICES.map((title) => tile(title, number(state[title.toLowerCase()]))),
      state.auctionPrice && tile("Auction price", number(state.auctionPrice), `Volume ${number(state.auctionVolume)}`),
    ),
    ...cards,
  ];
}
