//! Whether a consumer's host is current, and which host to follow otherwise.
//!
//! `detector.rs` decides, `probes.rs` asks the hosts, and `watch.rs` joins both on a thread.

mod detector;
mod probes;
mod watch;

pub use detector::{CHECKS_MIN, Detector, Probe, Verdict};
pub use probes::{Ranking, is_leaderless, subscribe_to_current_host};
pub use watch::HostWatch;
