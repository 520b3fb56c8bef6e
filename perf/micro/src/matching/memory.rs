//! Memory of this process according to Linux. Other systems are not supported.

use std::fs;

/// Resets the peak and returns the resident memory, KiB.
pub(super) fn start() -> Option<u64> {
    // If this is not permitted, the peak is that of the whole run: larger, never smaller.
    _ = fs::write("/proc/self/clear_refs", "5");
    status("VmRSS:")
}

/// Peak of resident memory since [`start`], KiB.
pub(super) fn peak_kib() -> Option<u64> {
    status("VmHWM:")
}

fn status(key: &str) -> Option<u64> {
    let status = fs::read_to_string("/proc/self/status").ok()?;
    let line = status.lines().find(|line| line.starts_with(key))?;
    line.split_whitespace().nth(1)?.parse().ok()
}
