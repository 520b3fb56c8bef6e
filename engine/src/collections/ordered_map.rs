//! An ordered map and a multimap in preallocated memory. Every operation takes logarithmic time.

use crate::collections::extent::tables;
use crate::collections::forest::{Forest, Item, Tree};
use std::ops::RangeInclusive;

impl<K: Ord + Copy, V: Copy> Item for (K, V) {
    type Key = K;

    fn key(&self) -> K {
        self.0
    }
}

/// A map that allocates only beyond its reserved size.
pub(crate) struct OrderedMap<K, V> {
    forest: Forest<(K, V)>,
    tree: Tree,
}

tables!(OrderedMap<K, V>: forest);

impl<K, V> Default for OrderedMap<K, V> {
    fn default() -> Self {
        Self { forest: Forest::default(), tree: Tree::EMPTY }
    }
}

impl<K: Ord + Copy, V: Copy> OrderedMap<K, V> {
    pub(crate) fn reserve(&mut self, entries_max: usize) {
        self.forest.reserve(entries_max);
    }

    pub(crate) fn insert(&mut self, key: K, value: V) {
        self.tree = self.forest.insert(self.tree, (key, value));
    }

    pub(crate) fn remove(&mut self, key: K) {
        self.tree = self.forest.remove(self.tree, key);
    }

    pub(crate) fn get(&self, key: K) -> Option<V> {
        self.first_from(key).filter(|(found, _)| *found == key).map(|(_, value)| value)
    }

    /// The first entry with this key or a larger one.
    pub(crate) fn first_from(&self, key: K) -> Option<(K, V)> {
        self.forest.first_from(self.tree, key)
    }
}

/// A sorted set of table indices for each group.
pub(crate) type Groups<G> = OrderedMap<(G, u32), ()>;

impl<G: Ord + Copy> Groups<G> {
    /// Adds an index to a group, or removes it.
    pub(crate) fn set(&mut self, group: G, index: u32, is_member: bool) {
        if is_member { self.insert((group, index), ()) } else { self.remove((group, index)) }
    }

    /// The first member from this index on.
    pub(crate) fn member_from(&self, group: G, from: u32) -> Option<u32> {
        let ((found, index), ()) = self.first_from((group, from))?;
        (found == group).then_some(index)
    }

    pub(crate) fn members(&self, group: G) -> impl Iterator<Item = u32> {
        let next = move |index: &u32| self.member_from(group, index + 1);
        std::iter::successors(self.member_from(group, 0), next)
    }

    /// The members of consecutive groups, group by group.
    pub(crate) fn members_of_range(&self, groups: RangeInclusive<G>) -> impl Iterator<Item = u32> {
        let (first, last) = groups.into_inner();
        let from = move |key| self.first_from(key).map(|(key, ())| key).filter(|key| key.0 <= last);
        let next = move |&(group, index): &(G, u32)| from((group, index + 1));
        std::iter::successors(from((first, 0)), next).map(|(_, index)| index)
    }
}
