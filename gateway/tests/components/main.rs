//! Tests of the crates under `gateway/` within one process, and of the source tree and manual.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    missing_docs,
    unreachable_pub,
    reason = "a test"
)]

mod app_input;
mod cluster_parts;
mod fix_codec;
mod fix_no_alloc;
mod fuzz;
mod guide;
mod health;
mod intake;
mod layers;
mod no_alloc;
mod pages;
mod transport;

#[global_allocator]
static COUNTING: testkit::allocations::Counting = testkit::allocations::Counting;
