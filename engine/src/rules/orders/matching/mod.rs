//! Matching: an order arrives, trades with resting orders, and then rests or ends.
//!
//! `state/book/mod.rs` selects the next resting order. This file applies the consequences
//! (quantities, risk, reports, feed), one maker at a time, while the sink has room for the events.
//! Otherwise the order is stored in `tasks.working`, and `step` in `rules/apply.rs` continues it.
//! Stop orders that the trades have triggered (`stops.rs`) follow afterwards. The rules are
//! docs/rulebook.md §1.2, §2, §3, §5 and §6. `resting.rs` puts an order into its book, or ends it.
//! Called by `entry.rs` and `rules/market/phases.rs`.

use crate::log::emitter::emitter;
use crate::log::event::SINK_FREE_MIN;
use crate::log::output::Output;
use crate::rules::market::book_messages::Execution;
use crate::rules::orders::entry::exposure;
use crate::rules::orders::reports::Filled;
use crate::rules::slices::COMMAND_STEPS_MIN;
use crate::state::book::slot::Slot;
use crate::state::book::{Kind, Left, Match, NextMatch, Taker};
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::market::instrument::NOT_TRADED;
use crate::state::market::trades::NewestTrade;
use crate::state::orders::table::Order;
use crate::state::risk::exposure::Role;
pub(crate) use crate::state::tasks::{Summary, Working};
use crate::state::units::{Lots, TickPrice, Ticks};
use enough::Shortfall;
use sbe_schemas::types::{
    BandAction, CancelCause, Conditions, FeedFlags, OrdStatus, Phase, PhaseReason, RestateCause,
    SelfTrade, Side, TimeInForce,
};
use std::ops::ControlFlow;

mod enough;
mod resting;
mod stops;
pub(crate) mod trailing;
mod trailing_ungrouped;

/// Messages of the feed that one [`md::TradeSummary`](sbe_schemas::market_data::TradeSummary)
/// covers, itself included. Further trades at the price get another summary. Bounds what the event
/// assembler must hold back to know the sum.
pub const SUMMARY_MESSAGES_MAX: u64 = 64;

impl Engine {
    /// Matches a new order, or one that a replace has removed from its place. `min_lots`: the
    /// quantity that must trade at once, or the order is cancelled; 0: none.
    pub(crate) fn arrive(&mut self, slot: Slot, min_lots: i64, sink: &mut Output<'_>) {
        let order = self.orders.get(slot);
        if order.is_waiting_stop() {
            return self.arrive_stop(slot, sink);
        }
        let phase = self.instruments[order.instrument].phase;
        let at_the_close = order.time_in_force == TimeInForce::AtTheClose;
        if at_the_close && phase != Phase::ClosingAuction {
            let ticks = order.ticks;
            return self.wait(slot, Kind::Waiting, ticks, sink);
        }
        if phase != Phase::Continuous {
            return self.enter_book(slot, sink);
        }
        self.work(slot, min_lots, sink);
    }

    #[cold]
    fn arrive_stop(&mut self, slot: Slot, sink: &mut Output<'_>) {
        let order = self.orders.get(slot);
        let phase = self.instruments[order.instrument].phase;
        // Since rules 4 only an exit that enters late: others are rejected (`validation.rs`).
        if phase == Phase::Continuous && self.is_reached(order, order.stop_ticks) {
            return self.trigger(slot, sink);
        }
        let (kind, stop_ticks) = (order.stop_kind(), order.stop_ticks);
        self.wait(slot, kind, stop_ticks, sink);
    }

    /// Continuous trading: handles an order that may trade (docs/rulebook.md §1.2, from 2).
    fn work(&mut self, slot: Slot, min_lots: i64, sink: &mut Output<'_>) {
        let order = self.orders.get(slot);
        if is_post_only(order.conditions) {
            return self.enter_book(slot, sink); // It was checked that it does not trade.
        }
        let whole = order.conditions.has(Conditions::ALL_OR_NONE);
        let all = whole || order.time_in_force == TimeInForce::FillOrKill;
        let needed = if all { order.open_lots() } else { min_lots };
        if needed == 0 && !self.books.may_trade(order.instrument.0, order.side, order.ticks) {
            return self.done_working(slot, sink);
        }
        self.trade_with_book(slot, all, needed, sink);
    }

    /// Trades with the orders within its limit price, if at least `needed` lots can trade.
    pub(super) fn trade_with_book(
        &mut self,
        slot: Slot,
        all: bool,
        needed: i64,
        sink: &mut Output<'_>,
    ) {
        let order = self.orders.get(slot);
        let taker = self.taker(order);
        if needed > 0
            && let Err(shortfall) = self.check_enough(order, &{ taker }, needed)
        {
            let ends = order.time_in_force == TimeInForce::FillOrKill
                || order.time_in_force == TimeInForce::ImmediateOrCancel;
            let cause = match (all, ends) {
                _ if matches!(shortfall, Shortfall::TooManyFills) => CancelCause::TooManyFills,
                (true, false) => return self.enter_book(slot, sink),
                (true, true) => CancelCause::FillOrKill,
                (false, _) => CancelCause::MinQty,
            };
            return self.end_order(slot, OrdStatus::Canceled, cause, None, sink);
        }
        let (summary, optional_lots) = (Summary::default(), taker.lots - needed);
        self.work_on(Working { slot, taker, summary, fills: 0, optional_lots }, sink);
    }

    /// Matches an order whose amount exceeds the book. Its last lot stands for the unspent rest.
    #[cold]
    pub(super) fn take_whole_book(&mut self, slot: Slot, sink: &mut Output<'_>) {
        let order = self.orders.get(slot);
        if order.time_in_force == TimeInForce::FillOrKill {
            return self.end_order(slot, OrdStatus::Canceled, CancelCause::FillOrKill, None, sink);
        }
        let taker = self.taker(&Order { lots: order.lots - 1, ..*order });
        self.work_on(
            Working {
                slot,
                taker,
                summary: Summary::default(),
                fills: 0,
                optional_lots: taker.lots,
            },
            sink,
        );
    }

    fn taker(&self, order: &Order) -> Taker {
        let scope = self.sessions[self.owners.get(order.owner).session].self_trade_scope;
        self.books.taker(
            order.instrument.0,
            order.side,
            order.ticks,
            order.open_lots(),
            order.owner,
            order.self_trade,
            scope,
        )
    }

    /// Trades with one maker after another, until the order is done or the sink is nearly full.
    pub(crate) fn work_on(&mut self, mut working: Working, sink: &mut Output<'_>) {
        let Working { slot, taker, summary, fills, optional_lots } = &mut working;
        let slot = *slot;
        loop {
            if taker.lots == 0 {
                break self.done_working(slot, sink);
            }
            if sink.free() < SINK_FREE_MIN {
                self.tasks_mut().working = Some(working);
                return;
            }
            match self.books.next_match(taker) {
                NextMatch::Nobody => break self.done_working(slot, sink),
                NextMatch::Band => break self.leave_band(slot, sink),
                _ if *fills >= self.venue.work.fills_max && taker.lots <= *optional_lots => {
                    break self.end_working(slot, CancelCause::TooManyFills, sink);
                }
                NextMatch::Trade(matched) => {
                    taker.lots -= matched.lots;
                    let flags = self.summed_up(summary, matched.ticks);
                    self.trade(slot, matched, flags, sink);
                }
                NextMatch::Own(maker) => {
                    self.charge(1);
                    if self.prevent_self_trade(slot, maker, taker, sink).is_break() {
                        break;
                    }
                }
            }
            *fills += 1;
        }
        if *fills > COMMAND_STEPS_MIN {
            self.pause_if_over_budget(InstrumentIndex(taker.book));
        }
    }

    /// The order has finished matching: it is filled, rests, or its rest is cancelled.
    pub(super) fn done_working(&mut self, slot: Slot, sink: &mut Output<'_>) {
        let order = self.orders.get(slot);
        let instrument = order.instrument;
        if order.open_lots() == 0 {
            self.forget(slot, OrdStatus::Filled, sink);
        } else if may_rest(order) {
            self.enter_book(slot, sink);
        } else {
            let cause = match order.triggered && self.has_outdated_limit(order) {
                true => CancelCause::NotCovered,
                false => CancelCause::ImmediateOrCancel,
            };
            self.end_order(slot, OrdStatus::Canceled, cause, None, sink);
        }
        self.after_trades(instrument, sink);
    }

    /// Updates the bands after the last trade, and checks stop orders.
    fn after_trades(&mut self, instrument: InstrumentIndex, sink: &mut Output<'_>) {
        let i = &mut self.instruments[instrument];
        if i.traded == NOT_TRADED {
            return;
        }
        let (has_stops, bands_move) =
            (self.books.has_stops(instrument.0), i.bands.dynamic_bps != 0);
        if !has_stops {
            i.traded = NOT_TRADED;
        } else {
            self.tasks_mut().stops = Some(instrument);
        }
        if bands_move {
            self.move_bands(instrument, sink);
        }
    }

    /// The summary for the next trade: the previous one, if the price is the same and it is not
    /// full.
    #[inline]
    fn summed_up(&mut self, summary: &mut Summary, ticks: Ticks) -> FeedFlags {
        let messages = self.feed_seq() - summary.number;
        if summary.ticks == ticks && messages < SUMMARY_MESSAGES_MAX {
            return FeedFlags::EMPTY;
        }
        *summary = Summary { ticks, number: self.counters.take_feed_seq() };
        FeedFlags::FIRST_OF_SUMMARY
    }

    #[inline(always)]
    fn trade(&mut self, taker_slot: Slot, matched: Match, flags: FeedFlags, sink: &mut Output<'_>) {
        let Match { maker: maker_slot, ticks, lots, kind } = matched;
        debug_assert!(!self.is_dead(maker_slot), "its path was cleared");
        self.end_others([maker_slot, taker_slot], sink);
        self.trade_id += 1;
        self.look_along(maker_slot);
        let left = self.books.fill(maker_slot, lots);
        let [maker, taker] = self.orders.records_mut([maker_slot, taker_slot]);
        let (instrument, taker_side) = (taker.order.instrument, taker.order.side);
        let taker_exposure = exposure(self.owners.get(taker.order.owner).account, &taker.order);
        let maker_exposure = exposure(self.owners.get(maker.order.owner).account, &maker.order);
        maker.order.fill(ticks, lots);
        taker.order.fill(ticks, lots);
        let has_quote = maker.order.is_quote | taker.order.is_quote;
        let i = &mut self.instruments[instrument];
        i.note_trade(ticks);
        i.newest_trade = NewestTrade { id: self.trade_id, lots, time: self.now };

        let (price, qty) = (TickPrice(ticks), Lots(lots));
        let (maker_fee, taker_fee) = match taker_side {
            Side::Buy => {
                let roles = (Role::Taker, Role::Maker);
                let (b, s) =
                    self.risk.apply_trade(&taker_exposure, &maker_exposure, price, qty, roles);
                (s, b)
            }
            Side::Sell => {
                let roles = (Role::Maker, Role::Taker);
                self.risk.apply_trade(&maker_exposure, &taker_exposure, price, qty, roles)
            }
        };
        if kind == Kind::Shown {
            let left = if let Left::Some(left) = left { left } else { 0 };
            let execution = Execution { trade_id: self.trade_id, ticks, lots, left, flags };
            emitter!(self, sink).execute(self.books.book_mut(instrument.0), i, maker, execution);
        } else {
            self.publish_trade(instrument, ticks, lots, Some(taker_side), flags, sink);
        }
        if has_quote {
            self.protect_quotes([maker_slot, taker_slot], ticks, lots);
        }
        let side = |fee, aggressor| Filled { ticks, lots, fee, aggressor, auction: false };
        self.report_trade(maker_slot, &side(maker_fee, false), sink);
        self.report_trade(taker_slot, &side(taker_fee, true), sink);
        self.after_fill(maker_slot, left, sink);
    }

    /// Prefetches the makers of the next trades at this price. The time of the next trade is
    /// unknown, but not its counterparty.
    fn look_along(&self, maker: Slot) {
        self.ids.prefetch_end(maker);
        let Some((next, after)) = self.books.next_in_line(maker) else { return };
        self.ids.prefetch_open(next);
        self.orders.prefetch_own(next);
        if let Some(after) = after {
            self.orders.prefetch(after);
        }
    }

    /// Shows the next part of an iceberg, or ends a filled order.
    pub(crate) fn after_fill(&mut self, maker: Slot, left: Left, sink: &mut Output<'_>) {
        match left {
            Left::Some(_) => {}
            Left::Refreshed(_) => self.publish_shown(maker, sink),
            Left::Nothing => self.forget(maker, OrdStatus::Filled, sink),
        }
    }

    /// Self-trade prevention: two orders of the same owner would trade (docs/rulebook.md §6).
    /// `Break`: the arriving order has ended.
    fn prevent_self_trade(
        &mut self,
        slot: Slot,
        maker: Slot,
        taker: &mut Taker,
        sink: &mut Output<'_>,
    ) -> ControlFlow<()> {
        let (mode, cause) = (taker.self_trade, CancelCause::SelfTrade);
        if matches!(mode, SelfTrade::CancelOldest | SelfTrade::CancelBoth) {
            self.end_order(maker, OrdStatus::Canceled, cause, None, sink);
        }
        if matches!(mode, SelfTrade::CancelNewest | SelfTrade::CancelBoth) {
            self.end_working(slot, cause, sink);
            return ControlFlow::Break(());
        }
        if mode == SelfTrade::Decrement {
            let (a, b) = (self.orders.get(slot).open_lots(), self.orders.get(maker).open_lots());
            let lots = taker.lots.min(b);
            self.decrement(maker, lots, sink);
            if a == lots {
                self.end_working(slot, cause, sink);
                return ControlFlow::Break(());
            }
            self.decrement(slot, lots, sink);
            taker.lots -= lots;
        }
        ControlFlow::Continue(())
    }

    /// Reduces OrderQty. If nothing is left, the order is cancelled.
    fn decrement(&mut self, slot: Slot, lots: i64, sink: &mut Output<'_>) {
        if self.orders.get(slot).open_lots() == lots {
            let cause = CancelCause::SelfTrade;
            return self.end_order(slot, OrdStatus::Canceled, cause, None, sink);
        }
        self.end_others([slot], sink);
        let before = self.exposure_of(self.orders.get(slot));
        self.orders.get_mut(slot).lots -= lots;
        let after = self.exposure_of(self.orders.get(slot));
        self.risk.change(&before, &after);
        if self.books.rests(slot) {
            let kind = self.books.resting_as(slot);
            let (before, shown) = self.books.reduce(slot, lots);
            if kind == Some(Kind::Shown) && before != shown {
                self.publish_reduce(slot, before, shown, sink);
            }
        }
        self.report_restated(slot, RestateCause::SelfTradeDecrement, sink);
    }

    /// Ends the order that is being matched.
    fn end_working(&mut self, slot: Slot, cause: CancelCause, sink: &mut Output<'_>) {
        let instrument = self.orders.get(slot).instrument;
        self.end_order(slot, OrdStatus::Canceled, cause, None, sink);
        self.after_trades(instrument, sink);
    }

    /// The next trade would be outside the price band (docs/rulebook.md §5).
    fn leave_band(&mut self, slot: Slot, sink: &mut Output<'_>) {
        let order = *self.orders.get(slot);
        let instrument = order.instrument;
        if self.instruments[instrument].bands.action == BandAction::Reject {
            return self.end_working(slot, CancelCause::PriceBand, sink);
        }
        self.begin_call(instrument, Phase::VolatilityAuction, PhaseReason::PriceBand, sink);
        if may_rest(&order) {
            self.enter_book(slot, sink);
        } else {
            let cause = CancelCause::PriceBand;
            self.end_order(slot, OrdStatus::Canceled, cause, None, sink);
        }
    }
}

pub(crate) fn is_post_only(conditions: Conditions) -> bool {
    conditions.has(Conditions::POST_ONLY) || conditions.has(Conditions::POST_ONLY_SLIDE)
}

/// The part of the book in which an order with these conditions rests.
pub(crate) fn kind_of(conditions: Conditions) -> Kind {
    if conditions.has(Conditions::ALL_OR_NONE) {
        Kind::Whole
    } else if conditions.has(Conditions::HIDDEN) {
        Kind::Hidden
    } else {
        Kind::Shown
    }
}

/// Whether the open quantity may rest during continuous trading.
pub(crate) fn may_rest(order: &Order) -> bool {
    let ends =
        matches!(order.time_in_force, TimeInForce::ImmediateOrCancel | TimeInForce::FillOrKill);
    !order.is_market() && !ends
}
