//! Passes the log lines of the `raft` crate to the server log. It logs elections and rejected
//! messages, but nothing for an ordinary commit.
//!
//! Hosts appear by name. Of the informational lines, votes and transfers of leadership are `info`.
//! The others show Raft's own structures, and are `debug`.

use slog::{Drain, KV, Level, Logger, Never, OwnedKVList, Record, Serializer};
use std::collections::BTreeMap;
use std::fmt::{self, Write};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use storage::membership::members::Member;
use sys::threads::clock::monotonic_ns;

/// A host without a quorum campaigns for ever. After a burst, one line per interval is logged as
/// `info` or `warn`, and the others as `debug`.
const LINE_INTERVAL_NS: u64 = 1_000_000_000;
const BURST_LINES: u64 = 50;

/// Parts of the informational lines that an operator needs.
const NOTABLE: [&str; 3] = ["vote for", "vote from", "transfer"];
/// Real ids are random. A shorter number, as in tests, could be a term or an index.
const ID_DIGITS_MIN: usize = 10;

pub(crate) fn logger(names: HostNames) -> Logger {
    Logger::root(ToTracing { names, paid_ns: AtomicU64::default() }, slog::o!())
}

/// The names of all present and former members, by their Raft ids in decimal digits.
#[derive(Clone, Default)]
pub(crate) struct HostNames(Arc<Mutex<BTreeMap<String, String>>>);

impl HostNames {
    pub(crate) fn learn(&self, members: &[Member]) {
        let mut names = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        names.extend(members.iter().map(|member| (member.id.to_string(), member.name.clone())));
    }

    fn replace_ids(&self, mut line: String) -> String {
        let names = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        for (id, name) in names.iter().filter(|(id, _)| id.len() >= ID_DIGITS_MIN) {
            line = line.replace(id, name);
        }
        line
    }
}

struct ToTracing {
    names: HostNames,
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
        let is_informational = record.level() == Level::Info;
        let is_notable = NOTABLE.iter().any(|part| line.0.contains(part));
        // The text of a notable line has its values already.
        if !(is_informational && is_notable) {
            let _ = record.kv().serialize(record, &mut line);
        }
        let line = self.names.replace_ids(line.0);
        if is_informational && !is_notable {
            tracing::debug!("{line}");
            return Ok(());
        }
        let now = monotonic_ns();
        let paid = self.paid_ns.load(Ordering::Relaxed).max(now) + LINE_INTERVAL_NS;
        if paid > now + BURST_LINES * LINE_INTERVAL_NS {
            tracing::debug!("{line}");
            return Ok(());
        }
        self.paid_ns.store(paid, Ordering::Relaxed);
        match record.level() {
            Level::Info => tracing::info!("{line}"),
            _ => tracing::warn!("{line}"),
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
