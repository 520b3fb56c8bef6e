//! Deterministic simulators: production code on a simulated clock, network and disk, with faults
//! from a seed. [`venue`] has one host with its clients, [`cluster`] three replicas, and
//! [`partitions`] several engines. All start through the admin service, as the server does
//! (`administration/`).
#![doc(hidden)]
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test")]

pub mod administration;
pub mod cluster;
pub mod partitions;
mod stop;
pub mod venue;
