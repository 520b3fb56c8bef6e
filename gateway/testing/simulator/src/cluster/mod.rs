//! Three simulated hosts with one replicated log.
//!
//! `host.rs` is a host with its real journal, replica, engine and shadow engine on a simulated
//! disk; `network.rs` loses, delays and repeats messages; `world.rs` runs them and the clients, and
//! `truth.rs` checks: what is committed anywhere is the same everywhere, what was answered is never
//! lost or done twice, and no term has two leaders. `consumer.rs` follows the log.

pub mod consumer;
pub mod host;
pub mod network;
pub mod truth;
pub mod world;
