//! One side of a book as an uncross sees it (docs/rulebook.md §4.3).
//!
//! Market orders rest among the limit orders, at their own limits. This view tells them apart,
//! because they name no price. Used by `call_book.rs`; the curve and the queues serve
//! `old_rules/calls/`.

use crate::old_rules::calls::curves::Curve;
use crate::rules::market::call::Level;
use crate::state::book::Kind;
use crate::state::book::slot::Slot;
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::lookups::EndsWith;
use crate::state::orders::table::Order;
use crate::state::tasks::MarketQueue;
use crate::state::units::Ticks;
use sbe_schemas::types::Side;

/// Whether an order of `side` with this limit can trade at `price`.
pub(crate) fn reaches(side: Side, limit: Ticks, price: Ticks) -> bool {
    match side {
        Side::Buy => limit >= price,
        Side::Sell => limit <= price,
    }
}

/// Of two limits, the one that reaches the other.
pub(crate) fn better_limit(side: Side, a: Ticks, b: Ticks) -> Ticks {
    if reaches(side, a, b) { a } else { b }
}

/// Of two limits, the one that does not reach beyond the other.
pub(crate) fn worse_limit(side: Side, a: Ticks, b: Ticks) -> Ticks {
    if reaches(side, a, b) { b } else { a }
}

/// Sums over the market orders of a side.
#[derive(Clone, Copy)]
struct MarketOrders {
    lots: i64,
    /// The range of prices at which they rest.
    best: Ticks,
    worst: Ticks,
}

#[derive(Clone, Copy)]
pub(crate) struct AuctionSide<'a> {
    engine: &'a Engine,
    instrument: InstrumentIndex,
    pub(crate) side: Side,
    /// `None`: there are none, or the rules treat them as limit orders.
    market: Option<MarketOrders>,
}

impl<'a> AuctionSide<'a> {
    pub(crate) fn of(engine: &'a Engine, instrument: InstrumentIndex, side: Side) -> Self {
        if !engine.rules.sets_limits_on_activation() {
            return Self { engine, instrument, side, market: None };
        }
        let market = engine
            .market_orders_in_book(instrument, side)
            .map(|order| MarketOrders {
                lots: order.open_lots(),
                best: order.ticks,
                worst: order.ticks,
            })
            .reduce(|a, b| MarketOrders {
                lots: a.lots + b.lots,
                best: better_limit(side, a.best, b.best),
                worst: worse_limit(side, a.worst, b.worst),
            });
        Self { engine, instrument, side, market }
    }

    /// This side as demand or supply. Since rules 17 a market order counts like any other, at its limit.
    pub(crate) fn for_pricing(self) -> Self {
        if self.engine.rules.has_auction_ranges() { Self { market: None, ..self } } else { self }
    }

    /// The next price of limit orders away from the best; `None`: the first one.
    pub(crate) fn limit_after(&self, mut after: Option<Ticks>) -> Option<Level> {
        loop {
            let (ticks, lots) =
                self.engine.books.next_price(self.instrument.0, self.side, after)?;
            match lots - self.market_lots_at(ticks) {
                0 => after = Some(ticks),
                lots => return Some((ticks, lots)),
            }
        }
    }

    /// The levels of limit orders, best first.
    pub(super) fn limit_levels(&self) -> impl Iterator<Item = Level> {
        std::iter::successors(self.limit_after(None), |(ticks, _)| self.limit_after(Some(*ticks)))
    }

    /// The levels of market orders, best first.
    pub(super) fn market_levels(&self) -> impl Iterator<Item = Level> {
        let prices = std::iter::successors(self.market.map(|market| market.best), |ticks| {
            let (next, _) =
                self.engine.books.next_price(self.instrument.0, self.side, Some(*ticks))?;
            reaches(self.side, next, self.market?.worst).then_some(next)
        });
        prices.map(|ticks| (ticks, self.market_lots_at(ticks))).filter(|(_, lots)| *lots != 0)
    }

    pub(super) fn market_lots(&self) -> i64 {
        self.market.map_or(0, |market| market.lots)
    }

    pub(crate) fn market_orders(&self) -> impl Iterator<Item = &'a Order> {
        self.engine.market_orders_in_book(self.instrument, self.side)
    }

    /// Whether this side has market orders and no others.
    pub(crate) fn has_only_market_orders(&self) -> bool {
        self.market.is_some() && self.limit_after(None).is_none()
    }

    /// The worst price of limit orders.
    pub(crate) fn worst_limit(&self) -> Option<Ticks> {
        let worst = self.engine.books.worst_price(self.instrument.0, self.side)?;
        let beyond = if self.side == Side::Buy { worst - 1 } else { worst + 1 };
        self.limit_before(beyond).map(|(ticks, _)| ticks)
    }

    /// The worst price at which a market order rests.
    pub(crate) fn worst_market_price(&self) -> Option<Ticks> {
        self.market.map(|market| market.worst)
    }

    /// All market orders, in the order in which they trade.
    pub(crate) fn market_queue(&self) -> Option<MarketQueue> {
        self.queue_from(self.market?.best)
    }

    /// The market orders that can trade at this price.
    pub(crate) fn market_queue_reaching(&self, price: Ticks) -> Option<MarketQueue> {
        let market = self.market?;
        let reaching =
            MarketOrders { worst: better_limit(self.side, market.worst, price), ..market };
        Self { market: Some(reaching), ..*self }.market_queue()
    }

    /// The market orders that rest at `best` or at a worse price.
    pub(crate) fn queue_from(&self, best: Ticks) -> Option<MarketQueue> {
        let engine = self.engine;
        let worst = self.market?.worst;
        let first = |kind| {
            engine.first_market_order(
                engine.books.walk_from(self.instrument.0, kind, self.side, best),
                worst,
            )
        };
        Some(MarketQueue { next: first(Kind::Shown).or_else(|| first(Kind::Hidden))?, best, worst })
    }

    /// The next price of limit orders towards the best.
    pub(crate) fn limit_before(&self, mut before: Ticks) -> Option<Level> {
        loop {
            let (ticks, lots) =
                self.engine.books.previous_price(self.instrument.0, self.side, before)?;
            match lots - self.market_lots_at(ticks) {
                0 => before = ticks,
                lots => return Some((ticks, lots)),
            }
        }
    }

    fn market_lots_at(&self, ticks: Ticks) -> i64 {
        let side = self.side;
        let rests_here = |market: &MarketOrders| {
            reaches(side, market.best, ticks) && reaches(side, ticks, market.worst)
        };
        match self.market.filter(rests_here) {
            None => 0,
            Some(market) if market.best == market.worst => market.lots,
            Some(_) => [Kind::Shown, Kind::Hidden]
                .into_iter()
                .flat_map(|kind| {
                    let slots = self.engine.books.walk_from(self.instrument.0, kind, side, ticks);
                    slots
                        .map(|slot| self.engine.orders.get(slot))
                        .take_while(|order| order.ticks == ticks)
                })
                .filter(|order| order.is_market())
                .map(|order| order.open_lots())
                .sum(),
        }
    }
}

impl Curve for AuctionSide<'_> {
    /// The best price. Market orders count at the extreme, or at the best limit if that is beyond
    /// it.
    fn best(&self) -> Option<Level> {
        let limit = self.limit_after(None);
        let Some(market) = self.market else { return limit };
        let extreme = self.engine.instruments[self.instrument].extreme(self.side);
        let (ticks, lots) =
            limit.filter(|(ticks, _)| reaches(self.side, *ticks, extreme)).unwrap_or((extreme, 0));
        Some((ticks, lots + market.lots))
    }

    fn level_after(&self, ticks: Ticks) -> Option<Level> {
        self.limit_after(Some(ticks))
    }

    fn level_before(&self, ticks: Ticks, best: Level) -> Option<Level> {
        let limit = self.limit_before(ticks).filter(|(ticks, _)| *ticks != best.0);
        limit.or((ticks != best.0).then_some(best))
    }
}

impl Engine {
    /// The market orders of one side of a call, by slot.
    pub(crate) fn market_orders_in_book(
        &self,
        instrument: InstrumentIndex,
        side: Side,
    ) -> impl Iterator<Item = &Order> {
        let group = (instrument, EndsWith::AnyAuctionAsMarketOrder);
        let slots = self.lookups.auction_orders.members(group);
        slots.map(|slot| self.orders.get(Slot(slot))).filter(move |order| order.side == side)
    }

    /// The queue without its next order, which must still rest. Shown orders precede hidden ones.
    pub(crate) fn advance_market_queue(&self, queue: MarketQueue) -> Option<MarketQueue> {
        let order = self.orders.get(queue.next);
        let kind = self.books.resting_as(queue.next)?;
        let instrument = order.instrument.0;
        let side = order.side;
        let behind = self.books.walk_behind(instrument, kind, side, queue.next, order.ticks);
        let next = self.first_market_order(behind, queue.worst).or_else(|| {
            let hidden = (kind == Kind::Shown)
                .then(|| self.books.walk_from(instrument, Kind::Hidden, side, queue.best));
            self.first_market_order(hidden?, queue.worst)
        })?;
        Some(MarketQueue { next, ..queue })
    }

    fn first_market_order(&self, slots: impl Iterator<Item = Slot>, worst: Ticks) -> Option<Slot> {
        slots
            .map(|slot| self.orders.get(slot))
            .take_while(|order| reaches(order.side, order.ticks, worst))
            .find(|order| order.is_market())
            .map(|order| order.slot())
    }
}
