//! A journal that is kept equal to a venue's. It runs no engine and derives nothing.
//!
//! `copy.rs` adds what `serve` needs; the recorder reads a mirror with engines of its own.

use crate::feed_epoch::feed_epoch;
use crate::identity::Identity;
use crate::journal::{Begin, CopyError, Durability, Journal, JournalReaders, Layout, Settings};
use crate::log_stream::copy::{
    begin_receiving, discard_unfinished, finish_receiving, receive_file,
};
use crate::log_stream::messages::{
    Committed, Delivery, Message, Rejection, Request, StartAt, VERSION,
};
use crate::log_stream::subscription::{Source, StreamError, Subscription};
use anyhow::{Context, bail, ensure};
use engine::Log;
use engine::log::{BatchRef, RULES_VERSION, Rules, Tail};
use std::path::Path;
use std::thread::JoinHandle;
use std::time::Duration;
use sys::RealDisk;
use sys::threads::clock;

/// Pause while the device writes.
const WRITING: Duration = Duration::from_micros(100);

/// See the top of this file.
pub struct Mirror {
    journal: Journal,
    committed: Option<Committed>,
    segment_allocator: JoinHandle<()>,
}

impl Mirror {
    pub(super) fn of(mut journal: Journal) -> Self {
        let segment_allocator = journal.start_segment_allocator(false);
        journal.write_on_thread();
        journal.begin_copying();
        Self { journal, committed: None, segment_allocator }
    }

    /// Returns when no thread changes the journal's directory any more.
    pub(super) fn close(self) {
        drop(self.journal);
        self.segment_allocator.join().expect("the segment allocator does not panic");
    }

    /// Opens the journal in `data`, and checks it from `start` on.
    ///
    /// # Errors
    /// The journal is damaged, or cannot be read.
    pub fn open(data: &Path, start: Tail) -> anyhow::Result<Self> {
        let settings = Settings::new(start.partition, Durability::Process);
        let settings = settings.for_log_in(&RealDisk, data)?;
        let snapshot = Vec::new();
        let begin = Begin { tail: start, snapshot };
        Ok(Self::of(Journal::open(RealDisk, data, settings, Some(begin), None)?))
    }

    /// Begins a mirror in `data`, which has no log, from a subscription without `files`.
    ///
    /// # Errors
    /// The connection was lost, or the directory cannot be written. The next call begins again.
    pub fn receive(data: &Path, subscription: &mut Subscription) -> anyhow::Result<Self> {
        let begin = subscription.begin().clone();
        let host = subscription.host();
        let bytes = begin.segment_bytes;
        ensure!(Settings::is_segment_size(bytes), "{host}: {bytes} is not a segment size");
        let tail = Tail::from(begin.tail);
        discard_unfinished(data)?;
        begin_receiving(data)?;
        feed_epoch(&RealDisk, data, begin.feed_epoch, clock::utc_now_ns())?;
        begin.log.map_or(Ok(()), |log| log.write(&RealDisk, data))?;
        while tail.next_seq > 1 && !receive_file(data, subscription)? {}
        Layout::new(data, bytes).begin_at(&RealDisk, tail)?;
        finish_receiving(data)?;
        Self::open(data, tail)
    }

    /// Subscribes to what this mirror in `data` lacks. The venue accepts only a prefix of its log, so
    /// the mirror then adopts its identity and feed epoch.
    ///
    /// # Errors
    /// [`StreamError`], or the directory cannot be written.
    pub fn resume(
        &self,
        data: &Path,
        source: &Source,
        delivery: Delivery,
    ) -> anyhow::Result<Subscription> {
        let log = Identity::read(&RealDisk, data)?;
        let start = self.tail().into();
        let request =
            Request { version: VERSION, start: StartAt::Position(start), files: true, log };
        let subscription = Subscription::request(source, &request, delivery)?;
        let begin = subscription.begin();
        feed_epoch(&RealDisk, data, begin.feed_epoch, clock::utc_now_ns())?;
        if let Some(new) = begin.log.filter(|new| Some(*new) != log) {
            new.write(&RealDisk, data)?;
        }
        Ok(subscription)
    }

    /// Position after its last batch.
    pub fn tail(&self) -> Tail {
        self.journal.tail()
    }

    /// How far the venue was when it last said so.
    pub fn committed(&self) -> Option<Committed> {
        self.committed
    }

    /// Opens readers on other threads.
    pub fn readers(&self) -> JournalReaders {
        self.journal.readers()
    }

    /// Waits for the next message. Returns whether it was a batch, which is written then.
    ///
    /// # Errors
    /// [`StreamError`]: the connection has ended. Otherwise the venue runs a newer release.
    pub fn turn(
        &mut self,
        subscription: &mut Subscription,
        wait: Duration,
    ) -> anyhow::Result<bool> {
        let host = subscription.host().to_owned();
        let is_batch = match subscription.next(wait)? {
            Some(Message::Batch(batch)) => {
                let rules = batch.header.rules_version.get();
                ensure!(
                    !Rules::new(rules).needs_newer_program(),
                    "{host}: the venue writes rules {rules}, newer than rules {RULES_VERSION} of \
                     this program. Use the same release of portcullis on both hosts"
                );
                if !self.append(&batch) {
                    let rejection = Rejection::OtherLog { seq: batch.end_seq() - 1 };
                    bail!(StreamError::Refused { host, refusal: rejection });
                }
                true
            }
            Some(Message::Committed(committed)) => {
                self.committed = Some(committed);
                false
            }
            _ => false,
        };
        self.journal.turn(0);
        Ok(is_batch)
    }

    /// Writes a batch. `false`: it does not follow on the last one.
    pub(super) fn append(&mut self, batch: &BatchRef<'_>) -> bool {
        loop {
            match self.journal.append_copy(batch) {
                Ok(()) => return true,
                Err(CopyError::OtherLog) => return false,
                Err(CopyError::Full) => {
                    if self.journal.turn(0) == 0 {
                        std::thread::sleep(WRITING);
                    }
                }
            }
        }
    }

    /// Advances pending writes. Returns whether there were any.
    pub(super) fn write(&mut self) -> bool {
        self.journal.turn(0) > 0 || self.journal.is_writing()
    }

    /// Allows the reuse of segments that have no command after `seq`.
    pub fn release(&mut self, seq: u64) {
        self.journal.snapshot_taken(seq);
    }

    /// Writes everything to the device.
    ///
    /// # Errors
    /// An error of the file system.
    pub fn sync(&mut self) -> anyhow::Result<()> {
        while self.write() {}
        self.journal.sync().context("the copy of the log could not be synced")
    }
}
