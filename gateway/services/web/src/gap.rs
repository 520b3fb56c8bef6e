//! What a series in memory lacks, and which of its rows a query wants. Next: `history/`.

use engine::Engine;
use std::ops::RangeInclusive;

/// Upper bounds of the rows that a series lacks in memory.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Gap {
    /// The records have all of them once they have reached this log sequence.
    pub(crate) seq: u64,
    /// Their latest time, in milliseconds since 1970.
    pub(crate) time: i64,
    /// Their highest trade id.
    pub(crate) trade_id: u64,
}

impl Gap {
    /// Everything up to this state.
    pub(crate) fn until(engine: &Engine) -> Self {
        let time = (engine.now() / 1_000_000) as i64;
        Self { seq: engine.seq(), time, trade_id: engine.last_trade_id() }
    }

    /// The smallest gap that contains both.
    pub(crate) fn with(self, other: Option<Self>) -> Self {
        let other = other.unwrap_or_default();
        Self {
            seq: self.seq.max(other.seq),
            time: self.time.max(other.time),
            trade_id: self.trade_id.max(other.trade_id),
        }
    }

    pub(crate) fn union(gaps: impl IntoIterator<Item = Option<Self>>) -> Option<Self> {
        gaps.into_iter().flatten().reduce(|all, gap| all.with(Some(gap)))
    }
}

/// Which rows a query wants. With a lower bound it gets the oldest of them, otherwise the newest.
/// All bounds are inclusive.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Page {
    pub(crate) from_id: Option<u64>,
    pub(crate) to_id: u64,
    pub(crate) start: Option<i64>,
    pub(crate) end: i64,
    pub(crate) limit: usize,
}

impl Page {
    pub(crate) const fn newest(limit: usize) -> Self {
        Self { from_id: None, to_id: i64::MAX as u64, start: None, end: i64::MAX, limit }
    }

    pub(crate) const fn is_forward(&self) -> bool {
        self.from_id.is_some() || self.start.is_some()
    }

    pub(crate) fn ids(&self) -> RangeInclusive<u64> {
        self.from_id.unwrap_or(0)..=self.to_id
    }

    /// No row is from before 1970.
    pub(crate) fn times(&self) -> RangeInclusive<u64> {
        let [start, end] = [self.start.unwrap_or(0), self.end].map(|time| time.max(0) as u64);
        start..=end
    }

    pub(crate) fn contains(&self, id: u64, time: i64) -> bool {
        self.ids().contains(&id) && (self.start.unwrap_or(0)..=self.end).contains(&time)
    }

    /// The page among these sorted rows.
    pub(crate) fn cut<T>(&self, rows: impl DoubleEndedIterator<Item = T>) -> Vec<T> {
        if self.is_forward() {
            return rows.take(self.limit).collect();
        }
        let mut newest: Vec<T> = rows.rev().take(self.limit).collect();
        newest.reverse();
        newest
    }

    /// What the records must add to so many newer rows of memory.
    pub(crate) fn without_newest(&self, count: usize) -> Self {
        let limit = if self.is_forward() { self.limit } else { self.limit.saturating_sub(count) };
        Self { limit, ..*self }
    }

    /// Whether trades in the gap may belong to the page, of which memory has `found`.
    pub(crate) fn reaches(&self, gap: &Gap, found: usize) -> bool {
        self.from_id.unwrap_or(0) <= gap.trade_id
            && self.start.unwrap_or(0) <= gap.time
            && (self.is_forward() || found < self.limit)
    }
}
