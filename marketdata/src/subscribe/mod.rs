//! The receiving side of the feed: packets in, books and events out.
//!
//! Start at `subscriber.rs`. It uses `arbiter.rs` (merges two lines into one sequence),
//! `gap_recovery.rs` (requests missing messages), `recovery.rs` and `pieces.rs` (books from
//! snapshots) and `instrument.rs` (a book with its state). `book.rs` is a book, `feed_event.rs` has
//! the events for the caller, and `auction.rs` the exact quantities of auctions.

pub mod arbiter;
pub(crate) mod auction;
pub mod book;
mod books;
pub(crate) mod description;
mod digest;
mod discovery;
pub mod feed_event;
pub mod gap_recovery;
pub mod instrument;
pub(crate) mod listener;
pub(crate) mod look_ahead;
mod order_store;
pub(crate) mod pieces;
mod recap;
pub mod recovery;
mod silence;
pub mod subscriber;
pub(crate) mod trades;
pub(crate) mod venue;
