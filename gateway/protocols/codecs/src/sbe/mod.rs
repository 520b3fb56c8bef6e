//! SBE order entry: SBE 1.0 messages of order-entry.xml in a simple frame.
//!
//! ```text
//! bytes ─ frame.rs ─► message ─ inbound.rs ─► one command
//! bytes ◄─ outbound.rs ─ event
//! ```
//! The codec borrows its input, allocates nothing, uses no socket and no clock, knows no expected
//! sequence number, and handles every input. Rules: docs/wire/sbe.md.

#![cfg_attr(
    not(test),
    deny(
        clippy::indexing_slicing,
        clippy::unwrap_used,
        clippy::expect_used,
        clippy::panic,
        clippy::string_slice
    )
)]

mod earlier;
pub mod frame;
pub mod inbound;
pub mod outbound;
pub mod peer;
