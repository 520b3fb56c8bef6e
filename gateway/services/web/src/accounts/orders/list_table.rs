//! The order lists of one client, open and ended.

use super::index::{Indexed, Indexes, Key, Span, group_of};
use super::{List, Name};
use crate::gap::Page;
use admin::order_numbers::OrderNumbers;
use engine::state::orders::table::OrderId;
use foldhash::HashMap;

#[derive(Default)]
pub(crate) struct ListTable {
    /// By the OrderID of their first order.
    rows: HashMap<u64, List>,
    indexes: Indexes<List>,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum By {
    Entry(OrderNumbers),
    Number(OrderNumbers),
    OpenEntry,
    Name,
}

impl Indexed for List {
    type By = By;

    fn key(&self, by: By) -> Option<Key> {
        let entered = self.entered as u64;
        match by {
            By::Entry(numbers) => Some([0, entered, numbers.number(self.orders[0]), 0]),
            By::Number(numbers) => Some([0, numbers.number(self.orders[0]), 0, 0]),
            By::OpenEntry => self.ended.is_none().then_some([0, entered, 0, 0]),
            By::Name => Some([group_of(&self.name), entered, 0, 0]),
        }
    }
}

impl ListTable {
    pub(super) fn get(&self, first: OrderId) -> Option<&List> {
        self.rows.get(&first.0)
    }

    /// Replaces a list with the same first order.
    pub(super) fn add(&mut self, list: List) {
        let first = list.orders[0];
        self.remove(first);
        self.indexes.add(first.0, &list);
        self.rows.insert(first.0, list);
    }

    /// Returns the changed list.
    pub(super) fn change(
        &mut self,
        first: OrderId,
        change: impl FnOnce(&mut List),
    ) -> Option<&List> {
        let list = self.rows.get_mut(&first.0)?;
        self.indexes.change(first.0, list, change);
        Some(list)
    }

    pub(super) fn remove(&mut self, first: OrderId) -> Option<List> {
        let list = self.rows.remove(&first.0)?;
        self.indexes.remove(first.0, &list);
        Some(list)
    }

    /// The newest list with this name.
    pub(crate) fn named(&self, name: &Name) -> Option<&List> {
        let span = Span::of_group(By::Name, group_of(name));
        self.scan(span, |lists| lists.rev().find(|list| list.name == *name))
    }

    pub(crate) fn has_more_open(&self, count: usize) -> bool {
        let open = Span::of_group(By::OpenEntry, 0);
        self.rows.len() > count && self.scan(open, |lists| lists.nth(count).is_some())
    }

    /// In order of entry.
    pub(crate) fn open(&self) -> Vec<&List> {
        self.scan(Span::of_group(By::OpenEntry, 0), |lists| lists.collect())
    }

    /// With `from_id`, by `orderListId`. Otherwise in order of entry.
    pub(crate) fn page(&self, page: &Page, numbers: OrderNumbers) -> Vec<List> {
        let span = match page.from_id {
            Some(_) => Span::within(By::Number(numbers), 0, page.ids()),
            None => Span::within(By::Entry(numbers), 0, page.times()),
        };
        let is_wanted = |list: &&List| page.contains(numbers.number(list.orders[0]), list.entered);
        self.scan(span, |lists| page.cut(lists.filter(is_wanted).cloned()))
    }

    fn scan<'a, T>(
        &'a self,
        span: Span<By>,
        read: impl FnOnce(&mut dyn DoubleEndedIterator<Item = &'a List>) -> T,
    ) -> T {
        let all = self.rows.iter().map(|(id, list)| (*id, list));
        self.indexes.scan(span, all, |ids| read(&mut ids.map(|id| &self.rows[&id])))
    }
}
