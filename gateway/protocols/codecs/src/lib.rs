//! Encoding and decoding of FIX 4.4 and SBE messages. No socket, no clock, no session.
#![doc(hidden)]
#![forbid(unsafe_code)]

pub mod command_slot;
pub mod directory;
mod fee;
pub mod fix;
mod former_symbols;
pub mod sbe;
mod symbol_index;
pub mod trading_day;
