//! How much more memory this process can get. Limits that the kernel does not report count as none.

use rustix::process::{Resource, getrlimit};
use std::fs::read_to_string;
use std::path::Path;

/// Memory that is available without swapping, within the limits of this process's cgroups (v2).
pub fn available_bytes() -> u64 {
    let cgroups = read_to_string("/proc/self/cgroup").unwrap_or_default();
    let own = cgroups.lines().find_map(|line| line.strip_prefix("0::/")).unwrap_or_default();
    let left_in = |group: &Path| {
        let group = Path::new("/sys/fs/cgroup").join(group);
        Some(
            number(group.join("memory.max"), "")?
                .saturating_sub(number(group.join("memory.stat"), "anon ")?),
        )
    };
    let of_host = number("/proc/meminfo", "MemAvailable:").map_or(u64::MAX, |kib| kib << 10);
    Path::new(own).ancestors().filter_map(left_in).fold(of_host, u64::min)
}

/// Bytes that can still be mapped under `ulimit -v` and `ulimit -d`.
pub fn address_space_left() -> u64 {
    let left = |resource, used| {
        Some(getrlimit(resource).current?.saturating_sub(number("/proc/self/status", used)? << 10))
    };
    [left(Resource::As, "VmSize:"), left(Resource::Data, "VmData:")]
        .into_iter()
        .flatten()
        .fold(u64::MAX, u64::min)
}

/// The number after `label` at the start of a line.
fn number(file: impl AsRef<Path>, label: &str) -> Option<u64> {
    let text = read_to_string(file).ok()?;
    text.lines().find_map(|line| line.strip_prefix(label))?.split_whitespace().next()?.parse().ok()
}
