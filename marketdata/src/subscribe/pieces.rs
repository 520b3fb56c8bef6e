//! Recovers a book from several incomplete snapshots.
//!
//! A snapshot of a large book has thousands of packets, so on a network that loses one in a hundred
//! none is ever complete. What one snapshot lacks, the next one has: the orders of the earlier one
//! are brought up to date with the messages that the subscriber has kept, and both are joined. The
//! result must have the number of orders and the checksum of the later snapshot.

use crate::book::{Book, BookError, BookMessage};
use sbe_schemas::market_data as md;

/// A snapshot of which packets are missing.
#[derive(Clone, Debug)]
pub(crate) struct Piece {
    pub(crate) begin: md::SnapshotBegin,
    /// `None`: it is missing.
    pub(crate) end: Option<md::SnapshotEnd>,
    pub(crate) book: Book,
}

impl Piece {
    /// Adds what an earlier snapshot has and this one lacks. `between`: all book messages after the
    /// earlier one and up to this one.
    pub(crate) fn join<'m>(
        &mut self,
        earlier: Self,
        between: impl Iterator<Item = &'m BookMessage>,
    ) {
        let mut old = earlier.book;
        for message in between {
            match old.change_known(message) {
                Ok(()) | Err(BookError::UnknownOrder) => {}
                Err(_) => return, // The earlier snapshot is wrong.
            }
        }
        self.book.complete_from(&old);
    }

    /// Whether it has every order.
    pub(crate) fn is_whole(&self) -> bool {
        self.end.is_some_and(|end| is_right(&self.begin, &end, &self.book))
    }
}

/// Whether a book is the one that a snapshot describes.
pub(crate) fn is_right(begin: &md::SnapshotBegin, end: &md::SnapshotEnd, book: &Book) -> bool {
    belong_together(begin, end)
        && end.orders.get() as usize == book.orders()
        && end.checksum.get() == book.checksum()
}

pub(crate) fn belong_together(begin: &md::SnapshotBegin, end: &md::SnapshotEnd) -> bool {
    end.instrument == begin.instrument && end.orders == begin.orders && end.rpt_seq == begin.rpt_seq
}
