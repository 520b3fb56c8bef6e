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
//!
//! Commands and events are sized for plain orders. Other attributes enter as extensions
//! (docs/wire/journal.md#extensions) of the command, stay in a side table (the engine's
//! `state/orders/details.rs`), and leave as a details event (docs/wire/journal.md#report-details)
//! before each FIX report. A field that the venue cannot honour becomes an *objection* in the
//! extension. The engine sends the rejection, since only it knows the order's state. Regulatory
//! fields take the same way as an annotation (docs/wire/journal.md#annotations), which the engine
//! does not interpret.
//!
//! The engine stores a session's FIX version only to keep it fixed between sequence resets.
//!
//! New, trade, cancel and replace reports skip the translation: *templates* (`outbound/template/`)
//! write each version directly, including Parties, fees, the venue's tags, drop copies and resends.
//! A template declines what is rare, such as trailing stops, at-the-close orders and text that is
//! not printable. The general encoder and the translator write those reports and all other
//! messages, and a property test requires byte-identical output from both paths.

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
