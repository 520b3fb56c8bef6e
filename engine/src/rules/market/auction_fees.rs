//! The fee rates of an uncross. Both of its sides are makers, and self-trade prevention does not
//! apply, so a venue pays no rebates there unless it states that. Called by `auction.rs`.

use crate::state::book::slot::Slot;
use crate::state::engine::Engine;
use crate::state::risk::exposure::Exposure;
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, Boolean};

impl Engine {
    /// Whether an uncross pays a negative maker rate. A log begins with that, and its leader ends it.
    pub const fn pays_auction_rebates(&self) -> bool {
        self.pays_auction_rebates
    }

    /// Admin step: sets `venue.auction_rebates`. It applies from the next trade.
    pub(crate) fn on_auction_fees(&mut self, define: &j::AuctionFeesDefine) -> AdminResult {
        self.pays_auction_rebates = define.pays_rebates == Boolean::True.into();
        AdminResult::Done
    }

    /// An order's exposure, with the maker rate that it pays in an uncross. No order reserves a
    /// rebate, so its reservation is the same.
    pub(super) fn exposure_in_uncross(&self, slot: Slot) -> Exposure {
        let mut exposure = self.exposure_of(self.orders.get(slot));
        if !self.pays_auction_rebates {
            exposure.maker_ppm = exposure.maker_ppm.max(0);
        }
        exposure
    }
}
