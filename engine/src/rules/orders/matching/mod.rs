//! Matching: an order arrives, trades with resting orders, and then rests or ends.
//!
//! `state/book/mod.rs` selects the next resting order. This file applies the consequences
//! (quantities, risk, reports, feed), one maker at a time, while the sink has room for the events.
//! Otherwise the order is stored in `tasks.working`, and `step` in `rules/apply.rs` continues it.
//! Stop orders that the trades have triggered (`stops.rs`) follow afterwards. The rules are
//! docs/rulebook.md §1.2, §2, §3, §5 and §6. `resting.rs` puts an order into its book, or ends it.
//! Called by `entry.rs` and `rules/market/phases.rs`.

use crate::log::Rules;
use crate::log::emitter::emitter;
use crate::log::event::SINK_FREE_MIN;
use crate::log::output::Output;
use crate::rules::market::book_messages::Execution;
use crate::rules::orders::entry::exposure_of_record;
use crate::rules::orders::reports::Filled;
use crate::rules::orders::validation::is_ioc_or_fok;
use crate::rules::slices::COMMAND_STEPS_MIN;
use crate::state::book::slot::Slot;
use crate::state::book::{Books, Kind, Left, Match, NextMatch, Taker};
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::market::instrument::{Instrument, NOT_TRADED};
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
mod unfilled_stops;

/// Messages of the feed that one [`md::TradeSummary`](sbe_schemas::market_data::TradeSummary)
/// covers, itself included. Further trades at the price get another summary. Bounds what the event
/// assembler must hold back to know the sum.
pub const SUMMARY_MESSAGES_MAX: u64 = 64;

impl Engine {
    /// Places a new order, or one that has lost its priority by a replace: it waits, rests or
    /// trades. `min_lots` must trade at once, or the order is cancelled; 0: no minimum.
    pub(crate) fn place_order(&mut self, slot: Slot, min_lots: i64, sink: &mut Output<'_>) {
        let order = self.orders.get(slot);
        debug_assert!(order.open_lots() > 0, "only an open order is placed");
        debug_assert!(!self.books.rests(slot), "the order has left its former place");
        if order.is_waiting_stop() {
            return self.place_stop(slot, sink);
        }
        let phase = self.instruments[order.instrument].phase;
        let at_the_close = order.time_in_force == TimeInForce::AtTheClose;
        if at_the_close && phase != Phase::ClosingAuction {
            let ticks = order.ticks;
            return self.park_order(slot, Kind::Waiting, ticks, sink);
        }
        if phase != Phase::Continuous {
            return self.enter_book(slot, sink);
        }
        self.place_in_continuous_trading(slot, min_lots, sink);
    }

    #[cold]
    fn place_stop(&mut self, slot: Slot, sink: &mut Output<'_>) {
        let order = self.orders.get(slot);
        let phase = self.instruments[order.instrument].phase;
        // Since rules 4, only an exit that enters late can trigger here. `validation.rs` rejects
        // other stops that would.
        if phase == Phase::Continuous && self.is_stop_reached(order, order.stop_ticks) {
            return self.trigger_stop(slot, sink);
        }
        let kind = order.stop_kind();
        let stop_ticks = order.stop_ticks;
        self.park_order(slot, kind, stop_ticks, sink);
    }

    /// Continuous trading: handles an order that may trade (docs/rulebook.md §1.2, from 2).
    fn place_in_continuous_trading(&mut self, slot: Slot, min_lots: i64, sink: &mut Output<'_>) {
        let order = self.orders.get(slot);
        if is_post_only(order.conditions) {
            return self.enter_book(slot, sink); // Validation has made sure that it cannot trade.
        }
        let is_all_or_none = order.conditions.has(Conditions::ALL_OR_NONE);
        let needs_all = is_all_or_none || order.time_in_force == TimeInForce::FillOrKill;
        let needed = if needs_all { order.open_lots() } else { min_lots };
        if needed == 0 && !self.books.may_trade(order.instrument.0, order.side, order.ticks) {
            return self.rest_or_cancel(slot, sink);
        }
        self.trade_with_book(slot, needs_all, needed, sink);
    }

    /// Trades an order with the resting orders within its limit, if at least `needed` lots can
    /// trade. `needs_all`: that is its whole quantity, as for fill-or-kill and all-or-none.
    pub(super) fn trade_with_book(
        &mut self,
        slot: Slot,
        needs_all: bool,
        needed: i64,
        sink: &mut Output<'_>,
    ) {
        let order = self.orders.get(slot);
        let taker = self.taker_of(order);
        if needed > 0
            && let Err(shortfall) = self.check_minimum_fill(order, &{ taker }, needed)
        {
            let is_immediate = order.time_in_force == TimeInForce::FillOrKill
                || order.time_in_force == TimeInForce::ImmediateOrCancel;
            let cause = match (needs_all, is_immediate) {
                _ if matches!(shortfall, Shortfall::TooManyFills) => CancelCause::TooManyFills,
                (true, false) => return self.enter_book(slot, sink),
                (true, true) => CancelCause::FillOrKill,
                (false, _) => CancelCause::MinQty,
            };
            return self.end_order(slot, OrdStatus::Canceled, cause, None, sink);
        }
        let summary = Summary::default();
        let optional_lots = taker.lots - needed;
        self.match_order(Working { slot, taker, summary, fills: 0, optional_lots }, sink);
    }

    /// Matches an order whose amount exceeds the book. Its last lot stands for the unspent rest.
    #[cold]
    pub(super) fn take_whole_book(&mut self, slot: Slot, sink: &mut Output<'_>) {
        let order = self.orders.get(slot);
        if order.time_in_force == TimeInForce::FillOrKill {
            return self.end_order(slot, OrdStatus::Canceled, CancelCause::FillOrKill, None, sink);
        }
        let taker = self.taker_of(&Order { lots: order.lots - 1, ..*order });
        self.match_order(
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

    fn taker_of(&self, order: &Order) -> Taker {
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
    pub(crate) fn match_order(&mut self, mut working: Working, sink: &mut Output<'_>) {
        let Working { slot, taker, summary, fills, optional_lots } = &mut working;
        let slot = *slot;
        loop {
            if taker.lots == 0 {
                break self.rest_or_cancel(slot, sink);
            }
            if sink.free() < SINK_FREE_MIN {
                self.tasks_mut().working = Some(working);
                return;
            }
            match self.books.next_match(taker) {
                NextMatch::Nobody => break self.rest_or_cancel(slot, sink),
                NextMatch::Band => break self.on_band_breach(slot, sink),
                _ if *fills >= self.venue.work.fills_max && taker.lots <= *optional_lots => {
                    break self.stop_taker(slot, CancelCause::TooManyFills, sink);
                }
                NextMatch::Trade(matched) => {
                    taker.lots -= matched.lots;
                    let flags = self.add_to_trade_summary(summary, matched.ticks);
                    self.execute_trade(slot, matched, flags, sink);
                }
                NextMatch::Own(maker) => {
                    self.charge_steps(1);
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

    /// Ends the matching of an order: it is filled, it rests, or its remainder is cancelled.
    pub(super) fn rest_or_cancel(&mut self, slot: Slot, sink: &mut Output<'_>) {
        let order = self.orders.get(slot);
        let instrument = order.instrument;
        if order.open_lots() == 0 {
            self.finish_order(slot, OrdStatus::Filled, sink);
        } else if may_rest(order) {
            self.enter_book(slot, sink);
        } else if order.is_market() {
            self.end_market_order(slot, sink);
        } else {
            self.end_order(slot, OrdStatus::Canceled, CancelCause::ImmediateOrCancel, None, sink);
        }
        self.update_bands_and_stops(instrument, sink);
    }

    #[cold]
    fn end_market_order(&mut self, slot: Slot, sink: &mut Output<'_>) {
        let cause = self.cause_of_unfilled_market_order(self.orders.get(slot));
        self.rest_stop_or_cancel(slot, cause, sink);
    }

    /// Updates the bands after the last trade, and checks stop orders.
    fn update_bands_and_stops(&mut self, instrument: InstrumentIndex, sink: &mut Output<'_>) {
        let definition = &mut self.instruments[instrument];
        if definition.traded == NOT_TRADED {
            return;
        }
        let has_stops = self.books.has_stops(instrument.0);
        let bands_move = definition.has_bands_to_move();
        if !has_stops {
            definition.traded = NOT_TRADED;
        } else {
            self.tasks_mut().stops = Some(instrument);
        }
        if bands_move {
            self.move_bands(instrument, sink);
        }
    }

    /// The feed flags of the next trade. It joins the current trade summary if that has its price
    /// and is not full, and otherwise begins a new one.
    #[inline]
    fn add_to_trade_summary(&mut self, summary: &mut Summary, ticks: Ticks) -> FeedFlags {
        let messages = self.feed_seq() - summary.number;
        if summary.ticks == ticks && messages < SUMMARY_MESSAGES_MAX {
            return FeedFlags::EMPTY;
        }
        *summary = Summary { ticks, number: self.counters.take_feed_seq() };
        FeedFlags::FIRST_OF_SUMMARY
    }

    /// Executes one trade between the arriving order and a resting one.
    #[inline(always)]
    fn execute_trade(
        &mut self,
        taker_slot: Slot,
        matched: Match,
        flags: FeedFlags,
        sink: &mut Output<'_>,
    ) {
        let Match { maker: maker_slot, ticks, lots, kind } = matched;
        debug_assert!(!self.is_pending_cancel(maker_slot), "its path was cleared");
        debug_assert!(lots > 0, "every trade has a quantity");

        // 1. Fill both orders.
        self.cancel_oco_siblings([maker_slot, taker_slot], sink);
        self.trade_id += 1;
        self.prefetch_next_makers(maker_slot);
        let left = self.books.fill(maker_slot, lots);
        let [maker, taker] = self.orders.records_mut([maker_slot, taker_slot]);
        let instrument = taker.order.instrument;
        let taker_side = taker.order.side;
        debug_assert!(maker.order.side != taker_side, "a trade has a buyer and a seller");
        debug_assert!(
            lots <= maker.order.open_lots().min(taker.order.open_lots()),
            "no order is overfilled"
        );
        let taker_exposure = exposure_of_record(self.owners.get(taker.order.owner).account, taker);
        let maker_exposure = exposure_of_record(self.owners.get(maker.order.owner).account, maker);
        maker.order.fill(ticks, lots);
        taker.order.fill(ticks, lots);
        let has_quote = maker.order.is_quote | taker.order.is_quote;
        let definition = &self.instruments[instrument];

        // 2. Update positions and balances, and charge the fees.
        let price = TickPrice(ticks);
        let qty = Lots(lots);
        let (maker_fee, taker_fee) = match taker_side {
            Side::Buy => {
                let roles = (Role::Taker, Role::Maker);
                let (taker_fee, maker_fee) =
                    self.risk.apply_trade(&taker_exposure, &maker_exposure, price, qty, roles);
                (maker_fee, taker_fee)
            }
            Side::Sell => {
                let roles = (Role::Maker, Role::Taker);
                self.risk.apply_trade(&maker_exposure, &taker_exposure, price, qty, roles)
            }
        };

        // 3. Publish the trade. The feed names the maker only if that is shown.
        if kind == Kind::Shown {
            let left = if let Left::Some(left) = left { left } else { 0 };
            let execution = Execution { trade_id: self.trade_id, ticks, lots, left, flags };
            emitter!(self, sink).publish_execute(
                self.books.book_mut(instrument.0),
                definition,
                maker,
                execution,
            );
        } else {
            self.publish_trade(instrument, ticks, lots, Some(taker_side), flags, sink);
        }
        if has_quote {
            self.protect_quotes([maker_slot, taker_slot], ticks, lots);
        }

        // 4. Report to both owners. The maker's report keeps the prices from before the trade.
        let is_fee_in_base = self.risk.charges_received(instrument.0);
        let fill_of =
            |fee, aggressor| Filled { ticks, lots, fee, aggressor, auction: false, is_fee_in_base };
        self.report_trade(maker_slot, &fill_of(maker_fee, false), sink);
        let definition = &mut self.instruments[instrument];
        if definition.market == 0 {
            on_first_trade(definition, &mut self.books, instrument, ticks, self.rules);
        }
        definition.note_trade(ticks);
        definition.newest_trade = NewestTrade { id: self.trade_id, lots, time: self.now };
        self.report_trade(taker_slot, &fill_of(taker_fee, true), sink);

        self.refresh_or_finish_maker(maker_slot, left, sink);
    }

    /// Prefetches the next makers at this price, which the next trades will need.
    fn prefetch_next_makers(&self, maker: Slot) {
        self.ids.prefetch_end(maker);
        let Some((next, after)) = self.books.next_in_line(maker) else { return };
        self.ids.prefetch_open(next);
        self.orders.prefetch_own(next);
        if let Some(after) = after {
            self.orders.prefetch(after);
        }
    }

    /// Shows the next part of an iceberg, or ends a filled order.
    pub(crate) fn refresh_or_finish_maker(
        &mut self,
        maker: Slot,
        left: Left,
        sink: &mut Output<'_>,
    ) {
        match left {
            Left::Some(_) => {}
            Left::Refreshed(_) => self.publish_shown(maker, sink),
            Left::Nothing => self.finish_order(maker, OrdStatus::Filled, sink),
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
        let mode = taker.self_trade;
        let cause = CancelCause::SelfTrade;
        if matches!(mode, SelfTrade::CancelOldest | SelfTrade::CancelBoth) {
            self.end_order(maker, OrdStatus::Canceled, cause, None, sink);
        }
        if matches!(mode, SelfTrade::CancelNewest | SelfTrade::CancelBoth) {
            self.cancel_taker(slot, cause, sink);
            return ControlFlow::Break(());
        }
        if mode == SelfTrade::Decrement {
            let taker_lots = self.orders.get(slot).open_lots();
            let maker_lots = self.orders.get(maker).open_lots();
            let lots = taker.lots.min(maker_lots);
            self.decrement_order_qty(maker, lots, sink);
            if taker_lots == lots {
                self.cancel_taker(slot, cause, sink);
                return ControlFlow::Break(());
            }
            self.decrement_order_qty(slot, lots, sink);
            taker.lots -= lots;
        }
        ControlFlow::Continue(())
    }

    /// Reduces OrderQty. If nothing is left, the order is cancelled.
    fn decrement_order_qty(&mut self, slot: Slot, lots: i64, sink: &mut Output<'_>) {
        if self.orders.get(slot).open_lots() == lots {
            let cause = CancelCause::SelfTrade;
            return self.end_order(slot, OrdStatus::Canceled, cause, None, sink);
        }
        self.cancel_oco_siblings([slot], sink);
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
    fn cancel_taker(&mut self, slot: Slot, cause: CancelCause, sink: &mut Output<'_>) {
        let instrument = self.orders.get(slot).instrument;
        self.end_order(slot, OrdStatus::Canceled, cause, None, sink);
        self.update_bands_and_stops(instrument, sink);
    }

    /// Ends the matching of an order that a limit of the venue has stopped.
    #[cold]
    fn stop_taker(&mut self, slot: Slot, cause: CancelCause, sink: &mut Output<'_>) {
        let instrument = self.orders.get(slot).instrument;
        self.rest_stop_or_cancel(slot, cause, sink);
        self.update_bands_and_stops(instrument, sink);
    }

    /// Handles a taker whose next trade would be outside the price band (docs/rulebook.md §5).
    fn on_band_breach(&mut self, slot: Slot, sink: &mut Output<'_>) {
        let instrument = self.orders.get(slot).instrument;
        if self.instruments[instrument].bands.action == BandAction::Reject {
            return self.stop_taker(slot, CancelCause::PriceBand, sink);
        }
        self.widen_for_static_band(instrument, self.orders.get(slot).side);
        self.begin_call_phase(instrument, Phase::VolatilityAuction, PhaseReason::PriceBand, sink);
        self.join_volatility_auction(slot, sink);
        if self.rules.has_market_price() {
            // Stops that the trades have reached join now, before a later stop can see those trades.
            self.update_bands_and_stops(instrument, sink);
        }
    }

    /// Puts an order of continuous trading into the auction that has interrupted it, or cancels it.
    fn join_volatility_auction(&mut self, slot: Slot, sink: &mut Output<'_>) {
        let order = self.orders.get(slot);
        let joins_at_market = order.is_market()
            && !is_ioc_or_fok(order.time_in_force)
            && !order.is_by_amount
            && self.rules.has_auction_ranges();
        if joins_at_market {
            self.keep_protection(slot);
            // A buyer was checked only for the offers within the band.
            let limit = self.auction_limit(self.orders.get(slot), 0);
            if limit == 0 {
                return self.end_order(
                    slot,
                    OrdStatus::Canceled,
                    CancelCause::NotCovered,
                    None,
                    sink,
                );
            }
            self.set_limit_price(slot, limit);
            self.fetch_for_rise(slot);
            self.orders.get_mut(slot).enters_late = true;
        } else if !may_rest(order) {
            return self.end_order(slot, OrdStatus::Canceled, CancelCause::PriceBand, None, sink);
        }
        self.count_at_market(slot);
        self.enter_book(slot, sink);
    }
}

/// Lets a static band without a reference price hold from this trade on, also for the order that is
/// trading. The band is published when that order has finished.
#[cold]
fn on_first_trade(
    definition: &mut Instrument,
    books: &mut Books,
    instrument: InstrumentIndex,
    ticks: Ticks,
    rules: Rules,
) {
    if rules.anchors_static_bands() && definition.lacks_reference() {
        definition.reference = ticks;
        books.set_band(instrument.0, definition.extreme(Side::Sell), definition.extreme(Side::Buy));
    }
}

pub(crate) fn is_post_only(conditions: Conditions) -> bool {
    conditions.has(Conditions::POST_ONLY) || conditions.has(Conditions::POST_ONLY_SLIDE)
}

/// The part of the book in which an order rests. A market order has no price to show.
pub(crate) fn kind_of(order: &Order, rules: Rules) -> Kind {
    if order.conditions.has(Conditions::ALL_OR_NONE) {
        Kind::Whole
    } else if order.conditions.has(Conditions::HIDDEN)
        || order.is_market() && rules.has_auction_ranges()
    {
        Kind::Hidden
    } else {
        Kind::Shown
    }
}

/// Whether the open quantity may rest during continuous trading.
pub(crate) fn may_rest(order: &Order) -> bool {
    let is_immediate =
        matches!(order.time_in_force, TimeInForce::ImmediateOrCancel | TimeInForce::FillOrKill);
    !order.is_market() && !is_immediate
}
