//! The open orders of each owner in each instrument, oldest first.
//!
//! Lists are found through a hash table and exist only while they have orders, so memory does not
//! grow with owners × instruments. An owner's *current* list, the one it used last, needs no lookup
//! and the first owners keep it even if it is empty. Used by `rules/orders/mass_actions.rs`.

use crate::collections::bit_grid::BitGrid;
use crate::collections::extent::{Extent, Tables};
use crate::collections::hash::mix;
use crate::collections::hash_index::HashIndex;
use crate::collections::tables::grow_zeroed;
use crate::limits::{Limits, owners_max};
use crate::state::book::slot::Slot;
use crate::state::indices::InstrumentIndex;
use zerocopy::{FromZeros, Immutable, IntoBytes};

/// Out of range in every table.
const NONE: u32 = u32::MAX;

/// Owners that keep an empty list. Sessions are defined before most customers trade.
const KEEPERS_MAX: usize = 1 << 16;

#[derive(Clone, Copy, FromZeros, IntoBytes, Immutable)]
#[repr(C)]
struct Link {
    before: u32,
    after: u32,
    list: u32,
}

#[derive(Clone, Copy)]
struct List {
    /// `NONE`: the list is free, and `first` is the next free one.
    owner: u32,
    instrument: InstrumentIndex,
    first: u32,
    last: u32,
}

pub(crate) struct OrdersByInstrument {
    /// By order slot.
    links: Vec<Link>,
    lists: Vec<List>,
    free: u32,
    /// By owner.
    current: Vec<u32>,
    index: HashIndex,
    /// By instrument: the owners that have a list.
    owners: BitGrid,
    seed: u64,
}

impl OrdersByInstrument {
    /// As [`Tables::visit_tables`], for this many order slots.
    pub(crate) fn visit_tables(&self, slots: usize, visit: &mut impl FnMut(Extent)) {
        visit(Extent::prefix(&self.links, slots));
        self.lists.visit_tables(visit);
        self.current.visit_tables(visit);
        self.index.visit_tables(visit);
        self.owners.visit_tables(visit);
    }
}

impl OrdersByInstrument {
    pub(crate) fn new(seed: u64) -> Self {
        let (links, lists, current, owners) = Default::default();
        Self { links, lists, free: NONE, current, index: HashIndex::new(0), owners, seed }
    }

    pub(crate) fn resize(&mut self, limits: &Limits) {
        grow_zeroed(&mut self.links, limits.orders_max);
        let owners = owners_max(limits).max(self.current.len());
        self.current.reserve_exact(owners - self.current.len());
        let lists_max =
            (self.links.len() + owners.min(KEEPERS_MAX)).min(owners * limits.instruments_max);
        self.owners.grow(limits.instruments_max, lists_max);
        self.lists.reserve_exact(lists_max.saturating_sub(self.lists.len()));
        self.index.grow(lists_max, self.lists.is_empty());
    }

    /// Owners are added in the order of their indices.
    pub(crate) fn add_owner(&mut self, owner: u32) {
        self.current.resize(owner as usize + 1, NONE);
    }

    /// Appends an order to its owner's current list. `false`: that is of another instrument.
    #[inline(always)]
    pub(crate) fn push_to_current(&mut self, owner: u32, at: InstrumentIndex, slot: Slot) -> bool {
        let current = self.current[owner as usize];
        let list = self.lists.get_mut(current as usize).filter(|list| list.instrument == at);
        let Some(list) = list else { return false };
        let before = std::mem::replace(&mut list.last, slot.0);
        let links = self.links.as_mut_slice();
        match links.get_mut(before as usize) {
            Some(link) => link.after = slot.0,
            None => list.first = slot.0,
        }
        links[slot.0 as usize] = Link { before, after: NONE, list: current };
        true
    }

    /// Makes the list of another instrument the current one.
    #[inline(always)]
    pub(crate) fn select(&mut self, owner: u32, instrument: InstrumentIndex) {
        let previous = self.current[owner as usize];
        if self.lists.get(previous as usize).is_some_and(|list| list.first == NONE) {
            self.release(previous);
        }
        let known = self.find(owner, instrument);
        self.current[owner as usize] = known.unwrap_or_else(|| self.create(owner, instrument));
    }

    #[inline(always)]
    pub(crate) fn remove(&mut self, slot: Slot) {
        let links = self.links.as_mut_slice();
        let Link { before, after, list } = links[slot.0 as usize];
        match links.get_mut(before as usize) {
            Some(link) => link.after = after,
            None => self.lists[list as usize].first = after,
        }
        if let Some(link) = links.get_mut(after as usize) {
            link.before = before;
            return;
        }
        let shortened = &mut self.lists[list as usize];
        shortened.last = before;
        let owner = shortened.owner as usize;
        if before == NONE && (self.current[owner] != list || owner >= KEEPERS_MAX) {
            self.release(list);
        }
    }

    pub(crate) fn first(&self, owner: u32, instrument: InstrumentIndex) -> Option<Slot> {
        Slot(self.lists[self.find(owner, instrument)? as usize].first).some()
    }

    /// The first owner from this one on that has orders in an instrument.
    pub(crate) fn owner_from(&mut self, instrument: InstrumentIndex, from: u32) -> Option<u32> {
        let mut owner = from;
        loop {
            owner = self.owners.first_from(instrument.0, owner)?;
            if self.first(owner, instrument).is_some() {
                return Some(owner);
            }
            // Only a current list can be empty. Without it, the next search is shorter.
            self.release(self.current[owner as usize]);
        }
    }

    pub(crate) fn after(&self, slot: Slot) -> Option<Slot> {
        Slot(self.links[slot.0 as usize].after).some()
    }

    #[inline]
    pub(crate) fn prefetch(&self, slot: Slot) {
        prefetch_index::prefetch_index(&self.links, slot.0 as usize);
    }

    #[inline(always)]
    fn find(&self, owner: u32, instrument: InstrumentIndex) -> Option<u32> {
        self.index.find(self.hash(owner, instrument), |at| {
            let list = &self.lists[at as usize];
            (list.owner, list.instrument) == (owner, instrument)
        })
    }

    #[inline(never)]
    fn create(&mut self, owner: u32, instrument: InstrumentIndex) -> u32 {
        let list = List { owner, instrument, first: NONE, last: NONE };
        let at = if let Some(free) = self.lists.get_mut(self.free as usize) {
            std::mem::replace(&mut self.free, std::mem::replace(free, list).first)
        } else {
            self.lists.push(list);
            self.lists.len() as u32 - 1
        };
        self.index.insert(self.hash(owner, instrument), at);
        self.owners.set(instrument.0, owner, true);
        at
    }

    #[inline(never)]
    fn release(&mut self, at: u32) {
        let list = self.lists[at as usize];
        self.index.remove(self.hash(list.owner, list.instrument), at);
        self.owners.set(list.instrument.0, list.owner, false);
        if self.current[list.owner as usize] == at {
            self.current[list.owner as usize] = NONE;
        }
        let first = std::mem::replace(&mut self.free, at);
        self.lists[at as usize] = List { owner: NONE, first, ..list };
    }

    #[inline]
    fn hash(&self, owner: u32, instrument: InstrumentIndex) -> u32 {
        mix(self.seed, u64::from(owner) << 32 | u64::from(instrument.0)) as u32
    }
}
