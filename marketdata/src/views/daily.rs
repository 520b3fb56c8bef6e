//! Statistics of a trading day: open, high, low, last, volume, turnover. They are exact: turnover
//! is a 128-bit sum of products, and only the published average price is rounded.

use sbe_schemas::header::Message;
use sbe_schemas::market_data as md;
use sbe_schemas::types::{Decimal8, Decimal8Null};
use sbe_schemas::units::NS_PER_DAY;

/// A trade from a message of the feed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Traded {
    /// The instrument.
    pub instrument: u32,
    /// Rises with every trade. An uncross reports a trade between two shown orders twice.
    pub trade_id: u64,
    /// Price.
    pub price: Decimal8,
    /// Quantity.
    pub qty: Decimal8,
}

impl Traded {
    /// `None`: the message has no trade.
    pub fn in_message(bytes: &[u8]) -> Option<Self> {
        if let Ok((m, ..)) = md::OrderExecute::decode(bytes) {
            return Some(Self {
                instrument: m.instrument.get(),
                trade_id: m.trade_id.get(),
                price: m.price,
                qty: m.qty,
            });
        }
        let (m, ..) = md::Trade::decode(bytes).ok()?;
        Some(Self {
            instrument: m.instrument.get(),
            trade_id: m.trade_id.get(),
            price: m.price,
            qty: m.qty,
        })
    }
}

/// The trading day of one instrument.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Daily {
    /// End of the day, nanoseconds UTC; 0: there was no trade yet.
    pub day_end: u64,
    /// Price of the first trade. Prices are valid only if there was a trade, busted or not.
    pub open: i64,
    /// Highest price.
    pub high: i64,
    /// Lowest price.
    pub low: i64,
    /// Last price.
    pub last: i64,
    /// Quantity of the last trade.
    pub last_qty: i64,
    /// Sum of quantities, 10^-8.
    pub volume: i128,
    /// Sum of price × quantity, 10^-16.
    pub turnover: i128,
    /// Number of trades.
    pub trades: u64,
    trade_id: u64,
    /// Trades from this time on belong to the day.
    began: u64,
}

/// The end of the day at `time`, if days end `day_end_ns` after midnight UTC.
pub(super) fn day_end(time: u64, day_end_ns: u64) -> u64 {
    let begun = time.saturating_sub(day_end_ns) / NS_PER_DAY;
    (begun + 1).saturating_mul(NS_PER_DAY).saturating_add(day_end_ns)
}

impl Daily {
    /// Adds a trade at `time`. Days end `day_end_ns` after midnight UTC. `false`: it was counted
    /// before.
    pub fn take(&mut self, traded: &Traded, time: u64, day_end_ns: u64) -> bool {
        self.take_until(traded, time, |time| day_end(time, day_end_ns))
    }

    /// The same; `end_of` has the end of the day at a time.
    pub fn take_until(&mut self, traded: &Traded, time: u64, end_of: impl Fn(u64) -> u64) -> bool {
        if traded.trade_id <= self.trade_id {
            return false;
        }
        let price = traded.price.get();
        let qty = traded.qty.get();
        if time >= self.day_end {
            let day_end = end_of(time);
            // Between the day of the last trade and this one there was none.
            let began = if self.has_traded() { self.day_end } else { day_end - NS_PER_DAY };
            *self = Self { day_end, began, ..Self::default() };
        }
        if self.trades == 0 {
            // The day is new, or all its trades were busted.
            self.open = price;
            self.high = price;
            self.low = price;
        }
        self.high = self.high.max(price);
        self.low = self.low.min(price);
        self.last = price;
        self.last_qty = qty;
        self.volume = self.volume.saturating_add(qty.into());
        self.turnover = self.turnover.saturating_add(i128::from(price) * i128::from(qty));
        self.trades += 1;
        self.trade_id = traded.trade_id;
        true
    }

    /// Applies a bust: removes a trade of this day from volume, turnover and number. Open, high,
    /// low and last stay: [`TradingStatistics`](super::statistics::TradingStatistics) corrects them.
    /// `false`: the trade was on another day.
    pub fn take_back(&mut self, bust: &md::TradeBust) -> bool {
        let time = bust.trade_time.get();
        if !(self.began..self.day_end).contains(&time) || self.trades == 0 {
            return false;
        }
        let price = i128::from(bust.price.get());
        let qty = i128::from(bust.qty.get());
        self.volume -= qty;
        self.turnover -= price * qty;
        self.trades -= 1;
        true
    }

    /// Whether there was a trade, busted or not.
    pub fn has_traded(&self) -> bool {
        self.day_end != 0
    }

    /// A price, if there was a trade that is not busted.
    pub fn some(&self, price: i64) -> Decimal8Null {
        Decimal8Null::new((self.trades != 0).then_some(price))
    }

    /// Average price weighted by quantity, rounded half up; `None` without a trade.
    pub fn vwap(&self) -> Option<i64> {
        let twice = self.turnover.checked_mul(2)?.checked_add(self.volume)?;
        i64::try_from(twice.checked_div_euclid(self.volume.checked_mul(2)?)?).ok()
    }

    /// The statistics as a message.
    pub fn message(&self, instrument: u32, (from, to): (u64, u64)) -> md::Statistics {
        md::Statistics {
            instrument: instrument.into(),
            from: from.into(),
            to: to.into(),
            day_end: self.day_end.into(),
            open: self.some(self.open),
            high: self.some(self.high),
            low: self.some(self.low),
            last: self.some(self.last),
            vwap: Decimal8Null::new(self.vwap()),
            volume: Decimal8::new(i64::try_from(self.volume).unwrap_or(i64::MAX)),
            turnover_high: ((self.turnover >> 64) as u64).into(),
            turnover_low: (self.turnover as u64).into(),
            trades: self.trades.into(),
            open_interest: Decimal8Null::NULL,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: u64 = 3_600_000_000_000;

    fn traded(trade_id: u64, price: i64, qty: i64) -> Traded {
        Traded { instrument: 1, trade_id, price: Decimal8::new(price), qty: Decimal8::new(qty) }
    }

    #[test]
    fn a_day_is_exact_and_ends_when_it_ends() {
        let mut daily = Daily::default();
        assert_eq!((daily.vwap(), daily.some(1).get()), (None, None));
        let day = 20_000 * NS_PER_DAY;
        // The day ends at 21:00: 20:00 belongs to today, 22:00 to tomorrow.
        for (id, price, qty) in [(3, 500, 2), (4, 300, 1), (5, 900, 4)] {
            assert!(daily.take(&traded(id, price, qty), day + 20 * HOUR, 21 * HOUR));
            assert!(!daily.take(&traded(id, price, qty), day + 20 * HOUR, 21 * HOUR));
        }
        assert_eq!(daily.day_end, day + 21 * HOUR);
        assert_eq!((daily.open, daily.high, daily.low, daily.last), (500, 900, 300, 900));
        assert_eq!((daily.volume, daily.turnover, daily.trades), (7, 4900, 3));
        assert_eq!(daily.vwap(), Some(700));
        assert!(daily.take(&traded(6, 301, 2), day + 20 * HOUR, 21 * HOUR));
        assert_eq!(daily.vwap(), Some(611), "5502 / 9 is 611.33");
        let bust = md::TradeBust {
            trade_id: 5.into(),
            price: Decimal8::new(900),
            qty: Decimal8::new(4),
            trade_time: (day + 20 * HOUR).into(),
            ..md::TradeBust::ZERO
        };
        assert!(daily.take_back(&bust));
        assert_eq!((daily.volume, daily.turnover, daily.trades, daily.high), (5, 1902, 3, 900));
        let of_yesterday = md::TradeBust { trade_time: (day - 4 * HOUR).into(), ..bust };
        assert!(!daily.take_back(&of_yesterday));
        assert!(daily.take(&traded(9, 7, 1), day + 22 * HOUR, 21 * HOUR));
        assert_eq!((daily.open, daily.trades, daily.volume), (7, 1, 1));
        assert_eq!(daily.day_end, day + NS_PER_DAY + 21 * HOUR);
    }

    #[test]
    fn a_bust_of_the_only_trade_withdraws_its_prices() {
        let mut daily = Daily::default();
        assert!(daily.take(&traded(1, 500, 2), HOUR, 0));
        let bust = md::TradeBust {
            price: Decimal8::new(500),
            qty: Decimal8::new(2),
            trade_time: HOUR.into(),
            ..md::TradeBust::ZERO
        };
        assert!(daily.take_back(&bust));
        let reported = daily.message(1, (1, 2));
        assert_eq!(
            (reported.open.get(), reported.last.get(), reported.vwap.get()),
            (None, None, None)
        );
        assert_eq!((reported.volume.get(), reported.trades.get()), (0, 0));
        assert!(daily.take(&traded(2, 400, 1), HOUR, 0));
        assert_eq!((daily.open, daily.high, daily.low, daily.last), (400, 400, 400, 400));
    }

    #[test]
    fn the_turnover_does_not_overflow_where_64_bits_would() {
        let mut daily = Daily::default();
        for id in 1..=1000 {
            daily.take(&traded(id, 50_000_000_000_000, 100_000_000_000), 0, 0);
        }
        let reported = daily.message(1, (1, 2));
        let high = u128::from(reported.turnover_high.get());
        let turnover = high << 64 | u128::from(reported.turnover_low.get());
        assert_eq!(turnover, 5_000_000_000_000_000_000_000_000_000);
        assert_eq!(daily.vwap(), Some(50_000_000_000_000));
    }
}
