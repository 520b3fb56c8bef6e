//! Values of FIX fields: exact decimals, and times.

pub mod decimal;
pub mod time;
