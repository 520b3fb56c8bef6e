//! Skips the generations of OrderIDs that a lost end of the log may have used.
//!
//! A skip sets a floor for the next order of every slot, so open orders keep their ids. The web API
//! multiplies a generation by a number of slots, and has 48 bits for each partition
//! (`gateway/control/admin/src/order_numbers.rs`). So all skips together take at most half of
//! that, and the slots beyond the venue's first `orders_max` have a lower floor of their own.

use super::Books;
use super::slot::{SLOT_BITS, Slot};
use crate::snapshot::{Reader, SnapshotError, Writer};
use sbe_schemas::units::NS_PER_MS;

const WEB_ID_BITS: u32 = 48;
/// OrderIDs stay positive as signed numbers.
const GENERATIONS_MAX: u64 = 1 << 31;
/// A skip takes this fraction of the generations, and at most [`STEP_MAX`].
const STEPS: u64 = 128;
/// The first seven skips leave OrderIDs below 2^53, which any reader of JSON keeps exact.
const STEP_MAX: u64 = 1 << 18;
const OUTAGE_STEP_MAX: u64 = 1 << 20;
/// Once the budget is low, a skip takes this fraction of the rest.
const REST_STEPS: u64 = 16;
/// After 50 days, an outage adds its whole step.
const OUTAGE_MS_MAX: u64 = 1 << 32;

/// The lowest generation of the next orders in a range of slots.
#[derive(Clone, Copy, Default)]
struct Floor {
    generation: u32,
    /// The sum of its skips.
    skipped: u32,
}

#[derive(Clone, Copy, Default)]
pub(super) struct Floors {
    /// The higher one of both, so that most orders need one comparison.
    highest: u32,
    first_slots: u32,
    first: Floor,
    added: Floor,
}

impl Floor {
    /// `used` is the highest generation in its slots, which the web API multiplies by `factor`.
    fn raise(&mut self, used: u32, factor: u64, outage_ns: u64) {
        let generations = ((1 << WEB_ID_BITS) / factor).min(GENERATIONS_MAX);
        let step = (generations / STEPS).min(STEP_MAX);
        // A second restore of one backup is later, and so begins above the first.
        let outage_step = (generations / STEPS).min(OUTAGE_STEP_MAX);
        let for_outage = outage_step * (outage_ns / NS_PER_MS).min(OUTAGE_MS_MAX).isqrt()
            / OUTAGE_MS_MAX.isqrt();
        let rest = (generations / 2).saturating_sub(self.skipped.into());
        let skip = (step + for_outage).min(rest / REST_STEPS) as u32;
        self.skipped += skip;
        // A slot that has used nearly all generations must not exhaust the others.
        let used = used.min(GENERATIONS_MAX as u32).max(self.generation);
        self.generation = used.saturating_add(skip + 1);
    }
}

impl Floors {
    /// The generation that follows `last` in a slot.
    #[inline(always)]
    pub(super) fn next_generation(&self, slot: Slot, last: u32) -> u32 {
        if last < self.highest { self.lift(slot, last + 1) } else { last + 1 }
    }

    #[cold]
    fn lift(&self, slot: Slot, generation: u32) -> u32 {
        let floor = if slot.0 < self.first_slots { self.first } else { self.added };
        generation.max(floor.generation)
    }
}

impl Books {
    /// `first_slots` is the venue's first `orders_max`.
    pub(crate) fn skip_generations(&mut self, first_slots: u32, outage_ns: u64) {
        let (first, added) = self.nodes.split_at(self.nodes.len().min(first_slots as usize));
        let [first, added] =
            [first, added].map(|nodes| nodes.iter().map(|it| it.generation).max().unwrap_or(0));
        let floors = &mut self.floors;
        floors.first_slots = first_slots;
        floors.first.raise(first, first_slots.max(1).into(), outage_ns);
        floors.added.raise(added, 1 << SLOT_BITS, outage_ns);
        floors.highest = floors.first.generation.max(floors.added.generation);
    }

    pub(crate) fn save_floors(&self, w: &mut Writer<'_>) {
        let Floors { highest: _, first_slots, first, added } = self.floors;
        w.u32(first_slots);
        for Floor { generation, skipped } in [first, added] {
            w.u32(generation);
            w.u32(skipped);
        }
    }

    pub(crate) fn load_floors(&mut self, r: &mut Reader<'_>) -> Result<(), SnapshotError> {
        let first_slots = r.u32()?;
        let first = Floor { generation: r.u32()?, skipped: r.u32()? };
        let added = Floor { generation: r.u32()?, skipped: r.u32()? };
        self.floors =
            Floors { highest: first.generation.max(added.generation), first_slots, first, added };
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    /// Enters and ends `count` orders in each of four slots.
    fn trade(books: &mut Books, count: usize) -> BTreeSet<u64> {
        let mut issued = BTreeSet::new();
        for _ in 0..count {
            let ids = [(); 4].map(|()| books.allocate_order_id(0));
            ids.iter().for_each(|id| books.give_back(id.slot()));
            issued.extend(ids.map(|id| id.0));
        }
        issued
    }

    #[test]
    fn no_lost_id_returns_in_an_open_a_free_an_unused_or_an_added_slot() {
        let [lost, restored] = [false, true].map(|skips| {
            let mut books = Books::new(4, 1, 1);
            let [open, ended] = [(); 2].map(|()| books.allocate_order_id(0));
            books.give_back(ended.slot());
            if skips {
                books.skip_generations(3, 0);
            }
            books.give_back(books.find(open).expect("an open order keeps its id"));
            trade(&mut books, 8192)
        });
        assert!(lost.is_disjoint(&restored));
    }

    #[test]
    fn seven_skips_after_outages_of_an_hour_keep_order_ids_exact_in_json() {
        let mut floor = Floor::default();
        (0..7).for_each(|_| floor.raise(0, 262_144, 3_600_000 * NS_PER_MS));
        assert!(u64::from(floor.generation) << 32 < 1 << 53);
    }

    #[test]
    fn any_number_of_skips_leaves_half_of_the_web_ids() {
        for factor in [1, 1000, 1 << 20, 50_000_000, 1 << SLOT_BITS] {
            let mut floor = Floor::default();
            (0..2000).for_each(|_| floor.raise(0, factor, u64::MAX));
            assert!(u64::from(floor.generation - 2000) * factor <= 1 << (WEB_ID_BITS - 1));
        }
    }
}
