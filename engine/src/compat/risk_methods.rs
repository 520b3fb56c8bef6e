//! Risk methods that take ticks and lots as plain numbers.

use crate::state::risk::Risk;
use crate::state::risk::balances::Money;
use crate::state::risk::exposure::{Exposure, Pair, Position, Role, Terms};
use crate::state::units::{Lots, TickPrice};
use sbe_schemas::types::Side;

impl Risk {
    #[deprecated(note = "use `new_exposure`")]
    #[inline]
    pub fn exposure(
        &self,
        account: u32,
        instrument: u32,
        side: Side,
        ticks: i64,
        lots: i64,
    ) -> Exposure {
        self.new_exposure(account, instrument, side, TickPrice(ticks), Lots(lots))
    }

    #[deprecated(note = "use `apply_trade`")]
    #[inline]
    pub fn trade(
        &mut self,
        buy: &Exposure,
        sell: &Exposure,
        ticks: i64,
        lots: i64,
        roles: (Role, Role),
    ) -> (i64, i64) {
        self.apply_trade(buy, sell, TickPrice(ticks), Lots(lots), roles)
    }
}

impl Money {
    #[deprecated(note = "use `settle_trade`")]
    pub fn settle(
        &mut self,
        pair: &Pair,
        orders: (&Exposure, &Exposure),
        (ticks, lots): (i64, i64),
        roles: (Role, Role),
    ) -> (i64, i64) {
        self.settle_trade(pair, orders, (TickPrice(ticks), Lots(lots)), roles)
    }
}

impl Terms {
    #[deprecated(note = "use `notional_at`")]
    #[inline]
    pub fn notional(&self, ticks: i64, lots: i64) -> i128 {
        self.notional_at(TickPrice(ticks), Lots(lots))
    }
}

impl Exposure {
    #[deprecated(note = "use `with_qty`")]
    pub const fn with_lots(&self, lots: i64) -> Self {
        self.with_qty(Lots(lots))
    }
}

impl Position {
    #[deprecated(note = "use `open_qty`")]
    pub const fn open(&self, side: Side) -> i64 {
        self.open_qty(side).0
    }

    #[deprecated(note = "use `reach_with`")]
    pub fn reach(&self, side: Side, old: i64, new: i64) -> i128 {
        self.reach_with(side, Lots(old), Lots(new))
    }

    #[deprecated(note = "use `add`")]
    pub const fn step(&mut self, side: Side, open: i64, traded: i64) {
        self.add(side, Lots(open), Lots(traded));
    }
}
