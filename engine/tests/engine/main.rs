//! The engine's integration tests, in one binary.
//!
//! `common/` has the test rig, `play/` runs the scripts of `../spec`, and `oracle/` is a second,
//! simple implementation of the rulebook. Random tests use a tenth of their seeds unless
//! `PORTCULLIS_FULL=1` is set.
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test")]

mod admin;
mod agree;
mod bounded;
mod calendar;
mod calls;
mod common;
mod comparison;
mod edges;
mod extremes;
mod fixtures;
mod guarantees;
mod halts;
mod hostile;
mod hours;
mod money;
mod no_alloc;
mod oracle;
mod partitions;
mod paths;
mod play;
mod probes;
mod progress;
mod reference_data;
mod replay;
mod rules;
mod session;
mod slices;
mod snapshot;
mod spec;
mod worked_books;

/// Counts per thread, so tests that run in parallel do not disturb each other.
#[global_allocator]
static COUNTING: testkit::allocations::Counting = testkit::allocations::Counting;
