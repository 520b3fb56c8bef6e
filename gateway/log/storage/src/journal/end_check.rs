//! Checks that the only copy of a log ends where it should, and cuts it at the hole of a power
//! loss.
//!
//! Zeros, a short file and a missing one all read like the end of the log. A host that can get the
//! rest from another one needs no such check. Used by `recovery.rs` and by `journal verify`.

use super::segments::{Layout, SPARE_FILE};
use super::walk::Walk;
use super::{OpenError, SEGMENT_BYTES};
use crate::feed_epoch::RETIRED_EPOCH_FILE;
use crate::lost_end::{COPY_FILE, SKIP_FILE};
use crate::truncation::files;
use engine::log::{BATCH_ALIGN, BATCH_ENCODED_MAX, Tail};
use std::io;
use std::path::Path;
use sys::{Access, Disk, DiskFile};

const RESTORE_OR_VERIFY: &str =
    "Restore this file from a backup. Without one, `portcullis journal verify` shows what remains";
const COPY_OR_GIVE_UP: &str =
    "Copy the log again, or start with --restored to give up what is missing";
const ZEROS_BYTES: u64 = 1 << 20;

/// What is known about the end of a log that no other host has.
#[derive(Clone, Copy, Debug, Default)]
pub struct ExpectedEnd {
    /// The device had the log up to this sequence (`synced.rs`).
    pub synced_seq: Option<u64>,
    /// The host went down while only its kernel had later commands.
    pub is_boot_unclean: bool,
}

impl ExpectedEnd {
    /// Whether a power loss explains that the batch with this sequence is damaged.
    pub fn permits_hole_at(self, seq: u64) -> bool {
        self.is_boot_unclean && self.synced_seq.is_some_and(|synced| seq > synced)
    }

    /// Whether the last file is full, and nothing shows that the log ends there. A venue creates
    /// its segments ahead, unless its disk is full.
    pub fn lacks_successor(self, disk: &impl Disk, layout: &Layout, tail: Tail) -> bool {
        let last = layout.number(tail.position.saturating_sub(1));
        self.synced_seq.is_none()
            && reachable_segment(layout, tail) > last
            && tail.position - layout.start(last) > layout.start(1) / 2
            && disk.open(&layout.path(last + 1), Access::Read).is_err()
            && !was_truncated(disk, layout)
    }

    /// Whether the start declares a loss anyway, or the next segment was still being created.
    fn permits_missing_successor(self, disk: &impl Disk, layout: &Layout) -> bool {
        let marks = [SKIP_FILE, COPY_FILE, SPARE_FILE];
        self.is_boot_unclean || marks.into_iter().any(|name| has_file(disk, layout, name))
    }

    /// [`Self::check_from`] for a `tail` that may be that of a snapshot.
    ///
    /// # Errors
    /// The same.
    pub fn check(self, disk: &impl Disk, layout: &Layout, tail: Tail) -> Result<(), OpenError> {
        self.check_from(disk, layout, tail, tail)
    }

    /// Checks a log that is readable from `begin` to `tail`.
    ///
    /// # Errors
    /// Acknowledged commands are missing, or may be. The error has the remedy.
    pub fn check_from(
        self,
        disk: &impl Disk,
        layout: &Layout,
        begin: Tail,
        tail: Tail,
    ) -> Result<(), OpenError> {
        let seq = tail.next_seq;
        let damaged = |number: u64, finding: String, remedy: &str| {
            let path = layout.path(number);
            let text = format!("{finding}. Nothing was changed. {remedy}");
            OpenError::Io { path, error: io::Error::new(io::ErrorKind::InvalidData, text) }
        };
        let last = layout.number(tail.position);
        let remedy = remedy(&layout.path(last), seq);
        let reachable = reachable_segment(layout, tail);
        let numbers =
            layout.numbers(disk).map_err(|error| OpenError::io(&layout.directory, error))?;
        let lacks_successor = self.lacks_successor(disk, layout, tail);
        // The size of a lone segment cannot be compared, but a full one would have a successor.
        let is_lone_and_short =
            numbers == [0] && layout.segment_bytes < SEGMENT_BYTES && lacks_successor;
        for number in
            numbers.into_iter().filter(|it| is_lone_and_short || (last..=reachable).contains(it))
        {
            let path = layout.path(number);
            let bytes = disk.open(&path, Access::Read).and_then(|file| file.bytes());
            let bytes = bytes.map_err(|error| OpenError::io(&path, error))?;
            if number == last && tail == begin && ends_before(disk, layout, tail) {
                // The tail is that of a snapshot, and the last whole batch is not known.
                let finding = format!("this file was shortened to {bytes} bytes");
                return Err(damaged(number, finding, RESTORE_OR_VERIFY));
            }
            if bytes < layout.segment_bytes || is_lone_and_short {
                let finding = format!(
                    "this file was shortened to {bytes} bytes, so commands from sequence {seq} on may be missing"
                );
                return Err(damaged(number, finding, &remedy));
            }
        }
        if lacks_successor && !self.permits_missing_successor(disk, layout) {
            let finding = format!(
                "this segment is missing after a full one, so commands from sequence {seq} on may be missing"
            );
            return Err(damaged(layout.number(tail.position - 1) + 1, finding, COPY_OR_GIVE_UP));
        }
        match self.synced_seq {
            Some(synced) if synced >= seq => {
                let finding = format!(
                    "the log reached sequence {synced}, but is damaged or missing from {seq} on. If you have restored it, start with --restored"
                );
                Err(damaged(last, finding, &remedy))
            }
            _ => Ok(()),
        }
    }
}

/// Whether the file ends before a position that a snapshot has named.
pub fn ends_before(disk: &impl Disk, layout: &Layout, tail: Tail) -> bool {
    let file = disk.open(&layout.path(layout.number(tail.position)), Access::Read);
    file.and_then(|file| file.bytes()).is_ok_and(|bytes| bytes < layout.offset(tail.position))
}

/// The next batch may not have fitted into the last segment.
fn reachable_segment(layout: &Layout, tail: Tail) -> u64 {
    layout.number(tail.position + (BATCH_ENCODED_MAX / BATCH_ALIGN) as u64 - 1)
}

/// A truncation removes the later segments, until the next start.
fn was_truncated(disk: &impl Disk, layout: &Layout) -> bool {
    has_file(disk, layout, RETIRED_EPOCH_FILE) && has_file(disk, layout, SKIP_FILE)
}

fn has_file(disk: &impl Disk, layout: &Layout, name: &str) -> bool {
    disk.open(&layout.directory.join(name), Access::Read).is_ok()
}

/// The ways out, if a segment is damaged from sequence `seq` on.
pub fn remedy(segment: &Path, seq: u64) -> String {
    let restore = "Restore this file from a backup";
    match segment.ancestors().nth(2) {
        Some(data) if seq > 1 => format!(
            "{restore}, or give up the rest of the log with `portcullis journal truncate {} --from {seq}`",
            data.display()
        ),
        _ => format!("{restore}, or move the data directory away and start empty"),
    }
}

/// Ends the log at the hole after `tail`. The segments with later batches are first copied to
/// `truncated/`. A start that is interrupted here repeats it.
pub(super) fn cut_at_hole<D: Disk>(
    disk: &D,
    layout: &Layout,
    last_segment: u64,
    tail: Tail,
) -> io::Result<()> {
    let mut end = tail.position;
    let mut last_seq = tail.next_seq;
    Walk::new(disk.clone(), layout.clone(), Access::Read, tail).search(
        last_segment,
        |batch, position| {
            end = position + (batch.encoded_bytes() / BATCH_ALIGN) as u64;
            last_seq = last_seq.max(batch.end_seq() - 1);
            false
        },
    )?;
    let aside = layout
        .directory
        .with_file_name("truncated")
        .join(format!("power-loss-{}-{last_seq}", tail.next_seq));
    let aside = Layout { directory: aside, ..layout.clone() };
    let numbers = layout.number(tail.position)..=layout.number(end - 1);
    let copied = aside.numbers(disk)?;
    for number in numbers.clone().filter(|number| !copied.contains(number)) {
        let unfinished = aside.directory.join("new.tmp");
        files::copy(disk, &layout.path(number), &unfinished)?;
        disk.rename(&unfinished, &aside.path(number))?;
        disk.sync_dir(&aside.directory)?;
    }
    tracing::warn!(
        "the power loss has left a hole in the log: commands {} to {last_seq} are lost, unless \
         another host has them. What remains of them is in {}",
        tail.next_seq,
        aside.directory.display()
    );

    let zeros = vec![0; ZEROS_BYTES as usize];
    for number in numbers {
        let file = disk.open(&layout.path(number), Access::Write)?;
        let start = layout.start(number);
        let from = tail.position.saturating_sub(start) * BATCH_ALIGN as u64;
        let to = layout.segment_bytes.min((end - start) * BATCH_ALIGN as u64);
        for offset in (from..to).step_by(ZEROS_BYTES as usize) {
            file.write_at(&zeros[..ZEROS_BYTES.min(to - offset) as usize], offset)?;
        }
        file.sync()?;
    }
    Ok(())
}
