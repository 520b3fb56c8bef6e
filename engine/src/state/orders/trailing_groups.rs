//! The waiting trailing stops of each instrument and side, which follow the market as a group.
//!
//! A group is a tree in order of age. Each node knows the nearest StopPx and the smallest distances
//! in its subtree, which give the nearest StopPx after any move. So a new high or low changes only
//! the root, and reaches an order when that is read. Next: `rules/orders/matching/trailing.rs`.

use crate::collections::extent::{Extent, Tables};
use crate::collections::forest::{Forest, Item, Tree};
use crate::collections::tables::grow_zeroed;
use crate::limits::Limits;
use crate::state::book::slot::Slot;
use crate::state::indices::InstrumentIndex;
use crate::state::orders::table::Order;
use crate::state::units::Ticks;
use sbe_schemas::types::Side;

/// Ticks of sellers, and negated ticks of buyers: on both sides a StopPx only rises.
type Height = Ticks;

fn height(side: Side, ticks: Ticks) -> Height {
    if side == Side::Sell { ticks } else { -ticks }
}

/// A StopPx with its distances from the market, or the nearest of each over several orders.
#[derive(Clone, Copy)]
struct Trail {
    stop: Height,
    /// `Ticks::MAX` and `u32::MAX`: none.
    ticks: Ticks,
    bps: u32,
}

impl Trail {
    fn follow(&mut self, price: Height) {
        // A share is rounded towards the market.
        let share = (self.bps != u32::MAX).then(|| price.abs() * i64::from(self.bps) / 10_000);
        let distance = share.unwrap_or(i64::MAX).min(self.ticks);
        self.stop = price.saturating_sub(distance).max(self.stop);
    }
}

#[derive(Clone, Copy)]
struct Entry {
    serial: u64,
    slot: Slot,
    reference: Height,
    own: Trail,
    subtree: Trail,
    /// A price that the children have yet to follow.
    pending: Option<Height>,
}

impl Entry {
    fn follow(&mut self, price: Height) {
        self.reference = self.reference.max(price);
        self.own.follow(price);
        self.subtree.follow(price);
        self.pending = self.pending.max(Some(price));
    }

    fn stop(&self) -> TrailingStop {
        TrailingStop {
            slot: self.slot,
            stop_ticks: self.own.stop.abs(),
            reference: self.reference.abs(),
        }
    }
}

impl Item for Entry {
    type Key = u64;

    fn key(&self) -> u64 {
        self.serial
    }

    fn summarise(&mut self, children: [Option<Self>; 2]) {
        self.pending = None;
        self.subtree = children.iter().flatten().fold(self.own, |all, child| Trail {
            stop: all.stop.max(child.subtree.stop),
            ticks: all.ticks.min(child.subtree.ticks),
            bps: all.bps.min(child.subtree.bps),
        });
    }

    fn push_down(&self, child: &mut Self) {
        if let Some(price) = self.pending {
            child.follow(price);
        }
    }
}

/// The current prices of a waiting trailing stop.
#[derive(Clone, Copy)]
pub(crate) struct TrailingStop {
    pub(crate) slot: Slot,
    pub(crate) stop_ticks: Ticks,
    pub(crate) reference: Ticks,
}

#[derive(Default)]
pub(crate) struct TrailingGroups {
    forest: Forest<Entry>,
    /// By instrument and side.
    trees: Vec<Tree>,
    /// By slot: rises with each order that begins to wait; 0: it does not wait here.
    serials: Vec<u64>,
    last_serial: u64,
}

impl TrailingGroups {
    /// As [`Tables::visit_tables`], for this many order slots.
    pub(crate) fn visit_tables(&self, slots: usize, visit: &mut impl FnMut(Extent)) {
        self.forest.visit_tables(visit);
        self.trees.visit_tables(visit);
        visit(Extent::prefix(&self.serials, slots));
    }
}

const fn group(at: InstrumentIndex, side: Side) -> usize {
    2 * at.place() + side as usize - Side::Buy as usize
}

impl TrailingGroups {
    pub(crate) fn resize(&mut self, limits: &Limits) {
        self.forest.reserve(limits.orders_max);
        grow_zeroed(&mut self.trees, 2 * limits.instruments_max);
        grow_zeroed(&mut self.serials, limits.orders_max);
    }

    /// Adds an order as the youngest of its group.
    pub(crate) fn insert(&mut self, slot: Slot, order: &Order) {
        let (ticks, bps) = match order.distance.value() {
            (bps, true) => (Ticks::MAX, bps as u32),
            (ticks, false) => (ticks, u32::MAX),
        };
        let own = Trail { stop: height(order.side, order.stop_ticks), ticks, bps };
        self.last_serial += 1;
        let serial = self.last_serial;
        let reference = height(order.side, order.reference);
        self.serials[slot.0 as usize] = serial;
        let entry = Entry { serial, slot, reference, own, subtree: own, pending: None };
        let tree = &mut self.trees[group(order.instrument, order.side)];
        *tree = self.forest.insert(*tree, entry);
    }

    /// `None`: the order does not wait here.
    pub(crate) fn get(&self, order: &Order) -> Option<TrailingStop> {
        let serial = Some(self.serials[order.slot().0 as usize]).filter(|serial| *serial != 0)?;
        let tree = self.trees[group(order.instrument, order.side)];
        self.forest.first_from(tree, serial).as_ref().map(Entry::stop)
    }

    /// Removes an order if it waits here, and gives it its current prices.
    pub(crate) fn remove(&mut self, order: &mut Order) {
        let Some(stop) = self.get(order) else { return };
        order.stop_ticks = stop.stop_ticks;
        order.reference = stop.reference;
        let tree = &mut self.trees[group(order.instrument, order.side)];
        *tree = self.forest.remove(*tree, std::mem::take(&mut self.serials[stop.slot.0 as usize]));
    }

    /// Lets a group follow a trade.
    pub(crate) fn follow(&mut self, at: InstrumentIndex, side: Side, ticks: Ticks) {
        if let Some(root) = self.forest.root_mut(self.trees[group(at, side)]) {
            root.follow(height(side, ticks));
        }
    }

    /// Gives the orders of a group that trail the price `from` the prices of `restarted`, if it has
    /// any. It is called for the youngest order first. They keep their age.
    pub(crate) fn restart(
        &mut self,
        at: InstrumentIndex,
        side: Side,
        from: Ticks,
        mut restarted: impl FnMut(Slot) -> Option<TrailingStop>,
    ) {
        let tree = &mut self.trees[group(at, side)];
        let mut serial = u64::MAX;
        while let Some(mut entry) = self.forest.last_until(*tree, serial) {
            serial = entry.serial - 1;
            if entry.reference == height(side, from)
                && let Some(stop) = restarted(entry.slot)
            {
                entry.reference = height(side, stop.reference);
                entry.own.stop = height(side, stop.stop_ticks);
                entry.summarise([None, None]);
                *tree = self.forest.remove(*tree, entry.serial);
                *tree = self.forest.insert(*tree, entry);
            }
        }
    }

    /// The StopPx that the market would reach first.
    pub(crate) fn nearest(&self, at: InstrumentIndex, side: Side) -> Option<Ticks> {
        let (root, _) = self.forest.root(self.trees[group(at, side)])?;
        Some(root.subtree.stop.abs())
    }

    /// The oldest order with that StopPx.
    pub(crate) fn first(&self, at: InstrumentIndex, side: Side) -> Option<Slot> {
        let (&(mut entry), mut children) = self.forest.root(self.trees[group(at, side)])?;
        let nearest = entry.subtree.stop;
        loop {
            let has_it = |tree| {
                let (&(mut child), below) = self.forest.root(tree)?;
                entry.push_down(&mut child);
                (child.subtree.stop == nearest).then_some((child, below))
            };
            (entry, children) = match has_it(children[0]) {
                Some(older) => older,
                None if entry.own.stop == nearest => return Some(entry.slot),
                None => has_it(children[1]).expect("some order has the nearest StopPx"),
            };
        }
    }

    /// The orders of an instrument: buyers, then sellers, each oldest first.
    pub(crate) fn all(&self, at: InstrumentIndex) -> impl Iterator<Item = TrailingStop> {
        let trees = [Side::Buy, Side::Sell].map(|side| self.trees[group(at, side)]);
        let entries = trees.into_iter().flat_map(move |tree| {
            let next = move |entry: &Entry| self.forest.first_from(tree, entry.serial + 1);
            std::iter::successors(self.forest.first_from(tree, 0), next)
        });
        entries.map(|entry| entry.stop())
    }
}
