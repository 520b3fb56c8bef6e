//! Seeded runs of the simulators, and of single components on a simulated disk or network.
//!
//! A failure prints its seed. `SIM_SEED=n cargo test -p simulator` repeats it.
//! `SIM_SEEDS=n` sets the number of seeds, `SIM_FIRST=n` the first one.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    missing_docs,
    unreachable_pub,
    reason = "a test"
)]

mod abuse;
mod administration;
mod binary_session;
mod cluster;
mod disk_fails;
mod fix_rules;
mod history;
mod journal;
mod log_misbehaves;
mod partitions;
mod planted;
mod replay_service;
mod sbe_pair;
mod session_hours;
mod time_priority;

use testkit::allocations::Counting;
use testkit::tier;

#[global_allocator]
static COUNTING: Counting = Counting;

fn number(name: &str) -> Option<u64> {
    std::env::var(name).ok().and_then(|text| text.parse().ok())
}

/// The seeds of a test that has `full` of them in `scripts/soak`.
fn seeds(full: u64) -> Vec<u64> {
    let default = if tier::is_full() { full } else { tier::cases(full).min(40) };
    match number("SIM_SEED") {
        Some(seed) => vec![seed],
        None => {
            let first = number("SIM_FIRST").unwrap_or(1);
            (first..first + number("SIM_SEEDS").unwrap_or(default)).collect()
        }
    }
}

/// Whether all seeds run. Only then do the tests also check that the rare situations occur.
fn plays_all() -> bool {
    tier::is_full() && number("SIM_SEED").is_none() && number("SIM_SEEDS").is_none()
}
