//! Deterministic simulators: production code on a simulated clock, network and disk, with faults
//! from a seed. [`venue`] has one host with its clients, [`cluster`] three replicas.
#![allow(clippy::unwrap_used, clippy::expect_used, missing_docs, reason = "a test")]

pub mod cluster;
mod stop;
pub mod venue;
