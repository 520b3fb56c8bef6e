//! Whether a consumer's host is current, and which host to follow otherwise.
//!
//! `detector.rs` decides, from the followed host's reports and the `responses.rs` of all hosts.
//! `probes.rs` asks the hosts, and `watch.rs` joins both to a subscription.

mod detector;
mod probes;
mod responses;
mod watch;

pub use detector::{AfterCheck, CHECKS_MIN, Detector, Verdict};
pub use probes::{Ranking, is_leaderless, subscribe_to_current_host};
pub use responses::{Probe, Response, Responses};
pub use watch::HostWatch;
