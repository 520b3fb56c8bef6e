//! The epoch of the feed, kept beside the log that it belongs to.
//!
//! Subscribers drop their books when the epoch rises, so a new log needs a higher one than every
//! log before it, in whatever directory they were. The seconds since 1970 are one.

use crate::derived::feed_history::{highest_epoch, move_to_epoch};
use std::io;
use std::path::Path;
use sys::{Access, Disk, DiskFile};

/// Epoch of a log without a file: it was begun before epochs were kept.
const FIRST: u32 = 1;
/// The file with the epoch, in the journal's directory.
pub(crate) const EPOCH_FILE: &str = "feed.epoch";
/// The file with the epoch before the last truncation, which must not be used again.
pub(crate) const RETIRED_EPOCH_FILE: &str = "retired.epoch";

/// The epoch of the log in `data`: `chosen`, or if that is 0 the kept one. A new log gets the time.
///
/// # Errors
/// An error of the file system, the file is damaged, or a truncation has retired `chosen`.
pub fn feed_epoch<D: Disk>(disk: &D, data: &Path, chosen: u32, now_ns: u64) -> io::Result<u32> {
    let directory = data.join("journal");
    if chosen != 0
        && let Some(retired) = kept(disk, &directory, RETIRED_EPOCH_FILE)?
        && chosen <= retired
    {
        return Err(io::Error::other(format!(
            "the log was truncated, so subscribers need a new epoch\n  fix: raise feed.epoch above \
             {retired} on every host, or remove the key"
        )));
    }
    let kept = kept(disk, &directory, EPOCH_FILE)?;
    let epoch = if chosen != 0 {
        chosen
    } else if let Some(kept) = kept {
        kept
    } else if disk.list(&directory, ".log")?.is_empty() {
        (now_ns / 1_000_000_000) as u32
    } else {
        FIRST
    };
    if kept != Some(epoch) {
        keep(disk, &directory, epoch)?;
    }
    Ok(epoch)
}

/// The epoch of the existing log in `data`. Writes nothing.
///
/// # Errors
/// An error of the file system, or the file is damaged.
pub fn stored_epoch<D: Disk>(disk: &D, data: &Path) -> io::Result<u32> {
    Ok(kept(disk, &data.join("journal"), EPOCH_FILE)?.unwrap_or(FIRST))
}

/// Gives the log in `data` a higher epoch. Its feed history stays valid, and moves to that epoch.
///
/// # Errors
/// An error of the file system, or the file is damaged.
pub fn raise_epoch<D: Disk>(disk: &D, data: &Path, now_ns: u64) -> io::Result<()> {
    move_epoch(disk, data, next_epoch(disk, data, now_ns)?)
}

/// The epoch that `raise_epoch` would give the log. Writes nothing.
///
/// # Errors
/// An error of the file system, or the file is damaged.
pub fn next_epoch<D: Disk>(disk: &D, data: &Path, now_ns: u64) -> io::Result<u32> {
    epoch_after(stored_epoch(disk, data)?, now_ns)
}

/// `raise_epoch` with the result of [`next_epoch`].
///
/// # Errors
/// An error of the file system, or the file is damaged.
pub fn move_epoch<D: Disk>(disk: &D, data: &Path, new: u32) -> io::Result<()> {
    let old = stored_epoch(disk, data)?;
    keep(disk, &data.join("journal"), new)?;
    move_to_epoch(disk, data, old, new)
}

/// Replaces a damaged or missing file whose epoch would be below that of the feed history.
/// Subscribers would ignore such a feed.
///
/// # Errors
/// An error of the file system.
pub fn repair_epoch<D: Disk>(disk: &D, data: &Path, now_ns: u64) -> io::Result<()> {
    let Some(published) = highest_epoch(disk, data)? else { return Ok(()) };
    match stored_epoch(disk, data) {
        Ok(stored) if stored >= published => return Ok(()),
        Err(error) if error.kind() != io::ErrorKind::InvalidData => return Err(error),
        _ => {}
    }
    let directory = data.join("journal");
    let new = epoch_after(published, now_ns)?;
    tracing::warn!(
        "{}: damaged, missing or older than the feed history. The feed continues with epoch {new}",
        directory.join(EPOCH_FILE).display()
    );
    keep(disk, &directory, new)
}

/// Another copy of the log may have raised the epoch since, so the time counts too.
pub(crate) fn epoch_after(old: u32, now_ns: u64) -> io::Result<u32> {
    let next = old.checked_add(1).ok_or(io::Error::other("the feed epoch is at its maximum"))?;
    Ok(next.max((now_ns / 1_000_000_000) as u32))
}

fn kept<D: Disk>(disk: &D, directory: &Path, name: &str) -> io::Result<Option<u32>> {
    if disk.list(directory, name)?.is_empty() {
        return Ok(None);
    }
    let file = directory.join(name);
    let mut text = [0; 16];
    let length = disk.open(&file, Access::Read)?.read_at(&mut text, 0)?;
    let text = String::from_utf8_lossy(&text[..length]);
    text.trim().parse().map(Some).map_err(|_| {
        let problem = format!(
"{}: {text:?} is not an epoch\n  fix: copy it from another host. On a single host, write the output of `date +%s` into it", file.display());
        io::Error::new(io::ErrorKind::InvalidData, problem)
    })
}

/// So the epoch does not fall when the operator's choice leaves the configuration.
fn keep<D: Disk>(disk: &D, directory: &Path, epoch: u32) -> io::Result<()> {
    disk.make_dir(directory)?;
    let begun = directory.join("new.epoch");
    disk.create(&begun, 0)?;
    let writer = disk.open(&begun, Access::Write)?;
    writer.write_at(format!("{epoch}\n").as_bytes(), 0)?;
    writer.sync()?;
    disk.rename(&begun, &directory.join(EPOCH_FILE))?;
    disk.sync_dir(directory)
}

#[cfg(test)]
mod tests {
    use super::*;
    use sys::fs::sim_disk::SimDisk;

    const NOON: u64 = 1_800_000_000_500_000_000;

    fn epoch(disk: &SimDisk, data: &str, chosen: u32, now: u64) -> io::Result<u32> {
        feed_epoch(disk, Path::new(data), chosen, now)
    }

    #[test]
    fn a_new_log_has_a_higher_epoch_and_keeps_it() {
        let disk = SimDisk::new(1);
        assert_eq!(epoch(&disk, "one", 0, NOON).unwrap(), 1_800_000_000);
        assert_eq!(epoch(&disk, "one", 0, 2 * NOON).unwrap(), 1_800_000_000);
        assert_eq!(epoch(&disk, "two", 0, 2 * NOON).unwrap(), 3_600_000_001);
        assert_eq!(epoch(&disk, "three", 7, NOON).unwrap(), 7, "the operator's choice");
        assert_eq!(epoch(&disk, "three", 0, NOON).unwrap(), 7);
    }

    #[test]
    fn a_log_from_before_epochs_were_kept_is_the_first() {
        let disk = SimDisk::new(1);
        disk.make_dir(Path::new("old/journal")).unwrap();
        disk.create(Path::new("old/journal/000000000000.log"), 0).unwrap();
        assert_eq!(epoch(&disk, "old", 0, NOON).unwrap(), 1);
        assert_eq!(epoch(&disk, "old", 3, NOON).unwrap(), 3);
        assert_eq!(epoch(&disk, "old", 0, NOON).unwrap(), 3, "it never falls by itself");
    }

    #[test]
    fn a_damaged_file_is_named() {
        let disk = SimDisk::new(1);
        let file = Path::new("data/journal/feed.epoch");
        epoch(&disk, "data", 0, NOON).unwrap();
        disk.open(file, Access::Write).unwrap().write_at(b"x", 0).unwrap();
        let error = epoch(&disk, "data", 0, NOON).unwrap_err().to_string();
        assert!(error.contains("feed.epoch: \"x800000000\\n\" is not an epoch"), "{error}");
    }
}
