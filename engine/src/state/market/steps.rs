//! Prices and quantities of an instrument in other steps: its tick, lot or range of prices changes.
//!
//! `rules/market/steps.rs` converts everything that is counted in ticks and lots.

use crate::state::market::auction_bounds::Extension;
use crate::state::market::instrument::{Indicative, Instrument, NOT_TRADED};
use crate::state::market::trades::Prices;
use crate::state::orders::cl_ord_ids::Outcome;
use crate::state::orders::table::{Order, ProtectedLimit};
use crate::state::orders::trailing::Distance;
use crate::state::risk::exposure::LOTS_MAX;
use crate::state::units::{Lots, Ticks};
use sbe_schemas::journal as j;
use sbe_schemas::types::Side;

/// The same instrument before and after.
#[derive(Clone, Copy)]
pub(crate) struct Steps {
    from: Instrument,
    pub(crate) to: Instrument,
}

impl Steps {
    /// `None`: tick, lot and range of prices stay.
    pub(crate) fn new(from: &Instrument, define: &j::InstrumentDefine) -> Option<Self> {
        let to = Instrument::new(define);
        let units = |i: &Instrument| (i.tick_size, i.lot_size, i.ticks_max, i.ticks_below);
        if units(from) == units(&to) {
            return None;
        }
        let mut steps = Self { from: *from, to };
        let nearest = |ticks| steps.nearest(ticks);
        let traded = match from.traded {
            NOT_TRADED => NOT_TRADED,
            (low, high) => (nearest(low), nearest(high)),
        };
        let Prices { last, market, reference } = steps.prices(from.prices());
        let Indicative { ticks, lots, surplus_lots } = from.indicative;
        let indicative = match (steps.lots(lots), steps.lots(surplus_lots)) {
            (Some(lots), Some(surplus_lots)) => {
                Indicative { ticks: nearest(ticks), lots, surplus_lots }
            }
            _ => Indicative::default(),
        };
        let extension = from
            .extension
            .map(|extension| Extension { released: nearest(extension.released), ..extension });
        let to = &mut steps.to;
        to.extension = extension;
        to.widening = from.widening;
        to.market_orders = from.market_orders;
        to.market_orders.forget_collar();
        to.last = last;
        to.market = market;
        to.reference_set_after = from.reference_set_after;
        to.band_moved_after = from.band_moved_after;
        to.reference = reference;
        to.traded = traded;
        to.phase = from.phase;
        to.volatility_ends = from.volatility_ends;
        to.indicative_due = from.indicative_due;
        to.indicative = indicative;
        to.bands_told = from.bands_told;
        to.tick_table = from.tick_table;
        Some(steps)
    }

    pub(crate) fn prices(&self, prices: Prices) -> Prices {
        Prices {
            last: self.nearest(prices.last),
            market: self.nearest(prices.market),
            reference: self.nearest(prices.reference),
        }
    }

    /// A price that may be none. `None`: it does not exist any more.
    fn ticks(&self, ticks: Ticks) -> Option<Ticks> {
        if ticks == 0 {
            return Some(0);
        }
        let ticks = self.to.ticks(self.from.price(ticks))?;
        Some(ticks).filter(|ticks| *ticks <= self.to.ticks_max)
    }

    /// The next price that exists, below if there are two. 0 stays 0.
    fn nearest(&self, ticks: Ticks) -> Ticks {
        if ticks == 0 {
            return 0;
        }
        let below = i64::from(self.to.ticks_below);
        let floor = self.from.price(ticks).div_euclid(self.to.tick_size).saturating_add(below);
        floor.clamp(1, self.to.ticks_max)
    }

    /// The limit of a market order, which costs no more than before.
    fn limit(&self, side: Side, ticks: Ticks) -> Option<Ticks> {
        let floor = self.nearest(ticks);
        let before = self.from.price(ticks);
        let after = self.to.price(floor);
        match side {
            Side::Buy => (after <= before).then_some(floor),
            Side::Sell if after < before => (floor < self.to.ticks_max).then_some(floor + 1),
            Side::Sell => Some(floor),
        }
    }

    /// A quantity, or a position, in lots. `None`: it is not whole.
    pub(crate) fn qty(&self, lots: Lots) -> Option<Lots> {
        let lots = Lots::of_amount(lots.amount(self.from.lot_size), self.to.lot_size)?;
        (i128::from(lots.0).abs() <= LOTS_MAX / 2).then_some(lots)
    }

    /// The same for a field of an order or a book.
    pub(crate) fn lots(&self, lots: i64) -> Option<i64> {
        self.qty(Lots(lots)).map(|Lots(lots)| lots)
    }

    fn distance(&self, distance: Distance) -> Option<Distance> {
        let (ticks, is_bps) = distance.value();
        if is_bps || distance == Distance::NONE {
            return Some(distance);
        }
        let ticks = self.to.ticks_between(ticks * self.from.tick_size)?;
        (ticks <= self.to.ticks_max).then(|| Distance::ticks(ticks))
    }

    /// An open order, without its place. `None`: one of its prices or quantities does not exist any
    /// more, and it ends.
    pub(crate) fn order(&self, order: &Order) -> Option<Order> {
        let filled_lots = self.lots(order.filled_lots)?;
        Some(Order {
            lots: self.lots(order.lots)?,
            filled_lots,
            notional: self.paid(order.notional, order.filled_lots, filled_lots)?,
            ticks: match order.is_market() {
                true => self.limit(order.side, order.ticks)?,
                false => self.ticks(order.ticks)?,
            },
            stop_ticks: self.ticks(order.stop_ticks)?,
            display_lots: self.lots(order.display_lots)?,
            distance: self.distance(order.distance)?,
            reference: self.nearest(order.reference),
            counted_ticks: self.nearest(order.counted_ticks),
            protected_limit: match order.protected_limit.get() {
                Some(ticks) => ProtectedLimit::of(self.limit(order.side, ticks)?),
                None => ProtectedLimit::NONE,
            },
            ..*order
        })
    }

    /// Sum of ticks × lots over the trades of an order.
    fn paid(&self, notional: i128, before: i64, after: i64) -> Option<i128> {
        let from = &self.from;
        let to = &self.to;
        let unit = |i: &Instrument| i128::from(i.tick_size) * i128::from(i.lot_size);
        let below = |i: &Instrument, lots: i64| i128::from(i.ticks_below) * i128::from(lots);
        let paid = (notional - below(from, before)).checked_mul(unit(from))?;
        (paid % unit(to) == 0).then(|| paid / unit(to) + below(to, after))
    }

    /// The final state of an order. `None`: it is no longer known.
    pub(crate) fn outcome(&self, o: &Outcome) -> Option<Outcome> {
        let lots = self.lots(o.lots)?;
        let filled_lots = self.lots(o.filled_lots)?;
        Some(Outcome { ticks: self.ticks(o.ticks)?, lots, filled_lots, ..*o })
    }
}
