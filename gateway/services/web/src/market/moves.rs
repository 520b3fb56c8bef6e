//! Keeps the tickers and live candles of an instrument whole when it moves to another partition.
//!
//! Each partition counts only its own trades. When an instrument closes or leaves there, it shares
//! them as a *stay*, and the new home adds the stays to its own. `history/moved.rs` has the pages.

use super::candles::{Candle, INTERVALS, Interval, WEEK};
use super::trades::Trade;
use super::{Exchange, Market};
use crate::gap::Page;
use engine::state::partitions::handovers::{arrival_of, has_moved, moved_instruments};
use engine::state::partitions::partition_of;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::Phase;
use std::collections::{BTreeMap, HashMap};
use std::ops::RangeInclusive;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

const NS_PER_MS: u64 = 1_000_000;

/// By partition and instrument. A partition is absent until its state is loaded.
type ByPartition = BTreeMap<u8, HashMap<usize, Arc<Stay>>>;

/// Shared by the partitions of an instance.
#[derive(Clone, Default)]
pub(crate) struct Stays(Arc<Mutex<ByPartition>>);

/// What an instrument has traded in one partition.
struct Stay {
    /// The last week.
    minutes: Vec<Part>,
    /// The candle of the last trade in each interval.
    newest: Vec<(Interval, Part)>,
    last: Trade,
    /// Earlier trades are unknown.
    known_from: i64,
}

/// A candle with the times of its first and last trade, because ids give no order across partitions.
#[derive(Clone, Copy)]
struct Part {
    candle: Candle,
    first_time: i64,
    last_time: i64,
}

impl Stays {
    fn lock(&self) -> MutexGuard<'_, ByPartition> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Part {
    /// A trade that is no longer in memory counts from the beginning of its candle.
    fn of(market: &Market, candle: Candle) -> Self {
        let time_of = |id| {
            let kept = market.trades.from_id(id).next().copied();
            let mut known = kept.into_iter().chain(market.candles.last_before_start());
            known.find(|trade| trade.id == id).map_or(candle.begin, |trade| trade.time)
        };
        Self { candle, first_time: time_of(candle.first_id), last_time: time_of(candle.last_id) }
    }

    fn join(self, other: Self) -> Self {
        let mut by_end = [self, other];
        by_end.sort_by_key(|part| part.last_time);
        let [earlier, later] = by_end;
        let first = std::cmp::min_by_key(earlier, later, |part| part.first_time);
        let mut candle = earlier.candle;
        candle.add(&later.candle);
        candle.open = first.candle.open;
        candle.first_id = first.candle.first_id;
        Self { candle, first_time: first.first_time, last_time: later.last_time }
    }
}

impl Stay {
    /// `None`: the instrument has never traded there.
    fn of(market: &Market) -> Option<Self> {
        let last = market.last_trade()?;
        let minutes = market.candles.minutes_around(last.time - WEEK);
        let newest = INTERVALS.into_iter().filter_map(|(_, interval)| {
            let candle = market.candles.query(interval, None, last.time, 1).pop()?;
            (candle.trades != 0).then(|| (interval, Part::of(market, candle)))
        });
        Some(Self {
            minutes: minutes.map(|minute| Part::of(market, minute)).collect(),
            newest: newest.collect(),
            last,
            known_from: market.candles.known_from(),
        })
    }
}

impl Exchange {
    /// Shares the stays of all instruments that have moved.
    pub(super) fn share_all_stays(&self) {
        if let Some(engine) = self.engine() {
            self.share_stays(moved_instruments(engine));
        }
    }

    /// Shares a stay as soon as its instrument closes, because the new home may see the move first.
    pub(super) fn share_stay_after(&self, command: &[u8]) {
        let number = if let Ok((update, ..)) = j::PhaseUpdate::decode(command) {
            update.instrument.get()
        } else if let Ok((moved, ..)) = j::InstrumentMove::decode(command) {
            moved.instrument.get()
        } else if j::PartitionDefine::decode(command).is_ok() {
            return self.share_all_stays();
        } else {
            return;
        };
        let at = (number as usize).wrapping_sub(1);
        let instrument = self.engine().and_then(|engine| engine.instruments().get(at));
        if instrument.is_some_and(|instrument| instrument.phase == Phase::Closed) {
            self.share_stays([at]);
        }
    }

    fn share_stays(&self, instruments: impl IntoIterator<Item = usize>) {
        let Some((own, _)) = self.engine().and_then(partition_of) else { return };
        let stay_of = |at| (at, self.markets.get(at).and_then(Stay::of));
        let stays = Vec::from_iter(instruments.into_iter().map(stay_of));
        let mut all = self.stays.lock();
        let shared = all.entry(own).or_default();
        for (at, stay) in stays {
            match stay {
                Some(stay) => shared.insert(at, Arc::new(stay)),
                None => shared.remove(&at),
            };
        }
    }

    /// The stays in other partitions. `None`: the instrument has never moved.
    fn other_stays(&self, at: usize) -> Option<Vec<Arc<Stay>>> {
        let (own, _) = partition_of(self.engine().filter(|engine| has_moved(engine, at))?)?;
        let all = self.stays.lock();
        let others = all.iter().filter(|(partition, _)| **partition != own);
        Some(others.filter_map(|(_, stays)| stays.get(&at).cloned()).collect())
    }

    /// The last trade of an instrument in any partition.
    pub(crate) fn last_trade(&self, at: usize) -> Option<Trade> {
        let own = self.markets[at].last_trade();
        let Some(stays) = self.other_stays(at) else { return own };
        let others = stays.iter().map(|stay| stay.last);
        let all = self.handed_over_trade(at).into_iter().chain(others).chain(own);
        all.max_by_key(|trade| trade.time)
    }

    /// What the engine knows of the last trade, also if this instance does not follow its partition.
    fn handed_over_trade(&self, at: usize) -> Option<Trade> {
        let engine = self.engine()?;
        let instrument = &engine.instruments()[at];
        let of_price = Trade::of_price(instrument.price(instrument.last), engine.seq());
        match engine.recap(at).map(|recap| recap.0).filter(|recap| recap.trade_time != 0) {
            Some(recap) => (recap.trade_id != 0).then(|| Trade {
                id: recap.trade_id.get(),
                time: (recap.trade_time.get() / NS_PER_MS) as i64,
                price: recap.trade_price.get(),
                qty: recap.trade_qty.get(),
                ..of_price
            }),
            None => (instrument.last != 0).then_some(of_price),
        }
    }

    /// [`Candles::since`](super::candles::Candles::since) for all partitions.
    pub(crate) fn traded_since(&self, at: usize, from: i64) -> Option<(Candle, i64)> {
        let market = &self.markets[at];
        let Some(stays) = self.other_stays(at) else { return market.candles.since(from) };
        let own = market.candles.minutes_around(from).map(|minute| Part::of(market, minute));
        let others = stays.iter().flat_map(|stay| stay.minutes.iter().copied());
        let (older, newer): (Vec<_>, Vec<_>) =
            own.chain(others).partition(|part| part.candle.begin < from);
        let known_from = stays.iter().map(|stay| stay.known_from);
        let known_from = known_from.chain(self.arrival_from_unknown(at));
        let begin = known_from.fold(from.max(market.candles.known_from()), i64::max);

        let Some(sum) = newer.into_iter().reduce(Part::join) else {
            let price = self.last_trade(at)?.price;
            return Some((Candle::quiet(begin, price), price));
        };
        let before = older.into_iter().max_by_key(|part| part.last_time);
        let close_before = before.map_or(sum.candle.open, |part| part.candle.close);
        Some((Candle { begin, ..sum.candle }, close_before))
    }

    /// When an instrument has arrived, if it may have come from a partition that is not loaded.
    fn arrival_from_unknown(&self, at: usize) -> Option<i64> {
        let engine = self.engine()?;
        let (_, count) = partition_of(engine)?;
        let is_incomplete = self.stays.lock().len() < count.into();
        is_incomplete.then(|| (arrival_of(engine, at) / NS_PER_MS) as i64)
    }

    /// The first `most` candles of a stream that begin within `times`.
    pub(crate) fn live_candles(
        &self,
        at: usize,
        interval: Interval,
        times: RangeInclusive<i64>,
        most: usize,
    ) -> Vec<Candle> {
        let market = &self.markets[at];
        let from = *times.start();
        let own = market.candles.query(interval, Some(from), *times.end(), most);
        let Some(stays) = self.other_stays(at) else { return own };
        let Some(last) = self.last_trade(at) else { return own };
        let own_before = market.trades.page(&Page { end: from - 1, ..Page::newest(1) });
        let candidates = stays.iter().map(|stay| stay.last).chain(own_before).chain([last]);
        let before = candidates.filter(|trade| trade.time < from).max_by_key(|trade| trade.time);

        // A candle that began before a snapshot is incomplete without the records.
        let known_from = stays.iter().map(|stay| stay.known_from);
        let known_from = known_from.fold(from.max(market.candles.known_from()), i64::max);
        let first = interval.first_of_page(Some(known_from), *times.end(), most);
        let newest = stays.iter().flat_map(|stay| &stay.newest);
        let others = newest.filter(|(of, _)| *of == interval).map(|(_, part)| *part);
        let traded = own.into_iter().filter(|candle| candle.trades != 0);
        let parts = Vec::from_iter(traded.map(|candle| Part::of(market, candle)).chain(others));
        interval.fill(first..=*times.end(), most, before.unwrap_or(last).price, |begin| {
            let of_candle = parts.iter().copied().filter(|part| part.candle.begin == begin);
            of_candle.reduce(Part::join).map(|part| part.candle)
        })
    }
}
