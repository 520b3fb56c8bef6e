//! Tests of the real `portcullis` program, in one binary so that their waits overlap.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    missing_docs,
    unreachable_pub,
    reason = "a test"
)]

mod admin;
mod admin_sessions;
mod callgrind;
mod demo;
mod document;
mod fix_feed;
mod fix_rules;
mod kill;
mod log_stream;
mod namespaces;
mod partitions;
mod reconfiguration;
mod replay;
mod runbook;
mod sandbox;
mod sbe;
mod tools;
mod upgrades;
mod wire;
