//! The sending side of the feed: publisher and snapshot channel.
//!
//! `event_assembler.rs` completes events (adds trade summaries, marks the last message),
//! `packer.rs` puts them into packets, `snapshot.rs` sends whole books.

pub mod event_assembler;
mod packed_book;
pub mod packer;
pub mod snapshot;
