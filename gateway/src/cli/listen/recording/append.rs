//! A file that is written sequentially, in large pieces.

use std::io;
use std::path::Path;
use sys::{Access, Disk, DiskFile, RealDisk};

/// Bytes written in one call.
const RUN_BYTES: usize = 64 << 10;

/// The file, and bytes not yet written to it.
pub(in crate::cli::listen) struct Append {
    file: <RealDisk as Disk>::File,
    /// Buffer to which the caller appends.
    pub(in crate::cli::listen) run: Vec<u8>,
    at: u64,
}

impl Append {
    /// Creates the file, replacing an existing one.
    ///
    /// # Errors
    /// An error of the file system.
    pub(in crate::cli::listen) fn create(path: &Path) -> io::Result<Self> {
        RealDisk.create(path, 0)?;
        let file = RealDisk.open(path, Access::Write)?;
        Ok(Self { file, run: Vec::with_capacity(2 * RUN_BYTES), at: 0 })
    }

    /// Writes the first `bytes` of the buffer, if they are enough for a write. True: they were
    /// written.
    ///
    /// # Errors
    /// An error of the file system.
    pub(in crate::cli::listen) fn flush_many(&mut self, bytes: usize) -> io::Result<bool> {
        if bytes < RUN_BYTES {
            return Ok(false);
        }
        self.file.write_at(self.run.get(..bytes).unwrap_or_default(), self.at)?;
        self.at += bytes as u64;
        self.run.drain(..bytes);
        Ok(true)
    }

    /// Writes everything to the kernel.
    ///
    /// # Errors
    /// An error of the file system.
    pub(in crate::cli::listen) fn flush(&mut self) -> io::Result<()> {
        self.file.write_at(&self.run, self.at)?;
        self.at += self.run.len() as u64;
        self.run.clear();
        Ok(())
    }
}
