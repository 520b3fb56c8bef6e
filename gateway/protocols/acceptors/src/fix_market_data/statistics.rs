//! Open, high, low, average price and volume of the trading day.
//!
//! They are read from the feed history, so they cover the whole day after a restart or a failover.
//! The history is read only while a client wants them, and lags the books by a few milliseconds.

use super::day_parts::{DayPart, DayParts};
use codecs::trading_day::TradingDay;
use feed::day_start::find_day_start;
use marketdata::views::daily::Traded;
use marketdata::views::statistics::TradingStatistics;
use problems::ProblemKind;
use sbe_schemas::header::Message;
use sbe_schemas::market_data::TradeBust;
use std::collections::HashMap;
use std::path::Path;
use storage::derived::feed_history::{HistoryError, HistoryReader, Limit};
use sys::RealDisk;

const PIECE: Limit = Limit { messages: 4096, bytes: usize::MAX };
/// Pause at the end of the history.
const POLL_NS: u64 = 20_000_000;

pub(super) enum Update {
    Unchanged,
    /// The figures are no longer read.
    Withdrawn,
    /// The figures of the instruments that have traded.
    Current(DayParts),
}

struct Day {
    statistics: TradingStatistics,
    first_trade_ns: u64,
}

#[derive(Default)]
pub(super) struct Statistics {
    pub(super) trading_day: TradingDay,
    reader: Option<HistoryReader>,
    days: HashMap<u32, Day>,
    day_end: u64,
    /// Sequence of the next message; `None`: a part of the day cannot be read.
    next: Option<u64>,
    /// When to read again; 0: the books have no figures.
    due: u64,
}

impl Statistics {
    pub(super) fn expire_interval(&mut self) {
        self.due = self.due.min(1);
    }

    pub(super) fn open(&mut self, data: &Path) {
        self.reader = Some(HistoryReader::open(RealDisk, data));
    }

    /// Reads a piece of the history. Returns the number of messages, and at its end the figures.
    pub(super) fn turn(&mut self, now: u64, is_wanted: bool) -> (usize, Update) {
        if !is_wanted && std::mem::take(&mut self.due) != 0 {
            return (0, Update::Withdrawn);
        } else if !is_wanted || now < self.due {
            return (0, Update::Unchanged);
        }
        let had_failed = self.next.is_none();
        let read = self.read(now).unwrap_or_else(|error| {
            ProblemKind::FileAccessFails.raise(
                "feed history",
                format!("market data: FIX has no statistics until the next trading day: {error}"),
            );
            self.next = None;
            self.days.clear();
            0
        });
        if had_failed && self.next.is_some() {
            ProblemKind::FileAccessFails.clear("feed history");
        }
        if read >= PIECE.messages {
            return (read as usize, Update::Unchanged);
        }
        self.due = now + POLL_NS;
        let all = self.days.iter().map(|(number, day)| {
            (*number, DayPart::new(day.statistics.daily(), day.first_trade_ns))
        });
        (read as usize, Update::Current(all.collect()))
    }

    fn read(&mut self, now: u64) -> Result<u64, HistoryError> {
        let Some(reader) = &mut self.reader else { return Ok(0) };
        let began = self.trading_day.begun(now);
        if now >= self.day_end {
            self.day_end = self.trading_day.end_after(now);
            self.days.clear();
            self.next = Some(find_day_start(reader, began)?);
        }
        let Some(next) = &mut self.next else { return Ok(0) };
        let read = reader.read(*next, PIECE, |stored| {
            if let Some(trade) = Traded::in_message(stored.message)
                && stored.time >= began
            {
                let begin = || Day { statistics: Default::default(), first_trade_ns: stored.time };
                self.days.entry(trade.instrument).or_insert_with(begin).statistics.on_trade(
                    &trade,
                    stored.time,
                    |time| self.trading_day.end_after(time),
                );
            } else if let Ok((bust, ..)) = TradeBust::decode(stored.message)
                && bust.trade_time.get() >= began
                && let Some(day) = self.days.get_mut(&bust.instrument.get())
            {
                day.statistics.on_bust(bust);
            }
        })?;
        *next += read;
        Ok(read)
    }
}
