//! The price, the extensions and the order of fills of a call under rules 18.
//!
//! An uncross counts each market order at its limit. To see what an extension would change,
//! the same rules are applied with the market orders moved beyond their edge.

use crate::old_rules::calls::curves::{BestPrices, Curve, surplus_at};
use crate::rules::market::auction_side::{AuctionSide, better_limit, reaches, worse_limit};
use crate::rules::market::call::Level;
use crate::state::book::slot::Slot;
use crate::state::book::{Kind, opposite};
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::market::auction_bounds::{SHORT_EXTENSIONS_MAX, Widening};
use crate::state::market::instrument::{Indicative, Instrument};
use crate::state::orders::table::Order;
use crate::state::tasks::{FillOrder, MarketQueue, Stage, Uncross, UncrossPrices};
use crate::state::units::{TickPrice, Ticks};
use sbe_schemas::types::{Phase, Side};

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
        let definition = &self.instruments[instrument];
        let sides = Side::ALL.map(|side| self.unmoved_side(instrument, side));
        equilibrium(&sides, definition, definition.auction_range(), prices)
    }

    /// The result that the call heads for, with the market orders at the farthest edge that they can
    /// get. Those that would not trade even there count in the imbalance.
    pub(crate) fn indicative(
        &self,
        instrument: InstrumentIndex,
        prices: UncrossPrices,
    ) -> Indicative {
        if !self.is_held_by_edge(instrument) {
            return self.auction_equilibrium(instrument, prices);
        }
        let mut widened = self.instruments[instrument];
        widened.widening = self.last_widening(&widened);
        let sides = self.moved_sides(instrument, |side, orders| {
            worse_limit(side, widened.edge(side).unwrap_or(orders.edge), orders.reach)
        });
        let mut result = equilibrium(&sides, &widened, widened.auction_range(), prices);
        for MovedSide { orders, moved } in sides {
            if let Some((_, (limit, lots))) = moved
                && (result.lots == 0 || !reaches(orders.side, limit, result.ticks))
            {
                result.surplus_lots += if orders.side == Side::Buy { lots } else { -lots };
            }
        }
        result
    }

    pub(crate) fn is_held_by_edge(&self, instrument: InstrumentIndex) -> bool {
        self.price_beyond_edge(instrument).is_some()
    }

    /// The price at which market orders would trade without edges and range, if it is beyond those.
    pub(crate) fn price_beyond_edge(&self, instrument: InstrumentIndex) -> Option<Ticks> {
        let definition = &self.instruments[instrument];
        if !self.rules.has_market_edges() || definition.has_price_limits() {
            return None;
        }
        let sides = self.moved_sides(instrument, |_, orders| orders.reach);
        if sides.iter().all(|side| side.moved.is_none()) {
            return None;
        }
        let Indicative { ticks, lots, .. } =
            equilibrium(&sides, definition, None, UncrossPrices::All);
        let is_outside_range =
            definition.auction_range().is_some_and(|(low, high)| !(low..=high).contains(&ticks));
        let is_held = |MovedSide { orders, moved }: &MovedSide<'_>| {
            moved.is_some_and(|(edge, (reach, _))| {
                reaches(orders.side, reach, ticks)
                    && (is_outside_range || !reaches(orders.side, edge, ticks))
            })
        };
        (lots > 0 && sides.iter().any(is_held)).then_some(ticks)
    }

    /// Whether the price is outside the range, or market orders would trade beyond their edge.
    pub(crate) fn needs_earlier_extension(&self, instrument: InstrumentIndex, next: Phase) -> bool {
        let definition = &self.instruments[instrument];
        let is_released = definition.extension.is_some_and(|extension| extension.released != 0);
        let is_short = definition.is_extension_running()
            || definition.widening.extensions < SHORT_EXTENSIONS_MAX;
        let may_last = next != Phase::Closed || self.auctions_wait_for_operator;
        (is_short || may_last) && self.would_trade_outside(instrument, definition)
            || is_short && !is_released && self.is_held_by_edge(instrument)
    }

    pub(crate) fn earlier_extended_price(&self, instrument: InstrumentIndex) -> Option<Ticks> {
        match self.indicative(instrument, UncrossPrices::All) {
            Indicative { ticks, lots: 1.., .. } => Some(ticks),
            _ => self.price_beyond_edge(instrument),
        }
    }

    /// The steps after the last move of the edges. Where only the operator can move them, they show
    /// what a release could achieve.
    pub(crate) fn last_widening(&self, definition: &Instrument) -> Widening {
        let Widening { extensions, range_steps, edge_steps } = definition.widening;
        let steps_made = if self.keeps_range(definition) { edge_steps } else { extensions };
        let steps_left = SHORT_EXTENSIONS_MAX.saturating_sub(steps_made);
        Widening {
            extensions,
            range_steps: range_steps.saturating_add(steps_left),
            edge_steps: edge_steps.saturating_add(steps_left),
        }
    }

    /// The prices among which the uncross before this phase chooses.
    pub(crate) fn uncross_prices(&self, instrument: InstrumentIndex, to: Phase) -> UncrossPrices {
        let definition = &self.instruments[instrument];
        let is_last_of_close = to == Phase::Closed
            && definition.widening.extensions >= SHORT_EXTENSIONS_MAX
            && !self.auctions_wait_for_operator;
        if is_last_of_close && definition.auction_range().is_some() {
            UncrossPrices::WithinRange
        } else {
            UncrossPrices::All
        }
    }

    /// Whether the current auction price is outside the range of `definition`.
    pub(crate) fn would_trade_outside(
        &self,
        instrument: InstrumentIndex,
        definition: &Instrument,
    ) -> bool {
        let Some((low, high)) = definition.auction_range() else { return false };
        let Indicative { ticks, lots, .. } =
            self.auction_equilibrium(instrument, UncrossPrices::All);
        lots > 0 && !(low..=high).contains(&ticks)
    }

    /// The order of a side that trades next: a market order, unless that could leave the book
    /// crossed.
    pub(crate) fn earlier_next_in_uncross(
        &self,
        uncross: &Uncross,
        prices: UncrossPrices,
        side: Side,
        market: Option<MarketQueue>,
    ) -> Option<(Slot, Kind)> {
        let (best, best_kind, best_limit) = self.books.first_of(uncross.instrument.0, side)?;
        if let Some(MarketQueue { next, .. }) = market {
            let unfilled =
                self.books.next_price(uncross.instrument.0, opposite(side), Some(uncross.ticks));
            let only_best_crosses = unfilled.is_some_and(|(price, _)| {
                reaches(side, best_limit, price)
                    && !reaches(side, self.orders.get(next).ticks, price)
            });
            let must_uncross = self.rules.has_auction_ranges() && prices == UncrossPrices::All;
            if !(only_best_crosses && must_uncross) {
                return Some((next, self.books.resting_as(next)?));
            }
        }
        Some((best, best_kind))
    }

    /// Finds the auction price, and schedules its trades.
    pub(crate) fn begin_earlier_uncross(
        &mut self,
        instrument: InstrumentIndex,
        to: Phase,
    ) -> Stage {
        let prices = self.uncross_prices(instrument, to);
        let Indicative { ticks, lots, .. } = self.auction_equilibrium(instrument, prices);
        if lots > 0 {
            let sides = self.auction_sides(instrument);
            if !self.rules.has_auction_ranges()
                && let Some(queue) = sides.iter().find_map(|side| side.market_queue_short_of(ticks))
            {
                return Stage::Limits(ticks, queue);
            }
            let market_orders = sides.map(|side| side.market_queue_reaching(ticks));
            let order = FillOrder::Earlier { market_orders, prices };
            self.tasks_mut().uncross = Some(Uncross { instrument, ticks, lots, trades: 0, order });
        }
        Stage::Result(ticks, lots)
    }

    pub(crate) fn earlier_indicative(&self, instrument: InstrumentIndex) -> Indicative {
        let prices = match self.instruments[instrument].extension {
            Some(extension) => self.uncross_prices(instrument, extension.next_phase),
            None => UncrossPrices::All,
        };
        self.indicative(instrument, prices)
    }

    /// Both sides, with the market orders at their edge counted at another limit.
    fn moved_sides(
        &self,
        instrument: InstrumentIndex,
        limit_of: impl Fn(Side, OrdersAtEdge) -> Ticks,
    ) -> [MovedSide<'_>; 2] {
        Side::ALL.map(|side| {
            let orders = self.orders_at_edge(instrument, side);
            let moved = orders.map(|orders| (orders.edge, (limit_of(side, orders), orders.lots)));
            MovedSide { moved, ..self.unmoved_side(instrument, side) }
        })
    }

    fn orders_at_edge(&self, instrument: InstrumentIndex, side: Side) -> Option<OrdersAtEdge> {
        let definition = &self.instruments[instrument];
        let edge = definition.edge(side)?;
        let mut all = OrdersAtEdge { edge, lots: 0, reach: edge };
        for order in self.market_orders_in_book(instrument, side).filter(|it| follows(it, edge)) {
            all.lots += order.open_lots();
            let reach = order.protected_limit.get().unwrap_or_else(|| last_price(side, definition));
            all.reach = better_limit(side, all.reach, reach);
        }
        (all.lots > 0).then_some(all)
    }

    fn unmoved_side(&self, instrument: InstrumentIndex, side: Side) -> MovedSide<'_> {
        MovedSide { orders: AuctionSide::of(self, instrument, side), moved: None }
    }
}

/// Applies the five rules for the auction price.
fn equilibrium(
    sides: &[MovedSide<'_>; 2],
    definition: &Instrument,
    range: Option<Window>,
    prices: UncrossPrices,
) -> Indicative {
    // 1. The greatest volume.
    let range = range.map(|range| valid_prices(range, definition));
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
    let [buyers, sellers] = sides;
    let bids = buyers.named_limits(sellers, definition);
    let mut named_limits = bids.chain(sellers.named_limits(buyers, definition));
    let follows_market = !best.has_buy_surplus && !best.has_sell_surplus && definition.market != 0;
    if !follows_market && named_limits.next().is_some() {
        let named = named_prices(sides, definition, window, best.of_volume, prices);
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

/// The part of `window` from the lowest to the highest named limit. `of_volume` are its prices with
/// the greatest volume.
fn named_prices(
    [buyers, sellers]: &[MovedSide<'_>; 2],
    definition: &Instrument,
    window: Window,
    of_volume: Window,
    prices: UncrossPrices,
) -> Option<Window> {
    // A limit that cannot trade in the window, or with the market orders that lead the other side,
    // names nothing.
    let low = window.0.max(sellers.leading_market_limit().unwrap_or(window.0));
    let high = window.1.min(buyers.leading_market_limit().unwrap_or(window.1));
    let bids = buyers.named_limits(sellers, definition).take_while(|ticks| *ticks >= low);
    let offers = sellers.named_limits(buyers, definition).take_while(|ticks| *ticks <= high);

    // Nor does a stray cross beside those prices, or any limit outside the range of a confined close.
    let (mut lowest, mut highest) = match prices {
        UncrossPrices::All => (1, definition.ticks_max),
        UncrossPrices::WithinRange => {
            Side::ALL.map(|side| definition.end_of_range(opposite(side))).into()
        }
    };
    if sellers.meets_limit_beyond(buyers, of_volume.0) {
        lowest = of_volume.0;
    }
    if buyers.meets_limit_beyond(sellers, of_volume.1) {
        highest = of_volume.1;
    }
    let counts = |ticks: &Ticks| (lowest..=highest).contains(ticks);

    // Any other limit that goes through those prices names the last of them.
    let bids = bids.filter(counts).map(|ticks| ticks.min(of_volume.1));
    let offers = offers.filter(counts).map(|ticks| ticks.max(of_volume.0));
    let named = bids.chain(offers).map(|ticks| (ticks, ticks));
    Some(intersection(named.reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)))?, window))
}

/// Whether a market order rests at this edge, and would move with it.
fn follows(order: &Order, edge: Ticks) -> bool {
    order.ticks == edge && order.protected_limit.get() != Some(edge)
}

/// The highest valid price for a buyer, and the lowest for a seller.
const fn last_price(side: Side, definition: &Instrument) -> Ticks {
    match side {
        Side::Buy => definition.ticks_max,
        Side::Sell => 1,
    }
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
    /// Whether its best limit order can trade with one of `others` that does not reach `price`.
    fn meets_limit_beyond(&self, others: &Self, price: Ticks) -> bool {
        match (self.orders.limit_after(None), others.orders.limit_after(Some(price))) {
            (Some((best, _)), Some((other, _))) => reaches(self.orders.side, best, other),
            _ => false,
        }
    }

    /// The tightest limit of a market order that can trade at one of these prices. `None` also if a
    /// limit order goes beyond it, because the price must not pass that order by.
    fn tightest_market_limit(&self, (low, high): Window) -> Option<Ticks> {
        let side = self.orders.side;
        let limits = self.orders.market_orders().map(|order| match self.moved {
            Some((edge, (limit, _))) if follows(order, edge) => limit,
            _ => order.ticks,
        });
        let most_favourable = worse_limit(side, low, high);
        let reaching = limits.filter(|limit| reaches(side, *limit, most_favourable));
        let tightest = reaching.reduce(|a, b| worse_limit(side, a, b))?;
        let best_limit = self.orders.limit_after(None);
        best_limit.is_none_or(|(best, _)| reaches(side, tightest, best)).then_some(tightest)
    }

    /// Its best price, if only market orders have that.
    fn leading_market_limit(&self) -> Option<Ticks> {
        let (best, _) = self.best()?;
        let best_limit = self.orders.limit_after(None).map(|(ticks, _)| ticks);
        (best_limit != Some(best)).then_some(best)
    }

    /// The prices of its limit orders that are short of the extreme, best first. Against market orders
    /// those beyond the static band count too, or an order that does not trade would set the price.
    fn named_limits(&self, others: &Self, definition: &Instrument) -> impl Iterator<Item = Ticks> {
        let side = self.orders.side;
        let extreme = match others.leading_market_limit() {
            Some(_) => last_price(side, definition),
            None => definition.extreme(side),
        };
        let first = self.orders.limit_after(Some(extreme));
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
