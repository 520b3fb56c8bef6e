//! The C library; docs/clients.md describes it. `include/portcullis.h` is generated from this
//! crate.
//!
//! `orders/` and `feed/` wrap the client and the feed of `venue-client`, and decide nothing.
//! `boundary.rs` turns errors and panics into a status.

#![allow(non_camel_case_types, reason = "the names are those of the header")]
#![allow(unreachable_pub, reason = "cbindgen exports only what is `pub`")]
#![allow(clippy::missing_safety_doc, reason = "all functions have the contract of `pc_status`")]

mod boundary;
mod feed;
mod instrument;
mod notices;
mod orders;
mod pool;
