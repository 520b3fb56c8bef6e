//! Lets the test rig lengthen the timeouts that are constants, so that a busy host fails no test.
//!
//! Only timeouts that declare a failure use this. Intervals and configured timeouts do not. The
//! slack is added, because a stall takes the same time from every timeout, and nested timeouts keep
//! their order. A build without debug assertions has no slack, and does not read the variable.

use std::sync::LazyLock;
use std::time::Duration;

/// Set by the test rig, and by nothing else.
const VARIABLE: &str = "PORTCULLIS_TEST_SLACK_S";

/// What is added to each timeout: nothing, except in the tests.
///
/// # Panics
/// If the rig has set an invalid value.
pub fn timeout_slack() -> Duration {
    if !cfg!(debug_assertions) {
        return Duration::ZERO;
    }
    static SLACK: LazyLock<Duration> = LazyLock::new(|| {
        let Some(text) = std::env::var_os(VARIABLE) else { return Duration::ZERO };
        let seconds = text.to_str().and_then(|text| text.parse::<u16>().ok());
        let seconds =
            seconds.unwrap_or_else(|| panic!("{VARIABLE} must be whole seconds, or unset"));
        Duration::from_secs(seconds.into())
    });
    *SLACK
}

/// `timeout`, lengthened in the tests.
pub fn with_slack(timeout: Duration) -> Duration {
    timeout + timeout_slack()
}

/// The same in nanoseconds.
pub fn with_slack_ns(timeout_ns: u64) -> u64 {
    timeout_ns + timeout_slack().as_nanos() as u64
}
