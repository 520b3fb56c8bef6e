//! A log that begins in the middle of a segment, because it was restored from a snapshot.
//!
//! The segment's first sector then says where the batches begin, so that the zeros before them are
//! not taken for damage. Copies of the segment have the marker too, and its reuse overwrites it.

use crate::journal::segments::Layout;
use engine::log::{BATCH_ALIGN, Tail};
use std::io;
use std::path::Path;
use sys::fs::disk::DISK_BLOCK;
use sys::{Access, Blocks, Disk, DiskFile};
use zerocopy::little_endian::{U32, U64};
use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout, Unaligned};

const MAGIC: [u8; 4] = *b"PRGS";

#[derive(FromBytes, IntoBytes, Immutable, KnownLayout, Unaligned)]
#[repr(C)]
struct Marker {
    magic: [u8; 4],
    partition: U32,
    chain: U32,
    next_seq: U64,
    position: U64,
}

impl Layout {
    /// Creates the first segment of a log whose first batch will be the one at `tail`.
    ///
    /// # Errors
    /// An error of the file system.
    pub fn begin_at(&self, disk: &impl Disk, tail: Tail) -> io::Result<()> {
        let begun = self.directory.join("new.tmp");
        disk.make_dir(&self.directory)?;
        disk.create_written(&begun, self.segment_bytes)?;
        if self.offset(tail.position) > 0 {
            let marker = Marker {
                magic: MAGIC,
                partition: tail.partition.into(),
                chain: tail.chain.into(),
                next_seq: tail.next_seq.into(),
                position: tail.position.into(),
            };
            let file = disk.open(&begun, Access::Write)?;
            file.write_at(marker.as_bytes(), 0)?;
            file.sync()?;
        }
        disk.rename(&begun, &self.path(self.number(tail.position)))?;
        disk.sync_dir(&self.directory)
    }

    /// Where the batches of segment `number` begin, if not at its start. Time and term are 0.
    ///
    /// # Errors
    /// An error of the file system.
    pub fn late_beginning(&self, disk: &impl Disk, number: u64) -> io::Result<Option<Tail>> {
        let tail = read_marker(disk, &self.path(number))?;
        // A segment that was renamed for reuse has its old bytes.
        Ok(tail.filter(|tail| self.number(tail.position) == number))
    }

    /// Whether the log in `data` is empty or still has its first command.
    ///
    /// # Errors
    /// An error of the file system.
    pub(crate) fn has_beginning(disk: &impl Disk, data: &Path) -> io::Result<bool> {
        Self::new(data, BATCH_ALIGN as u64).begins_at_genesis(disk)
    }

    pub(super) fn begins_at_genesis(&self, disk: &impl Disk) -> io::Result<bool> {
        Ok(match self.numbers(disk)?.first() {
            Some(0) => read_marker(disk, &self.path(0))?.is_none(),
            first => first.is_none(),
        })
    }
}

fn read_marker(disk: &impl Disk, segment: &Path) -> io::Result<Option<Tail>> {
    let file = match disk.open(segment, Access::ReadDirect) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        opened => opened?,
    };
    let mut block = Blocks::zeroed(DISK_BLOCK);
    let have = file.read_at(&mut block, 0)?;
    let marker = Marker::ref_from_prefix(&block[..have]).ok().map(|(marker, _)| marker);
    Ok(marker.filter(|marker| marker.magic == MAGIC).map(|marker| Tail {
        next_seq: marker.next_seq.get(),
        chain: marker.chain.get(),
        position: marker.position.get(),
        ..Tail::genesis(marker.partition.get())
    }))
}
