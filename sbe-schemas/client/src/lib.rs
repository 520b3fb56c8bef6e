//! A client library for binary order entry.
//!
//! [`Session`] is the FIXP session without socket and clock. It numbers and signs messages, sends
//! keep-alives, requests missed reports again, and returns each report once, in order. [`Memory`]
//! has the state that must survive a restart of the client. [`Driver`] runs a session over a
//! blocking TCP connection. The messages are those of `sbe_schemas::order_entry`; docs/wire/sbe.md
//! has the rules. A trading program wants `venue-client`, which adds leader search and recovery.
//!
//! Reading order: `session.rs`, `wire.rs` (frames and reports as bytes), `driver.rs`.

#![forbid(unsafe_code)]

mod driver;
mod requests;
mod session;
mod typed;
mod wire;

pub use driver::Driver;
pub use requests::{MassQuote, OrderList, Request};
pub use session::{Key, Memory, Received, Session, Wants};
pub use typed::{TypedReport, reject_reason};
pub use wire::{ENCODING, Report, Width};
