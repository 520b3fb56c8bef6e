//! Checks recorded trades against recorded price levels.
//!
//! The replay invents the orders of such files, so the venue's fills prove nothing. The only
//! evidence is that the two recordings agree. docs/replay.md states the thresholds.

use super::ladder::{Ladder, SIDES};
use crate::record::{Price, Print, Side, opposite, rank, row};
use rustc_hash::FxHashMap;
use sbe_schemas::units::NS_PER_S;

/// A trade long after the last level counts only once the levels continue.
const BOOK_AGE_NS_MAX: u64 = 60 * NS_PER_S;
/// Recorders write trades in the order of their arrival, which differs by less than this.
const DISORDER_NS_MAX: u64 = NS_PER_S;
/// Of the trades that the book can judge, and of all.
const MET_PERCENT_MIN: u8 = 60;
const MET_OF_ALL_PERCENT_MIN: u8 = 25;
/// Fewer distinct trades can all be doubled by chance.
const DOUBLED_MIN: u64 = 10;

/// Counts of the first trade at each time. The later ones may sweep beyond the file's depth.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct TradeTally {
    pub(crate) has_levels: bool,
    pub(crate) checked: u64,
    /// At the best price of the side that it takes from, and within that level's size.
    pub(crate) met: u64,
    /// Between the best prices, or larger than its level, as a hidden order explains.
    pub(crate) unexplained: u64,
    /// Of all trades: those that another file has too.
    pub(crate) repeated: u64,
    /// Those that are left out, because an earlier one of their file has their id.
    pub(crate) repeated_ids: u64,
    trades: u64,
    distinct: u64,
    /// Distinct trades that occur an odd number of times.
    odd: u64,
}

impl TradeTally {
    /// Why the replay invents orders that nothing confirms, if it does.
    pub(crate) const fn lacking_source(&self) -> Option<&'static str> {
        match (self.has_levels, self.checked) {
            (true, 0) => Some("price levels need the trades of the same time as a second source"),
            (false, 1..) => {
                Some("trades need the price levels of the same time as a second source")
            }
            _ => None,
        }
    }

    /// `percent_max`: the user's own threshold, if that is lower.
    pub(crate) fn doubts(&self, percent_max: u8) -> Vec<String> {
        let Self { checked, met, unexplained, repeated, trades, distinct, odd, .. } = *self;
        let is_below =
            |whole: u64, percent: u8| 100 * met < u64::from(percent.min(percent_max)) * whole;
        let mut doubts = Vec::new();
        if self.has_levels
            && (is_below(checked - unexplained, MET_PERCENT_MIN)
                || is_below(checked, MET_OF_ALL_PERCENT_MIN))
        {
            doubts.push(format!(
                "only {met} of {checked} trades meet the recorded book; check that both have the \
                 same symbol, time zone, units and sides"
            ));
        }
        if 100 * self.repeated_ids > trades {
            let count = self.repeated_ids;
            doubts
                .push(format!("{count} trades repeat the id of an earlier one, and are left out"));
        }
        if 100 * repeated > trades {
            doubts.push(format!("{repeated} of {trades} trades repeat those of another file"));
        } else if distinct >= DOUBLED_MIN && 20 * odd < distinct {
            doubts.push(format!("{} of {distinct} trades repeat in pairs", distinct - odd));
        }
        doubts
    }
}

/// What is known about one instrument.
#[derive(Default)]
struct Instrument {
    /// Of the last row of levels.
    book_ns: Option<u64>,
    /// Trades that have met a book which was old.
    met_old_book: u64,
    /// Of the last trade, and of the latest one.
    trade_ns: Option<u64>,
    latest_trade_ns: u64,
    /// The trades at `trade_ns`, by aggressor, price and quantity: their first file and count.
    trades: FxHashMap<(Option<usize>, Price, u64), (usize, u64)>,
}

#[derive(Default)]
pub(crate) struct TradeCheck {
    pub(crate) tally: TradeTally,
    instruments: FxHashMap<usize, Instrument>,
}

impl TradeCheck {
    pub(super) fn on_levels(&mut self, instrument: usize, time_ns: u64) {
        let instrument = self.instruments.entry(instrument).or_default();
        instrument.book_ns = Some(time_ns);
        self.tally.has_levels = true;
        self.tally.met += std::mem::take(&mut instrument.met_old_book);
    }

    /// `book`: before the trade. `source`: the number of its file.
    pub(super) fn on_trade(
        &mut self,
        instrument: usize,
        time_ns: u64,
        print: Print,
        book: &Ladder,
        source: usize,
    ) {
        let instrument = self.instruments.entry(instrument).or_default();
        let tally = &mut self.tally;
        let is_first = instrument.trade_ns.replace(time_ns) != Some(time_ns);
        if is_first {
            instrument.trades.clear();
        }
        let key = (print.aggressor.map(row), print.price, print.qty);
        let (first_source, count) = instrument.trades.entry(key).or_insert((source, 0));
        *count += 1;
        tally.trades += 1;
        tally.repeated += u64::from(*first_source != source);
        tally.distinct += u64::from(*count == 1);
        tally.odd = if count.is_multiple_of(2) { tally.odd - 1 } else { tally.odd + 1 };
        if !is_first {
            return;
        }

        tally.checked += 1;
        instrument.latest_trade_ns = instrument.latest_trade_ns.max(time_ns);
        if instrument.latest_trade_ns - time_ns > DISORDER_NS_MAX {
            return;
        }
        let Some(book_ns) = instrument.book_ns else { return };
        let is_recent = time_ns.saturating_sub(book_ns) <= BOOK_AGE_NS_MAX;
        match (place(print, book), is_recent) {
            (Place::AtBest, true) => tally.met += 1,
            (Place::AtBest, false) => instrument.met_old_book += 1,
            (Place::Hidden, true) => tally.unexplained += 1,
            (Place::Hidden, false) | (Place::Elsewhere, _) => {}
        }
    }
}

enum Place {
    AtBest,
    Hidden,
    Elsewhere,
}

fn place(print: Print, book: &Ladder) -> Place {
    let takes_from = |side: &Side| print.aggressor.is_none_or(|it| opposite(it) == *side);
    let mut best_levels = SIDES.into_iter().filter(takes_from).filter_map(|side| book.best(side));
    let is_inside = |side: &Side| {
        book.best(*side).is_none_or(|(best, _)| rank(*side, print.price) < rank(*side, best))
    };
    match best_levels.find(|(price, _)| *price == print.price) {
        Some((_, qty)) if print.qty <= qty => Place::AtBest,
        Some(_) => Place::Hidden,
        None if SIDES.iter().all(is_inside) => Place::Hidden,
        None => Place::Elsewhere,
    }
}
