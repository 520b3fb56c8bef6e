//! Event ring and doorbell without the rest of the gateway, so that loom tries every interleaving of
//! their threads after a short build: `RUSTFLAGS="--cfg loom" cargo test -p loom-tests`.
#![doc(hidden)]

#[path = "../../platform/sys/src/threads/doorbell.rs"]
pub mod doorbell;
#[path = "../../platform/sys/src/threads/event_ring.rs"]
pub mod event_ring;
#[path = "../../platform/sys/src/threads/poll.rs"]
pub mod poll;
