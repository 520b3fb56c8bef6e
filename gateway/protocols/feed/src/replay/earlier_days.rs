//! Gives the views the statistics of the last earlier day with trades, which are its close.
//!
//! A start reads only the current day, so that the views come soon. This reads the history again
//! from an earlier day on, when a client wants views, and then replaces their statistics.

use crate::day_start::{find_day_start, time_of};
use crate::replay::source::Supply;
use codecs::trading_day::TradingDay;
use marketdata::views::Views;
use storage::derived::feed_history::{HistoryError, HistoryReader};
use sys::Disk;

/// Bytes of packets that one turn reads.
const TURN_BYTES: usize = 64 << 10;

#[derive(Clone, Copy)]
pub(super) enum EarlierDays {
    /// The day of the message before this one is read next.
    Before(u64),
    Reading(Reading),
    Done,
}

#[derive(Clone, Copy)]
pub(super) struct Reading {
    began_ns: u64,
    first: u64,
    /// The first message of the following day.
    end: u64,
    next: u64,
}

impl EarlierDays {
    /// Takes one step. Returns the amount of work done.
    pub(super) fn turn<D: Disk>(
        &mut self,
        views: &mut Views,
        supply: &mut Supply,
        reader: &mut HistoryReader<D>,
        trading_day: &TradingDay,
    ) -> usize {
        let step = match *self {
            Self::Before(end) => begin_day(end, reader, trading_day),
            Self::Reading(reading) => reading.read(views, supply, reader),
            Self::Done => return 0,
        };
        *self = step.unwrap_or_else(|error| {
            tracing::info!("feed: the views have no statistics of earlier days: {error}");
            Self::Done
        });
        1
    }
}

fn begin_day<D: Disk>(
    end: u64,
    reader: &mut HistoryReader<D>,
    trading_day: &TradingDay,
) -> Result<EarlierDays, HistoryError> {
    if end <= 1 {
        return Ok(EarlierDays::Done);
    }
    let Some(time) = time_of(reader, end - 1)? else { return Ok(EarlierDays::Done) };
    let began_ns = trading_day.begun(time);
    let first = find_day_start(reader, began_ns)?;
    Ok(EarlierDays::Reading(Reading { began_ns, first, end, next: first }))
}

impl Reading {
    /// After a day with trades it reads on, because a later message can bust one of them.
    fn read<D: Disk>(
        mut self,
        views: &mut Views,
        supply: &mut Supply,
        reader: &mut HistoryReader<D>,
    ) -> Result<EarlierDays, HistoryError> {
        let end = if self.next < self.end { self.end } else { views.next() };
        let range = (self.next, end - 1);
        self.next = supply.give(reader, range, TURN_BYTES, |packet| views.recount(packet))?;
        if self.next == self.end && !views.has_recounted_trades() {
            return Ok(EarlierDays::Before(self.first));
        }
        if self.next >= views.next() {
            views.adopt_recount(self.began_ns);
            return Ok(EarlierDays::Done);
        }
        Ok(EarlierDays::Reading(self))
    }
}
