//! The disk of this host: the locked data directory, and [`RealDisk`].
//!
//! Durable writes bypass the kernel's cache if the file system supports it (`O_DIRECT`, one
//! `pwritev2` with `RWF_DSYNC`); otherwise they use `pwrite` and `fdatasync`. Contract: `disk.rs`.
//!
//! The direct route commits a batch in a single device write. `mapping.rs` writes to the cache
//! without a system call.

use crate::fs::disk::{Access, Blocks, DISK_BLOCK, DISK_SECTOR, Disk, DiskFile, FileMapping};
use crate::fs::mapping::{SharedMapping, is_mappable};
use crate::fs::reading::read_at;
use rustix::fs::{Advice, AtFlags, FallocateFlags, SeekFrom, StatxFlags, fallocate, seek};
use rustix::io::{Errno, ReadWriteFlags};
use std::fs::{File, OpenOptions};
use std::io;
use std::ops::Range;
use std::os::fd::{AsRawFd, RawFd};
use std::os::unix::fs::{FileExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::UNIX_EPOCH;

/// A data directory that is locked by this process.
#[derive(Debug)]
pub struct DataDir {
    path: PathBuf,
    // Holds the lock, which the kernel releases when the process ends in any way.
    _lock: File,
}

impl DataDir {
    /// Creates the directory if necessary, and locks it.
    ///
    /// # Errors
    /// `WouldBlock`: another process has the lock. Others: the directory cannot be written.
    pub fn lock(path: &Path) -> io::Result<Self> {
        std::fs::create_dir_all(path)?;
        let file =
            OpenOptions::new().create(true).truncate(false).write(true).open(path.join("lock"))?;
        let exclusive = rustix::fs::FlockOperation::NonBlockingLockExclusive;
        rustix::fs::flock(&file, exclusive).map_err(io::Error::from)?;
        Ok(Self { path: path.to_owned(), _lock: file })
    }

    /// Path of the directory.
    pub fn path(&self) -> &Path {
        &self.path
    }
}

/// The inode and birth time of a file, which no copy of it has. It lacks the device number, which
/// can change at a boot. Not every file system has birth times.
///
/// # Errors
/// The file does not exist.
pub fn identity_of(path: &Path) -> io::Result<String> {
    let file = std::fs::metadata(path)?;
    let birth = file.created().ok().and_then(|time| time.duration_since(UNIX_EPOCH).ok());
    Ok(format!("{} {}\n", file.ino(), birth.unwrap_or_default().as_nanos()))
}

/// The file system of this host.
#[derive(Clone, Copy, Debug, Default)]
pub struct RealDisk;

impl Disk for RealDisk {
    type File = RealFile;

    fn list(&self, directory: &Path, ending: &str) -> io::Result<Vec<PathBuf>> {
        let mut paths = Vec::new();
        match std::fs::read_dir(directory) {
            Err(e) if e.kind() == io::ErrorKind::NotFound => return Ok(paths),
            Err(e) => return Err(e),
            Ok(entries) => {
                for entry in entries {
                    let path = entry?.path();
                    if path.to_string_lossy().ends_with(ending) {
                        paths.push(path);
                    }
                }
            }
        }
        paths.sort();
        Ok(paths)
    }

    fn make_dir(&self, path: &Path) -> io::Result<()> {
        if path.is_dir() {
            return Ok(());
        }
        let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty());
        if let Some(parent) = parent {
            self.make_dir(parent)?;
        }
        match std::fs::create_dir(path) {
            Err(e) if e.kind() != io::ErrorKind::AlreadyExists => return Err(e),
            _ => {}
        }
        self.sync_dir(parent.unwrap_or(Path::new(".")))
    }

    fn make_unsynced_dir(&self, path: &Path) -> io::Result<()> {
        std::fs::create_dir_all(path)
    }

    fn open(&self, path: &Path, access: Access) -> io::Result<RealFile> {
        let mut options = OpenOptions::new();
        let direct = matches!(access, Access::ReadDirect | Access::WriteDirect);
        options.read(true);
        options.write(!matches!(access, Access::Read | Access::Follow | Access::ReadDirect));
        options.create(access == Access::WriteOrCreate);
        if direct && let Some(file) = open_direct(options.clone(), path)? {
            return Ok(RealFile { file: Arc::new(file), direct });
        }
        let file = options.open(path)?;
        if access == Access::Follow {
            // Otherwise the kernel reads ahead megabytes that were never written, which took 19 ms
            // on the test host.
            rustix::fs::fadvise(&file, 0, None, Advice::Random)?;
        }
        Ok(RealFile { file: Arc::new(file), direct: false })
    }

    fn create(&self, path: &Path, bytes: u64) -> io::Result<()> {
        OpenOptions::new().create(true).truncate(true).write(true).open(path)?.set_len(bytes)
    }

    fn create_written(&self, path: &Path, bytes: u64) -> io::Result<()> {
        self.create(path, bytes)?;
        // Bypasses the cache, as later writes do, so 64 MiB of zeros do not evict useful data.
        let file = self.open(path, Access::WriteDirect)?;
        file.write_zeros(0..bytes, 1 << 20)?;
        file.file.sync_all()
    }

    fn create_clean(&self, path: &Path, bytes: u64) -> io::Result<()> {
        self.create(path, bytes)?;
        self.open(path, Access::Write)?.reserve(0..bytes)
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        std::fs::rename(from, to)
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        std::fs::remove_file(path)
    }

    fn sync_dir(&self, directory: &Path) -> io::Result<()> {
        File::open(directory)?.sync_all()
    }

    fn free_bytes(&self, path: &Path) -> io::Result<u64> {
        let stat = rustix::fs::statvfs(path)?;
        Ok(stat.f_bavail * stat.f_frsize)
    }
}

/// Opens a file for direct access to single sectors; `None`: that is not supported. File systems
/// report it at `open`, through `statx` (since Linux 6.1), or only with the first access.
fn open_direct(mut options: OpenOptions, path: &Path) -> io::Result<Option<File>> {
    let rejected = |error: &io::Error| error.raw_os_error() == Some(libc::EINVAL);
    let file = match options.custom_flags(libc::O_DIRECT).open(path) {
        Err(error) if rejected(&error) => return Ok(None),
        opened => opened?,
    };
    // A read of a hole succeeds with any alignment, so the read alone is not enough.
    let status = rustix::fs::statx(&file, "", AtFlags::EMPTY_PATH, StatxFlags::DIOALIGN);
    if status.is_ok_and(|status| status.stx_dio_offset_align as usize > DISK_SECTOR) {
        return Ok(None);
    }
    match file.read_at(&mut Blocks::zeroed(DISK_BLOCK)[..DISK_SECTOR], 0) {
        Err(error) if rejected(&error) => Ok(None),
        Err(error) => Err(error),
        Ok(_) => Ok(Some(file)),
    }
}

/// An open file of this host.
#[derive(Clone, Debug)]
pub struct RealFile {
    file: Arc<File>,
    direct: bool,
}

impl AsRawFd for RealFile {
    fn as_raw_fd(&self) -> RawFd {
        self.file.as_raw_fd()
    }
}

impl RealFile {
    /// Fills `range` with zeros, `step` at a time.
    fn write_zeros(&self, range: Range<u64>, step: usize) -> io::Result<()> {
        let zeros = Blocks::zeroed(step);
        for at in range.clone().step_by(step) {
            self.write_at(&zeros[..(range.end - at).min(step as u64) as usize], at)?;
        }
        Ok(())
    }
}

impl DiskFile for RealFile {
    fn bytes(&self) -> io::Result<u64> {
        Ok(self.file.metadata()?.len())
    }

    fn read_at(&self, bytes: &mut [u8], offset: u64) -> io::Result<usize> {
        read_at(&self.file, bytes, offset)
    }

    fn write_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        self.file.write_all_at(bytes, offset)
    }

    fn write_durable_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        if !self.direct {
            self.file.write_all_at(bytes, offset)?;
            return self.file.sync_data();
        }
        let mut done = 0;
        while done < bytes.len() {
            let rest = [io::IoSlice::new(&bytes[done..])];
            let at = offset + done as u64;
            match rustix::io::pwritev2(&self.file, &rest, at, ReadWriteFlags::DSYNC) {
                Ok(0) => return Err(io::ErrorKind::WriteZero.into()),
                Ok(n) => done += n,
                Err(Errno::INTR) => {}
                Err(e) => return Err(e.into()),
            }
        }
        Ok(())
    }

    fn sync(&self) -> io::Result<()> {
        self.file.sync_data()
    }

    fn start_writeback(&self, range: Range<u64>) -> io::Result<()> {
        let fd = self.file.as_raw_fd();
        let offset = range.start.cast_signed();
        let bytes = (range.end - range.start).cast_signed();
        // WHY: rustix has no sync_file_range.
        // SAFETY: the call takes no pointer, and the descriptor is open.
        match unsafe { libc::sync_file_range(fd, offset, bytes, libc::SYNC_FILE_RANGE_WRITE) } {
            0 => Ok(()),
            _ => Err(io::Error::last_os_error()),
        }
    }

    fn reserve(&self, range: Range<u64>) -> io::Result<()> {
        match fallocate(&self.file, FallocateFlags::empty(), range.start, range.end - range.start) {
            // The file system has no such call.
            Err(Errno::OPNOTSUPP | Errno::NOSYS) => self.write_zeros(range, DISK_BLOCK),
            allocated => Ok(allocated?),
        }
    }

    fn forget_contents(&self, range: Range<u64>) -> io::Result<()> {
        let bytes = range.end - range.start;
        match fallocate(&self.file, FallocateFlags::ZERO_RANGE, range.start, bytes) {
            // tmpfs has no such call, and no device to read.
            Err(Errno::OPNOTSUPP | Errno::NOSYS) => Ok(()),
            zeroed => Ok(zeroed?),
        }
    }

    fn discard(&self, range: Range<u64>) -> io::Result<()> {
        if !range.is_empty() {
            let hole = FallocateFlags::PUNCH_HOLE | FallocateFlags::KEEP_SIZE;
            fallocate(&self.file, hole, range.start, range.end - range.start)?;
        }
        Ok(())
    }

    fn next_data(&self, offset: u64) -> io::Result<Option<Range<u64>>> {
        let start = match seek(&self.file, SeekFrom::Data(offset)) {
            Err(Errno::NXIO) => return Ok(None),
            found => found?,
        };
        Ok(Some(start..seek(&self.file, SeekFrom::Hole(start))?))
    }

    fn is_direct(&self) -> bool {
        self.direct
    }

    fn is_mappable(&self) -> bool {
        is_mappable(&self.file)
    }

    fn map(&self, bytes: u64) -> io::Result<Box<dyn FileMapping>> {
        Ok(Box::new(SharedMapping::new(Arc::clone(&self.file), bytes as usize)?))
    }
}

/// Replaces a file that need not survive a crash, and creates its directory.
///
/// # Errors
/// An error of the kernel.
pub fn write(path: &Path, text: &str) -> io::Result<()> {
    path.parent().map_or(Ok(()), std::fs::create_dir_all)?;
    std::fs::write(path, text)
}

/// Opens or creates a file for the output of a process.
///
/// # Errors
/// An error of the kernel.
pub fn open_to_append(path: &Path) -> io::Result<std::fs::File> {
    std::fs::File::options().create(true).append(true).open(path)
}

/// Removes a directory with all that it has, if it exists.
///
/// # Errors
/// An error of the file system.
#[doc(hidden)]
pub fn remove_tree(path: &Path) -> io::Result<()> {
    match std::fs::remove_dir_all(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_prepared_file_has_its_size_and_only_zeros() {
        const BYTES: u64 = 3 << 16;
        let path = std::env::temp_dir().join(format!("prepared-{}", std::process::id()));
        for prepare in [Disk::create_written, Disk::create_clean] {
            prepare(&RealDisk, &path, BYTES).unwrap();
            assert_eq!(std::fs::read(&path).unwrap(), vec![0; BYTES as usize]);
            // The next file replaces this one, with what was written.
            let file = RealDisk.open(&path, Access::Write).unwrap();
            file.write_at(&[7; 100], BYTES - 100).unwrap();
            assert_eq!(file.bytes().unwrap(), BYTES);
        }
        std::fs::remove_file(path).unwrap();
    }

    #[test]
    fn a_reserved_range_has_blocks_and_leaves_earlier_data() {
        const MIB: u64 = 1 << 20;
        let path = std::env::temp_dir().join(format!("reserved-{}", std::process::id()));
        RealDisk.create(&path, 8 * MIB).unwrap();
        let file = RealDisk.open(&path, Access::Write).unwrap();
        file.write_at(&[7], MIB - 1).unwrap();
        file.reserve(MIB..3 * MIB).unwrap();
        let allocated = rustix::fs::fstat(&file.file).unwrap().st_blocks as u64 * 512;
        assert!((2 * MIB..4 * MIB).contains(&allocated), "{allocated}");
        assert_eq!(std::fs::read(&path).unwrap()[MIB as usize - 1..][..2], [7, 0]);
        assert_eq!(file.bytes().unwrap(), 8 * MIB);
        std::fs::remove_file(path).unwrap();
    }
}
