//! Moves back the trailing stops that have followed a busted trade (docs/rulebook.md §10).
//!
//! Called by `market_price.rs`, after the market price has been corrected. Triggers no stop.

use crate::rules::market::auction_side::better_limit;
use crate::rules::orders::matching::trailing::stop_behind;
use crate::state::book::opposite;
use crate::state::book::slot::Slot;
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::market::instrument::Instrument;
use crate::state::market::trades::Trades;
use crate::state::orders::trailing_groups::TrailingStop;
use crate::state::units::Ticks;
use sbe_schemas::types::Side;

impl Engine {
    /// Lets the stops that trail a busted price trail the best price that remains.
    pub(super) fn restart_trailing_stops(&mut self, instrument: InstrumentIndex, busted: Ticks) {
        let definition = &self.instruments[instrument];
        if definition.market == 0 || definition.market == busted {
            return;
        }
        if !self.rules.trails_remaining_trades() {
            return self.restart_at_market_price(instrument, busted);
        }
        for side in Side::ALL {
            let mut remaining =
                RemainingTrades::new(&self.trades, self.trade_id, instrument, definition, side);
            let began_after = &self.trailing.began_after;
            self.trailing.waiting.restart(instrument, side, busted, |slot: Slot| {
                let best = remaining.best_price_since(began_after[slot.0 as usize]);
                // A bust never moves a stop towards the market.
                let reference = better_limit(side, best, busted);
                let distance = self.orders.get(slot).distance;
                let stop_ticks = stop_behind(definition, side, reference, distance)?;
                Some(TrailingStop { slot, stop_ticks, reference })
            });
        }
    }

    /// Rules 17 forget all other trades.
    fn restart_at_market_price(&mut self, instrument: InstrumentIndex, busted: Ticks) {
        let definition = &self.instruments[instrument];
        let reference = definition.market;
        for side in Side::ALL {
            self.trailing.waiting.restart(instrument, side, busted, |slot| {
                let distance = self.orders.get(slot).distance;
                let stop_ticks = stop_behind(definition, side, reference, distance)?;
                Some(TrailingStop { slot, stop_ticks, reference })
            });
        }
    }
}

/// Reads the kept trades of an instrument from the newest to the oldest. Stops that ask in that
/// order share one pass.
struct RemainingTrades<'a> {
    trades: &'a Trades,
    newest_trade_id: u64,
    instrument: InstrumentIndex,
    definition: &'a Instrument,
    side: Side,
    /// Number of the kept trades that have not been read.
    unread: u64,
    /// TradeID of the last trade that was read; `u64::MAX`: none.
    oldest_read: u64,
    /// The best of the market price and of the trades that were read.
    best: Ticks,
}

impl<'a> RemainingTrades<'a> {
    fn new(
        trades: &'a Trades,
        newest_trade_id: u64,
        instrument: InstrumentIndex,
        definition: &'a Instrument,
        side: Side,
    ) -> Self {
        Self {
            trades,
            newest_trade_id,
            instrument,
            definition,
            side,
            unread: trades.count_until(newest_trade_id),
            oldest_read: u64::MAX,
            best: definition.market,
        }
    }

    /// The highest price for a seller, or the lowest for a buyer, since the trade with this id. That
    /// includes the market price of now, and the trade that had set the one of then.
    fn best_price_since(&mut self, trade_id: u64) -> Ticks {
        let Self { trades, newest_trade_id, instrument, definition, side, .. } = *self;
        if trade_id >= self.oldest_read {
            *self = Self::new(trades, newest_trade_id, instrument, definition, side);
        }
        while self.unread > 0 {
            if let Some(trade) = trades.nth_until(newest_trade_id, self.unread - 1)
                && trade.instrument() == instrument
                && let Some(ticks) = definition.ticks(trade.reports[0].last_px.get())
            {
                let best = better_limit(opposite(side), self.best, ticks);
                if trade.trade_id <= trade_id {
                    let is_overruled = trade.trade_id <= definition.reference_set_after;
                    return if is_overruled { self.best } else { best };
                }
                self.best = best;
                self.oldest_read = trade.trade_id;
            }
            self.unread -= 1;
        }
        self.best
    }
}
