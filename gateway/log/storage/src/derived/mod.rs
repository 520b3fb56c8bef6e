//! Data that follows from the log, and the shadow engine that writes it: snapshots, message stores,
//! feed history. All of it can be made again from the log, if the log has its beginning.
//!
//! The shadow engine stores no reports while it encodes a snapshot. Gateways therefore pass the
//! reports that they could not deliver straight to the resender (`resends/`). A resend still waits
//! for the shadow engine if it needs a report that was sent to the old connection during that
//! snapshot, or beyond 32 768 missed reports.
//!
//! The shadow engine and log consumers read the newest 4 MiB of the log from memory
//! (`journal/recent.rs`), so they do not compete with commits for the device.

mod chores;
pub mod feed_history;
pub mod message_store;
pub mod report_counts;
mod resends;
pub mod shadow_engine;
pub mod snapshot_interval;
mod snapshot_writer;
pub mod snapshots;
mod to_files;

pub use resends::rebuild::ReportSource;
pub use resends::{Served, SharedResender};
