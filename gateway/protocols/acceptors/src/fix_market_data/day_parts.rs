//! Joins the statistics of an instrument that has traded in several partitions today.

use marketdata::views::daily::Daily;
use serde::{Deserialize, Serialize};
use std::collections::HashMap;

/// MDEntryType (269) of each of the [`Figures`].
pub(super) const ENTRY_TYPES: [u8; 5] = *b"4789B";
/// Open, high, low, average price, volume; `None`: there is none.
pub(super) type Figures = [Option<i128>; 5];
/// By instrument number.
pub(super) type DayParts = HashMap<u32, DayPart>;

/// What an instrument has traded in one partition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub(super) struct DayPart {
    pub(super) figures: Figures,
    turnover: i128,
    first_trade_ns: u64,
    pub(super) day_end_ns: u64,
}

impl DayPart {
    pub(super) fn new(day: &Daily, first_trade_ns: u64) -> Self {
        let [open, high, low] =
            [day.open, day.high, day.low].map(|price| day.some(price).get().map(i128::from));
        Self {
            figures: [open, high, low, day.vwap().map(i128::from), Some(day.volume)],
            turnover: day.turnover,
            first_trade_ns,
            day_end_ns: day.day_end,
        }
    }

    pub(super) fn join(self, other: Self) -> Self {
        let [_, high, low, _, Some(volume @ 1..)] = self.figures else {
            return if other.figures == Figures::default() { self } else { other };
        };
        let [_, other_high, other_low, _, Some(other_volume @ 1..)] = other.figures else {
            return self;
        };
        let first = std::cmp::min_by_key(self, other, |part| part.first_trade_ns);
        let [open, ..] = first.figures;
        let volume = volume.saturating_add(other_volume);
        let turnover = self.turnover.saturating_add(other.turnover);
        let average = Some(turnover.saturating_add(volume / 2) / volume);
        let figures = [open, high.max(other_high), low.min(other_low), average, Some(volume)];
        Self { figures, turnover, ..first }
    }
}
