//! Generated FIX tables and pages are current, and our decoder agrees with fefix.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    missing_docs,
    unreachable_pub,
    reason = "a test"
)]

mod current;
mod differential;
mod other_fields;
