//! Joins an instrument's recap (`sbe-schemas/src/recap.rs`) with its newest trade.

use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::market::trades::NewestTrade;
use sbe_schemas::internal::Recap;
use sbe_schemas::types::Decimal8;

impl Engine {
    /// The last trade and auction prices of an instrument (number minus 1); `None`: it has none.
    #[doc(hidden)]
    pub fn recap(&self, at: usize) -> Option<Recap> {
        let i = self.instruments.get(at)?;
        let mut recap = self.recaps[at];
        if let NewestTrade { id: id @ 1.., lots, time } = i.newest_trade {
            recap.on_trade(id, Decimal8::new(i.price(i.last)), Decimal8::new(i.qty(lots)), time);
        }
        (self.rules.keeps_recaps() && recap != Recap::EMPTY).then_some(recap)
    }

    /// Moves the newest trade into the recap, before a bust or another tick or lot.
    pub(crate) fn complete_recap(&mut self, at: InstrumentIndex) -> &mut Recap {
        self.recaps[at.place()] = self.recap(at.place()).unwrap_or(Recap::EMPTY);
        self.instruments[at].newest_trade = NewestTrade::NONE;
        &mut self.recaps[at.place()]
    }
}
