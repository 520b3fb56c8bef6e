//! The price of an uncross, and the indicative price before it (docs/rulebook.md §4.3).
//!
//! An uncross counts each market order at its limit. To see whether an extension would let more trade,
//! the same rules are applied with the market orders moved beyond their edge. Changes nothing. Next:
//! `extension.rs`, and `auction.rs` for the trades.

use crate::rules::market::auction_curves::{BestPrices, Curve, Level, surplus_at};
use crate::rules::market::auction_side::{AuctionSide, better_limit, reaches, worse_limit};
use crate::state::book::opposite;
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::market::instrument::{Indicative, Instrument};
use crate::state::orders::table::Order;
use crate::state::tasks::UncrossPrices;
use crate::state::units::{TickPrice, Ticks};
use sbe_schemas::types::Side;

/// The lowest and the highest of some prices.
type Window = (Ticks, Ticks);

/// The market orders of one side that rest at the edge, and that would follow it.
#[derive(Clone, Copy)]
struct OrdersAtEdge {
    edge: Ticks,
    lots: i64,
    /// The farthest price that the protection of one of them allows.
    reach: Ticks,
}

/// One side of the book, with its market orders at the edge counted at another limit.
#[derive(Clone, Copy)]
struct MovedSide<'a> {
    orders: AuctionSide<'a>,
    /// The price that the market orders leave, and their new level.
    moved: Option<(Ticks, Level)>,
}

impl Engine {
    /// The result that an uncross would have now.
    pub(crate) fn auction_equilibrium(
        &self,
        instrument: InstrumentIndex,
        prices: UncrossPrices,
    ) -> Indicative {
        if !self.rules.has_market_edges() {
            return self.earlier_equilibrium(instrument);
        }
        let sides = Side::ALL.map(|side| self.unmoved_side(instrument, side));
        equilibrium(&sides, &self.instruments[instrument], prices)
    }

    /// The result that the call heads for, with the market orders at the farthest edge that they can
    /// get. Those that would not trade even there count in the imbalance.
    pub(super) fn indicative(
        &self,
        instrument: InstrumentIndex,
        prices: UncrossPrices,
    ) -> Indicative {
        let Some((side, waiting)) = self.orders_held_by_edge(instrument) else {
            return self.auction_equilibrium(instrument, prices);
        };
        let definition = &self.instruments[instrument];
        let last_edge = definition.edge_after(side, self.last_edge_steps(definition));
        let limit = worse_limit(side, last_edge.unwrap_or(waiting.edge), waiting.reach);
        let mut sides = Side::ALL.map(|side| self.unmoved_side(instrument, side));
        sides[usize::from(side == Side::Sell)].move_orders(waiting, limit);
        let mut result = equilibrium(&sides, definition, prices);
        if result.lots == 0 || !reaches(side, limit, result.ticks) {
            result.surplus_lots += if side == Side::Buy { waiting.lots } else { -waiting.lots };
        }
        result
    }

    /// Whether more would trade, or market orders would, if these could go beyond their edge.
    pub(super) fn is_held_by_edge(&self, instrument: InstrumentIndex) -> bool {
        self.orders_held_by_edge(instrument).is_some()
    }

    fn orders_held_by_edge(&self, instrument: InstrumentIndex) -> Option<(Side, OrdersAtEdge)> {
        let definition = &self.instruments[instrument];
        if !self.rules.has_market_edges() || definition.has_price_limits() {
            return None;
        }
        Side::ALL.into_iter().find_map(|side| {
            let waiting = self.orders_at_edge(instrument, side)?;
            let mut curves = Side::ALL.map(|side| self.unmoved_side(instrument, side));
            curves[usize::from(side == Side::Sell)].move_orders(waiting, waiting.reach);
            let volume = |window| BestPrices::within(window, &curves, definition).lots;
            let reached = valid_prices(up_to(side, waiting.reach, definition), definition);
            let within_edge = valid_prices(up_to(side, waiting.edge, definition), definition);
            (volume(reached) > volume(within_edge)).then_some((side, waiting))
        })
    }

    fn orders_at_edge(&self, instrument: InstrumentIndex, side: Side) -> Option<OrdersAtEdge> {
        let definition = &self.instruments[instrument];
        let edge = definition.edge(side)?;
        let last_price = if side == Side::Buy { definition.ticks_max } else { 1 };
        let mut all = OrdersAtEdge { edge, lots: 0, reach: edge };
        for order in self.market_orders_in_book(instrument, side).filter(|it| follows(it, edge)) {
            all.lots += order.open_lots();
            let reach = order.protected_limit.get().unwrap_or(last_price);
            all.reach = better_limit(side, all.reach, reach);
        }
        (all.lots > 0).then_some(all)
    }

    fn unmoved_side(&self, instrument: InstrumentIndex, side: Side) -> MovedSide<'_> {
        MovedSide { orders: AuctionSide::of(self, instrument, side), moved: None }
    }
}

/// Applies the rulebook's five rules for the auction price.
fn equilibrium(
    sides: &[MovedSide<'_>; 2],
    definition: &Instrument,
    prices: UncrossPrices,
) -> Indicative {
    // 1. The greatest volume.
    let range = definition.auction_range().map(|range| valid_prices(range, definition));
    let mut window = match (prices, range) {
        (UncrossPrices::WithinRange, Some(range)) => range,
        _ => (1, definition.ticks_max),
    };
    let mut best = BestPrices::within(window, sides, definition);
    if best.lots == 0 {
        return Indicative::default();
    }

    // 2 and 3. Only more volume takes the price beyond the range, or beyond the limit of a market
    // order. Then the least surplus decides.
    let mut prefer = |best: &mut BestPrices, bounds: Option<Window>| {
        let Some(bounds) = bounds else { return };
        let narrower = intersection(window, bounds);
        let best_there = BestPrices::within(narrower, sides, definition);
        if best_there.lots == best.lots {
            *best = best_there;
            window = narrower;
        }
    };
    prefer(&mut best, range);
    for side in sides {
        let limit = side.tightest_market_limit(best.of_volume);
        let reached = limit.map(|limit| up_to(side.orders.side, limit, definition));
        prefer(&mut best, reached.map(|reached| valid_prices(reached, definition)));
    }

    // 4. Only the market price takes the price beyond the named limits, to where market orders wait.
    if sides.iter().all(|side| side.orders.has_only_market_orders()) {
        if definition.market == 0 {
            return Indicative::default();
        }
        best.ignore_surplus();
    }
    let names_price = |side: &MovedSide<'_>| side.named_limits(definition).next().is_some();
    let follows_market = !best.has_buy_surplus && !best.has_sell_surplus && definition.market != 0;
    if !follows_market && sides.iter().any(names_price) {
        let named = named_prices(sides, definition, window, prices);
        match named.map(|named| BestPrices::within(named, sides, definition)) {
            Some(best_named) if best_named.lots == best.lots => best = best_named,
            _ if definition.market != 0 => best.ignore_surplus(),
            _ => {}
        }
    }

    // 5. Without a surplus, the market price decides.
    let ticks = if best.has_buy_surplus {
        best.high
    } else if best.has_sell_surplus {
        best.low
    } else if definition.market == 0 {
        best.low + (best.high - best.low) / 2
    } else {
        definition.market.clamp(best.low, best.high)
    };
    let TickPrice(ticks) = definition.step_down(TickPrice(ticks));
    Indicative { ticks, lots: best.lots, surplus_lots: surplus_at(ticks, sides, definition) }
}

/// The part of `window` from the lowest to the highest named limit. A limit that could trade only
/// outside it, or only beyond the market orders that lead the other side, does not count.
fn named_prices(
    [buyers, sellers]: &[MovedSide<'_>; 2],
    definition: &Instrument,
    window: Window,
    prices: UncrossPrices,
) -> Option<Window> {
    let low = window.0.max(sellers.leading_market_limit().unwrap_or(window.0));
    let high = window.1.min(buyers.leading_market_limit().unwrap_or(window.1));
    let bids = buyers.named_limits(definition).take_while(|ticks| *ticks >= low);
    let offers = sellers.named_limits(definition).take_while(|ticks| *ticks <= high);
    // What stays crossed beyond the range of a close must not set its price.
    let range = definition.end_of_range(Side::Sell)..=definition.end_of_range(Side::Buy);
    let limits =
        bids.chain(offers).filter(|ticks| prices == UncrossPrices::All || range.contains(ticks));
    let named = limits.map(|ticks| (ticks, ticks)).reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)))?;
    Some(intersection(named, window))
}

/// Whether a market order rests at this edge, and would move with it.
fn follows(order: &Order, edge: Ticks) -> bool {
    order.ticks == edge && order.protected_limit.get() != Some(edge)
}

/// The prices at which an order with this limit can trade.
const fn up_to(side: Side, limit: Ticks, definition: &Instrument) -> Window {
    match side {
        Side::Buy => (1, limit),
        Side::Sell => (limit, definition.ticks_max),
    }
}

fn intersection(a: Window, b: Window) -> Window {
    (a.0.max(b.0), a.1.min(b.1))
}

/// Rounds both ends inwards to the tick table.
fn valid_prices((low, high): Window, definition: &Instrument) -> Window {
    (definition.step_up(TickPrice(low)).0, definition.step_down(TickPrice(high)).0)
}

impl MovedSide<'_> {
    fn move_orders(&mut self, orders: OrdersAtEdge, limit: Ticks) {
        self.moved = Some((orders.edge, (limit, orders.lots)));
    }

    /// The tightest limit of a market order that can trade at one of these prices.
    fn tightest_market_limit(&self, (low, high): Window) -> Option<Ticks> {
        let side = self.orders.side;
        let limits = self.orders.market_orders().map(|order| match self.moved {
            Some((edge, (limit, _))) if follows(order, edge) => limit,
            _ => order.ticks,
        });
        let most_favourable = worse_limit(side, low, high);
        let reaching = limits.filter(|limit| reaches(side, *limit, most_favourable));
        reaching.reduce(|a, b| worse_limit(side, a, b))
    }

    /// Its best price, if only market orders have that.
    fn leading_market_limit(&self) -> Option<Ticks> {
        let (best, _) = self.best()?;
        let best_limit = self.orders.limit_after(None).map(|(ticks, _)| ticks);
        (best_limit != Some(best)).then_some(best)
    }

    /// The prices of its limit orders that are short of the extreme, best first.
    fn named_limits(&self, definition: &Instrument) -> impl Iterator<Item = Ticks> {
        let first = self.orders.limit_after(Some(definition.extreme(self.orders.side)));
        let levels =
            std::iter::successors(first, |(ticks, _)| self.orders.limit_after(Some(*ticks)));
        levels.map(|(ticks, _)| ticks)
    }

    /// The first level of a walk from `start`, which is left out. `next_in_book` makes a step of that
    /// walk, and prices come in the order of the orders of `direction`.
    fn next_level(
        &self,
        start: Option<Ticks>,
        direction: Side,
        next_in_book: impl Fn(Option<Ticks>) -> Option<Level>,
    ) -> Option<Level> {
        let mut in_book = next_in_book(start);
        let Some((former_limit, moved @ (limit, lots))) = self.moved else { return in_book };
        if let Some((ticks, all_lots)) = in_book
            && ticks == former_limit
        {
            let remaining = all_lots - lots;
            in_book =
                if remaining == 0 { next_in_book(Some(ticks)) } else { Some((ticks, remaining)) };
        }
        if start.is_some_and(|start| reaches(direction, limit, start)) {
            return in_book;
        }
        match in_book {
            Some((ticks, other_lots)) if ticks == limit => Some((limit, lots + other_lots)),
            Some((ticks, _)) if reaches(direction, ticks, limit) => in_book,
            _ => Some(moved),
        }
    }

    fn level_from(&self, start: Option<Ticks>) -> Option<Level> {
        let book = self.orders.for_pricing();
        self.next_level(start, book.side, |after| book.limit_after(after))
    }
}

impl Curve for MovedSide<'_> {
    fn best(&self) -> Option<Level> {
        self.level_from(None)
    }

    fn level_after(&self, ticks: Ticks) -> Option<Level> {
        self.level_from(Some(ticks))
    }

    fn level_before(&self, ticks: Ticks, _: Level) -> Option<Level> {
        let book = self.orders.for_pricing();
        self.next_level(Some(ticks), opposite(book.side), |before| book.limit_before(before?))
    }
}
