//! The baseline of a venue: what this machine needs for a request and a response without any work
//! on orders.
//!
//! `floor.rs` measures it: a TCP echo, one with two followers (`followers.rs`), the venue's
//! transport and threads without an engine (`skeleton.rs`), a durable write, a packet, a hop and
//! the clock (`machine.rs`). `responder.rs` is the floor of a FIX server.

pub(crate) mod floor;
mod followers;
pub(crate) mod machine;
pub(crate) mod report;
pub(crate) mod responder;
pub(crate) mod skeleton;

/// About the length of a NewOrderSingle of `fix.rs`.
pub(crate) const REQUEST_BYTES: usize = 200;
/// About the length of the ExecutionReport that responds to it.
pub(crate) const REPLY_BYTES: usize = 300;
