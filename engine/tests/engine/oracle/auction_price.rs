//! §4.3: an instrument's book and terms, as `call.rs` takes them.

use super::Oracle;
use super::call::{Call, CallOrder};
use super::order::Order;
use super::phases::Indicative;
use super::shifted::NO_BOUNDS_BPS;
use super::venue::Instrument;
use sbe_schemas::types::{Phase, Side};

impl Oracle {
    /// The call of an instrument with the terms of `i`, which is to end in the phase `next`.
    pub(crate) fn call(&self, at: usize, i: &Instrument, next: Phase) -> Call {
        let mut call = i.empty_call();
        let slots = Side::ALL.map(|side| self.trading_queue(at, side)).concat();
        call.orders = slots.into_iter().map(|slot| self.order(slot).in_call()).collect();
        call.is_range_firm |= self.waits_for_operator;
        if next == Phase::Closed && !self.waits_for_operator {
            let mut last = i.clone();
            last.range_steps += (2 - i.extensions).max(0);
            call.last_range = last.empty_call().range;
        }
        call
    }

    /// What the feed publishes.
    pub(crate) fn indicative(&self, at: usize) -> Indicative {
        let i = &self.instruments[at];
        let next = match i.extended {
            Some((next, _)) => next,
            None if i.phase == Phase::ClosingAuction => Phase::Closed,
            None => Phase::Continuous,
        };
        self.call(at, i, next).indicative()
    }
}

impl Instrument {
    /// The limit of market orders, by the last calculation.
    pub(crate) fn collar(&self, side: Side) -> Option<i64> {
        match self.quoted_collar {
            Some([high, low]) => {
                if side == Side::Buy {
                    high
                } else {
                    low
                }
            }
            None => self.empty_call().collar(self.moved_centre.or(self.market), side),
        }
    }

    fn empty_call(&self) -> Call {
        Call {
            orders: Vec::new(),
            market: self.market,
            protection_bps: Some(self.protection_bps)
                .filter(|bps| *bps != i64::from(NO_BOUNDS_BPS)),
            price_max: self.price_max,
            is_on_tick_table: |_| true,
            range: self.range().map(|(low, high)| low..=high),
            is_range_static: self.static_band().is_some(),
            is_range_firm: self.has_price_limits(),
            last_range: None,
            was_extended: self.extensions > 0,
        }
    }
}

impl Order {
    pub(crate) fn in_call(&self) -> CallOrder {
        CallOrder {
            side: self.side,
            lots: self.open(),
            limit: self.limit,
            is_market: self.is_market(),
        }
    }
}
