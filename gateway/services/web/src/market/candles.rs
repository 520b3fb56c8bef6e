//! Candles of one instrument, for all intervals of the API.
//!
//! Only intervals with trades are kept. A query fills the gaps: an interval without a trade has the
//! close of the one before as all of its prices.

use super::trades::{Trade, Trades};
use crate::decimal::ONE;
use crate::gap::Gap;
use jiff::civil::Date;
use std::collections::VecDeque;
use std::ops::RangeInclusive;
use std::sync::{Mutex, PoisonError};

/// Candles that are kept of each interval.
const KEPT: usize = 1500;
/// Minutes that are kept: a week, for the tickers.
const MINUTES_KEPT: usize = 7 * 1440 + 1;

const SECOND: i64 = 1000;
pub(crate) const MINUTE: i64 = 60 * SECOND;
pub(crate) const HOUR: i64 = 60 * MINUTE;
pub(crate) const DAY: i64 = 24 * HOUR;
pub(crate) const WEEK: i64 = 7 * DAY;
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
pub(crate) const INTERVALS: [(&str, Interval); 16] = [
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
pub(crate) const ONE_MINUTE: Interval = Interval::Fixed(MINUTE);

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

    /// Begin of the first candle from `from` on; without it, of the last `most` up to `to`.
    pub(crate) fn first_of_page(self, from: Option<i64>, to: i64, most: usize) -> i64 {
        match from {
            Some(from) if self.begin(from) < from => self.next(self.begin(from)),
            Some(from) => from,
            None => (1..most).fold(self.begin(to), |begin, _| self.begin(begin - 1)),
        }
    }

    /// The first `most` candles that begin within `times`. One that `traded` does not have repeats
    /// the last price, which is `close` at first.
    pub(crate) fn fill(
        self,
        times: RangeInclusive<i64>,
        most: usize,
        mut close: i64,
        mut traded: impl FnMut(i64) -> Option<Candle>,
    ) -> Vec<Candle> {
        let begins = std::iter::successors(Some(*times.start()), |begin| Some(self.next(*begin)));
        let candle = |begin| {
            let candle = traded(begin).unwrap_or_else(|| Candle::quiet(begin, close));
            close = candle.close;
            candle
        };
        begins.take_while(|begin| begin <= times.end()).take(most).map(candle).collect()
    }

    fn index(self) -> usize {
        INTERVALS.iter().position(|(_, known)| *known == self).unwrap_or_default()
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
            self.open = later.open;
            self.high = later.high;
            self.low = later.low;
            self.first_id = later.first_id;
        }
        self.high = self.high.max(later.high);
        self.low = self.low.min(later.low);
        self.close = later.close;
        self.last_id = later.last_id;
        self.volume += later.volume;
        self.turnover += later.turnover;
        self.bought += later.bought;
        self.bought_turnover += later.bought_turnover;
        self.trades += later.trades;
    }

    pub(crate) fn of(begin: i64, trade: &Trade) -> Self {
        let price = trade.price;
        let volume = i128::from(trade.qty);
        // Rounded to what the buyer pays, as in the records.
        let turnover = i128::from(price) * volume / ONE * ONE;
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

    /// Takes a trade out of the sums. Prices stay as they are.
    pub(crate) fn subtract(&mut self, trade: &Trade) {
        let part = Self::of(self.begin, trade);
        self.volume -= part.volume;
        self.turnover -= part.turnover;
        self.bought -= part.bought;
        self.bought_turnover -= part.bought_turnover;
        self.trades -= 1;
    }
}

/// Adds up sorted candles of shorter intervals.
pub(crate) fn merged(interval: Interval, parts: &[Candle]) -> Vec<Candle> {
    let mut candles: Vec<Candle> = Vec::new();
    for part in parts {
        let begin = interval.begin(part.begin);
        match candles.last_mut().filter(|last| last.begin == begin) {
            Some(last) => last.add(part),
            None => candles.push(Candle { begin, ..*part }),
        }
    }
    candles
}

/// What had traded before the snapshot from which the process started.
#[derive(Debug)]
pub(crate) struct Earlier {
    /// The last week.
    minutes: Vec<Candle>,
    /// By interval: the candle that was open.
    open: [Option<Candle>; INTERVALS.len()],
    last: Trade,
}

impl Earlier {
    /// `parts` cover the month and the week before `time`, the snapshot's.
    pub(crate) fn new(time: i64, parts: &[Candle], last: Trade) -> Self {
        let from = |begin| &parts[parts.partition_point(|part| part.begin < begin)..];
        let open =
            INTERVALS.map(|(_, interval)| merged(interval, from(interval.begin(time))).pop());
        Self { minutes: merged(ONE_MINUTE, from(ONE_MINUTE.begin(time - WEEK))), open, last }
    }
}

/// Where the complete candles of an interval begin in memory.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Boundary {
    pub(crate) begin: i64,
    pub(crate) gap: Gap,
    /// The last price before the candles in memory.
    close: i64,
}

#[derive(Debug, Default)]
struct Series {
    /// Each with the log sequence of its last change.
    candles: VecDeque<(Candle, u64)>,
    evicted: Option<Boundary>,
}

impl Series {
    fn position(&self, begin: i64) -> usize {
        self.candles.partition_point(|(candle, _)| candle.begin < begin)
    }
}

/// The candles of one instrument.
#[derive(Debug, Default)]
pub struct Candles {
    series: [Series; INTERVALS.len()],
    /// The snapshot and its last price, if the instrument had traded before it.
    start: Option<(Gap, i64)>,
    /// The records have been read; they may have had nothing.
    is_seeded: bool,
    /// A trade before the snapshot has been busted since they were read.
    pub(super) has_unread_bust: bool,
    earlier: Option<Box<Earlier>>,
    /// Kept until the next change, because a day has 1440 minutes to add.
    last_sum: Mutex<Option<Sum>>,
}

/// A result of [`Candles::since`].
#[derive(Clone, Copy, Debug)]
struct Sum {
    from: i64,
    result: Option<(Candle, i64)>,
}

impl Candles {
    /// For an instrument that had traded before the snapshot, last at `price`.
    pub(super) fn after(gap: Gap, price: i64) -> Self {
        Self { start: Some((gap, price)), ..Self::default() }
    }

    pub(super) fn seed(&mut self, earlier: Option<Earlier>) {
        // The engine's last price may be that of a busted trade.
        if let Some(((_, price), earlier)) = self.start.as_mut().zip(earlier.as_ref()) {
            *price = earlier.last.price;
        }
        self.last_sum = Mutex::default();
        self.is_seeded = true;
        self.earlier = earlier.map(Box::new);
    }

    /// Whether what was read from the records still has a busted trade.
    pub(crate) fn is_outdated(&self) -> bool {
        self.is_seeded && self.has_unread_bust
    }

    /// Adds a trade.
    pub fn take(&mut self, trade: &Trade) {
        self.last_sum = Mutex::default();
        for ((_, interval), series) in INTERVALS.iter().zip(&mut self.series) {
            let of_trade = Candle::of(interval.begin(trade.time), trade);
            match series.candles.back_mut() {
                Some((last, seq)) if last.begin >= of_trade.begin => {
                    last.add(&of_trade);
                    *seq = trade.seq;
                }
                _ => series.candles.push_back((of_trade, trade.seq)),
            }
            if series.candles.len() > if *interval == ONE_MINUTE { MINUTES_KEPT } else { KEPT }
                && let Some((oldest, seq)) = series.candles.pop_front()
            {
                let begin = interval.next(oldest.begin);
                let gap = Gap { seq, time: begin - 1, trade_id: oldest.last_id }
                    .with(series.evicted.map(|earlier| earlier.gap));
                series.evicted = Some(Boundary { begin, gap, close: oldest.close });
            }
        }
    }

    /// Takes a trade back: its quantity no longer counts, prices stay as they are.
    pub fn take_back(&mut self, trade: &Trade) {
        self.last_sum = Mutex::default();
        for ((_, interval), series) in INTERVALS.iter().zip(&mut self.series) {
            let begin = interval.begin(trade.time);
            let at = series.position(begin);
            if let Some((candle, _)) = series.candles.get_mut(at)
                && candle.begin == begin
            {
                candle.subtract(trade);
            }
        }
    }

    /// Removes a busted trade from its candles, as the records do. `trades` no longer has it. Prices
    /// stay where the shorter candles or trades that they come from have been evicted.
    pub(super) fn bust(&mut self, busted: &Trade, trades: &Trades) {
        self.take_back(busted);
        for (at, (_, interval)) in INTERVALS.into_iter().enumerate() {
            let begin = interval.begin(busted.time);
            let end = interval.next(begin);
            if let Some(evicted) = self.series[at].evicted.as_mut().filter(|it| begin < it.begin) {
                evicted.gap.seq = busted.seq;
            }
            let parts: Vec<Candle> = if end - begin <= MINUTE {
                let is_evicted =
                    |gap: &Gap| self.start.is_none_or(|(start, _)| gap.trade_id > start.trade_id);
                if trades.gap.filter(is_evicted).is_some_and(|gap| gap.time >= begin) {
                    continue;
                }
                let within = trades.from_time(begin).take_while(|trade| trade.time < end);
                within.map(|trade| Candle::of(begin, trade)).collect()
            } else {
                let shorter = if end - begin <= DAY { ONE_MINUTE } else { Interval::Fixed(DAY) };
                let series = &self.series[shorter.index()];
                if series.evicted.is_some_and(|evicted| evicted.begin > begin) {
                    continue;
                }
                let within = series.candles.range(series.position(begin)..series.position(end));
                within.map(|(candle, _)| *candle).collect()
            };
            let series = &mut self.series[at];
            let place = series.position(begin);
            if series.candles.get(place).is_some_and(|(candle, _)| candle.begin == begin) {
                match merged(interval, &parts).pop() {
                    Some(candle) => series.candles[place] = (candle, busted.seq),
                    None => drop(series.candles.remove(place)),
                }
            }
        }
    }

    /// `None`: all candles are in memory.
    pub(crate) fn boundary(&self, interval: Interval) -> Option<Boundary> {
        self.series[interval.index()].evicted.or_else(|| {
            let (gap, close) = self.start?;
            let open = interval.begin(gap.time);
            let begin = if self.is_seeded { open } else { interval.next(open) };
            Some(Boundary { begin, gap: Gap { time: begin - 1, ..gap }, close })
        })
    }

    /// At most `most` candles that begin from `from` to `to`, the newest if `from` is absent. Only
    /// those that are complete in memory.
    pub fn query(
        &self,
        interval: Interval,
        from: Option<i64>,
        to: i64,
        most: usize,
    ) -> Vec<Candle> {
        let series = &self.series[interval.index()];
        let oldest = || series.candles.front().map(|(first, _)| (first.begin, first.open));
        let boundary = self.boundary(interval).map(|boundary| (boundary.begin, boundary.close));
        let Some((oldest, close)) = boundary.or_else(oldest) else { return Vec::new() };
        let first = interval.first_of_page(from, to, most).max(oldest);
        let at = series.position(first);
        let close =
            series.candles.get(at.wrapping_sub(1)).map_or(close, |(before, _)| before.close);
        let open = self.earlier.as_ref().and_then(|earlier| earlier.open[interval.index()]);
        let mut traded = series.candles.range(at..).map(|(candle, _)| *candle).peekable();
        interval.fill(first..=to, most, close, |begin| {
            let parts = open.filter(|open| open.begin == begin).into_iter();
            parts.chain(traded.next_if(|candle| candle.begin == begin)).reduce(|mut sum, later| {
                sum.add(&later);
                sum
            })
        })
    }

    /// Begin of the oldest one that is kept.
    pub fn first(&self, interval: Interval) -> Option<i64> {
        self.series[interval.index()].candles.front().map(|(first, _)| first.begin)
    }

    /// The sum of the minutes since `from`, and the last price before; `None`: there never was a
    /// trade. If earlier trades are not known, the sum begins later than `from`.
    pub fn since(&self, from: i64) -> Option<(Candle, i64)> {
        let mut last_sum = self.last_sum.lock().unwrap_or_else(PoisonError::into_inner);
        last_sum.take_if(|sum| sum.from != from);
        last_sum.get_or_insert_with(|| Sum { from, result: self.add_minutes(from) }).result
    }

    fn add_minutes(&self, from: i64) -> Option<(Candle, i64)> {
        let series = &self.series[ONE_MINUTE.index()];
        let earlier = self.earlier.as_ref().map_or(&[][..], |earlier| &earlier.minutes);
        let (older, newer) = earlier.split_at(earlier.partition_point(|it| it.begin < from));
        let at = series.position(from);
        let before =
            series.candles.get(at.wrapping_sub(1)).map(|(minute, _)| minute).or(older.last());
        let close = (before.map(|minute| minute.close))
            .or(newer.first().map(|minute| minute.open))
            .or(self.start.map(|(_, price)| price))
            .or(series.candles.front().map(|(minute, _)| minute.open))?;
        let mut sum = Candle::quiet(from.max(self.known_from()), close);
        let minutes = newer.iter().chain(series.candles.range(at..).map(|(minute, _)| minute));
        minutes.for_each(|minute| sum.add(minute));
        Some((sum, close))
    }

    /// Trades before this time are unknown.
    pub(super) fn known_from(&self) -> i64 {
        self.start.filter(|_| !self.is_seeded).map_or(i64::MIN, |(gap, _)| gap.time)
    }

    /// The minutes with trades since `from`, after at least the last earlier one.
    pub(super) fn minutes_around(&self, from: i64) -> impl Iterator<Item = Candle> {
        let series = &self.series[ONE_MINUTE.index()];
        let earlier = self.earlier.as_ref().map_or(&[][..], |earlier| &earlier.minutes);
        let skipped = earlier.partition_point(|minute| minute.begin < from).saturating_sub(1);
        let later = series.candles.range(series.position(from).saturating_sub(1)..);
        earlier[skipped..].iter().chain(later.map(|(minute, _)| minute)).copied()
    }

    /// The last trade before the snapshot. Without records, only its price is known.
    pub(super) fn last_before_start(&self) -> Option<Trade> {
        let (gap, price) = self.start?;
        let unknown = Trade::of_price(price, gap.seq);
        Some(self.earlier.as_ref().map_or(unknown, |earlier| earlier.last))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn trade(id: u64, time: i64, price: i64, qty: i64) -> Trade {
        let qty = qty * ONE as i64;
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
    fn after_a_bust_candles_are_as_if_the_trade_had_not_happened() {
        let all = [(1, 0, 30), (2, 1, 90), (3, MINUTE, 10), (4, DAY, 20)]
            .map(|(id, time, price)| trade(id, time, price, 1));
        for busted in &all {
            let mut candles = Candles::default();
            let mut expected = Candles::default();
            let mut trades = Trades::default();
            all.iter().for_each(|trade| candles.take(trade));
            for trade in all.iter().filter(|trade| *trade != busted) {
                expected.take(trade);
                trades.take(*trade);
            }
            candles.bust(busted, &trades);
            for (_, interval) in INTERVALS {
                let [seen, expected] =
                    [&candles, &expected].map(|it| it.query(interval, Some(-WEEK), DAY, 100));
                assert_eq!(seen, expected, "{busted:?}");
            }
        }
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
        assert_eq!(
            (seen[0].volume, seen[0].turnover, seen[0].bought),
            (3 * ONE, 80 * ONE, 2 * ONE)
        );
        let few = candles.query(ONE_MINUTE, None, 9 * MINUTE, 2);
        assert_eq!(few, seen[3..]);
        assert_eq!(candles.query(ONE_MINUTE, Some(6 * MINUTE + 1), 8 * MINUTE, 500), seen[2..4]);
        assert_eq!(
            candles.since(6 * MINUTE).map(|(sum, before)| (sum.volume, before)),
            Some((ONE, 20))
        );
        candles.take_back(&trade(1, 5 * MINUTE, 30, 2));
        let after = candles.query(ONE_MINUTE, None, 5 * MINUTE, 1)[0];
        assert_eq!((after.volume, after.trades, after.high), (ONE, 1, 30));
    }
}
