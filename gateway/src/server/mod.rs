//! `portcullis serve`: configuration, startup, threads, the operator's commands, monitoring.

pub mod administration;
pub mod config;
pub mod monitoring;
pub mod operator;
mod simulation;
pub mod startup;
pub mod threads;

#[doc(hidden)]
pub use startup::{fix_market_data, open_feed};
