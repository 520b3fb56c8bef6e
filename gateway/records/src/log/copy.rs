//! The thread that copies the log.

use anyhow::Context;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use storage::journal::{Durability, JournalReaders};
use storage::log_stream::copy::LogCopy;
use storage::log_stream::subscription::Subscription;
use storage::log_stream::{Refusal, Source, StartAt, StreamError};
use sys::fs::file::DataDir;

/// Longest wait for the next batch.
const WAIT: Duration = Duration::from_millis(100);
/// Pause before the next attempt to connect.
const RETRY: Duration = Duration::from_secs(1);

/// What the readers of the copy share with the thread that writes it.
#[derive(Default)]
pub struct Shared {
    /// Set once there is a copy: its partition, and how to read it.
    pub readers: OnceLock<(u32, JournalReaders)>,
    /// The log is needed from this sequence on.
    pub needed_from: Arc<AtomicU64>,
    /// Last command that the venue had committed when it was last heard.
    pub committed_seq: AtomicU64,
}

/// Copies until `stop` is set. A lost connection is no error.
///
/// # Errors
/// What only a person can correct: another key, another log, a full disk.
pub fn run(source: &Source, data: &Path, shared: &Shared, stop: &AtomicBool) -> anyhow::Result<()> {
    let _lock = DataDir::lock(data).with_context(|| {
        format!("{}: cannot use this directory; does another program?", data.display())
    })?;
    let mut copy =
        LogCopy::existing(data, Durability::Process).with_context(|| data.display().to_string())?;
    if let Some(copy) = &mut copy {
        begin(copy, shared);
    }
    while !stop.load(Ordering::Relaxed) {
        match follow(source, data, &mut copy, shared, stop) {
            Ok(()) => break,
            Err(error) if StreamError::is_passing(&error) => {
                tracing::warn!("{error:#}. Trying again");
                std::thread::sleep(RETRY);
            }
            Err(error) => return Err(error),
        }
    }
    copy.map_or(Ok(()), LogCopy::finish)
}

fn begin(copy: &mut LogCopy, shared: &Shared) {
    copy.keep(Arc::clone(&shared.needed_from));
    let _ = shared.readers.set((copy.partition(), copy.readers()));
}

/// One connection.
fn follow(
    source: &Source,
    data: &Path,
    copy: &mut Option<LogCopy>,
    shared: &Shared,
    stop: &AtomicBool,
) -> anyhow::Result<()> {
    let mut subscription = match copy {
        Some(copy) => copy.resume(data, source)?,
        None => first(source)?,
    };
    if copy.is_none() {
        let received = LogCopy::receive(data, &mut subscription, Durability::Process)?;
        begin(copy.insert(received), shared);
    }
    let Some(copy) = copy else { return Ok(()) };
    while !stop.load(Ordering::Relaxed) {
        copy.turn(&mut subscription, WAIT)?;
        let committed_seq = copy.seq() + copy.lag().unwrap_or(0);
        shared.committed_seq.store(committed_seq, Ordering::Relaxed);
    }
    Ok(())
}

/// From the beginning of the log if the venue still has it, otherwise from its newest snapshot.
fn first(source: &Source) -> Result<Subscription, StreamError> {
    match Subscription::open(source, StartAt::Before { seq: 1 }, true) {
        Err(StreamError::Refused { refusal: Refusal::Behind, .. }) => {
            Subscription::open(source, StartAt::Newest, true)
        }
        opened => opened,
    }
}
