//! Short runs of each measurement of the harness.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    missing_docs,
    unreachable_pub,
    reason = "a test"
)]

mod codec;
mod common;
mod failover;
mod feed;
mod guest;
mod instructions;
mod latency;
mod load;
mod page;
mod tick;
mod work_count;
mod worst_case;
