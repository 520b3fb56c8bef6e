//! Trailing stops: orders whose StopPx follows the market at a distance (docs/rulebook.md §3).
//!
//! An order's *reference* is the best price for its owner since it was entered: the highest trade
//! for a seller, the lowest for a buyer. This file counts the open ones, triggered or not. Those
//! that wait are in `trailing_groups.rs`; under earlier rules they rest among the other stops.

use crate::collections::extent::{Extent, Tables};
use crate::collections::hash::mix;
use crate::collections::ordered_map::OrderedMap;
use crate::collections::tables::grow_zeroed;
use crate::limits::Limits;
use crate::snapshot::{Reader, SnapshotError, Writer};
use crate::state::book::Books;
use crate::state::book::slot::{OrderId, Slot};
use crate::state::orders::table::{Orders, Owners};
use crate::state::orders::trailing_groups::TrailingGroups;
use crate::state::units::Ticks;

/// Trailing stops of a partition before rules 8, which have a setting.
pub(crate) const TRAILING_MAX: usize = 10_000;

/// Distance between StopPx and reference.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Distance(Ticks);

/// Flag: the distance is in basis points, not in ticks.
const BPS: Ticks = 1 << 62;

/// The same in a snapshot.
const SAVED_BPS: u32 = 1 << 31;

impl Distance {
    /// The StopPx does not move.
    pub const NONE: Self = Self(0);

    /// A distance in ticks.
    pub const fn ticks(ticks: Ticks) -> Self {
        assert!(ticks < BPS);
        Self(ticks)
    }

    /// A distance in basis points.
    pub const fn bps(bps: u32) -> Self {
        assert!(bps < SAVED_BPS);
        Self(bps as Ticks | BPS)
    }

    /// Ticks, or basis points and `true`.
    pub const fn value(self) -> (Ticks, bool) {
        (self.0 & !BPS, self.0 & BPS != 0)
    }
}

/// All open trailing stops.
#[derive(Default)]
pub(crate) struct Trailing {
    pub(crate) waiting: TrailingGroups,
    by_age: OrderedMap<u64, OrderId>,
    /// By slot: its key in `by_age`.
    serials: Vec<u64>,
    /// By slot: the partition's newest TradeID when the order began to trail.
    pub(crate) began_after: Vec<u64>,
    last_serial: u64,
    count: usize,
    by_account: Vec<u32>,
    /// By instrument, for earlier rules: trades within this range move no order.
    pub(crate) settled: Vec<Option<(Ticks, Ticks)>>,
}

impl Trailing {
    /// As [`Tables::visit_tables`], for this many order slots.
    pub(crate) fn visit_tables(&self, slots: usize, visit: &mut impl FnMut(Extent)) {
        self.waiting.visit_tables(slots, visit);
        self.by_age.visit_tables(visit);
        self.by_account.visit_tables(visit);
        visit(Extent::prefix(&self.serials, slots));
        visit(Extent::prefix(&self.began_after, slots));
    }
}

impl Trailing {
    pub(crate) fn resize(&mut self, limits: &Limits) {
        self.waiting.resize(limits);
        self.by_age.reserve(limits.orders_max);
        grow_zeroed(&mut self.serials, limits.orders_max);
        grow_zeroed(&mut self.began_after, limits.orders_max);
        grow_zeroed(&mut self.by_account, limits.accounts_max);
        self.settled.resize(limits.instruments_max.max(self.settled.len()), None);
    }

    pub(crate) fn count(&self) -> usize {
        self.count
    }

    /// Numbers of all orders and of an account's.
    pub(crate) fn counts(&self, account: u32) -> (usize, u32) {
        (self.count, self.by_account[account as usize])
    }

    pub(crate) fn add(&mut self, id: OrderId, account: u32) {
        self.last_serial += 1;
        self.serials[id.slot().0 as usize] = self.last_serial;
        self.by_age.insert(self.last_serial, id);
        self.count += 1;
        self.by_account[account as usize] += 1;
    }

    pub(crate) fn remove(&mut self, slot: Slot, account: u32) {
        self.by_age.remove(self.serials[slot.0 as usize]);
        self.count -= 1;
        self.by_account[account as usize] -= 1;
    }

    /// The next younger order; after `None`, the oldest.
    pub(crate) fn after(&self, slot: Option<Slot>) -> Option<Slot> {
        let from = slot.map_or(0, |slot| self.serials[slot.0 as usize] + 1);
        self.by_age.first_from(from).map(|(_, id)| id.slot())
    }

    fn ids(&self) -> impl Iterator<Item = OrderId> {
        let next = |(serial, _): &(u64, OrderId)| self.by_age.first_from(serial + 1);
        std::iter::successors(self.by_age.first_from(0), next).map(|(_, id)| id)
    }

    pub(crate) fn hash(&self, hash: u64) -> u64 {
        self.ids().fold(hash, |hash, id| mix(hash, id.0))
    }

    /// Saves the orders with their distances and references, oldest first.
    pub(crate) fn save(&self, orders: &Orders, w: &mut Writer<'_>) {
        w.count(self.count);
        for slot in self.ids().map(|id| id.slot()) {
            let order = orders.get(slot);
            w.u32(slot.0);
            match order.distance.value() {
                (bps, true) => w.u32(bps as u32 | SAVED_BPS),
                (ticks, false) => w.ticks(ticks),
            }
            w.ticks(order.reference);
        }
    }

    /// Lets every order begin after this trade, because earlier rules have not saved the true one.
    pub(crate) fn adopt_beginnings(&mut self, trade_id: u64) {
        let mut next = self.after(None);
        while let Some(slot) = next {
            self.began_after[slot.0 as usize] = trade_id;
            next = self.after(Some(slot));
        }
    }

    pub(crate) fn save_beginnings(&self, w: &mut Writer<'_>) {
        self.ids().for_each(|id| w.u64(self.began_after[id.slot().0 as usize]));
    }

    pub(crate) fn load_beginnings(&mut self, r: &mut Reader<'_>) -> Result<(), SnapshotError> {
        let mut next = self.after(None);
        while let Some(slot) = next {
            self.began_after[slot.0 as usize] = r.u64()?;
            next = self.after(Some(slot));
        }
        Ok(())
    }

    /// Loads them after the orders.
    pub(crate) fn load(
        &mut self,
        r: &mut Reader<'_>,
        orders: &mut Orders,
        owners: &Owners,
        books: &Books,
    ) -> Result<(), SnapshotError> {
        for _ in 0..r.u32()? {
            let slot = Slot(r.u32()?);
            let saved = r.u32()?;
            let distance = match saved ^ SAVED_BPS {
                bps @ 0..10_000 => Distance::bps(bps),
                _ => Distance(r.rest_of_ticks(saved)?),
            };
            let reference = r.ticks()?;
            let fine = books.lives(slot) && distance != Distance::NONE && reference != 0;
            r.check(fine && orders.get(slot).distance == Distance::NONE, "a wrong trailing stop")?;
            let order = orders.get_mut(slot);
            order.distance = distance;
            order.reference = reference;
            self.add(order.id, owners.get(order.owner).account);
        }
        Ok(())
    }
}
