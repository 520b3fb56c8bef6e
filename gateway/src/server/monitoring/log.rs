//! The log on standard error. An operator can change its level while the venue runs.

use anyhow::{Context, anyhow};
use std::io::{self, IsTerminal, Write};
use std::sync::OnceLock;
use tracing_subscriber::filter::LevelFilter;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;
use tracing_subscriber::{Layer, Registry, fmt, reload};

/// Form of the lines.
#[derive(Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum LogFormat {
    /// Human-readable text.
    Text,
    /// One JSON object per line.
    Json,
}

/// The log is one for the whole process, and so is its level.
static LEVEL: OnceLock<reload::Handle<LevelFilter, Registry>> = OnceLock::new();

/// Writes warnings and everything above to standard error from now on.
pub fn begin(format: LogFormat) {
    begin_for(format, None);
}

/// The same. Each line names the `partition`, because the others write to the same place.
pub fn begin_for(format: LogFormat, partition: Option<u16>) {
    let (level, handle) = reload::Layer::new(LevelFilter::INFO);
    let lines = fmt::layer()
        .with_writer(move || Labelled { format, partition })
        .with_ansi(std::io::stderr().is_terminal())
        .with_target(false)
        .log_internal_errors(false); // Standard error may be closed, and a second failure is a panic.
    let lines = match format {
        LogFormat::Text => lines.boxed(),
        LogFormat::Json => lines.json().flatten_event(true).boxed(),
    };
    tracing_subscriber::registry().with(level).with(lines).init();
    let _ = LEVEL.set(handle);
}

/// Standard error. It gets each line in one call.
struct Labelled {
    format: LogFormat,
    partition: Option<u16>,
}

impl Write for Labelled {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let (label, rest) = match (self.partition, self.format, line) {
            (None, ..) => (String::new(), line),
            (Some(number), LogFormat::Json, [b'{', rest @ ..]) => {
                (format!("{{\"partition\":{number},"), rest)
            }
            (Some(number), ..) => (format!("partition {number}: "), line),
        };
        io::stderr().write_all(&[label.as_bytes(), rest].concat()).map(|()| line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Changes what is written.
///
/// # Errors
/// This is no level, or the process has no log.
pub(crate) fn set_level(name: &str) -> anyhow::Result<()> {
    let level = match name {
        "error" => LevelFilter::ERROR,
        "warn" => LevelFilter::WARN,
        "info" => LevelFilter::INFO,
        "debug" => LevelFilter::DEBUG,
        _ => return Err(anyhow!("{name} is not a level; use error, warn, info or debug")),
    };
    let handle = LEVEL.get().context("this process writes no log")?;
    handle.reload(level).context("the level cannot be changed")
}
