//! What `orders/market_limits.rs` does differently before rules 19.

use crate::rules::market::auction_side::AuctionSide;
use crate::rules::orders::market_limits::highest_passing;
use crate::state::book::Kind;
use crate::state::book::slot::Slot;
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::orders::table::Order;
use crate::state::risk::exposure::Exposure;
use crate::state::units::Ticks;
use sbe_schemas::types::Side;

impl Engine {
    /// Before rules 17 a market order gets the extreme, if it can cover all of that.
    pub(crate) fn earlier_renew_limit_at_the_close(&mut self, slot: Slot) {
        let order = self.orders.get(slot);
        let extreme = self.instruments[order.instrument].extreme(order.side);
        if order.is_market()
            && self.rules.sets_limits_on_activation()
            && self.may_have_limit(order, extreme)
        {
            self.set_limit_price(slot, extreme);
        }
    }

    pub(crate) fn earlier_move_market_orders(
        &mut self,
        instrument: InstrumentIndex,
        limit_of: fn(&Self, &Order) -> Ticks,
    ) {
        if !self.rules.has_auction_ranges() {
            return;
        }
        for side in Side::ALL {
            let mut next = AuctionSide::of(self, instrument, side).market_queue();
            while let Some(queue) = next {
                next = self.advance_market_queue(queue);
                self.move_market_order(queue.next, limit_of(self, self.orders.get(queue.next)));
                self.fetch_for_rise(queue.next);
            }
        }
    }

    /// Under rules 18 a buyer must cover the first range.
    pub(crate) fn earlier_first_limit(&self, order: &Exposure) -> Ticks {
        if !self.rules.has_market_edges() {
            return self.first_limit_before_edges(order);
        }
        let definition = &self.instruments[InstrumentIndex(order.instrument)];
        self.first_limit_from(order, definition.top_of_first_range().unwrap_or(definition.market))
    }

    /// Without a range, a buyer under rules 17 reserves all that it may.
    fn first_limit_before_edges(&self, order: &Exposure) -> Ticks {
        let definition = &self.instruments[InstrumentIndex(order.instrument)];
        if !self.rules.has_auction_ranges() {
            return definition.extreme(order.side);
        }
        let edge = definition.end_of_range(order.side);
        if order.side == Side::Sell
            || definition.auction_range().is_some()
            || definition.ticks_below != 0
        {
            return edge;
        }
        let least = match definition.market {
            0 => self.books.best(order.instrument, Kind::Shown, Side::Sell).unwrap_or(edge),
            market => market,
        };
        highest_passing(least, edge, |ticks| {
            self.risk.check_new(&Exposure { ticks, ..*order }).is_ok()
        })
    }

    /// Under rules 17 a buyer wants the end of the range.
    pub(crate) fn earlier_is_short_of_market(&self, slot: Slot) -> bool {
        let definition = &self.instruments[self.orders.get(slot).instrument];
        self.rules.has_auction_ranges()
            && self.is_market_buy_below(slot, definition.end_of_range(Side::Buy))
    }

    /// Whether the risk checks allow an order to have this limit.
    pub(super) fn may_have_limit(&self, order: &Order, ticks: Ticks) -> bool {
        let before = self.exposure_of(order);
        order.side == Side::Sell
            || ticks <= order.ticks
            || self.risk.check_replace(&before, &Exposure { ticks, ..before }).is_ok()
    }
}
