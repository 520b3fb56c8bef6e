//! Passes the log lines of the `raft` crate to the server log. It logs elections and rejected
//! messages, but nothing for an ordinary commit.

use slog::{Drain, KV, Level, Logger, Never, OwnedKVList, Record, Serializer};
use std::fmt::{self, Write};
use std::sync::atomic::{AtomicU64, Ordering};
use sys::threads::clock::monotonic_ns;

/// A host without a quorum campaigns for ever. After a burst, one line per interval is logged as
/// `info` or `warn`, and the others as `debug`.
const LINE_INTERVAL_NS: u64 = 1_000_000_000;
const BURST_LINES: u64 = 50;

pub(crate) fn logger() -> Logger {
    Logger::root(ToTracing::default(), slog::o!())
}

#[derive(Default)]
struct ToTracing {
    /// When the lines so far are paid for.
    paid_ns: AtomicU64,
}

impl Drain for ToTracing {
    type Ok = ();
    type Err = Never;

    fn log(&self, record: &Record<'_>, _: &OwnedKVList) -> Result<(), Never> {
        if !record.level().is_at_least(Level::Info) || !tracing::enabled!(tracing::Level::WARN) {
            return Ok(());
        }
        let mut line = Line(format!("raft: {}", record.msg()));
        let _ = record.kv().serialize(record, &mut line);
        let now = monotonic_ns();
        let paid = self.paid_ns.load(Ordering::Relaxed).max(now) + LINE_INTERVAL_NS;
        if paid > now + BURST_LINES * LINE_INTERVAL_NS {
            tracing::debug!("{}", line.0);
            return Ok(());
        }
        self.paid_ns.store(paid, Ordering::Relaxed);
        match record.level() {
            Level::Info => tracing::info!("{}", line.0),
            _ => tracing::warn!("{}", line.0),
        }
        Ok(())
    }
}

struct Line(String);

impl Serializer for Line {
    fn emit_arguments(&mut self, key: slog::Key, value: &fmt::Arguments<'_>) -> slog::Result {
        Ok(write!(self.0, " {key}={value}")?)
    }
}
