//! Connects `call.rs` with the engine: the book of a call, the limits of its market orders, and the
//! order of its fills. Since rules 19.
//!
//! Market orders rest hidden at their limits, which move. So their age is not their place in a
//! queue, but a number in `Order::priority`. Next: `auction.rs`, for the trades.

use super::auction_side::{AuctionSide, reaches};
use super::call::{self, CallBook, Level, Outcome, Terms};
use super::collar;
use crate::state::book::Kind;
use crate::state::book::slot::Slot;
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::lookups::EndsWith;
use crate::state::market::instrument::{Indicative, Instrument};
use crate::state::orders::table::Order;
use crate::state::tasks::{FillOrder, Stage, Uncross};
use crate::state::units::Ticks;
use sbe_schemas::types::{Phase, Side};
use sbe_schemas::units::NS_PER_S;
use std::cmp::Reverse;

impl CallBook for [AuctionSide<'_>; 2] {
    fn limits(&self, side: Side) -> impl Iterator<Item = Level> {
        self[place_of(side)].limit_levels()
    }

    fn market_orders(&self, side: Side) -> impl Iterator<Item = Level> {
        self[place_of(side)].market_levels()
    }

    fn market_lots(&self) -> i64 {
        self.iter().map(AuctionSide::market_lots).sum()
    }
}

impl Engine {
    /// The outcome of a call that is to end in this phase.
    pub(super) fn price_call(&self, instrument: InstrumentIndex, next_phase: Phase) -> Outcome {
        self.price_call_as(&self.instruments[instrument], instrument, next_phase)
    }

    /// The same with another range.
    pub(super) fn price_call_as(
        &self,
        definition: &Instrument,
        instrument: InstrumentIndex,
        next_phase: Phase,
    ) -> Outcome {
        let terms = Terms {
            instrument: definition,
            closes: next_phase == Phase::Closed,
            waits_for_operator: self.auctions_wait_for_operator,
            rules: self.rules,
        };
        call::price(self.auction_sides(instrument), terms)
    }

    /// The outcome of a call that ends as expected.
    pub(super) fn expected_outcome(&self, instrument: InstrumentIndex) -> Outcome {
        let definition = &self.instruments[instrument];
        let has_missed_close = self.recovery.calls.contains_key(&instrument)
            && self.admin.trading.instruments[instrument.place()].scheduled == Some(Phase::Closed);
        let next_phase = match definition.extension {
            Some(extension) => extension.next_phase,
            None if definition.phase == Phase::ClosingAuction || has_missed_close => Phase::Closed,
            None => Phase::Continuous,
        };
        self.price_call(instrument, next_phase)
    }

    // --- Market orders ---------------------------------------------------------------------------

    pub(crate) fn has_market_orders(&self, instrument: InstrumentIndex) -> bool {
        let group = (instrument, EndsWith::AnyAuctionAsMarketOrder);
        self.lookups.auction_orders.member_from(group, 0).is_some()
    }

    /// Makes a market order that has entered the book the youngest.
    #[cold]
    pub(crate) fn enlist_market_order(&mut self, slot: Slot) {
        if !self.rules.has_auction_collars() {
            return;
        }
        let order = self.orders.get_mut(slot);
        let instrument = order.instrument;
        let market_orders = &mut self.instruments[instrument].market_orders;
        market_orders.entered += 1;
        order.priority = market_orders.entered;
        self.schedule_collar(instrument);
    }

    fn schedule_collar(&mut self, instrument: InstrumentIndex) {
        // All instruments share one tick of the log.
        let next_second = (self.now + 1).next_multiple_of(NS_PER_S);
        let due = &mut self.instruments[instrument].market_orders.collar_due;
        *due = next_second.min(*due);
        self.schedule_instrument_timers(instrument);
    }

    /// Lets reservations follow the collar, so that funds from other partitions arrive in time.
    pub(crate) fn fire_collar_timer(&mut self, instrument: InstrumentIndex) {
        self.instruments[instrument].market_orders.collar_due = u64::MAX;
        self.schedule_instrument_timers(instrument);
        self.renew_auction_limits(instrument);
        if self.has_market_orders(instrument) {
            self.schedule_collar(instrument);
        }
    }

    /// Finds the centre, and gives each market order its limit. Older buyers get scarce funds
    /// first.
    pub(crate) fn follow_collar(
        &mut self,
        instrument: InstrumentIndex,
        limit_of: fn(&Self, &Order) -> Ticks,
    ) {
        let definition = &self.instruments[instrument];
        let collar = collar::of(&self.auction_sides(instrument), definition, self.rules);
        let centre = collar.map_or(definition.market, |collar| collar.centre);
        let span = collar.and_then(|collar| collar.span);
        let moved_centre = (centre != definition.market).then_some(centre);
        let quoted_collar = span.filter(|_| span != definition.collar_around(centre));
        let market_orders = &mut self.instruments[instrument].market_orders;
        market_orders.moved_centre = moved_centre;
        market_orders.quoted_collar = quoted_collar;
        for side in Side::ALL {
            let end = self.market_order_bound(&self.instruments[instrument], side);
            let mut outdated = self.take_call_stack(side);
            self.stack_by_age(&mut outdated, instrument, side, |order| Some(order.ticks) != end);
            while let Some(slot) = outdated.pop() {
                self.charge_steps(1);
                self.move_market_order(slot, limit_of(self, self.orders.get(slot)));
                self.fetch_for_rise(slot);
            }
            *self.lookups.call_stack_mut(side) = outdated;
        }
    }

    /// Begins rules 19. The market orders of a running call keep the order that they had.
    pub(crate) fn adopt_collars(&mut self) {
        for instrument in (0..self.instruments.len() as u32).map(InstrumentIndex) {
            for side in Side::ALL {
                let hidden = self.books.walk(instrument.0, Kind::Hidden, side);
                let slots =
                    Vec::from_iter(hidden.filter(|slot| self.orders.get(*slot).is_market()));
                slots.into_iter().for_each(|slot| self.enlist_market_order(slot));
            }
            self.books.book_mut(instrument.0).indicated_at = None;
        }
    }

    // --- Fills -----------------------------------------------------------------------------------

    /// Finds the auction price, and schedules its trades.
    pub(super) fn begin_uncross(&mut self, instrument: InstrumentIndex, to: Phase) -> Stage {
        if !self.rules.has_auction_collars() {
            return self.begin_earlier_uncross(instrument, to);
        }
        let outcome = self.price_call(instrument, to);
        let Indicative { ticks, lots, .. } = outcome.result;
        if lots > 0 {
            Side::ALL
                .into_iter()
                .for_each(|side| self.rank_unseen_orders(instrument, side, &outcome));
            let order = FillOrder::Ranked;
            self.tasks_mut().uncross = Some(Uncross { instrument, ticks, lots, trades: 0, order });
        }
        Stage::Result(ticks, lots)
    }

    /// Stacks the hidden limit orders and the market orders that can trade, with the first on top.
    fn rank_unseen_orders(&mut self, instrument: InstrumentIndex, side: Side, outcome: &Outcome) {
        let price = outcome.result.ticks;
        let mut stack = self.take_call_stack(side);
        let hidden = self.books.walk(instrument.0, Kind::Hidden, side);
        let reaching = hidden.take_while(|slot| reaches(side, self.orders.get(*slot).ticks, price));
        stack.extend(reaching.filter(|slot| !self.orders.get(*slot).is_market()));
        stack.reverse();

        // The market orders go between the limits at the price and the better ones.
        let at_price = stack.partition_point(|slot| self.orders.get(*slot).ticks == price);
        let better = stack.len() - at_price;
        if reaches(side, outcome.collar.end_for(side), price) {
            self.stack_by_age(&mut stack, instrument, side, |order| {
                reaches(side, order.ticks, price)
            });
        }
        stack[at_price..].rotate_left(better);
        *self.lookups.call_stack_mut(side) = stack;
    }

    /// The order of a side that trades next. Displayed orders are not stacked, because an iceberg's
    /// next slice changes its place.
    pub(super) fn next_in_uncross(
        &mut self,
        uncross: &Uncross,
        side: Side,
    ) -> Option<(Slot, Kind)> {
        let stack = self.lookups.call_stack_mut(side);
        while stack.pop_if(|slot| !self.books.rests(*slot)).is_some() {}
        let mut displayed = self.books.walk(uncross.instrument.0, Kind::Shown, side);
        // Rules 16 displayed market orders, and a call may have begun under them.
        let displayed = displayed.find(|slot| !self.orders.get(*slot).is_market());
        let precedes = |displayed: &Order, unseen: &Order| {
            if unseen.is_market() {
                !reaches(side, uncross.ticks, displayed.ticks)
            } else {
                reaches(side, displayed.ticks, unseen.ticks)
            }
        };
        let next = match (displayed, stack.last().copied()) {
            (Some(displayed), Some(unseen))
                if precedes(self.orders.get(displayed), self.orders.get(unseen)) =>
            {
                displayed
            }
            (displayed, unseen) => unseen.or(displayed)?,
        };
        Some((next, self.books.resting_as(next)?))
    }

    /// An empty stack, which the caller puts back.
    fn take_call_stack(&mut self, side: Side) -> Vec<Slot> {
        let mut stack = std::mem::take(self.lookups.call_stack_mut(side));
        stack.clear();
        stack
    }

    /// Pushes some market orders, the oldest last. Displayed ones are from before all others.
    fn stack_by_age(
        &self,
        stack: &mut Vec<Slot>,
        instrument: InstrumentIndex,
        side: Side,
        is_wanted: impl Fn(&Order) -> bool,
    ) {
        let start = stack.len();
        let orders = self.market_orders_in_book(instrument, side);
        stack.extend(orders.filter(|order| is_wanted(order)).map(Order::slot));
        stack[start..].sort_unstable_by_key(|slot| {
            let is_hidden = self.books.resting_as(*slot) == Some(Kind::Hidden);
            Reverse((is_hidden, self.orders.get(*slot).priority))
        });
    }
}

fn place_of(side: Side) -> usize {
    usize::from(side == Side::Sell)
}
