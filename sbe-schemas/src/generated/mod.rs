//! Written by `cargo run -p sbe-generator` from the schemas in `schemas/`; this file is not.
//!
//! The files list types, values and fields; the macros of `macros.rs` turn them into code.

use crate::macros;

pub mod journal;
pub mod market_data;
pub mod order_entry;
pub mod request_fields;
pub mod types;
