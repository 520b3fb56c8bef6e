//! The measurements, one file or folder each.
//!
//! `latency/`, `load/`, `tick.rs`, `abuse.rs`, `failover/` and `worst_case/` measure a running
//! venue, and `rest/` its web gateway; `codec.rs` and `feed/` measure one part of it alone.

pub(crate) mod abuse;
pub(crate) mod closed_loop;
pub(crate) mod codec;
pub(crate) mod failover;
pub(crate) mod feed;
pub(crate) mod latency;
pub(crate) mod load;
pub(crate) mod rest;
mod rounds;
pub(crate) mod tick;
pub(crate) mod worst_case;
