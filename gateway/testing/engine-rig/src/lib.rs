//! Drives engines without gateways: commands in, reports as text out.
//!
//! [`partitions`] joins several on simulated logs. The engine's tests give them fixed definitions,
//! and the simulator the admin service.
#![doc(hidden)]
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test")]

pub mod commands;
pub mod partitions;
pub mod reports;
pub mod rings;

/// 2026-01-05, 09:00 UTC.
pub const MORNING: u64 = (20_458 * 24 + 9) * 3600 * sbe_schemas::units::NS_PER_S;
