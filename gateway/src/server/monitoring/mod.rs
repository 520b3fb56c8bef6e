//! What people and programs learn about a running venue: the log on standard error, metrics, traces,
//! whether it is ready, and its problems (`observer.rs`, `diagnosis/`).

mod cluster_metrics;
mod diagnosis;
pub(crate) mod disk;
pub(crate) mod hang;
pub mod log;
pub(crate) mod metrics;
pub mod monitor;
pub(crate) mod observer;
pub(crate) mod ready;
pub(crate) mod shadow_lag;
pub mod systemd;
pub(crate) mod traces;
mod voter_lag;
pub(crate) mod watchdog;
mod xdp_metrics;
