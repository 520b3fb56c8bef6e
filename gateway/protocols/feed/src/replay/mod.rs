//! Replay of feed messages that subscribers have lost, by UDP and TCP, on one cold thread.

pub mod control;
mod earlier_days;
pub mod rate_limit;
pub mod recent_packets;
pub mod service;
pub mod source;
pub mod tcp;
pub mod udp;
mod viewer;
