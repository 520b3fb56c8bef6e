//! QuickFIX C++, QuickFIX/J, Philadelphia and the SBE reference tool against the real program.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    missing_docs,
    unreachable_pub,
    reason = "a test"
)]

mod client;
mod dictionaries;
mod java;
mod market_data;
mod orders;
mod server;
mod shapes;
mod validation;
mod versions;
mod wireshark;
