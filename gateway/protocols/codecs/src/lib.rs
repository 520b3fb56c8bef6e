//! Encoding and decoding of FIX 4.4 and SBE messages. No socket, no clock, no session.
#![forbid(unsafe_code)]

pub mod command_slot;
pub mod directory;
pub mod fix;
mod former_symbols;
pub mod sbe;
pub mod trading_day;
