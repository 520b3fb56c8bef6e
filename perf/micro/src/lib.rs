//! The parts of `portcullis-perf` that need no venue: the engine and the codecs alone.
//!
//! Matching is measured on a *flow*: a file of orders that is the same on every machine. Its trades
//! have a checksum, so a fast but wrong result is noticed.
//!
//! - `flow/`: the flow, generated or converted from a real market, and its reference matcher
//! - `matching/`: the engine, its book alone, or a subscriber of its feed, on a flow
//! - `instructions/`: the instructions of one operation on the order path, by `callgrind.rs`
//! - `work_count/`: how the instructions of each command grow with the size of the venue
#![doc(hidden)]
#![forbid(unsafe_code)]
#![cfg_attr(not(feature = "files"), allow(dead_code, reason = "only `files` uses some helpers"))]

mod callgrind;
pub mod flow;
pub mod instructions;
pub mod matching;
pub mod random;
pub mod work_count;
