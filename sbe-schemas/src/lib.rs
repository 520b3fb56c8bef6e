//! All messages of portcullis as SBE: log records, order entry and market data.
//!
//! The XML files in `schemas/` are the source. `cargo run -p sbe-generator` writes `generated/`
//! from them: the types and one module of messages per schema, as lists that `macros.rs` turns into
//! code. Bytes are read in place (`zerocopy`), and no input causes a panic. Start at `header.rs`:
//! the header, [`header::Message`] and its errors.

#![no_std]
#![forbid(unsafe_code)]

pub mod amount;
pub mod checksum;
mod command_head;
pub mod description;
mod generated;
pub mod header;
#[doc(hidden)]
pub mod macros;
mod recap;
pub mod show;
pub mod tail;
pub mod units;

pub use amount::{Amount, AmountError};
pub use generated::{journal, market_data, order_entry, types};

/// For the other crates of portcullis; not a stable interface.
#[doc(hidden)]
pub mod internal {
    pub use crate::generated::request_fields;
    pub use crate::recap::{INDICATIVE, RESULT, Recap};

    /// Most partitions of a venue.
    pub const PARTITIONS_MAX: u8 = 16;

    /// Odd constants for hashes: the fractional parts of the golden ratio and of sqrt 2.
    pub const K0: u64 = 0x9E37_79B9_7F4A_7C15;
    pub const K1: u64 = 0x6A09_E667_F3BC_C909;
}

/// The report of an expired order has the same fields as that of a cancelled one.
impl From<order_entry::ExecutionReportExpired> for order_entry::ExecutionReportCanceled {
    fn from(expired: order_entry::ExecutionReportExpired) -> Self {
        zerocopy::transmute!(expired)
    }
}

impl From<order_entry::ExecutionReportCanceled> for order_entry::ExecutionReportExpired {
    fn from(canceled: order_entry::ExecutionReportCanceled) -> Self {
        zerocopy::transmute!(canceled)
    }
}
