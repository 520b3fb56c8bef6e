//! Decides which memory of the engine's tables must become resident next.
//!
//! A page fault on the engine's thread can take milliseconds, but making all of `Limits` resident
//! would take gigabytes. So each table is populated a margin beyond its use, and its first part
//! before trading begins: on a shared core, even the thread that populates delays orders. This file
//! only computes ranges; that thread calls the kernel (`gateway/platform/sys/src/populate.rs`).

use crate::Engine;
use crate::collections::extent::Extent;
use std::ops::Range;

/// At a million new orders a second, the largest table uses the smallest margin in 7 ms.
const SURVEY_INTERVAL_NS: u64 = 2_000_000;
const MARGIN_BYTES_MIN: usize = 1 << 20;
const MARGIN_BYTES_MAX: usize = 8 << 20;
/// Before trading begins, at most one of so many parts of each table is populated.
const FIRST_PARTS_MIN: usize = 8;
const FIRST_BYTES_MAX: usize = 24 << 20;
/// Large tables are aligned to huge pages.
const HUGE_PAGE_BYTES: usize = 2 << 20;
const TABLES_MAX: usize = 128;

/// The ranges of memory that have been requested so far.
pub struct Residency {
    /// The range of each table, in the order of `visit_tables`.
    requested: [Range<usize>; TABLES_MAX],
    /// The sequence up to which all requests were accepted.
    surveyed_seq: Option<u64>,
    surveyed_ns: u64,
    /// The first of so many parts of each table is populated even while it is unused.
    first_parts: usize,
}

impl Residency {
    pub(super) const fn new() -> Self {
        let requested = [const { 0..0 }; TABLES_MAX];
        Self { requested, surveyed_seq: None, surveyed_ns: 0, first_parts: usize::MAX }
    }

    /// Also requests the first part of each table, `bytes_max` in all.
    pub(super) fn with_first_parts(engine: &Engine, bytes_max: usize) -> Self {
        let mut capacity_bytes = 0;
        engine.visit_tables(&mut |table| capacity_bytes += table.capacity_bytes);
        let first_parts = capacity_bytes.div_ceil(bytes_max.max(1)).max(FIRST_PARTS_MIN);
        Self { first_parts, ..Self::new() }
    }

    /// Requests only these parts, for an engine that takes its later page faults itself.
    pub fn request_first_parts(
        engine: &Engine,
        bytes_max: usize,
        mut request: impl FnMut(Range<usize>),
    ) {
        let Self { first_parts, .. } = Self::with_first_parts(engine, bytes_max);
        engine.visit_tables(&mut |table| {
            request(table.address..table.address + first_bytes(table, first_parts));
        });
    }

    /// Requests the whole of each table, for an engine whose limits fit its load.
    pub fn request_all(engine: &Engine, mut request: impl FnMut(Range<usize>)) {
        engine.visit_tables(&mut |it| request(it.address..it.address + it.capacity_bytes));
    }

    /// Calls `request` with each new range of addresses. One that it declines is offered again.
    #[inline]
    pub(super) fn turn(
        &mut self,
        engine: &Engine,
        now: u64,
        request: impl FnMut(Range<usize>) -> bool,
    ) {
        if now.abs_diff(self.surveyed_ns) >= SURVEY_INTERVAL_NS
            && self.surveyed_seq != Some(engine.seq())
        {
            self.surveyed_ns = now;
            self.surveyed_seq = self.survey(engine, request).then(|| engine.seq());
        }
    }

    #[cold]
    /// Requests the missing memory of every table. Returns whether all requests were accepted.
    fn survey(&mut self, engine: &Engine, mut request: impl FnMut(Range<usize>) -> bool) -> bool {
        let mut requested = self.requested.iter_mut();
        let first_parts = self.first_parts;
        let mut is_complete = true;
        engine.visit_tables(&mut |table| {
            let requested = requested.next().expect("no more than TABLES_MAX");
            if requested.start != table.address {
                *requested = table.address..table.address; // The table has been reallocated.
            }
            let end = table.address + wanted_bytes(table, first_parts);
            if end > requested.end {
                let is_accepted = request(requested.end..end);
                requested.end = if is_accepted { end } else { requested.end };
                is_complete &= is_accepted;
            }
        });
        is_complete
    }
}

#[inline]
fn wanted_bytes(table: Extent, first_parts: usize) -> usize {
    let margin = (table.used_bytes / 2).clamp(MARGIN_BYTES_MIN, MARGIN_BYTES_MAX);
    let bytes = first_bytes(table, first_parts).max(table.used_bytes + margin);
    bytes.next_multiple_of(HUGE_PAGE_BYTES).min(table.capacity_bytes)
}

#[inline]
fn first_bytes(table: Extent, first_parts: usize) -> usize {
    let bytes = FIRST_BYTES_MAX.min(table.capacity_bytes / first_parts);
    bytes - bytes % HUGE_PAGE_BYTES
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Limits;

    const MIB: usize = 1 << 20;

    #[test]
    fn a_table_is_populated_a_bounded_margin_beyond_its_use() {
        let wanted = |used_bytes, capacity_bytes| {
            wanted_bytes(Extent { address: 0, used_bytes, capacity_bytes }, usize::MAX)
        };
        assert_eq!(wanted(0, 1000), 1000);
        assert_eq!(wanted(0, 900 * MIB), 2 * MIB);
        assert_eq!(wanted(MIB + 1, 900 * MIB), 4 * MIB);
        assert_eq!(wanted(800 * MIB, 900 * MIB), 808 * MIB);
        assert_eq!(wanted(899 * MIB, 900 * MIB), 900 * MIB);
    }

    #[test]
    fn the_first_parts_keep_to_their_budget() {
        let engine = Engine::new(Limits { orders_max: 1_000_000, ..Limits::default() });
        for budget in [0, 50 * MIB, 128 * MIB] {
            let mut bytes = 0;
            Residency::request_first_parts(&engine, budget, |range| bytes += range.len());
            assert!((budget / 2..=budget).contains(&bytes), "{bytes} of {budget}");
        }
        let empty = Extent { address: 0, used_bytes: 0, capacity_bytes: 100 * MIB };
        assert_eq!([2, 8, 100].map(|parts| wanted_bytes(empty, parts) / MIB), [24, 12, 2]);
    }

    #[test]
    fn large_limits_cost_little_and_only_declined_ranges_are_offered_again() {
        let engine = Engine::new(Limits { orders_max: 10_000_000, ..Limits::default() });
        let mut residency = Residency::new();
        let mut offered = |interval, accepts| {
            let mut bytes = 0;
            residency.turn(&engine, interval * SURVEY_INTERVAL_NS, |range| {
                bytes += range.len();
                accepts
            });
            bytes
        };
        let bytes = offered(1, false);
        assert!((32 * MIB..128 * MIB).contains(&bytes), "{} MiB", bytes / MIB);
        assert_eq!([offered(1, true), offered(2, true), offered(3, true)], [0, bytes, 0]);
    }
}
