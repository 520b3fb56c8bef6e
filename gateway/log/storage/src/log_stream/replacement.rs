//! Replaces a copy whose next batches the venue no longer has.
//!
//! The new copy arrives in `incoming/`, while the old one can still be served. Once it is whole,
//! `replace.unfinished` is written, the old folders move to `replaced/`, and the new ones take
//! their place. After a crash, the next `follow` or `serve` completes these moves.

use crate::derived::message_store::{MessageStoreId, MessageStores};
use crate::feed_epoch::stored_epoch;
use crate::identity::Identity;
use crate::journal::Durability;
use crate::log_stream::copy::{FOLDERS, LogCopy};
use crate::log_stream::messages::{Delivery, Rejection, Request, StartAt, VERSION};
use crate::log_stream::subscription::{Source, StreamError, Subscription};
use crate::lost_end::LossMarks;
use crate::truncation::files;
use anyhow::{Context, bail};
use std::io;
use std::path::{Path, PathBuf};
use sys::fs::file::remove_tree;
use sys::{Disk, RealDisk};

const INCOMING: &str = "incoming";
const REPLACED: &str = "replaced";
const KEPT_PREFIX: &str = "epoch-";
/// Has the name of the old copy's directory in `replaced/`.
pub(crate) const UNFINISHED: &str = "replace.unfinished";

/// A copy in `incoming/`.
pub struct Received {
    /// Each with its first report that is damaged.
    damaged_stores: Vec<(MessageStoreId, u64)>,
    last_loss_time: Option<u64>,
}

impl Received {
    /// Whether the venue has sent message stores that lack reports.
    pub fn is_damaged(&self) -> bool {
        !self.damaged_stores.is_empty()
    }
}

/// Subscribes to the newest snapshot of the log that `old` is a copy of.
///
/// # Errors
/// [`StreamError`], also if the venue's log is not known to be the same one.
pub fn subscribe(data: &Path, old: &LogCopy, source: &Source) -> anyhow::Result<Subscription> {
    let log = Identity::read(&RealDisk, data)?;
    let request = Request { version: VERSION, start: StartAt::Newest, files: true, log };
    let subscription = Subscription::request(source, &request, Delivery::Prompt)?;
    let begin = subscription.begin();
    let host = subscription.host().to_owned();
    if log.is_none() || begin.log.is_none() {
        // The venue compares the identities only if both have one.
        bail!(StreamError::Refused { host, refusal: Rejection::Behind });
    }
    let was_served_apart = stored_epoch(&RealDisk, data)? > begin.feed_epoch;
    if was_served_apart || begin.tail.next_seq <= old.seq() {
        bail!(
            "{host}: this log is not the beginning of the venue's log: it has a later feed epoch \
             or later commands than the venue's snapshot. Keep this directory until you know \
             which one is right, and begin with an empty one"
        );
    }
    Ok(subscription)
}

/// Receives the new copy beside the old one, and checks that it opens.
///
/// # Errors
/// The connection was lost, or the directory cannot be written. The old copy is unchanged.
pub fn receive(
    data: &Path,
    subscription: &mut Subscription,
    durability: Durability,
) -> anyhow::Result<Received> {
    let incoming = data.join(INCOMING);
    remove_tree(&incoming)?;
    RealDisk.make_dir(&incoming)?;
    LossMarks::on(RealDisk, &incoming).mark_as_copy()?;
    let received = LogCopy::receive(&incoming, subscription, durability).and_then(|mut copy| {
        let damaged_stores = copy.damaged_stores(&incoming);
        let last_loss_time = copy.last_loss_time();
        copy.close()?;
        Ok(Received { damaged_stores: damaged_stores?, last_loss_time: last_loss_time? })
    });
    if received.is_err() {
        remove_tree(&incoming)?;
    }
    received
}

/// Puts the received copy in the place of `old`. Returns where the old one is kept.
///
/// # Errors
/// An error of the file system.
pub fn swap(data: &Path, mut old: LogCopy, new: &Received) -> anyhow::Result<PathBuf> {
    let epoch = stored_epoch(&RealDisk, data)?;
    let mut name = format!("{KEPT_PREFIX}{epoch}-sequence-{}", old.seq());
    // A fixed `feed.epoch` does not show that the venue has lost commands since.
    if epoch == stored_epoch(&RealDisk, &data.join(INCOMING))?
        && old.last_loss_time()? != new.last_loss_time
    {
        name.insert_str(0, "before-loss-");
    }
    old.close()?;
    let old_stores = MessageStores::new(data);
    if new.damaged_stores.iter().any(|(id, number)| old_stores.has(*id, *number).unwrap_or(false)) {
        // It can repair the venue's stores, and is never removed under this name.
        name.insert_str(0, "undamaged-");
    }
    let kept = data.join(REPLACED).join(&name);
    // It exists if the old copy was put back from there.
    remove_tree(&kept)?;
    for folder in FOLDERS {
        RealDisk.make_dir(&data.join(INCOMING).join(folder))?;
    }
    files::write(&RealDisk, &data.join(UNFINISHED), name.as_bytes())?;
    complete(data)?;
    Ok(kept)
}

/// Completes a swap, if one has begun.
///
/// # Errors
/// An error of the file system.
pub fn complete(data: &Path) -> anyhow::Result<()> {
    let Some(name) = files::read(&RealDisk, &data.join(UNFINISHED))? else { return Ok(()) };
    let kept = data.join(REPLACED).join(str::from_utf8(&name)?);
    move_folders(data, &kept)
        .with_context(|| format!("{}: cannot replace the copy by {INCOMING}/", data.display()))?;
    files::remove(&RealDisk, &data.join(UNFINISHED))?;
    remove_tree(&data.join(INCOMING))?;
    Ok(remove_superseded(data, &kept)?)
}

fn move_folders(data: &Path, kept: &Path) -> io::Result<()> {
    RealDisk.make_dir(&data.join(REPLACED))?;
    RealDisk.make_dir(kept)?;
    let incoming = data.join(INCOMING);
    for folder in FOLDERS {
        if incoming.join(folder).try_exists()? {
            if data.join(folder).try_exists()? {
                move_folder(folder, data, kept)?;
            }
            move_folder(folder, &incoming, data)?;
        }
    }
    Ok(())
}

fn move_folder(folder: &str, from: &Path, to: &Path) -> io::Result<()> {
    RealDisk.rename(&from.join(folder), &to.join(folder))?;
    RealDisk.sync_dir(to)?;
    RealDisk.sync_dir(from)
}

/// A copy of another epoch or timeline stays: it may be the only one with commands that the venue
/// has lost.
fn remove_superseded(data: &Path, last: &Path) -> io::Result<()> {
    let epoch_prefix = format!("{KEPT_PREFIX}{}-", stored_epoch(&RealDisk, data)?);
    let log = Identity::read(&RealDisk, data)?;
    for path in RealDisk.list(&data.join(REPLACED), "")? {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let has_same_epoch = name.starts_with(&epoch_prefix);
        if has_same_epoch && path != last && Identity::read(&RealDisk, &path)? == log {
            remove_tree(&path)?;
        }
    }
    Ok(())
}
