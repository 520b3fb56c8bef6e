//! The open orders of each owner in each instrument, oldest first.
//!
//! Lists are found through a hash table and exist only while they have orders, so memory does not
//! grow with owners × instruments. An owner's *current* list, the one it used last, needs no lookup
//! and the first owners keep it even if it is empty. Used by `rules/orders/mass_actions.rs`.

use crate::collections::at::At;
use crate::collections::bit_grid::BitGrid;
use crate::collections::extent::tables;
use crate::collections::hash::mix;
use crate::collections::hash_index::HashIndex;
use crate::limits::{Limits, owners_max};
use crate::state::book::slot::Slot;
use crate::state::indices::InstrumentIndex;
use crate::state::orders::table::{Order, Orders};

/// Out of range in every table.
const NONE: u32 = u32::MAX;

/// Owners that keep an empty list. Sessions are defined before most customers trade.
const KEEPERS_MAX: usize = 1 << 16;

/// The place of an order in its list; part of the order's record.
#[derive(Clone, Copy)]
pub(crate) struct Link {
    before: Slot,
    after: Slot,
    list: u32,
}

impl Link {
    pub(super) const NONE: Self = Self { before: Slot::NONE, after: Slot::NONE, list: NONE };

    /// The next younger order of the same owner and instrument.
    pub(crate) fn after(&self) -> Option<Slot> {
        self.after.some()
    }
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
    /// The highest limit so far: lowering it ends no order.
    orders_max: usize,
    lists: Vec<List>,
    free: u32,
    /// By owner.
    current: Vec<u32>,
    index: HashIndex,
    /// By instrument: the owners that have a list.
    owners: BitGrid,
    seed: u64,
}

tables!(OrdersByInstrument: lists, current, index, owners);

impl OrdersByInstrument {
    pub(crate) fn new(seed: u64) -> Self {
        let (orders_max, lists, current, owners) = Default::default();
        Self { orders_max, lists, free: NONE, current, index: HashIndex::new(0), owners, seed }
    }

    pub(crate) fn resize(&mut self, limits: &Limits) {
        self.orders_max = self.orders_max.max(limits.orders_max);
        let owners = owners_max(limits).max(self.current.len());
        self.current.reserve_exact(owners - self.current.len());
        let lists_max =
            (self.orders_max + owners.min(KEEPERS_MAX)).min(owners * limits.instruments_max);
        self.owners.grow(limits.instruments_max, lists_max);
        self.lists.reserve_exact(lists_max.saturating_sub(self.lists.len()));
        self.index.grow(lists_max, self.lists.is_empty());
    }

    /// Owners are added in the order of their indices.
    pub(crate) fn add_owner(&mut self, owner: u32) {
        self.current.resize(owner as usize + 1, NONE);
    }

    /// Appends an order of the table to its list.
    pub(crate) fn push(&mut self, orders: &mut Orders, slot: Slot) {
        let order = *orders.get(slot);
        orders.record_mut(slot).link = self.append(orders, &order);
    }

    /// The same for an order that is about to be stored, with the link that this returns.
    #[inline(always)]
    pub(crate) fn append(&mut self, orders: &mut Orders, order: &Order) -> Link {
        let mut current = self.current[At(order.owner)];
        let slot = order.slot();
        let mut list = self.lists.get_mut(current as usize);
        if list.as_ref().is_none_or(|list| list.instrument != order.instrument) {
            current = self.select(order.owner, order.instrument);
            list = self.lists.get_mut(current as usize);
        }
        let list = list.expect("it was selected");
        let before = Slot(std::mem::replace(&mut list.last, slot.0));
        match orders.link_mut(before) {
            Some(link) => link.after = slot,
            None => list.first = slot.0,
        }
        Link { before, after: Slot::NONE, list: current }
    }

    /// Makes the list of another instrument the current one.
    #[inline(never)]
    fn select(&mut self, owner: u32, instrument: InstrumentIndex) -> u32 {
        let previous = self.current[At(owner)];
        if self.lists.get(previous as usize).is_some_and(|list| list.first == NONE) {
            self.release(previous);
        }
        let list = self.find(owner, instrument).unwrap_or_else(|| self.create(owner, instrument));
        self.current[At(owner)] = list;
        list
    }

    /// Removes the order with this link from its list.
    #[inline(always)]
    pub(crate) fn unlink(&mut self, orders: &mut Orders, Link { before, after, list }: Link) {
        match orders.link_mut(before) {
            Some(link) => link.after = after,
            None => self.lists[At(list)].first = after.0,
        }
        if let Some(link) = orders.link_mut(after) {
            link.before = before;
            return;
        }
        let shortened = &mut self.lists[At(list)];
        shortened.last = before.0;
        let owner = shortened.owner as usize;
        if before == Slot::NONE && (self.current[owner] != list || owner >= KEEPERS_MAX) {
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
            self.release(self.current[At(owner)]);
        }
    }

    /// Prefetches where a list is found. Returns the argument of [`Self::prefetch_list`].
    #[inline(always)]
    pub(crate) fn prefetch_index(&self, owner: u32, instrument: InstrumentIndex) -> u32 {
        let hash = self.hash(owner, instrument);
        self.index.prefetch(hash);
        hash
    }

    #[inline(always)]
    pub(crate) fn prefetch_list(&self, hash: u32) {
        prefetch_index::prefetch_index(&self.lists, self.index.guess(hash) as usize);
    }

    /// The last order of that list, if it exists. Otherwise any slot.
    #[inline(always)]
    pub(crate) fn probable_last(&self, hash: u32) -> Slot {
        self.lists.get(self.index.guess(hash) as usize).map_or(Slot::NONE, |list| Slot(list.last))
    }

    /// Prefetches what [`Self::unlink`] changes. The order itself must have been fetched.
    #[inline(always)]
    pub(crate) fn prefetch_unlink(&self, orders: &Orders, slot: Slot) {
        let Some(link) = orders.link_of(slot) else { return };
        orders.prefetch_link(link.before);
        orders.prefetch_link(link.after);
        prefetch_index::prefetch_index(&self.lists, link.list as usize);
    }

    #[inline(always)]
    fn find(&self, owner: u32, instrument: InstrumentIndex) -> Option<u32> {
        self.index.find(self.hash(owner, instrument), |at| {
            let list = &self.lists[At(at)];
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
        let list = self.lists[At(at)];
        self.index.remove(self.hash(list.owner, list.instrument), at);
        self.owners.set(list.instrument.0, list.owner, false);
        if self.current[At(list.owner)] == at {
            self.current[At(list.owner)] = NONE;
        }
        let first = std::mem::replace(&mut self.free, at);
        self.lists[At(at)] = List { owner: NONE, first, ..list };
    }

    #[inline]
    fn hash(&self, owner: u32, instrument: InstrumentIndex) -> u32 {
        mix(self.seed, u64::from(owner) << 32 | u64::from(instrument.0)) as u32
    }
}
