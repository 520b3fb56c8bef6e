//! The auctions of rules 17 and before, for the replay of such logs.
//!
//! Under rules 16, a limit order beyond the extreme pulls the market orders of its side along. They
//! move to the auction price before the first trade. Under rules 17 they rest at the end of the
//! range, or of all prices, and an extension never widens that range.

use crate::log::output::Output;
use crate::old_rules::calls::curves::{BestPrices, Curve, surplus_at};
use crate::rules::market::auction_side::{AuctionSide, reaches};
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::market::instrument::{Indicative, Instrument};
use crate::state::tasks::{MarketQueue, Stage};
use crate::state::units::{TickPrice, Ticks};
use sbe_schemas::types::{CancelCause, OrdStatus, Side};

impl AuctionSide<'_> {
    /// The market orders whose limit does not reach this price.
    pub(crate) fn market_queue_short_of(&self, price: Ticks) -> Option<MarketQueue> {
        if reaches(self.side, self.worst_market_price()?, price) {
            return None;
        }
        self.queue_from(if self.side == Side::Buy { price - 1 } else { price + 1 })
    }
}

impl Engine {
    /// The result that an uncross would have now, before rules 18.
    pub(crate) fn earlier_equilibrium(&self, instrument: InstrumentIndex) -> Indicative {
        let definition = &self.instruments[instrument];
        let sides = &self.auction_sides(instrument);

        // Find the prices with the highest volume and the lowest surplus.
        let curves = &sides.map(AuctionSide::for_pricing);
        let mut window = (1, definition.ticks_max);
        let mut best = BestPrices::within(window, curves, definition);
        if best.lots == 0 {
            return Indicative::default();
        }

        // Only more volume takes the price out of the auction's range.
        if self.rules.has_auction_ranges()
            && let Some((low, high)) = definition.auction_range()
        {
            let range =
                (definition.step_up(TickPrice(low)).0, definition.step_down(TickPrice(high)).0);
            let in_range = BestPrices::within(range, curves, definition);
            if in_range.lots == best.lots {
                best = in_range;
                window = range;
            }
        }

        if sides.iter().all(AuctionSide::has_only_market_orders) {
            // No order names a price, so only the market price can.
            if definition.market_price() == 0 {
                return Indicative::default();
            }
            best.ignore_surplus();
        }

        // A surplus must not push the price to the extreme at which market orders wait.
        if (best.has_buy_surplus || best.has_sell_surplus)
            && let Some((low, high)) = limit_price_range(sides, definition)
        {
            let named = (low.max(window.0), high.min(window.1));
            let limits = BestPrices::within(named, curves, definition);
            if limits.lots == best.lots {
                best = limits;
            } else if self.rules.has_auction_ranges() && definition.market != 0 {
                best.ignore_surplus();
            }
        }

        // The side with the surplus decides, or else the market price.
        let ticks = if best.has_buy_surplus {
            best.high
        } else if best.has_sell_surplus {
            best.low
        } else {
            match (definition.reference, definition.market) {
                (0, 0) => best.low + (best.high - best.low) / 2,
                (reference, market) if reference == 0 || self.rules.has_market_price() => {
                    market.clamp(best.low, best.high)
                }
                (reference, _) => reference.clamp(best.low, best.high),
            }
        };
        let TickPrice(ticks) = definition.step_down(TickPrice(ticks));
        let surplus_lots = surplus_at(ticks, curves, definition);
        Indicative { ticks, lots: best.lots, surplus_lots }
    }

    /// Moves one market order to the auction price, or cancels it. Returns the next stage.
    pub(crate) fn move_next_market_order(
        &mut self,
        queue: MarketQueue,
        ticks: Ticks,
        sink: &mut Output<'_>,
    ) -> Stage {
        let slot = queue.next;
        let rest = self.advance_market_queue(queue);
        if self.may_have_limit(self.orders.get(slot), ticks) {
            self.remove_from_book(slot, sink);
            self.set_limit_price(slot, ticks);
            self.enter_book(slot, sink);
        } else {
            self.end_order(slot, OrdStatus::Canceled, CancelCause::NotCovered, None, sink);
        }
        // The price is found again, because a buyer may have been cancelled.
        rest.map_or(Stage::Uncross, |rest| Stage::Limits(ticks, rest))
    }
}

/// Range from the lowest to the highest limit price in the book, without the extreme prices.
/// `None`: there are no such limits, or no order is at an extreme.
fn limit_price_range(
    sides: &[AuctionSide<'_>; 2],
    definition: &Instrument,
) -> Option<(Ticks, Ticks)> {
    let [buyers, sellers] = sides;
    let limits = [(buyers, Side::Buy), (sellers, Side::Sell)].map(|(orders, side)| {
        let (best, _) = orders.limit_after(Some(definition.extreme(side)))?;
        Some([best, orders.worst_limit()?])
    });
    let best = [buyers, sellers].map(|orders| orders.best().map(|(ticks, _)| ticks));
    if best == limits.map(|limits| limits.map(|[best, _]| best)) {
        return None;
    }
    let all = limits.into_iter().flatten().flatten();
    Some((all.clone().min()?, all.max()?))
}
