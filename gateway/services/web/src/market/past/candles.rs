//! Candles from the table `candles`, and the part of open candles that precedes a snapshot.

use super::trades::{ONE_SIDE, trade};
use super::{Cells, NOT_BUSTED, Reader, number, within};
use crate::decimal::ONE;
use crate::history::Gap;
use crate::market::candles::{Candle, DAY, Earlier, Interval, MINUTE, ONE_MINUTE, WEEK, merged};
use crate::market::trades::Trade;
use records::facts::tables::{CANDLES, FILLS, Table};
use std::collections::{BTreeMap, HashMap};
use std::ops::RangeInclusive;

/// Lengths of the candles in the table, longest first.
const LENGTHS_MS: [i64; 6] = [DAY, 240 * MINUTE, 60 * MINUTE, 5 * MINUTE, MINUTE, 1000];

/// First and last trade id of each minute, which the table `candles` lacks.
static TRADE_IDS: Table = Table {
    name: "fills",
    columns: &[
        number("instrument"),
        number("MIN(time_ns)"),
        number("MIN(trade_id)"),
        number("MAX(trade_id)"),
    ],
    by_day: false,
};

impl Reader {
    /// The first `limit` candles that begin within `times`, including those without a trade.
    pub(crate) fn candles(
        &mut self,
        market: usize,
        interval: Interval,
        times: RangeInclusive<i64>,
        limit: usize,
    ) -> anyhow::Result<Vec<Candle>> {
        let (mut first, last) = times.into_inner();
        let length = stored_length(interval);
        let end = interval.next(interval.begin(last));
        let previous = self.stored(market, length, 0..=first - 1, "DESC LIMIT 1")?.pop();
        let close = match previous {
            Some(previous) => previous.close,
            None => match self.stored(market, length, first..=end - 1, "ASC LIMIT 1")?.pop() {
                Some(oldest) => {
                    first = interval.begin(oldest.begin);
                    oldest.open
                }
                None => return Ok(Vec::new()),
            },
        };
        let end = end.min((0..limit).fold(first, |begin, _| interval.next(begin)));
        let parts = self.stored(market, length, first..=end - 1, "ASC")?;
        let mut traded = merged(interval, &parts).into_iter().peekable();
        Ok(interval
            .fill(first..=last, limit, close, |begin| traded.next_if(|it| it.begin == begin)))
    }

    /// By instrument: what has traded up to the end of a gap.
    pub(crate) fn earlier(&mut self, gap: Gap) -> anyhow::Result<HashMap<usize, Earlier>> {
        // Days, then minutes, then the trades of the minute in which the gap ends.
        let minutes_from = Interval::Fixed(DAY).begin(gap.time - WEEK);
        let days_from = Interval::Month.begin(gap.time).min(minutes_from);
        let trades_from = ONE_MINUTE.begin(gap.time);
        let mut parts: HashMap<usize, Vec<Candle>> = HashMap::new();
        for (market, ids) in self.trade_ids(days_from, trades_from - 1)? {
            let mut all = self.stored(market, DAY, days_from..=minutes_from - 1, "ASC")?;
            all.extend(self.stored(market, MINUTE, minutes_from..=trades_from - 1, "ASC")?);
            for part in &mut all {
                let length = if part.begin < minutes_from { DAY } else { MINUTE };
                let its = ids.range(part.begin..part.begin + length).map(|(_, ids)| *ids);
                (part.first_id, part.last_id) =
                    its.reduce(|first, last| (first.0, last.1)).unwrap_or_default();
            }
            parts.insert(market, all);
        }
        let before = format!("trade_id <= {} AND {NOT_BUSTED}", gap.trade_id);
        let times = within("time_ns", trades_from, gap.time);
        for (market, trade) in self.trades_where(&format!("{before} AND {times}"))? {
            parts.entry(market).or_default().push(Candle::of(trade.time, &trade));
        }
        let last = format!("SELECT MAX(trade_id) FROM fills WHERE {before} GROUP BY instrument");
        let earlier = |(market, last)| {
            (market, Earlier::new(gap.time, &parts.remove(&market).unwrap_or_default(), last))
        };
        Ok(self.trades_where(&format!("trade_id IN ({last})"))?.into_iter().map(earlier).collect())
    }

    fn trades_where(&mut self, which: &str) -> anyhow::Result<Vec<(usize, Trade)>> {
        let rows =
            self.select(&FILLS, &format!("WHERE {which} AND {ONE_SIDE} ORDER BY trade_id"))?;
        rows.iter().map(|row| Ok((row.market()?, trade(row)?))).collect()
    }

    /// By instrument, and by the time of the first trade of each minute.
    fn trade_ids(&mut self, start: i64, end: i64) -> anyhow::Result<HashMap<usize, MinuteIds>> {
        let times = within("time_ns", start, end);
        let rest =
            format!("WHERE {times} AND {NOT_BUSTED} GROUP BY instrument, time_ns / 60000000000");
        let mut all: HashMap<usize, MinuteIds> = HashMap::new();
        for row in self.select(&TRADE_IDS, &rest)? {
            let ids = (row.get("MIN(trade_id)")?, row.get("MAX(trade_id)")?);
            all.entry(row.market()?).or_default().insert(row.ms("MIN(time_ns)")?, ids);
        }
        Ok(all)
    }

    fn stored(
        &mut self,
        market: usize,
        length: i64,
        times: RangeInclusive<i64>,
        order: &str,
    ) -> anyhow::Result<Vec<Candle>> {
        let (instrument, times) = (market + 1, within("begins_ns", *times.start(), *times.end()));
        self.candles_where(
            length,
            &format!("instrument = {instrument} AND {times} ORDER BY begins_ns {order}"),
        )
    }

    pub(crate) fn candles_where(
        &mut self,
        length: i64,
        which: &str,
    ) -> anyhow::Result<Vec<Candle>> {
        let rest = format!("WHERE seconds = {} AND {which}", length / 1000);
        self.select(&CANDLES, &rest)?.iter().map(candle).collect()
    }
}

/// The longest candles in the table that add up to this interval.
pub(crate) fn stored_length(interval: Interval) -> i64 {
    match interval {
        Interval::Fixed(length) => LENGTHS_MS.into_iter().find(|part| length % part == 0),
        Interval::Week | Interval::Month => None,
    }
    .unwrap_or(DAY)
}

type MinuteIds = BTreeMap<i64, (u64, u64)>;

fn candle(row: &Cells) -> anyhow::Result<Candle> {
    Ok(Candle {
        begin: row.ms("begins_ns")?,
        open: row.get("open_e8")?,
        high: row.get("high_e8")?,
        low: row.get("low_e8")?,
        close: row.get("close_e8")?,
        volume: row.get("volume_e8")?,
        turnover: row.get::<i128>("turnover_e8")? * ONE,
        bought: row.get("bought_e8")?,
        bought_turnover: row.get::<i128>("bought_turnover_e8")? * ONE,
        trades: row.get("trades")?,
        first_id: 0,
        last_id: 0,
    })
}
