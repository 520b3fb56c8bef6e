//! Tells the venue that this standby copies its log. One that hangs or is rejected falls silent.

use super::FollowArgs;
use anyhow::{Context, anyhow};
use std::io::ErrorKind;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use storage::log_stream::Source;
use storage::log_stream::consumers::Consumers;
use storage::log_stream::reports::{Presence, Reporter, report_rejected_standby};
use sys::bounded_read::{SMALL_FILE_BYTES_MAX, read_text_at_most};
use sys::host::host_name;
use sys::threads::clock::monotonic_ns;

/// Keeps the name when the directory moves to a new host or container.
const NAME_FILE: &str = "standby.name";
const BEAT_LASTS_NS: u64 = 2_000_000_000;
const HOST_CHARS_MAX: usize = 40;

#[derive(Default)]
pub(super) struct Heartbeat {
    /// The time until which the standby counts as copying.
    alive_until: Arc<AtomicU64>,
    /// `None`: the reports have not started.
    standby: Option<Standby>,
}

struct Standby {
    name: String,
    instance: u64,
}

impl Heartbeat {
    pub(super) fn beat(&self) {
        self.alive_until.store(monotonic_ns() + BEAT_LASTS_NS, Ordering::Relaxed);
    }

    /// Starts the reports.
    pub(super) fn report(&mut self, args: &FollowArgs, source: &Source) -> anyhow::Result<()> {
        // The same after a restart, so that the venue does not take it for a second standby.
        let place = format!("{}:{}", host_name(), args.data.canonicalize()?.display());
        let instance = crc32c::crc32c(place.as_bytes());
        let file = args.data.join(NAME_FILE);
        let name = choose_name(&file, args.name.as_deref(), instance)
            .with_context(|| file.display().to_string())?;
        let consumer = format!("standby {name}");
        let alive_until = Arc::clone(&self.alive_until);
        self.standby = Some(Standby { name: name.clone(), instance: instance.into() });
        let presence =
            Box::new(move || match monotonic_ns() < alive_until.load(Ordering::Relaxed) {
                true => Presence::Standby(name.clone()),
                false => Presence::Running,
            });
        Reporter { consumer, instance: instance.into(), presence }.start(source);
        Ok(())
    }

    /// Makes a restored venue expect this standby, which it has forgotten and now rejects.
    pub(super) fn report_rejection(&self, source: &Source) {
        if let Some(Standby { name, instance }) = &self.standby {
            report_rejected_standby(source, name, *instance);
        }
    }
}

pub(super) fn parse_name(text: &str) -> Result<String, &'static str> {
    match Consumers::is_name(text) {
        true => Ok(text.into()),
        false => Err("a name has 1 to 64 letters, digits, `-`, `_` and `.`"),
    }
}

fn choose_name(file: &Path, given: Option<&str>, instance: u32) -> anyhow::Result<String> {
    let kept = match read_text_at_most(file, SMALL_FILE_BYTES_MAX) {
        Err(error) if error.kind() == ErrorKind::NotFound => String::new(),
        read => read?,
    };
    let name = match given.unwrap_or(kept.trim()) {
        "" => default_name(instance),
        text => parse_name(text).map_err(|why| anyhow!(why))?,
    };
    if name != kept.trim() {
        sys::fs::file::write(file, &format!("{name}\n"))?;
    }
    Ok(name)
}

fn default_name(instance: u32) -> String {
    let host = host_name();
    let label = host.chars().take_while(|it| it.is_ascii_alphanumeric() || *it == '-');
    format!("{}-{:04x}", String::from_iter(label.take(HOST_CHARS_MAX)), instance as u16)
}
