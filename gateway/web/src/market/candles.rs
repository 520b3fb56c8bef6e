//! Candles of one instrument, for all intervals of the API.
//!
//! Only intervals with trades are kept. A query fills the gaps: an interval without a trade has the
//! close of the one before as all of its prices.

use super::trades::Trade;
use jiff::civil::Date;
use std::collections::VecDeque;

/// Candles that are kept of each interval.
const KEPT: usize = 1500;
/// Minutes that are kept: a week, for the tickers.
const MINUTES_KEPT: usize = 7 * 1440 + 1;

const SECOND: i64 = 1000;
const MINUTE: i64 = 60 * SECOND;
const HOUR: i64 = 60 * MINUTE;
const DAY: i64 = 24 * HOUR;
const WEEK: i64 = 7 * DAY;
/// 1970-01-05 was a Monday, on which weeks begin.
const MONDAY: i64 = 4 * DAY;

/// Length of a candle.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Interval {
    /// A fixed length in milliseconds, beginning at multiples of it.
    Fixed(i64),
    /// From Monday to Sunday, UTC.
    Week,
    /// A month of the calendar, UTC.
    Month,
}

/// All intervals with their names.
pub const INTERVALS: [(&str, Interval); 16] = [
    ("1s", Interval::Fixed(SECOND)),
    ("1m", Interval::Fixed(MINUTE)),
    ("3m", Interval::Fixed(3 * MINUTE)),
    ("5m", Interval::Fixed(5 * MINUTE)),
    ("15m", Interval::Fixed(15 * MINUTE)),
    ("30m", Interval::Fixed(30 * MINUTE)),
    ("1h", Interval::Fixed(HOUR)),
    ("2h", Interval::Fixed(2 * HOUR)),
    ("4h", Interval::Fixed(4 * HOUR)),
    ("6h", Interval::Fixed(6 * HOUR)),
    ("8h", Interval::Fixed(8 * HOUR)),
    ("12h", Interval::Fixed(12 * HOUR)),
    ("1d", Interval::Fixed(DAY)),
    ("3d", Interval::Fixed(3 * DAY)),
    ("1w", Interval::Week),
    ("1M", Interval::Month),
];
/// The interval of which the tickers are sums.
pub const ONE_MINUTE: Interval = Interval::Fixed(MINUTE);

impl Interval {
    /// The interval with this name.
    pub fn named(name: &str) -> Option<Self> {
        INTERVALS.iter().find(|(known, _)| *known == name).map(|(_, interval)| *interval)
    }

    /// Its name.
    pub fn name(self) -> &'static str {
        INTERVALS.iter().find(|(_, interval)| *interval == self).map_or("", |(name, _)| name)
    }

    /// Begin of the candle at `time`, milliseconds since 1970.
    pub fn begin(self, time: i64) -> i64 {
        match self {
            Self::Fixed(length) => time - time.rem_euclid(length),
            Self::Week => time - (time - MONDAY).rem_euclid(WEEK),
            Self::Month => begin_of_month(time),
        }
    }

    /// Begin of the candle after the one that begins at `begin`.
    pub fn next(self, begin: i64) -> i64 {
        match self {
            Self::Fixed(length) => begin + length,
            Self::Week => begin + WEEK,
            Self::Month => begin_of_month(begin + 32 * DAY),
        }
    }
}

fn begin_of_month(time: i64) -> i64 {
    let day = (time.div_euclid(DAY)) as i32;
    let epoch = Date::constant(1970, 1, 1);
    let date = epoch.saturating_add(jiff::Span::new().days(day)).first_of_month();
    let days = epoch.until(date).map_or(0, |span| span.get_days());
    i64::from(days) * DAY
}

/// What has traded in an interval. Prices and quantities are mantissas of 10⁻⁸.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Candle {
    /// When it begins, milliseconds since 1970.
    pub begin: i64,
    /// Price of the first trade.
    pub open: i64,
    /// Highest price.
    pub high: i64,
    /// Lowest price.
    pub low: i64,
    /// Price of the last trade.
    pub close: i64,
    /// Sum of quantities.
    pub volume: i128,
    /// Sum of price × quantity, 10⁻¹⁶.
    pub turnover: i128,
    /// `volume` of the trades whose aggressor bought.
    pub bought: i128,
    /// `turnover` of the same.
    pub bought_turnover: i128,
    /// Number of trades.
    pub trades: i64,
    /// Id of the first trade; 0: there was none.
    pub first_id: u64,
    /// Id of the last trade.
    pub last_id: u64,
}

impl Candle {
    /// An interval without a trade, after the price `close`.
    pub fn quiet(begin: i64, close: i64) -> Self {
        Self {
            begin,
            open: close,
            high: close,
            low: close,
            close,
            volume: 0,
            turnover: 0,
            bought: 0,
            bought_turnover: 0,
            trades: 0,
            first_id: 0,
            last_id: 0,
        }
    }

    /// Adds a later candle.
    pub fn add(&mut self, later: &Self) {
        if self.trades == 0 {
            (self.open, self.high, self.low) = (later.open, later.high, later.low);
            self.first_id = later.first_id;
        }
        (self.high, self.low) = (self.high.max(later.high), self.low.min(later.low));
        (self.close, self.last_id) = (later.close, later.last_id);
        self.volume += later.volume;
        self.turnover += later.turnover;
        self.bought += later.bought;
        self.bought_turnover += later.bought_turnover;
        self.trades += later.trades;
    }

    fn of(begin: i64, trade: &Trade) -> Self {
        let (price, volume) = (trade.price, i128::from(trade.qty));
        let turnover = i128::from(price) * volume;
        let is_bought = !trade.is_buyer_maker;
        Self {
            volume,
            turnover,
            bought: if is_bought { volume } else { 0 },
            bought_turnover: if is_bought { turnover } else { 0 },
            trades: 1,
            first_id: trade.id,
            last_id: trade.id,
            ..Self::quiet(begin, price)
        }
    }
}

/// The candles of one instrument.
#[derive(Debug, Default)]
pub struct Candles([VecDeque<Candle>; INTERVALS.len()]);

impl Candles {
    /// Adds a trade.
    pub fn take(&mut self, trade: &Trade) {
        for ((_, interval), candles) in INTERVALS.iter().zip(&mut self.0) {
            let of_trade = Candle::of(interval.begin(trade.time), trade);
            match candles.back_mut() {
                Some(last) if last.begin >= of_trade.begin => last.add(&of_trade),
                _ => candles.push_back(of_trade),
            }
            if candles.len() > if *interval == ONE_MINUTE { MINUTES_KEPT } else { KEPT } {
                candles.pop_front();
            }
        }
    }

    /// Takes a trade back: its quantity no longer counts, prices stay as they are.
    pub fn take_back(&mut self, trade: &Trade) {
        for ((_, interval), candles) in INTERVALS.iter().zip(&mut self.0) {
            let busted = Candle::of(interval.begin(trade.time), trade);
            let at = candles.partition_point(|candle| candle.begin < busted.begin);
            if let Some(candle) = candles.get_mut(at).filter(|c| c.begin == busted.begin) {
                candle.volume -= busted.volume;
                candle.turnover -= busted.turnover;
                candle.bought -= busted.bought;
                candle.bought_turnover -= busted.bought_turnover;
                candle.trades -= 1;
            }
        }
    }

    fn of(&self, interval: Interval) -> &VecDeque<Candle> {
        let at = INTERVALS.iter().position(|(_, known)| *known == interval);
        &self.0[at.unwrap_or_default()]
    }

    /// At most `most` candles that begin from `from` to `to`, the newest if `from` is absent.
    pub fn query(
        &self,
        interval: Interval,
        from: Option<i64>,
        to: i64,
        most: usize,
    ) -> Vec<Candle> {
        filled(self.of(interval), interval, from, to, most)
    }

    /// Begin of the oldest one that is kept.
    pub fn first(&self, interval: Interval) -> Option<i64> {
        self.of(interval).front().map(|first| first.begin)
    }

    /// The sum of everything since `from`; `None`: there never was a trade. Also returns the last
    /// price before.
    pub fn since(&self, from: i64) -> Option<(Candle, i64)> {
        let minutes = self.of(ONE_MINUTE);
        let at = minutes.partition_point(|minute| minute.begin < from);
        let before = minutes.get(at.wrapping_sub(1)).map(|minute| minute.close);
        let close = before.or_else(|| Some(minutes.front()?.open))?;
        let mut sum = Candle::quiet(from, close);
        minutes.range(at..).for_each(|minute| sum.add(minute));
        Some((sum, close))
    }
}

/// At most `most` candles that begin from `from` to `to`, the newest if `from` is absent. Those without a
/// trade are added.
pub fn filled(
    candles: &VecDeque<Candle>,
    interval: Interval,
    from: Option<i64>,
    to: i64,
    most: usize,
) -> Vec<Candle> {
    let Some(first) = candles.front() else { return Vec::new() };
    let mut begin = match from {
        Some(from) if interval.begin(from) < from => interval.next(interval.begin(from)),
        Some(from) => from,
        None => {
            let mut begin = interval.begin(to);
            for _ in 1..most {
                begin = interval.begin(begin - 1);
            }
            begin
        }
    }
    .max(first.begin);
    let mut at = candles.partition_point(|candle| candle.begin < begin);
    let mut close = candles.get(at.wrapping_sub(1)).map_or(first.open, |before| before.close);
    let mut answer = Vec::new();
    while begin <= to && answer.len() < most {
        let candle = match candles.get(at).filter(|candle| candle.begin == begin) {
            Some(candle) => {
                at += 1;
                *candle
            }
            None => Candle::quiet(begin, close),
        };
        close = candle.close;
        answer.push(candle);
        begin = interval.next(begin);
    }
    answer
}

#[cfg(test)]
mod tests {
    use super::*;

    fn trade(id: u64, time: i64, price: i64, qty: i64) -> Trade {
        Trade { id, seq: id, time, price, qty, is_buyer_maker: id.is_multiple_of(2), taker: None }
    }

    #[test]
    fn weeks_begin_on_monday_and_months_on_the_first() {
        let time = 1_770_000_000_000; // 2026-02-02, a Monday, 02:40 UTC
        let begins = [Interval::Week, Interval::Month].map(|interval| interval.begin(time));
        assert_eq!(begins, [1_769_990_400_000, 1_769_904_000_000]);
        assert_eq!(Interval::Month.next(begins[1]), 1_772_323_200_000, "March");
        assert_eq!(Interval::Month.begin(0), 0);
    }

    #[test]
    fn an_interval_without_a_trade_repeats_the_last_price() {
        let mut candles = Candles::default();
        for (id, time, price, qty) in
            [(1, 5 * MINUTE, 30, 2), (2, 5 * MINUTE + 1, 20, 1), (3, 8 * MINUTE, 50, 1)]
        {
            candles.take(&trade(id, time, price, qty));
        }
        let seen = candles.query(ONE_MINUTE, None, 9 * MINUTE, 500);
        let prices: Vec<_> = seen.iter().map(|c| (c.begin / MINUTE, c.open, c.close)).collect();
        assert_eq!(prices, [(5, 30, 20), (6, 20, 20), (7, 20, 20), (8, 50, 50), (9, 50, 50)]);
        assert_eq!((seen[0].volume, seen[0].turnover, seen[0].bought), (3, 80, 2));
        let few = candles.query(ONE_MINUTE, None, 9 * MINUTE, 2);
        assert_eq!(few, seen[3..]);
        assert_eq!(candles.query(ONE_MINUTE, Some(6 * MINUTE + 1), 8 * MINUTE, 500), seen[2..4]);
        assert_eq!(
            candles.since(6 * MINUTE).map(|(sum, before)| (sum.volume, before)),
            Some((1, 20))
        );
        candles.take_back(&trade(1, 5 * MINUTE, 30, 2));
        let after = candles.query(ONE_MINUTE, None, 5 * MINUTE, 1)[0];
        assert_eq!((after.volume, after.trades, after.high), (1, 1, 30));
    }
}
