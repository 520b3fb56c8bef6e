//! FIX 4.4: decodes and encodes messages. `versions/` translates FIX 4.2 and 5.0 SP2 at the edge.
//!
//! ```text
//! bytes ─ frame.rs ─► body ─ fields.rs ─► fields, groups ─ validate.rs ─► valid, or 371 and 373
//! bytes ◄─ write.rs ─ values                    values/: decimals and times
//! ```
//! `fix/dictionary/mod.rs` has the rules of FIX 4.4 for tags, messages and groups; its data,
//! `fix/dictionary/tables.rs`, is generated. The codec borrows its input, allocates nothing
//! per message, uses no socket and no clock, knows no expected sequence number, and handles every
//! input. Source: FIX 4.4 with errata 20030618, vol. 1 and 2.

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

pub mod dictionary;
pub mod fields;
pub mod frame;
pub mod inbound;
pub mod outbound;
pub(crate) mod syntax;
pub mod validate;
pub mod values;
mod vectors;
pub mod versions;
mod window;
pub mod write;

pub use dictionary::tables;
pub use values::{decimal, time};

/// Ends every field.
pub const SOH: u8 = 0x01;
