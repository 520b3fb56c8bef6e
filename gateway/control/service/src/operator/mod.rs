//! The operator's view of a running host: its trading state, its health and its cluster.
//!
//! The rest of the crate receives the requests, and has everything that changes the exchange.

pub mod cluster;
pub mod host;
pub mod show;
