//! Replication: the journals of several hosts as one log, by Raft (crate `raft`).
//!
//! A batch is committed when a majority of the hosts has written it. One batch is one entry of Raft,
//! so the protocol costs the same for one order as for a thousand. Elections, terms and the
//! comparison of logs are the crate's; nothing of them is written here.
//!
//! | file | has |
//! | --- | --- |
//! | `replica/` | the log of one host: what the partition appends to and polls |
//! | `entries.rs` | batches as entries of Raft, and the recent ones in memory |
//! | `network.rs` | messages between the hosts |
//! | `old_batches.rs` | what a host needs that was away for long |
//! | `conf_change.rs` | membership changes as Raft entries |
//! | `raft_log.rs` | the `raft` crate's own log lines |
//! | `venue_log.rs` | the log that the engine sees: one journal, or a replica |
#![doc(hidden)]
#![forbid(unsafe_code)]

mod chunks;
mod conf_change;
pub mod entries;
pub mod network;
pub mod old_batches;
mod raft_log;
pub mod replica;
pub mod venue_log;

pub use network::{Arrived, Network};
pub use old_batches::{OldBatch, OldBatches};
pub use replica::{Replica, Settings};
