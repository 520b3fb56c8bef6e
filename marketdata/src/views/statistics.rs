//! The statistics of a trading day, with the history that a bust needs to correct their prices.

use super::daily::{Daily, Traded};
use sbe_schemas::market_data::TradeBust;
use std::collections::{BTreeMap, VecDeque};

/// Trades that are kept at each end of the day.
const END_TRADES_MAX: usize = 1024;

/// A [`Daily`] whose prices follow busts. High and low are always exact. Open and last are exact
/// unless all of the first or the last 1024 trades are busted.
#[derive(Clone, Debug, Default)]
pub struct TradingStatistics {
    daily: Daily,
    trades_by_price: BTreeMap<i64, u64>,
    first_trades: VecDeque<Traded>,
    last_trades: VecDeque<Traded>,
}

impl TradingStatistics {
    /// The current figures.
    pub fn daily(&self) -> &Daily {
        &self.daily
    }

    /// As [`Daily::take_until`].
    pub fn on_trade(&mut self, trade: &Traded, time: u64, end_of: impl Fn(u64) -> u64) -> bool {
        if !self.daily.take_until(trade, time, end_of) {
            return false;
        }
        if self.daily.trades == 1 {
            // The day is new, or all its trades were busted.
            self.trades_by_price.clear();
            self.first_trades.clear();
            self.last_trades.clear();
        }
        *self.trades_by_price.entry(trade.price.get()).or_default() += 1;
        let has_all_earlier = self.first_trades.len() as u64 + 1 == self.daily.trades;
        if has_all_earlier && self.first_trades.len() < END_TRADES_MAX {
            self.first_trades.push_back(*trade);
        }
        if self.last_trades.len() == END_TRADES_MAX {
            self.last_trades.pop_front();
        }
        self.last_trades.push_back(*trade);

        true
    }

    /// Removes a trade from all figures. `false`: they do not include it.
    pub fn on_bust(&mut self, bust: &TradeBust) -> bool {
        let Some(count) = self.trades_by_price.get_mut(&bust.price.get()) else { return false };
        if !self.daily.take_back(bust) {
            return false;
        }
        *count -= 1;
        if *count == 0 {
            self.trades_by_price.remove(&bust.price.get());
        }
        for trades in [&mut self.first_trades, &mut self.last_trades] {
            trades.retain(|trade| trade.trade_id != bust.trade_id.get());
        }
        self.derive_prices();
        true
    }

    fn derive_prices(&mut self) {
        if let Some((low, _)) = self.trades_by_price.first_key_value() {
            self.daily.low = *low;
        }
        if let Some((high, _)) = self.trades_by_price.last_key_value() {
            self.daily.high = *high;
        }
        if let Some(first) = self.first_trades.front().or(self.last_trades.front()) {
            self.daily.open = first.price.get();
        }
        if let Some(last) = self.last_trades.back().or(self.first_trades.back()) {
            self.daily.last = last.price.get();
            self.daily.last_qty = last.qty.get();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sbe_schemas::header::Message;
    use sbe_schemas::types::Decimal8;
    use sbe_schemas::units::NS_PER_DAY;

    #[test]
    fn the_figures_equal_those_of_a_day_without_the_busted_trades() {
        let mut statistics = TradingStatistics::default();
        let mut standing = Vec::new();
        for trade_id in 1..500 {
            let price = Decimal8::new((trade_id * 37 % 23) as i64);
            let trade = Traded { instrument: 1, trade_id, price, qty: Decimal8::new(1) };
            assert!(statistics.on_trade(&trade, 1, |_| NS_PER_DAY));
            standing.push(trade);
            let busts = if trade_id % 5 == 0 { trade_id % 11 } else { 0 };
            for _ in 0..standing.len().min(busts as usize) {
                let Traded { trade_id, price, qty, .. } =
                    standing.remove(trade_id as usize / 5 % standing.len());
                assert!(statistics.on_bust(&TradeBust {
                    trade_id: trade_id.into(),
                    price,
                    qty,
                    ..TradeBust::ZERO
                }));
            }
            let mut expected = Daily::default();
            for trade in &standing {
                expected.take(trade, 1, 0);
            }
            expected.day_end = NS_PER_DAY;
            assert_eq!(statistics.daily().message(1, (0, 0)), expected.message(1, (0, 0)));
        }
    }
}
