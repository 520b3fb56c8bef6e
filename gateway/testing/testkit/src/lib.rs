//! What the tests of several crates share. Only ever a dev-dependency.
//!
//! [`fix`] writes and reads FIX messages without I/O; [`FixClient`] drives it over a blocking
//! socket; [`Venue`] is the `portcullis` binary as a child process with ports and data of its own,
//! [`Listener`] a subscriber of its feed. [`allocations`] counts what a thread allocates,
//! `python` installs third-party programs, and [`tier`] selects seeds and reports skips. The rig
//! that configures venues and clusters is in [`rig`]. Nothing here depends on the venue's code,
//! so an error in its codec cannot hide behind the same error in a test client.
#![doc(hidden)]
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test fails where it stands")]

pub mod allocations;
pub mod fix;
mod fix_client;
pub mod fix_rules;
mod fixtures;
mod install;
mod listener;
mod ports;
mod python;
pub mod rig;
pub mod sandbox;
mod shifted_clock;
pub mod tier;
mod venue;
mod veth;

pub use fix_client::FixClient;
pub use fixtures::unpack_fixture;
pub use install::install;
pub use listener::{Listener, is_live, orders};
pub use ports::{free_address, free_port};
pub use python::python;
pub use shifted_clock::ShiftedClock;
pub use venue::{Venue, built, program, scratch};
pub use veth::Veth;

use std::time::{Duration, Instant};

/// How long a test waits for what must happen. Long enough for a host that is ten times slower than
/// ours and busy; a test that passes never waits for the end of it.
pub const WAIT_TIMEOUT: Duration = Duration::from_secs(120);

/// Waits until `is_so`, and fails the test if that takes longer than [`WAIT_TIMEOUT`].
#[track_caller]
pub fn wait_until(subject: &str, mut is_so: impl FnMut() -> bool) {
    let begun = Instant::now();
    while !is_so() {
        assert!(begun.elapsed() < WAIT_TIMEOUT, "not within {WAIT_TIMEOUT:?}: {subject}");
        // Some conditions start a process, so a long wait polls less often.
        let pause = Duration::from_millis(1) + begun.elapsed() / 8;
        std::thread::sleep(pause.min(Duration::from_millis(100)));
    }
}

/// These bytes of a test stream, in which any loss, repetition or swap shows.
pub fn patterned(stream: u64, range: std::ops::Range<usize>) -> Vec<u8> {
    let mixed = |at| (at as u64 ^ stream << 40).wrapping_mul(0x9E37_79B9_7F4A_7C15);
    range.map(|at| (mixed(at) >> 56) as u8).collect()
}
