//! Tests of the generator and its codecs, in one binary. `../golden` has the reference bytes.
#![allow(clippy::unwrap_used, reason = "helpers of tests, outside of a #[test] function")]

mod faults;
mod generated;
mod golden;
mod tail;
#[allow(dead_code, unreachable_pub, reason = "generated for every use, not for these tests")]
mod test_schema;
