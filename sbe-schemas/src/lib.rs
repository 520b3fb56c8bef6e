//! All messages of portcullis as SBE: log records, order entry and market data.
//!
//! The XML files in `schemas/` are the source. `cargo run -p sbe-generator` writes `generated/`
//! from them: the types and one module of messages per schema, as lists that `macros.rs` turns into
//! code. Bytes are read in place (`zerocopy`), and no input causes a panic. Start at `header.rs`:
//! the header, [`header::Message`] and its errors.

#![no_std]
#![forbid(unsafe_code)]

pub mod amount;
mod command_head;
pub mod description;
mod generated;
pub mod header;
#[doc(hidden)]
pub mod macros;
pub mod show;
pub mod tail;

pub use amount::{Amount, AmountError};
pub use generated::{journal, market_data, order_entry, types};

/// For the other crates of portcullis; not a stable interface.
#[doc(hidden)]
pub mod internal {
    /// The mantissa of 1: prices, quantities and amounts count 10⁻⁸.
    pub const ONE: i64 = 100_000_000;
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
