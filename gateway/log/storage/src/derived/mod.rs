//! Data that follows from the log, and the shadow engine that writes it: snapshots, message stores,
//! feed history. All of it can be made again from the log, if the log has its beginning.

pub mod feed_history;
pub mod message_store;
pub mod report_counts;
pub mod shadow_engine;
pub mod snapshot_interval;
pub mod snapshots;

#[doc(hidden)]
pub use crate::compat::in_derived::*;
