//! The disk interface of the venue: a few files, read and written by offset, with reliable syncs.
//!
//! Two implementations: `file.rs`, the file system of this host, and `fs/sim_disk/mod.rs`,
//! an in-memory disk whose faults follow from a seed. The caller selects the thread: every call may
//! block, except [`DiskFile::read_at`] of cached data.

use std::io;
use std::path::{Path, PathBuf};
use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout};

/// Alignment of the memory for reads and writes that bypass the kernel's cache.
pub const DISK_BLOCK: usize = 4096;

/// Their offsets and lengths are multiples of this. Devices with larger sectors use the cache.
pub(crate) const DISK_SECTOR: usize = 512;

/// Purpose for which a file is opened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// Reading.
    Read,
    /// Reading a file while it is being written, without read-ahead. Read-ahead would fill the page
    /// cache with preallocated zeros, which can block the core for milliseconds.
    Follow,
    /// Reading past the kernel's cache if the file system supports it: whole sectors only.
    ReadDirect,
    /// Reading and writing.
    Write,
    /// Reading and writing; creates the file if it does not exist.
    WriteOrCreate,
    /// Writing past the kernel's cache if the file system supports it: whole sectors only.
    WriteDirect,
}

/// A file system.
pub trait Disk: Clone + Send + 'static {
    /// An open file. Clones refer to the same one.
    type File: DiskFile;

    /// Files of a directory whose names have this ending, sorted by name; empty if the directory
    /// does not exist.
    ///
    /// # Errors
    /// An error of the kernel.
    fn list(&self, directory: &Path, ending: &str) -> io::Result<Vec<PathBuf>>;

    /// Creates a directory and its parents, and syncs them.
    ///
    /// # Errors
    /// An error of the kernel.
    fn make_dir(&self, path: &Path) -> io::Result<()>;

    /// The same, but the caller syncs the parents.
    ///
    /// # Errors
    /// An error of the kernel.
    fn make_unsynced_dir(&self, path: &Path) -> io::Result<()> {
        self.make_dir(path)
    }

    /// Opens a file.
    ///
    /// # Errors
    /// An error of the kernel.
    fn open(&self, path: &Path, access: Access) -> io::Result<Self::File>;

    /// Creates a file of `bytes` zeros, replacing an existing one. It has its size but no blocks,
    /// and need not be on the device.
    ///
    /// # Errors
    /// An error of the kernel.
    fn create(&self, path: &Path, bytes: u64) -> io::Result<()>;

    /// As `create`, but all zeros are written and on the device, so later writes need no new
    /// blocks. `bytes` is a multiple of the block size.
    ///
    /// # Errors
    /// An error of the kernel.
    fn create_written(&self, path: &Path, bytes: u64) -> io::Result<()>;

    /// As `create`, but the blocks are reserved without being written, so later writes cannot run
    /// out of space. `bytes` is a multiple of the block size.
    ///
    /// # Errors
    /// An error of the kernel.
    fn create_clean(&self, path: &Path, bytes: u64) -> io::Result<()>;

    /// Renames a file within its directory, replacing an existing one. Durable after
    /// [`Self::sync_dir`].
    ///
    /// # Errors
    /// An error of the kernel.
    fn rename(&self, from: &Path, to: &Path) -> io::Result<()>;

    /// Deletes a file. Durable after [`Self::sync_dir`].
    ///
    /// # Errors
    /// An error of the kernel.
    fn remove(&self, path: &Path) -> io::Result<()>;

    /// Writes the names in a directory to the device.
    ///
    /// # Errors
    /// An error of the kernel; final, like those of [`DiskFile::sync`].
    fn sync_dir(&self, directory: &Path) -> io::Result<()>;

    /// Free bytes for this process on the file system of `path`.
    ///
    /// # Errors
    /// An error of the kernel.
    fn free_bytes(&self, path: &Path) -> io::Result<u64>;
}

/// A file that is read and written by offset.
pub trait DiskFile: Clone + Send + Sync + 'static {
    /// Its size in bytes.
    ///
    /// # Errors
    /// An error of the kernel.
    fn bytes(&self) -> io::Result<u64>;

    /// Reads at `offset` until `bytes` is full or the file ends. Returns the number of bytes.
    ///
    /// # Errors
    /// An error of the kernel.
    fn read_at(&self, bytes: &mut [u8], offset: u64) -> io::Result<usize>;

    /// Writes all of `bytes` at `offset` to the kernel.
    ///
    /// # Errors
    /// An error of the kernel. A part may have been written.
    fn write_at(&self, bytes: &[u8], offset: u64) -> io::Result<()>;

    /// Writes all of `bytes` at `offset` to the device.
    ///
    /// # Errors
    /// An error of the kernel. Final: the content of the device is unknown.
    fn write_durable_at(&self, bytes: &[u8], offset: u64) -> io::Result<()>;

    /// Writes all earlier writes to the device.
    ///
    /// # Errors
    /// An error of the kernel. Final: the kernel may have dropped data, and a second sync that
    /// succeeds proves nothing.
    fn sync(&self) -> io::Result<()>;

    /// Starts to write a range from the kernel's cache to the device. It makes nothing durable, and
    /// leaves errors of the device to the next [`Self::sync`].
    ///
    /// # Errors
    /// An error of the kernel.
    fn start_writeback(&self, _range: std::ops::Range<u64>) -> io::Result<()> {
        Ok(())
    }

    /// Reserves the blocks of a range that holds no data, so later writes cannot run out of space.
    ///
    /// # Errors
    /// An error of the kernel.
    fn reserve(&self, range: std::ops::Range<u64>) -> io::Result<()> {
        self.write_at(&vec![0; (range.end - range.start) as usize], range.start)
    }

    /// Keeps the space of a range, but spares later writes the read of its old contents. The range
    /// then has zeros, or what it had if the file system cannot do that.
    ///
    /// # Errors
    /// An error of the kernel.
    fn forget_contents(&self, _range: std::ops::Range<u64>) -> io::Result<()> {
        Ok(())
    }

    /// Releases the space of a range that is never read again. The length stays.
    ///
    /// # Errors
    /// An error of the kernel, or the file system cannot do it.
    fn discard(&self, _range: std::ops::Range<u64>) -> io::Result<()> {
        Ok(())
    }

    /// The first range from `offset` on that is no hole; `None`: only zeros follow.
    ///
    /// # Errors
    /// An error of the kernel.
    fn next_data(&self, offset: u64) -> io::Result<Option<std::ops::Range<u64>>> {
        Ok(Some(offset..self.bytes()?).filter(|rest| !rest.is_empty()))
    }

    /// Whether writes bypass the kernel's cache.
    fn is_direct(&self) -> bool;

    /// Whether [`Self::map`] is meant for this file's file system.
    fn is_mappable(&self) -> bool {
        false
    }

    /// Maps the first `bytes` of a file that is open for writing.
    ///
    /// # Errors
    /// An error of the kernel.
    fn map(&self, _bytes: u64) -> io::Result<Box<dyn FileMapping>> {
        Err(io::ErrorKind::Unsupported.into())
    }
}

/// An aligned [`Piece`] of this length is copied wholly or not at all.
pub const WORD_BYTES: usize = 8;

/// Bytes for a place in a mapped file.
#[derive(Clone, Copy, Debug)]
pub struct Piece<'a> {
    /// Offset in the file.
    pub offset: u64,
    /// The data.
    pub bytes: &'a [u8],
}

/// The file has a part of the bytes at most. [`DiskFile::write_at`] writes them or gives the cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NotCopied;

/// The pages of a file in the kernel's cache. A copy is as durable as [`DiskFile::write_at`].
pub trait FileMapping: Send + Sync {
    /// Makes a range writable without a page fault, until the kernel writes it to the device.
    ///
    /// # Errors
    /// An error of the kernel, such as a full disk.
    fn prepare(&self, range: std::ops::Range<u64>) -> io::Result<()>;

    /// Drops the unchanged pages from `offset` on from the kernel's cache. A reader may have left
    /// large ones there, each of which a copy would make the device write as a whole.
    ///
    /// # Errors
    /// An error of the kernel.
    fn drop_cache_from(&self, _offset: u64) -> io::Result<()> {
        Ok(())
    }

    /// Copies the pieces in their order. If the process dies meanwhile, any bytes of one piece
    /// are written, and none of the later ones.
    ///
    /// # Errors
    /// See [`NotCopied`].
    fn copy(&self, pieces: &[Piece<'_>]) -> Result<(), NotCopied>;

    /// Undoes [`Self::prepare`]. What was copied stays in the file.
    fn release(&self, range: std::ops::Range<u64>);

    /// Sets the file's modification time, which a copy does not.
    ///
    /// # Errors
    /// An error of the kernel.
    fn mark_modified(&self) -> io::Result<()>;
}

/// One block with the alignment that devices need.
#[derive(Clone, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(4096))]
struct Block([u8; DISK_BLOCK]);

const _: () = assert!(size_of::<Block>() == DISK_BLOCK && align_of::<Block>() == DISK_BLOCK);

/// Memory with the alignment for direct writes.
pub struct Blocks(Box<[Block]>);

impl Blocks {
    /// Zeroed memory; `bytes` is rounded up to whole blocks.
    pub fn zeroed(bytes: usize) -> Self {
        Self(vec![Block([0; DISK_BLOCK]); bytes.div_ceil(DISK_BLOCK)].into())
    }
}

impl std::ops::Deref for Blocks {
    type Target = [u8];
    fn deref(&self) -> &[u8] {
        self.0.as_bytes()
    }
}

impl std::ops::DerefMut for Blocks {
    fn deref_mut(&mut self) -> &mut [u8] {
        self.0.as_mut_bytes()
    }
}

/// A durable write, to be performed by any thread or ring.
pub struct DiskWrite<F> {
    /// The file.
    pub file: F,
    /// Offset in the file.
    pub offset: u64,
    /// Length, from the start of `buffer`.
    pub bytes: usize,
    /// The data. It belongs to the performer of the write until the kernel has finished.
    pub buffer: Blocks,
}

impl<F: DiskFile> DiskWrite<F> {
    /// Performs the write on this thread.
    pub fn run(self) -> DiskWritten {
        let result = self.file.write_durable_at(&self.buffer[..self.bytes], self.offset);
        DiskWritten { buffer: self.buffer, result }
    }
}

/// Result of a [`DiskWrite`].
pub struct DiskWritten {
    /// The buffer, returned for reuse.
    pub buffer: Blocks,
    /// Success, or a final error.
    pub result: io::Result<()>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn blocks_lie_where_a_device_wants_them() {
        let mut blocks = Blocks::zeroed(DISK_BLOCK + 1);
        assert_eq!((blocks.len(), blocks.as_ptr() as usize % DISK_BLOCK), (2 * DISK_BLOCK, 0));
        blocks[DISK_BLOCK] = 7;
        assert_eq!(blocks.iter().filter(|byte| **byte != 0).count(), 1);
    }
}
