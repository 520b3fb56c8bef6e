//! The snapshot of a live book, which is only added up. Building it would cost as much as all the
//! book's messages, in every cycle.

use crate::book::{Book, RestingOrder};
use sbe_schemas::market_data as md;

/// A snapshot of up to so many orders is also kept as a list. It can then repair its book at once,
/// which takes under a millisecond.
pub(super) const ORDERS_KEPT_MAX: u32 = 4096;

#[derive(Debug)]
pub(crate) struct Digest {
    pub(crate) begin: md::SnapshotBegin,
    orders: u32,
    checksum: u64,
    kept: Option<Vec<RestingOrder>>,
}

impl Digest {
    /// It takes the empty `buffer` if it keeps its orders.
    pub(super) fn new(begin: md::SnapshotBegin, buffer: &mut Vec<RestingOrder>) -> Self {
        let kept = (begin.orders.get() <= ORDERS_KEPT_MAX).then(|| std::mem::take(buffer));
        Self { begin, orders: 0, checksum: 0, kept }
    }

    pub(super) fn return_buffer(self, buffer: &mut Vec<RestingOrder>) {
        if let Some(kept) = self.kept {
            *buffer = kept;
            buffer.clear();
        }
    }

    /// `false`: the order contradicts the snapshot.
    #[inline]
    pub(super) fn add(&mut self, message: &md::SnapshotOrder) -> bool {
        let Some(order) = RestingOrder::of_snapshot(message) else { return false };
        if message.instrument != self.begin.instrument || self.orders == self.begin.orders.get() {
            return false;
        }
        self.orders += 1;
        self.checksum = self.checksum.wrapping_add(order.sum());
        if let Some(kept) = &mut self.kept {
            kept.push(order);
        }
        true
    }

    pub(super) fn is_right(&self, end: &md::SnapshotEnd) -> bool {
        crate::pieces::belong_together(&self.begin, end)
            && end.orders.get() == self.orders
            && end.checksum.get() == self.checksum
    }

    pub(super) fn has_orders_of(&self, book: &Book) -> bool {
        self.orders as usize == book.orders() && self.checksum == book.checksum()
    }

    /// `None`: the orders were not kept, or contradict each other.
    pub(super) fn to_book(&self) -> Option<Book> {
        let mut book = Book::empty_at(self.begin.rpt_seq.get());
        self.kept.as_ref()?.iter().try_for_each(|order| book.put_order(*order)).ok()?;
        Some(book)
    }
}
