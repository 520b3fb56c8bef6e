//! The smallest order: the instrument's `notional_min`, and an amount that can be paid
//! (docs/rulebook.md §7).

use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::risk::units::DECIMAL_ONE;
use crate::state::units::{Lots, TickPrice};

impl Engine {
    /// Whether an order in this instrument can be too small.
    #[inline]
    pub(super) fn has_minimum(&self, instrument: InstrumentIndex) -> bool {
        self.instruments[instrument].notional_min != 0 || self.settles_dust(instrument)
    }

    /// Whether an order is too small. An iceberg counts with one slice; `slice` is 0 for others.
    #[inline]
    pub(super) fn is_below_minimum(
        &self,
        instrument: InstrumentIndex,
        price: TickPrice,
        lots: Lots,
        slice: Lots,
    ) -> bool {
        let definition = &self.instruments[instrument];
        let lots =
            if slice != Lots::ZERO && self.rules.pays_for_every_trade() { slice } else { lots };
        definition.is_too_small(price, lots)
            || self.settles_dust(instrument) && definition.notional(price, lots) < DECIMAL_ONE
    }

    /// Whether the instrument settles in balances, and has orders whose amount rounds to 0.
    #[inline]
    fn settles_dust(&self, instrument: InstrumentIndex) -> bool {
        self.instruments[instrument].has_dust
            && self.rules.pays_for_every_trade()
            && self.risk.is_settled(instrument.0)
    }
}
