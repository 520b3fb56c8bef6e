//! Decides which files a truncation changes. Writes nothing.
//!
//! Replays the retained commands as the next start will. That proves that the start is possible,
//! and yields the end of each message store. Dropped commands are only counted, never applied.

use super::preview::Dropped;
use crate::cli::journal::reading::snapshots::{Whole, of_data};
use crate::cli::journal::replay::hash_seed;
use crate::cli::journal::{End, JournalFiles, end_text, newer_rules};
use anyhow::{Context, bail, ensure};
use engine::{Engine, NoSink};
use std::cmp::Ordering;
use std::path::{Path, PathBuf};
use storage::applying::apply_batch;
use storage::derived::message_store::{MessageStoreId, MessageStores, Segment};
use storage::derived::snapshots::restore;
use storage::log_stream::copy::is_unfinished;
use storage::recovery::limits_of_log;
use storage::truncation::{FileChange, NewTimeline, Truncation, TruncationId};
use sys::threads::clock::utc_now_ns;
use sys::{Disk, RealDisk};

/// A truncation and its effects.
pub(super) struct Plan {
    pub(super) truncation: Truncation,
    pub(super) dropped: Dropped,
    /// The state at the end of the truncated log.
    pub(super) engine: Engine,
}

type Changes = Vec<(PathBuf, FileChange)>;

impl Plan {
    /// Plans to drop the batch that contains sequence `from`, and all later ones.
    pub(super) fn read(data: &Path, from: u64) -> anyhow::Result<Self> {
        ensure!(!is_unfinished(data)?, "{}: an incomplete copy of another host", data.display());
        let mut files = JournalFiles::open(data)?;
        let mut engine = recover_before(data, from, &mut files)?;
        let mut end = files.stands();
        let mut dropped = Dropped::default();
        while let Some((_, batch)) = files.next_batch()? {
            if batch.end_seq() > from {
                dropped.add(&batch);
                continue;
            }
            dropped.keep(&batch);
            if let Some(newer) = newer_rules(&batch) {
                bail!("a retained batch {newer}");
            }
            let new = || Engine::new(limits_of_log(&batch, hash_seed()));
            apply_batch(engine.get_or_insert_with(new), &batch, &mut NoSink::default());
            end = files.stands();
        }
        let last = end.next_seq - 1;
        dropped.ends_in_damage = match files.end() {
            End::Clean | End::Torn { .. } => files.shortfall()?.is_some(),
            End::Rot { .. } | End::Missing { .. } => true,
            End::Version { .. } | End::Recycled { .. } => {
                bail!("{}", end_text(&files).unwrap_or_default())
            }
        };
        if dropped.ends_in_damage {
            let first = files.stands().next_seq;
            ensure!(from <= first, "the log is damaged before that\n  fix: use --from {first}");
        } else {
            ensure!(
                files.stands().next_seq > end.next_seq,
                "nothing to drop: the log ends at sequence {last}"
            );
        }
        let engine = engine.context("this drops the whole log; use an empty data directory")?;

        let mut changes = cut_segments(&files, end.position);
        let is_later = |path: &PathBuf| number_of::<u64>(path).is_some_and(|seq| seq > last);
        changes.extend(of_data(data)?.into_iter().filter(is_later).map(remove));
        shorten_message_stores(data, &engine, &mut changes)?;
        for (path, _) in &mut changes {
            *path = path.strip_prefix(data)?.to_owned();
        }
        let NewTimeline { feed_epoch, changes: of_timeline, .. } =
            NewTimeline::plan(&RealDisk, data, utc_now_ns())?;
        changes.extend(of_timeline);
        let id = TruncationId { from, checksum: files.stands().chain };
        let truncation = Truncation { id, end: end.into(), feed_epoch, changes };
        Ok(Self { truncation, dropped, engine })
    }
}

/// Restores the newest usable snapshot before `from` and moves `files` there. `None`: the replay
/// begins at sequence 1.
fn recover_before(
    data: &Path,
    from: u64,
    files: &mut JournalFiles,
) -> anyhow::Result<Option<Engine>> {
    let beginning = files.stands();
    let snapshots = of_data(data)?.into_iter().filter_map(|path| Whole::read(&path)?.ok());
    for snapshot in snapshots.filter(|snapshot| snapshot.seq() < from) {
        files.begin_at(snapshot.tail);
        if snapshot.tail.partition == files.partition()
            && file_bytes(&files.path()).is_some_and(|bytes| bytes >= files.offset() as u64)
            && let Ok(engine) = restore(snapshot.header.limits(hash_seed()), &snapshot.bytes)
        {
            return Ok(Some(engine));
        }
    }
    ensure!(
        beginning.position == 0,
        "the venue could not start: no usable snapshot precedes sequence {from}, and the log \
         begins at sequence {}\n  fix: choose a sequence after a snapshot (`portcullis snapshot \
         list`), or restore a backup",
        files.first_seq()
    );
    files.begin_at(beginning);
    Ok(None)
}

/// Removes the messages that the dropped commands caused.
fn shorten_message_stores(
    data: &Path,
    engine: &Engine,
    changes: &mut Changes,
) -> anyhow::Result<()> {
    let outboxes = MessageStores::new(data);
    for directory in RealDisk.list(&data.join("sessions"), "")? {
        let Some(session) = number_of::<u32>(&directory) else { continue };
        let state = engine.sessions().get((session as usize).wrapping_sub(1));
        let (current, last) = state.map_or((0, 0), |s| (s.generation, s.next_out - 1));
        let (newest, _) = outboxes.locate(MessageStoreId { session, generation: current }, last)?;
        for path in RealDisk.list(&directory, ".out")? {
            let Some(segment) = Segment::of_file(session, &path) else { continue };
            match (Segment { is_details: false, ..segment }).cmp(&newest) {
                Ordering::Less => {}
                // Details are read only for a report that exists.
                Ordering::Equal if last > 0 && segment.is_details => {}
                Ordering::Equal if last > 0 => {
                    if let Some(end) = outboxes.cut_after(segment.id, last)? {
                        changes
                            .push((path, FileChange::Shorten { kept: end.start, length: end.end }));
                    }
                }
                _ => changes.push(remove(path)),
            }
        }
    }
    Ok(())
}

/// Ends the log at a position.
fn cut_segments(files: &JournalFiles, position: u64) -> Changes {
    let layout = files.layout();
    let last = layout.path(layout.number(position));
    let kept = layout.offset(position);
    let mut changes = Changes::new();
    match file_bytes(&last) {
        None => {}
        Some(bytes) if bytes < layout.segment_bytes => {
            // The file can end within the padding of the last retained batch.
            let kept = kept.min(bytes);
            changes
                .push((last.clone(), FileChange::Shorten { kept, length: layout.segment_bytes }));
        }
        Some(_) => changes.push((last.clone(), FileChange::ZeroFrom(kept))),
    }
    changes.extend(files.segments().iter().filter(|path| **path > last).cloned().map(remove));
    changes
}

/// `None`: there is no such file.
fn file_bytes(path: &Path) -> Option<u64> {
    path.metadata().ok().map(|metadata| metadata.len())
}

fn remove(path: PathBuf) -> (PathBuf, FileChange) {
    (path, FileChange::Remove)
}

/// The number in a file's name.
fn number_of<T: std::str::FromStr>(path: &Path) -> Option<T> {
    path.file_stem()?.to_str()?.parse().ok()
}
