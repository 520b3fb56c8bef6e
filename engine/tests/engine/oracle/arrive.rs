//! §1.2 from 3: an order arrives in continuous trading, trades, and rests or ends. Also here:
//! trades and pro-rata shares of §2, the bands of §5 and the self-trade prevention of §6.

use super::Oracle;
use super::order::{Class, Order, Place, opposite};
use super::output::Output;
use super::risk::Role;
use super::venue::{PriceSource, ceil};
use sbe_schemas::types::{
    Allocation, BandAction, CancelCause, Conditions, OrdStatus, Phase, PhaseReason, RestateCause,
    SelfTrade, SelfTradeScope, Side, TimeInForce,
};

impl Oracle {
    /// Trades and rests a new, replaced or triggered order in continuous trading. The caller checks
    /// the stop orders afterwards.
    pub(crate) fn arrive(&mut self, slot: u32) {
        let at = self.order(slot).instrument;
        self.trade_and_rest(slot);
        self.publish_bands(at);
    }

    fn trade_and_rest(&mut self, slot: u32) {
        let at = self.order(slot).instrument;
        let i = &self.instruments[at];
        // §5: the dynamic band is around the last trade before this order.
        let anchor = i.market;
        // §1.2.2: a post-only order never trades on arrival, even if an all-or-none order is within
        // its limit.
        let order = self.order(slot);
        if order.has(Conditions::POST_ONLY) || order.has(Conditions::POST_ONLY_SLIDE) {
            return self.rest(slot);
        }
        if order.unspent > 0 && order.time_in_force == TimeInForce::FillOrKill {
            return self.end(slot, CancelCause::FillOrKill);
        }
        // §5: the minimum must be within the band that the first trade would set.
        if i.lacks_reference() {
            self.instruments[at].reference = self.next_maker(slot).map(|it| self.order(it).limit);
        }
        let is_enough = self.asks_for_enough(slot, anchor);
        self.instruments[at].derive_prices();
        if !is_enough {
            return;
        }
        // The price at which pro-rata shares have been given.
        let mut shared = None;
        while self.is_arriving(slot) {
            if self.order(slot).open() == 0 {
                return self.forget(slot, OrdStatus::Filled);
            }
            let Some(maker) = self.next_maker(slot).filter(|_| self.order(slot).tradable() > 0)
            else {
                let order = self.order(slot);
                let next = self.best(at, opposite(order.side));
                let band_stops =
                    |next| self.instruments[at].band_stops(order.side, order.limit, next, anchor);
                let is_covered = |next| order.side == Side::Sell || order.protected < Some(next);
                let cause = if !order.is_market() {
                    CancelCause::ImmediateOrCancel
                } else if next.is_some_and(band_stops) {
                    CancelCause::PriceBand
                } else if !next.is_none_or(is_covered) {
                    CancelCause::NotCovered
                } else if next.is_some_and(|next| !order.takes(next)) {
                    CancelCause::PriceProtection
                } else {
                    CancelCause::ImmediateOrCancel
                };
                return self.rest_or_cancel(slot, cause);
            };
            let (price, class) = (self.order(maker).limit, self.order(maker).class());
            if !self.instruments[at].takes_trade(price, anchor) {
                return self.leave_band(slot);
            }
            let pro_rata = self.instruments[at].allocation == Allocation::ProRata;
            if pro_rata && class == Class::Shown && shared != Some(price) {
                shared = self.share_out(slot, price).then_some(price);
            } else {
                self.next_match(slot, maker, i64::MAX);
            }
        }
    }

    /// It has neither ended nor come to rest.
    fn is_arriving(&self, slot: u32) -> bool {
        self.orders.get(&slot).is_some_and(|order| order.place != Place::Book)
    }

    /// §5: in continuous trading no bid rests above a static band that rejects, and no offer below.
    pub(crate) fn remove_beyond_band(&mut self, at: usize) {
        let i = self.instruments[at].clone();
        if !i.has_price_limits() || i.phase != Phase::Continuous {
            return;
        }
        for side in Side::ALL {
            let is_beyond = |o: &Order| o.takes(i.extreme(side)) && o.limit != i.extreme(side);
            while let Some(slot) = (self.queue(at, side).into_iter())
                .filter(|slot| is_beyond(self.order(*slot)))
                .min_by_key(|slot| self.order(*slot).class())
            {
                self.stop_or_end(slot, CancelCause::PriceBand);
            }
        }
    }

    /// §1.2.3: MinQty, FOK, all-or-none. `false`: the order has ended or rests.
    fn asks_for_enough(&mut self, slot: u32, anchor: Option<i64>) -> bool {
        let order = self.order(slot);
        let is_whole =
            order.time_in_force == TimeInForce::FillOrKill || order.has(Conditions::ALL_OR_NONE);
        let minimum = if is_whole { order.open() } else { order.min.unwrap_or(0) };
        (self.fills, self.optional) = (0, order.open() - minimum);
        if minimum > 0 && self.needs_too_many_fills(slot, minimum, anchor) {
            self.end(slot, CancelCause::TooManyFills);
            return false;
        }
        if let Some(min) = self.order_mut(slot).min.take()
            && !self.is_enough(slot, min, anchor)
        {
            self.end(slot, CancelCause::MinQty);
            return false;
        }
        let order = self.order(slot);
        let kills = order.time_in_force == TimeInForce::FillOrKill;
        let whole = order.has(Conditions::ALL_OR_NONE);
        if !(kills || whole) || self.is_enough(slot, order.open(), anchor) {
            return true;
        }
        if kills || order.time_in_force == TimeInForce::ImmediateOrCancel {
            self.end(slot, CancelCause::FillOrKill);
        } else {
            self.rest(slot);
        }
        false
    }

    /// Plays the trades one by one. All-or-none orders do not count, but an own one is met once all
    /// others at its price or better have traded.
    fn is_enough(&self, slot: u32, lots: i64, anchor: Option<i64>) -> bool {
        let order = self.order(slot);
        let i = &self.instruments[order.instrument];
        let mode = self.self_trade_mode(order);
        let mut book: Vec<Order> = self
            .queue(order.instrument, opposite(order.side))
            .into_iter()
            .map(|maker| self.order(maker).clone())
            .filter(|maker| order.takes(maker.limit) && i.takes_trade(maker.limit, anchor))
            .collect();
        let is_met = |maker: &Order| mode != SelfTrade::Allow && self.is_own(order, maker);
        if mode == SelfTrade::CancelOldest {
            book.retain(|maker| !is_met(maker));
        }
        book.retain(|maker| maker.class() != Class::AllOrNone || is_met(maker));
        if i.allocation == Allocation::ProRata {
            // Shares: of the shown orders of a price an own one is met at once.
            let own = |o: &&mut Order| o.class() == Class::Shown && is_met(o);
            book.iter_mut().filter(own).for_each(|maker| maker.age = 0);
        }
        let (mut left, mut ages) = (lots, u64::MAX / 2);
        while left > 0 {
            let worse = |price: i64| if order.side == Side::Buy { price } else { -price };
            let first = book.iter_mut().min_by_key(|o| (worse(o.limit), o.class(), o.age));
            let Some(maker) = first.filter(|maker| !is_met(maker)) else { return false };
            let part = maker.part.min(left);
            left -= part;
            maker.filled += part;
            maker.part -= part;
            if maker.part == 0 {
                // The next part of an iceberg is at the back.
                ages += 1;
                (maker.part, maker.age) = (maker.next_part(), ages);
            }
            book.retain(|maker| maker.open() > 0);
        }
        true
    }

    /// §2: the resting order that an incoming order meets next, within its limit.
    pub(crate) fn next_maker(&self, slot: u32) -> Option<u32> {
        let order = self.order(slot);
        let (at, side) = (order.instrument, opposite(order.side));
        let best = self.trading_queue(at, side).first().copied();
        let is_whole = |o: &u32| self.order(*o).class() == Class::AllOrNone;
        let whole = self.queue(at, side).into_iter().find(is_whole);
        let better = |price: i64| match (best.map(|slot| self.order(slot).limit), side) {
            (None, _) => true,
            (Some(best), Side::Buy) => price > best,
            (Some(best), Side::Sell) => price < best,
        };
        let fits =
            |o: &Order| better(o.limit) && order.takes(o.limit) && o.open() <= order.tradable();
        let whole = whole.filter(|slot| fits(self.order(*slot)));
        whole.or(best.filter(|slot| order.takes(self.order(*slot).limit)))
    }

    /// §1.2.5.
    fn rest_or_cancel(&mut self, slot: u32, cause: CancelCause) {
        if self.order(slot).may_rest() { self.rest(slot) } else { self.stop_or_end(slot, cause) }
    }

    /// §5: the next trade would be outside a band. This check precedes §6, so it also applies to
    /// orders of the same owner.
    fn leave_band(&mut self, slot: u32) {
        let at = self.order(slot).instrument;
        match self.instruments[at].band_action {
            BandAction::Reject => self.stop_or_end(slot, CancelCause::PriceBand),
            BandAction::Auction => {
                let best = self.best(at, opposite(self.order(slot).side));
                let band = self.instruments[at].static_band();
                let is_static = best.zip(band).is_some_and(|(p, (low, high))| p < low || p > high);
                let steps = i64::from(is_static && !self.waits_for_operator);
                self.instruments[at].range_steps = steps;
                self.begin_phase(at, Phase::VolatilityAuction, PhaseReason::PriceBand);
                self.join_auction(slot);
            }
        }
    }

    /// §5: an order of continuous trading meets a volatility auction.
    pub(crate) fn join_auction(&mut self, slot: u32) {
        let order = self.order(slot);
        let is_immediate =
            matches!(order.time_in_force, TimeInForce::ImmediateOrCancel | TimeInForce::FillOrKill);
        if is_immediate || order.is_by_amount {
            return self.end(slot, CancelCause::PriceBand);
        }
        if order.is_market() {
            self.order_mut(slot).protected = order.protected.or(Some(order.limit));
            match self.auction_limit(slot, 0) {
                0 => return self.end(slot, CancelCause::NotCovered),
                limit => self.order_mut(slot).limit = limit,
            }
        }
        let order = self.order(slot);
        if !order.triggered && order.depends.other.is_none() {
            self.order_mut(slot).counted = self.kept_price(order);
        }
        self.rest(slot);
    }

    /// §2, pro-rata: shares out the incoming quantity once among the shown orders of one price; the
    /// rest trades by age. Q is the open quantity of the incoming order, L that of the shown orders
    /// at the price, reserves included. `false`: the oldest order has the same owner, and
    /// self-trade prevention (§6) has handled it.
    fn share_out(&mut self, slot: u32, price: i64) -> bool {
        let at = self.order(slot).instrument;
        let side = opposite(self.order(slot).side);
        let (top_percent, minimum) =
            (self.instruments[at].top_percent, self.instruments[at].minimum_lots);
        let mut stood = self.trading_queue(at, side);
        stood.retain(|o| self.order(*o).limit == price && self.order(*o).class() == Class::Shown);
        let ages: Vec<u64> = stood.iter().map(|o| self.order(*o).age).collect();
        let (q, l) = (self.order(slot).tradable(), self.open_at(&stood));
        if q >= l {
            return true;
        }
        let mode = self.self_trade_mode(self.order(slot));
        if mode != SelfTrade::Allow && self.is_own(self.order(slot), self.order(stood[0])) {
            self.next_match(slot, stood[0], 0);
            return false;
        }
        let top = ceil(q.min(l) * top_percent, 100);
        if top > 0 {
            self.next_match(slot, stood[0], top);
        }
        if !self.is_arriving(slot) {
            return true;
        }
        let (q, l) = (self.order(slot).tradable(), self.open_at(&stood));
        for (maker, age) in stood.into_iter().zip(ages) {
            // The order has ended, or its shown part has traded and the next part is at the back.
            let Some(part) = self.orders.get(&maker).filter(|o| o.age == age).map(|o| o.part)
            else {
                continue;
            };
            let share = (i128::from(part) * i128::from(q) / i128::from(l)) as i64;
            if share > 0
                && share >= minimum
                && self.is_arriving(slot)
                && self.order(slot).tradable() > 0
            {
                self.next_match(slot, maker, share);
            }
        }
        true
    }

    fn open_at(&self, slots: &[u32]) -> i64 {
        slots.iter().filter_map(|slot| self.orders.get(slot)).map(Order::open).sum()
    }

    /// The incoming order meets a resting one: self-trade prevention, or a trade of at most `lots`.
    fn next_match(&mut self, slot: u32, maker: u32, lots: i64) {
        if self.fills >= self.limits.fills_max && self.order(slot).open() <= self.optional {
            return self.stop_or_end(slot, CancelCause::TooManyFills);
        }
        self.fills += 1;
        let mode = self.self_trade_mode(self.order(slot));
        if mode != SelfTrade::Allow && self.is_own(self.order(slot), self.order(maker)) {
            return self.prevent(slot, maker, mode);
        }
        let lots = lots.min(self.order(maker).part).min(self.order(slot).tradable());
        let price = self.order(maker).limit;
        let at = self.order(maker).instrument;
        let aggressor = self.order(slot).side.code();
        self.end_other(maker);
        self.end_other(slot);
        let trade_id = self.next_trade_id();
        self.fill(maker, price, lots);
        self.fill(slot, price, lots);
        if self.order(maker).is_public() {
            self.publish_executed(maker, trade_id, price, lots);
        } else {
            self.publish_trade(at, aggressor, trade_id, price, lots);
        }
        self.settle(maker, price, lots, trade_id, Role::Maker);
        self.settle(slot, price, lots, trade_id, Role::Taker);
        self.instruments[at].set_price(PriceSource::Trade(trade_id), price);
        self.see_trade(at, price);
        if self.order(maker).open() == 0 {
            self.forget(maker, OrdStatus::Filled);
        }
        self.refresh(maker);
    }

    /// Adds a trade to the filled quantity of one of its two orders.
    pub(crate) fn fill(&mut self, slot: u32, price: i64, lots: i64) {
        let tick = self.instruments[self.order(slot).instrument].tick;
        let order = self.order_mut(slot);
        order.filled += lots;
        order.part -= lots;
        order.paid += i128::from(price * tick) * i128::from(lots);
    }

    pub(crate) fn publish_executed(&mut self, slot: u32, trade_id: u64, price: i64, lots: i64) {
        let order = self.order(slot);
        let i = &self.instruments[order.instrument];
        self.emit(Output::OrderExecute {
            instrument: order.instrument as u32 + 1,
            side: order.side,
            order_id: order.id,
            trade_id,
            price: price * i.tick,
            qty: lots * i.lot,
            leaves_qty: order.part * i.lot,
        });
    }

    pub(crate) fn publish_trade(
        &mut self,
        at: usize,
        aggressor: u8,
        trade_id: u64,
        price: i64,
        lots: i64,
    ) {
        let i = &self.instruments[at];
        let (price, qty) = (price * i.tick, lots * i.lot);
        let instrument = at as u32 + 1;
        self.emit(Output::PublicTrade { instrument, aggressor, trade_id, price, qty });
    }

    /// §6: the order's own mode, or its session's.
    pub(super) fn self_trade_mode(&self, order: &Order) -> SelfTrade {
        self.mode(order.session, order.self_trade)
    }

    /// The self-trade mode, where SessionDefault stands for the session's own.
    pub(crate) fn mode(&self, session: usize, mode: SelfTrade) -> SelfTrade {
        match (mode, self.sessions[session].self_trade) {
            (SelfTrade::SessionDefault, SelfTrade::SessionDefault) => SelfTrade::Allow,
            (SelfTrade::SessionDefault, default) => default,
            (own, _) => own,
        }
    }

    /// §6: both orders have the same account, user or firm, depending on the incoming order's
    /// session.
    pub(super) fn is_own(&self, arriving: &Order, resting: &Order) -> bool {
        match self.sessions[arriving.session].scope {
            SelfTradeScope::Account => arriving.account == resting.account,
            SelfTradeScope::User => arriving.user == resting.user && arriving.firm == resting.firm,
            SelfTradeScope::Firm => arriving.firm == resting.firm,
        }
    }

    fn prevent(&mut self, slot: u32, maker: u32, mode: SelfTrade) {
        let cause = CancelCause::SelfTrade;
        if matches!(mode, SelfTrade::CancelOldest | SelfTrade::CancelBoth) {
            self.end(maker, cause);
        }
        if matches!(mode, SelfTrade::CancelNewest | SelfTrade::CancelBoth) {
            self.end(slot, cause);
        }
        if mode == SelfTrade::Decrement {
            let lots = self.order(slot).tradable().min(self.order(maker).open());
            self.decrement(maker, lots);
            self.decrement(slot, lots);
        }
    }

    /// Reduces OrderQty. If nothing would be left, the order is cancelled unchanged.
    fn decrement(&mut self, slot: u32, lots: i64) {
        if self.order(slot).open() == lots {
            return self.end(slot, CancelCause::SelfTrade);
        }
        self.end_other(slot);
        let before = self.order(slot).part;
        let order = self.order_mut(slot);
        order.lots -= lots;
        order.refit();
        self.publish_reduced(slot, before);
        self.report_restated(slot, RestateCause::SelfTradeDecrement);
    }
}
