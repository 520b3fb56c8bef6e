//! A client library for binary order entry.
//!
//! [`Session`] is the FIXP session without socket and clock. It numbers and signs messages, sends
//! keep-alives, requests missed reports again, and returns each report once, in order. [`Memory`]
//! has the state that must survive a restart of the client. [`Driver`] runs a session over a
//! blocking TCP connection. The messages are those of `sbe_schemas::order_entry`; docs/wire/sbe.md
//! has the rules.
//!
//! Reading order: `session.rs`, `wire.rs` (frames and reports as bytes), `driver.rs`.

#![forbid(unsafe_code)]

mod compat;
mod driver;
mod session;
mod wire;

pub use driver::Driver;
#[doc(hidden)]
pub use session::Heard;
pub use session::{Key, MassQuote, Memory, Received, Request, Session, Wants};
pub use wire::{ENCODING, Report, Width};
