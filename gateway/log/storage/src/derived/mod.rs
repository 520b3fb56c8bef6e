//! Data that follows from the log, and the shadow engine that writes it: snapshots, outboxes, feed
//! history. All of it can be made again from the log, if the log has its beginning.

pub mod feed_history;
pub mod outbox;
pub mod report_counts;
pub mod shadow_engine;
pub mod snapshot_interval;
pub mod snapshots;
