//! Data that follows from the log, and the shadow engine that writes it: snapshots, message stores,
//! feed history. All of it can be made again from the log, if the log has its beginning.

pub mod feed_history;
pub mod message_store;
pub mod report_counts;
mod resends;
pub mod shadow_engine;
pub mod snapshot_interval;
mod snapshot_writer;
pub mod snapshots;
mod to_files;

#[doc(hidden)]
pub use crate::compat::in_derived::*;

/// What the server needs of this module. It is not a part of the public API.
#[doc(hidden)]
pub mod internal {
    pub use super::resends::{Served, SharedResender};
}
