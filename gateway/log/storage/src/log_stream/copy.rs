//! A copy of a venue's data directory that is kept current. `serve` can start from it.
//!
//! The first time it gets the newest snapshot and the files that belong to it. Then it appends each
//! batch to a journal of its own, as it is, and a shadow engine writes message stores, feed history
//! and snapshots from it, like in the venue.

use crate::derived::feed_history;
use crate::derived::message_store::{MessageStoreId, MessageStores};
use crate::derived::shadow_engine::{
    DerivedStores, MessageStoreClient, ShadowEngine, message_store_channel,
};
use crate::derived::snapshot_interval::SnapshotInterval;
use crate::derived::snapshots::Snapshots;
use crate::feed_epoch::feed_epoch;
use crate::journal::{self, Durability, JournalReader, JournalReaders};
use crate::log_stream::messages::{Delivery, File, Message, StartAt};
use crate::log_stream::mirror::Mirror;
use crate::log_stream::subscription::{Source, StreamError, Subscription};
use crate::lost_end::LossMarks;
use crate::recovery::limits_of_log;
use crate::recovery::{EndRules, start};
use anyhow::{Context, bail};
use engine::Limits;
use engine::log::{BATCH_ENCODED_MAX, BatchRef, Tail};
use engine::rules::skipped_ids::possible_loss;
use std::io;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use sys::threads::clock;
use sys::{Access, Blocks, Disk, DiskFile, RealDisk};

/// Batches after which the shadow engine runs, even while more arrive.
const BATCHES: u32 = 64;
/// Exists while the first files of a copy arrive.
const UNFINISHED: &str = "copy.unfinished";
/// What a copy consists of.
pub(super) const FOLDERS: [&str; 4] = ["journal", "snapshots", "sessions", "feed"];

/// The copy; see the top of this file.
pub struct LogCopy {
    mirror: Mirror,
    shadow: ShadowEngine<JournalReader>,
    released: Arc<AtomicU64>,
    /// Others still need the log from this sequence on.
    needed_from: Arc<AtomicU64>,
    /// Batches since the shadow engine ran.
    batches: u32,
    /// The other ends of the shadow engine's rings, which nobody uses here.
    _unused: (MessageStoreClient, rtrb::Producer<(u64, u64)>),
}

impl LogCopy {
    /// Opens the copy, or the data directory of a stopped venue; `None`: there is no log yet.
    ///
    /// # Errors
    /// The directory cannot be used; the message says why.
    pub fn existing(data: &Path, durability: Durability) -> anyhow::Result<Option<Self>> {
        if is_unfinished(data)? {
            return Ok(None);
        }
        let Some((partition, limits)) = log_in(data)? else { return Ok(None) };
        Self::open(data, partition, limits, durability).map(Some)
    }

    /// Opens a copy in `data` for the log of this partition, which may be empty.
    ///
    /// # Errors
    /// The directory cannot be used; the message says why.
    pub fn open(
        data: &Path,
        partition: u32,
        limits: Limits,
        durability: Durability,
    ) -> anyhow::Result<Self> {
        let epoch = feed_epoch(&RealDisk, data, 0, clock::utc_now_ns())?;
        let settings = journal::Settings::new(partition, durability).for_log_in(&RealDisk, data)?;
        let of_feed = feed_history::Settings::new(partition, epoch);
        // The venue has what a power loss has cost a copy.
        let marks = LossMarks::on(RealDisk, data);
        let has_lost_power = marks.is_copy()? && marks.is_boot_unclean(&sys::host::boot())?;
        let end = EndRules {
            expected: None,
            synced_before_power_loss: has_lost_power.then_some(0),
            on_accepted: &|| Ok(()),
        };
        let begun = start(&RealDisk, data, limits, settings, of_feed, end)?;
        let released = Arc::new(AtomicU64::new(0));
        let stores = DerivedStores {
            history: begun.history,
            snapshots: begun.snapshots,
            every_commands: SnapshotInterval::AUTO,
            released: Arc::clone(&released),
            cluster: None,
        };
        let (message_store_client, server) = message_store_channel(1);
        let (checkpoint_in, checkpoints) = rtrb::RingBuffer::new(1);
        let shadow = ShadowEngine::new(
            begun.shadow,
            begun.source,
            begun.outboxes,
            stores,
            vec![server],
            checkpoints,
        )
        .with_snapshot_interval(SnapshotInterval::AUTOMATIC);
        let unused = (message_store_client, checkpoint_in);
        Ok(Self {
            mirror: Mirror::of(begun.journal),
            shadow,
            released,
            needed_from: Arc::new(AtomicU64::new(u64::MAX)),
            batches: 0,
            _unused: unused,
        })
    }

    /// Receives the files of a new copy into `data`, which has no log, and opens it.
    ///
    /// # Errors
    /// The connection was lost, or the directory cannot be written. The next call begins again.
    pub fn receive(
        data: &Path,
        subscription: &mut Subscription,
        durability: Durability,
    ) -> anyhow::Result<Self> {
        receive_files(data, subscription)?;
        finish_receiving(data)?;
        let begin = subscription.begin();
        Self::open(data, Tail::from(begin.tail).partition, begin.sizes.limits(0), durability)
    }

    /// Partition of the log.
    pub fn partition(&self) -> u32 {
        self.mirror.tail().partition
    }

    /// The other partitions of its venue, as far as the copy has been applied.
    pub fn other_partitions(&self) -> Vec<u8> {
        let Some((own, count)) = engine::state::partitions::partition_of(self.shadow.engine())
        else {
            return Vec::new();
        };
        (1..=count).filter(|number| *number != own).collect()
    }

    /// Each message store in `data` that lacks reports, with the first of them. The copy must not
    /// have changed since it was opened.
    pub(super) fn damaged_stores(&self, data: &Path) -> io::Result<Vec<(MessageStoreId, u64)>> {
        let mut stores = MessageStores::new(data);
        let mut found = Vec::new();
        let sessions = (1..).zip(self.shadow.engine().sessions());
        for (session, state) in sessions.filter(|(_, it)| it.has_message_store()) {
            let id = MessageStoreId { session, generation: state.generation };
            let ranges = stores.damaged_ranges(id, state.next_out - 1)?;
            found.extend(ranges.first().map(|range| (id, *range.start())));
        }
        Ok(found)
    }

    /// When this log last resumed after a restore or power loss.
    pub(super) fn last_loss_time(&mut self) -> anyhow::Result<Option<u64>> {
        while self.derive()? {}
        Ok(possible_loss(self.shadow.engine()).map(|loss| loss.resumed_at))
    }

    /// Opens readers of the copy on other threads.
    pub fn readers(&self) -> JournalReaders {
        self.mirror.readers()
    }

    /// Keeps the log from the sequence in `needed_from` on, however many snapshots there are.
    pub fn keep(&mut self, needed_from: Arc<AtomicU64>) {
        self.needed_from = needed_from;
    }

    /// The request for what is missing.
    pub fn start(&self) -> StartAt {
        StartAt::Position(self.mirror.tail().into())
    }

    /// Subscribes to what this copy in `data` lacks. The venue accepts only a prefix of its log, so
    /// the copy then adopts its identity and feed epoch.
    ///
    /// # Errors
    /// [`StreamError`], or the directory cannot be written.
    pub fn resume(&self, data: &Path, source: &Source) -> anyhow::Result<Subscription> {
        self.mirror.resume(data, source, Delivery::Prompt)
    }

    /// Last command that is in the copy.
    pub fn seq(&self) -> u64 {
        self.mirror.tail().next_seq - 1
    }

    /// Committed commands that are not in the copy; `None`: not known yet.
    pub fn lag(&self) -> Option<u64> {
        self.mirror.committed().map(|committed| committed.seq.saturating_sub(self.seq()))
    }

    /// Waits for the next batch and writes it.
    ///
    /// # Errors
    /// [`StreamError`]: the connection has ended. Others: the copy cannot be written.
    pub fn turn(&mut self, subscription: &mut Subscription, wait: Duration) -> anyhow::Result<()> {
        let is_batch = self.mirror.turn(subscription, wait)?;
        self.batches += 1;
        if !is_batch || self.batches >= BATCHES {
            self.derive()?;
        }
        Ok(())
    }

    /// Writes a batch that was kept elsewhere. Those that the copy has already are passed over.
    ///
    /// # Errors
    /// It does not follow on the last one, or the copy cannot be written.
    pub fn restore(&mut self, batch: &BatchRef<'_>) -> anyhow::Result<()> {
        let first = batch.header.first_seq.get();
        let has = self.seq();
        if batch.end_seq() - 1 <= has {
            return Ok(());
        }
        if !self.mirror.append(batch) {
            bail!("the batch from command {first} does not follow on command {has}");
        }
        self.batches += 1;
        self.mirror.write();
        if self.batches >= BATCHES {
            self.derive()?;
        }
        Ok(())
    }

    /// Lets the shadow engine apply what is in the journal.
    fn derive(&mut self) -> anyhow::Result<bool> {
        self.batches = 0;
        let done = self.shadow.turn()?;
        let needed_from = self.needed_from.load(Ordering::Acquire);
        let released = self.released.load(Ordering::Acquire).min(needed_from);
        self.mirror.release(released);
        Ok(!done.is_nothing())
    }

    /// Writes everything to the device.
    ///
    /// # Errors
    /// An error of the file system.
    pub fn finish(mut self) -> anyhow::Result<()> {
        self.sync()
    }

    /// The same, after which the files can be moved.
    pub(super) fn close(mut self) -> anyhow::Result<()> {
        self.sync()?;
        drop(self.shadow);
        self.mirror.close();
        Ok(())
    }

    fn sync(&mut self) -> anyhow::Result<()> {
        while self.mirror.write() || self.derive()? {}
        self.mirror.sync()
    }
}

/// Whether the files in `data` are incomplete: [`receive_files`] has begun and not ended.
///
/// # Errors
/// An error of the file system.
pub fn is_unfinished(data: &Path) -> io::Result<bool> {
    Ok(!RealDisk.list(data, UNFINISHED)?.is_empty())
}

/// Marks the files in `data` as incomplete, so that the next start replaces them.
///
/// # Errors
/// An error of the file system.
pub fn begin_receiving(data: &Path) -> io::Result<()> {
    RealDisk.create(&data.join(UNFINISHED), 0)?;
    RealDisk.sync_dir(data)
}

/// Replaces log and snapshots in `data` by those of a venue.
///
/// # Errors
/// The connection was lost, or the directory cannot be written.
pub fn receive_files(data: &Path, subscription: &mut Subscription) -> anyhow::Result<()> {
    let begin = subscription.begin().clone();
    discard_unfinished(data)?;
    begin_receiving(data)?;
    feed_epoch(&RealDisk, data, begin.feed_epoch, clock::utc_now_ns())?;
    begin.log.map_or(Ok(()), |log| log.write(&RealDisk, data))?;
    if Tail::from(begin.tail).next_seq > 1 {
        while !receive_file(data, subscription)? {}
    } else {
        journal::Settings::begin_copy(&RealDisk, data, begin.segment_bytes)?;
    }
    Ok(())
}

/// Removes the log and the snapshots of a transfer that was interrupted.
pub(super) fn discard_unfinished(data: &Path) -> io::Result<()> {
    if !is_unfinished(data)? {
        return Ok(());
    }
    let logs = RealDisk.list(&data.join("journal"), ".log")?;
    let snapshots = RealDisk.list(&data.join("snapshots"), ".snap")?;
    logs.iter().chain(&snapshots).try_for_each(|left| RealDisk.remove(left))
}

/// Copies the batches after these files until `next_seq` is the next command.
///
/// # Errors
/// See [`LogCopy::turn`].
pub fn receive_until(
    next_seq: u64,
    data: &Path,
    subscription: &mut Subscription,
) -> anyhow::Result<()> {
    let begin = subscription.begin();
    if Tail::from(begin.tail).next_seq >= next_seq {
        return Ok(());
    }
    let partition = Tail::from(begin.tail).partition;
    let sizes = begin.sizes.limits(0);
    let mut copy = LogCopy::open(data, partition, sizes, Durability::Process)?;
    while copy.seq() + 1 < next_seq {
        copy.turn(subscription, Duration::from_millis(100))?;
    }
    copy.finish()
}

/// The files are complete.
///
/// # Errors
/// An error of the file system.
pub fn finish_receiving(data: &Path) -> io::Result<()> {
    RealDisk.remove(&data.join(UNFINISHED))?;
    RealDisk.sync_dir(data)
}

/// Partition and sizes of the log in `data`; `None`: there is none, or it is empty.
///
/// # Errors
/// An error of the file system.
pub fn log_in(data: &Path) -> anyhow::Result<Option<(u32, Limits)>> {
    let snapshots = Snapshots::on(RealDisk, data);
    for path in snapshots.list()? {
        if let Ok(tail) = snapshots.position(&path) {
            return Ok(Some((tail.partition, Limits::default())));
        }
    }
    let segments = RealDisk.list(&data.join("journal"), ".log")?;
    let Some(first) = segments.first() else { return Ok(None) };
    let mut bytes = Blocks::zeroed(BATCH_ENCODED_MAX);
    let have = RealDisk.open(first, Access::Read)?.read_at(&mut bytes, 0)?;
    let batch = BatchRef::parse(&bytes[..have]).ok();
    Ok(batch.map(|batch| (batch.header.partition.get(), limits_of_log(&batch, 0))))
}

/// Receives one file. Returns whether it was the snapshot, which is the last one.
pub(super) fn receive_file(data: &Path, subscription: &mut Subscription) -> anyhow::Result<bool> {
    let head = match subscription.next(Duration::from_secs(10))? {
        Some(Message::File(head)) => head,
        _ => bail!("{}: the venue has sent no file", subscription.host()),
    };
    let path = inside(data, &head)?;
    let is_snapshot = path.starts_with(data.join("snapshots"));
    let directory = path.parent().context("a file has a directory")?.to_owned();
    RealDisk.make_dir(&directory)?;
    let begun = directory.join("new.tmp");
    RealDisk.create(&begun, head.size)?;
    let file = RealDisk.open(&begun, Access::Write)?;
    let mut at = 0;
    while at < head.bytes {
        let Some(Message::Piece(piece)) = subscription.next(Duration::from_secs(10))? else {
            bail!("{}: {} is incomplete", subscription.host(), head.path);
        };
        // An earlier release sends the holes of message stores. They take no room if they are skipped.
        let used = piece.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
        file.write_at(&piece[..used], at)?;
        at += piece.len() as u64;
        at = at.saturating_add(subscription.skip_zeros());
    }
    file.sync()?;
    if is_snapshot && let Err(why) = Snapshots::on(RealDisk, data).read(&begun) {
        let subject = format!("its {} cannot be used: {why}. Copy from another host", head.path);
        bail!(StreamError::damaged(subscription.host(), &subject));
    }
    RealDisk.rename(&begun, &path)?;
    RealDisk.sync_dir(&directory)?;
    Ok(is_snapshot)
}

/// Where a file goes. Only the directories that a venue has are written.
fn inside(data: &Path, file: &File) -> anyhow::Result<PathBuf> {
    let path = Path::new(&file.path);
    let mut parts = path.components();
    let known = FOLDERS.map(|name| Component::Normal(name.as_ref()));
    if !parts.next().is_some_and(|first| known.contains(&first))
        || !parts.all(|part| matches!(part, Component::Normal(_)))
    {
        bail!("the venue has sent a file with the path {:?}", file.path);
    }
    Ok(data.join(path))
}
