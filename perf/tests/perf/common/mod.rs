//! The harness as its users start it. It looks for `portcullis` beside itself.

/// Our own binary.
pub(crate) const PERF: &str = env!("CARGO_BIN_EXE_portcullis-perf");
