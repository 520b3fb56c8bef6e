//! §4: phases, what begins and ends with each, and indicative prices.

use super::Oracle;
use super::order::{Place, is_auction, is_call};
use super::output::Output;
use super::venue::MS;
use sbe_schemas::journal as j;
use sbe_schemas::types::{
    AdminResult, CancelCause, OrdType, Phase, PhaseReason, Side, TimeInForce,
};

/// The result of an auction if it ended now. Without a price nothing would trade.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Indicative {
    pub(crate) price: Option<i64>,
    pub(crate) lots: i64,
    /// Buyers' quantity less sellers' at that price.
    pub(crate) surplus: i64,
}

impl Oracle {
    pub(crate) fn on_phase_set(&mut self, c: &j::PhaseSet) {
        let number = c.instrument.get();
        let all = 0..self.instruments.len();
        let chosen = match (number, self.instrument_at(number)) {
            (0, _) => all,
            (_, Some(at)) => at..at + 1,
            (_, None) => return self.respond(AdminResult::UnknownInstrument, 0),
        };
        let Some(phase) = c.phase.known() else {
            return self.respond(AdminResult::OutOfRange, 0);
        };
        let subject = self.instrument_at(number);
        let takes_orders = !matches!(phase, Phase::Halted | Phase::Closed);
        if subject.is_some() && takes_orders && self.halts.contains(&None) {
            return self.respond(AdminResult::NotActive, 0);
        }
        if phase == Phase::Halted {
            self.halts.insert(subject);
        } else {
            self.halts.remove(&subject);
        }
        chosen.for_each(|at| self.set_phase(at, phase, PhaseReason::Operator));
        self.respond(AdminResult::Done, 0);
    }

    /// Changes the phase and does all that follows from it. Setting the current phase changes
    /// nothing, and a halt holds against every phase but Closed.
    pub(crate) fn set_phase(&mut self, at: usize, phase: Phase, reason: PhaseReason) {
        let old = self.instruments[at].phase;
        let is_halted = self.halts.contains(&None) || self.halts.contains(&Some(at));
        let phase = if is_halted && phase != Phase::Closed { Phase::Halted } else { phase };
        if old == phase {
            if self.instruments[at].extended.is_some() {
                self.end_extension(at);
            }
            if phase != Phase::VolatilityAuction {
                self.instruments[at].volatility_ends = None;
            }
            return;
        }
        let uncrosses = phase == Phase::Continuous || (phase == Phase::Closed && is_auction(old));
        if uncrosses {
            self.move_market_orders_for_uncross(at);
        }
        let i = &self.instruments[at];
        let buy_edge = i.collar(Side::Buy).unwrap_or(i.price_max);
        if uncrosses {
            if self.call(at, i, phase).extends() {
                return self.extend(at, phase);
            }
            self.uncross(at, phase);
        }
        if matches!(phase, Phase::Continuous | Phase::Closed) {
            self.end_auction_orders(at, old, phase, buy_edge);
        }
        self.end_extension(at);
        self.begin_phase(at, phase, reason);
    }

    pub(crate) fn begin_phase(&mut self, at: usize, phase: Phase, reason: PhaseReason) {
        let i = &mut self.instruments[at];
        i.phase = phase;
        if !is_auction(phase) {
            (i.moved_centre, i.quoted_collar) = (None, None);
        }
        i.volatility_ends = None;
        i.indicative_due = None;
        self.emit(Output::TradingStatus { instrument: at as u32 + 1, phase, reason });
        self.publish_bands(at);
        if phase == Phase::Continuous {
            self.look_at_stops(at);
        }
        if is_call(phase) {
            self.begin_call(at);
        }
    }

    pub(crate) fn define_auction_rules(&mut self, d: &j::AuctionRulesDefine) {
        self.waits_for_operator = d.waits_for_operator.0 == 1;
        for i in self.instruments.iter_mut().filter(|i| i.range_steps == 0) {
            if !self.waits_for_operator {
                i.extensions = 0;
            }
        }
        self.respond(AdminResult::Done, 0);
    }

    pub(crate) fn define_auction_fees(&mut self, d: &j::AuctionFeesDefine) {
        self.withholds_auction_rebates = d.pays_rebates.0 != 1;
        self.respond(AdminResult::Done, 0);
    }

    /// The call goes on, as a volatility auction if it was no auction.
    fn extend(&mut self, at: usize, next: Phase) {
        let i = &mut self.instruments[at];
        let was_extended = i.extended.replace((next, None)).is_some();
        if was_extended && i.volatility_ends.is_some() {
            return;
        }
        let is_short = i.extensions < 2;
        i.extensions += 1;
        let widens = !self.waits_for_operator || i.range().is_none();
        if widens {
            i.range_steps += 1;
        }
        let mut ends = self.now + if i.volatility_ns == 0 { 30_000 * MS } else { i.volatility_ns };
        if next == Phase::Closed && is_short {
            ends = ends.min(self.day_ends.expect("the venue is defined") - 1);
        }
        let phase = i.phase;
        let reason = PhaseReason::PriceBand;
        self.move_market_orders(at);
        if !is_auction(phase) {
            self.begin_phase(at, Phase::VolatilityAuction, reason);
        } else if !was_extended || widens {
            self.emit(Output::TradingStatus { instrument: at as u32 + 1, phase, reason });
        }
        self.instruments[at].volatility_ends = Some(ends);
    }

    fn end_extension(&mut self, at: usize) {
        let i = &mut self.instruments[at];
        let has_moved = i.extensions + i.range_steps > 0;
        i.extended = None;
        i.extensions = 0;
        i.range_steps = 0;
        if has_moved {
            self.move_market_orders(at);
        }
    }

    pub(crate) fn end_auction(&mut self, at: usize) {
        let next = self.instruments[at].extended.map_or(Phase::Continuous, |(next, _)| next);
        self.instruments[at].volatility_ends = None;
        self.set_phase(at, next, PhaseReason::AuctionEnd);
    }

    pub(crate) fn on_auction_release(&mut self, c: &j::AuctionRelease) {
        let Some(at) = self.instrument_at(c.instrument.get()) else {
            return self.respond(AdminResult::UnknownInstrument, 0);
        };
        self.move_market_orders(at);
        let mut widened = self.instruments[at].clone();
        let Some((next, _)) = widened.extended else {
            return self.respond(AdminResult::NotActive, 0);
        };
        let released = widened.ticks(c.price.get()).filter(|price| *price <= widened.price_max);
        widened.extended = Some((next, released));
        let call = self.call(at, &widened, next);
        let (low, high) = call.usual_prices().into_inner();
        let covers = |released: i64| {
            let prices = low.min(released)..=high.max(released);
            call.result().price.is_none_or(|price| prices.contains(&price))
        };
        if !released.is_some_and(covers) {
            return self.respond(AdminResult::OutOfRange, 0);
        }
        self.instruments[at] = widened;
        self.end_auction(at);
        self.respond(AdminResult::Done, 0);
    }

    /// Orders that wait for the close enter the book, and an auction publishes an indicative price
    /// at once.
    fn begin_call(&mut self, at: usize) {
        let (phase, now) = (self.instruments[at].phase, self.now);
        if phase == Phase::ClosingAuction {
            self.enter_close(at, Side::Buy);
            self.enter_close(at, Side::Sell);
        }
        let i = &mut self.instruments[at];
        if phase == Phase::VolatilityAuction {
            i.volatility_ends = Some(now + i.volatility_ns);
        }
        if is_auction(phase) && i.indicative_ns > 0 {
            i.indicative_due = Some(now + i.indicative_ns);
            self.move_market_orders(at);
            let indicative = self.indicative(at);
            self.publish_indicative(at, indicative);
        }
    }

    fn enter_close(&mut self, at: usize, side: Side) {
        let waits =
            |o: &&super::Order| o.instrument == at && o.side == side && o.place == Place::Close;
        let mut waiting: Vec<_> =
            self.orders.values().filter(waits).map(|o| (o.age, o.slot())).collect();
        waiting.sort_unstable();

        for (_, slot) in waiting {
            if self.order(slot).ord_type == OrdType::Market {
                self.order_mut(slot).limit = self.auction_limit(slot, self.order(slot).limit);
            }
            self.rest(slot);
        }
    }

    /// Cancels by the low half of the OrderID: market orders in the book; orders for the open;
    /// orders for the close when the closing auction ends or the new phase is Closed.
    fn end_auction_orders(&mut self, at: usize, old: Phase, new: Phase, buy_edge: i64) {
        let close_is_over = old == Phase::ClosingAuction || new == Phase::Closed;
        let slots: Vec<u32> = self.orders.keys().copied().collect();
        for slot in slots {
            let Some(o) = self.orders.get(&slot) else { continue };
            let market = o.is_market() && o.place == Place::Book;
            let open = o.time_in_force == TimeInForce::AtTheOpening;
            let close = o.time_in_force == TimeInForce::AtTheClose && close_is_over;
            if o.instrument == at && (market || open || close) {
                let i = &self.instruments[at];
                let wanted = buy_edge.min(o.protected.unwrap_or(buy_edge));
                let is_short = market
                    && o.side == Side::Buy
                    && i.market.is_some_and(|price| o.limit < price.min(wanted));
                self.stop_or_end(
                    slot,
                    if is_short { CancelCause::NotCovered } else { CancelCause::AuctionOver },
                );
            }
        }
    }

    /// Publishes the indicative price every `indicativeMs`, if it has changed.
    pub(crate) fn fire_indicative(&mut self, at: usize) {
        let i = &mut self.instruments[at];
        i.indicative_due = Some(self.now + i.indicative_ns);
        self.move_market_orders(at);
        let indicative = self.indicative(at);
        if indicative != self.instruments[at].indicative_published {
            self.publish_indicative(at, indicative);
        }
    }

    fn publish_indicative(&mut self, at: usize, indicative: Indicative) {
        let i = &mut self.instruments[at];
        i.indicative_published = indicative;
        let (tick, lot) = (i.tick, i.lot);
        self.emit(Output::AuctionIndicative {
            instrument: at as u32 + 1,
            price: indicative.price.map(|price| price * tick),
            qty: indicative.lots * lot,
            imbalance_side: match indicative.surplus.signum() {
                1 => Side::Buy.code(),
                -1 => Side::Sell.code(),
                _ => 0,
            },
            imbalance_qty: indicative.surplus.abs() * lot,
        });
    }
}
