//! Tests the feed from end to end without a real network: an engine, the packers, a simulated
//! network that loses packets, and subscribers whose books must equal the engine's.
//!
//! `venue.rs` drives an engine with random orders, `network.rs` simulates the network. The tests:
//! `loss.rs` (recovery under random loss), `events.rs` (ends of events), `scripts.rs` (single
//! cases), `books.rs` (messages that a book accepts and rejects), `hostile.rs` (damaged bytes),
//! `document.rs` (docs/wire/feed.md), `golden.rs` (packets that never change), `pacing.rs`.

mod books;
mod document;
mod events;
mod golden;
mod hostile;
mod loss;
mod network;
mod pacing;
mod plain_book;
mod scripts;
mod snapshot_cycle;
mod venue;
mod views;
