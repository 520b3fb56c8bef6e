//! The orders of one client, open and finished.

use super::index::{Indexed, Indexes, Key, Span, group_of};
use super::{Name, Order};
use crate::gap::Page;
use admin::order_numbers::OrderNumbers;
use engine::state::orders::table::OrderId;
use foldhash::HashMap;

#[derive(Default)]
pub(crate) struct OrderTable {
    /// By OrderID. Boxed, because the map has empty places and most customers have few orders.
    rows: HashMap<u64, Box<Row>>,
    indexes: Indexes<Row>,
    /// Counts the orders that were added or renamed.
    clock: u64,
}

struct Row {
    order: Order,
    /// By the table's clock. Restored orders differ in nothing else that sorts them.
    added: u64,
    /// When it got its ClOrdID.
    named: u64,
}

#[derive(Clone, Copy, PartialEq)]
enum By {
    Entry,
    Number(OrderNumbers),
    OpenEntry,
    Name,
}

impl Indexed for Row {
    type By = By;

    fn key(&self, by: By) -> Option<Key> {
        let Self { order, added, named } = self;
        let market = order.market as u64;
        match by {
            By::Entry => Some([market, order.entered as u64, order.entry_exec_id, *added]),
            By::Number(numbers) => Some([market, numbers.number(order.id), 0, 0]),
            By::OpenEntry => order.is_open().then_some([market, order.entry_exec_id, *added, 0]),
            // Each session has its own ClOrdIDs, so another one's never hides the client's.
            By::Name => Some([group_of(&order.name), order.owner.is_none().into(), *named, 0]),
        }
    }
}

/// Rows of orders, which can be sorted when the state is no longer locked.
pub(crate) struct Unsorted<T>(Vec<((u64, u64), T)>);

impl<T> Unsorted<T> {
    pub(crate) const fn len(&self) -> usize {
        self.0.len()
    }

    pub(crate) fn in_order_of_entry(mut self) -> impl Iterator<Item = T> {
        self.0.sort_by_key(|(place, _)| *place);
        self.0.into_iter().map(|(_, row)| row)
    }
}

fn open_in(market: Option<usize>) -> Span<By> {
    let groups = market.map_or(0..=u64::MAX, |at| at as u64..=at as u64);
    Span { by: By::OpenEntry, groups, values: 0..=u64::MAX }
}

impl OrderTable {
    pub(super) fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    pub(super) fn get(&self, id: OrderId) -> Option<&Order> {
        self.rows.get(&id.0).map(|row| &row.order)
    }

    /// Only for fields that no index has.
    pub(super) fn get_mut(&mut self, id: OrderId) -> Option<&mut Order> {
        self.rows.get_mut(&id.0).map(|row| &mut row.order)
    }

    pub(super) fn add(&mut self, order: Order) {
        self.remove(order.id);
        self.clock += 1;
        let id = order.id.0;
        let row = Box::new(Row { order, added: self.clock, named: self.clock });
        self.indexes.add(id, &row);
        self.rows.insert(id, row);
    }

    /// Returns the changed order.
    pub(super) fn change(
        &mut self,
        id: OrderId,
        change: impl FnOnce(&mut Order),
    ) -> Option<&Order> {
        let row = self.rows.get_mut(&id.0)?;
        self.indexes.change(id.0, row, |row| {
            let name = row.order.name;
            change(&mut row.order);
            if row.order.name != name {
                self.clock += 1;
                row.named = self.clock;
            }
        });
        Some(&row.order)
    }

    pub(super) fn remove(&mut self, id: OrderId) -> Option<Order> {
        let row = self.rows.remove(&id.0)?;
        self.indexes.remove(id.0, &row);
        Some(row.order)
    }

    pub(super) fn remove_if(&mut self, is_removed: impl Fn(&Order) -> bool) -> Vec<Order> {
        self.indexes.clear();
        let removed = self.rows.extract_if(|_, row| is_removed(&row.order));
        removed.map(|(_, row)| row.order).collect()
    }

    /// `None`: one of them is not here.
    pub(super) fn in_order_of_arrival(
        &self,
        ids: impl Iterator<Item = OrderId>,
    ) -> Option<Vec<&Order>> {
        let mut rows = ids.map(|id| self.rows.get(&id.0)).collect::<Option<Vec<_>>>()?;
        rows.sort_by_key(|row| row.added);
        Some(rows.into_iter().map(|row| &row.order).collect())
    }

    /// The last order that has got this ClOrdID.
    pub(crate) fn named(&self, name: &Name) -> Option<&Order> {
        self.scan(Span::of_group(By::Name, group_of(name)), |rows| {
            rows.rev().map(|row| &row.order).find(|order| order.name == *name)
        })
    }

    /// Whether one instrument, or all, have more open orders than this.
    pub(crate) fn has_more_open(&self, market: Option<usize>, count: usize) -> bool {
        let all = self.rows.iter().map(|(id, row)| (*id, &**row));
        self.rows.len() > count
            && self.indexes.scan(open_in(market), all, |ids| ids.nth(count).is_some())
    }

    /// Passes the open orders of one instrument or of all to `read`, by instrument.
    pub(crate) fn open<T>(
        &self,
        market: Option<usize>,
        mut read: impl FnMut(&Order) -> T,
    ) -> Unsorted<T> {
        let placed = |row: &Row| ((row.order.entry_exec_id, row.added), read(&row.order));
        Unsorted(self.scan(open_in(market), |rows| rows.map(placed).collect()))
    }

    /// With `from_id`, by `orderId`. Otherwise in order of entry.
    pub(crate) fn page(&self, market: usize, page: &Page, numbers: OrderNumbers) -> Vec<Order> {
        let span = match page.from_id {
            Some(_) => Span::within(By::Number(numbers), market as u64, page.ids()),
            None => Span::within(By::Entry, market as u64, page.times()),
        };
        let is_wanted = |order: &&Order| page.contains(numbers.number(order.id), order.entered);
        self.scan(span, |rows| page.cut(rows.map(|row| &row.order).filter(is_wanted).cloned()))
    }

    fn scan<'a, T>(
        &'a self,
        span: Span<By>,
        read: impl FnOnce(&mut dyn DoubleEndedIterator<Item = &'a Row>) -> T,
    ) -> T {
        let all = self.rows.iter().map(|(id, row)| (*id, &**row));
        self.indexes.scan(span, all, |ids| read(&mut ids.map(|id| &*self.rows[&id])))
    }
}
