//! Durations and sizes that have no range of their own must still fit in nanoseconds and bytes.

use crate::{Config, ConfigError};

/// 500 years.
const SECONDS_MAX: u64 = 500 * 365 * 86_400;
/// 4 EiB.
const MIB_MAX: u64 = 1 << 42;

impl Config {
    pub(super) fn check_magnitudes(&self) -> Result<(), ConfigError> {
        let Self { host, fix, feed, sbe, log_stream, .. } = self;
        let ms = SECONDS_MAX * 1000;
        let s = SECONDS_MAX;
        let all = [
            ("host.stall_ms", host.stall_ms, ms),
            ("host.snapshot_log_mib", host.usual_snapshot_log_mib(), MIB_MAX),
            ("host.disk_reserve_mib", host.disk_reserve_mib, MIB_MAX),
            ("fix.logon_ms", fix.logon_ms, ms),
            ("fix.slow_ms", fix.slow_ms, ms),
            ("fix.sending_time_tolerance_s", fix.sending_time_tolerance_s, s),
            ("sbe.timestamp_tolerance_s", sbe.as_ref().map_or(0, |it| it.timestamp_tolerance_s), s),
            ("feed.heartbeat_ms", feed.heartbeat_ms, ms),
            ("feed.snapshot_ms", feed.snapshot_ms, ms),
            ("feed.history_mib", feed.history_mib, MIB_MAX),
            (
                "log_stream.retention_mib",
                log_stream.as_ref().map_or(0, |it| it.retention_mib),
                MIB_MAX,
            ),
        ];
        match all.into_iter().find(|(_, value, most)| value > most) {
            None => Ok(()),
            Some((key, value, most)) => Err(self.error(
                key,
                format!("{value} is too large"),
                &format!("choose at most {most}"),
            )),
        }
    }
}
