//! A read-only file that another process may be writing.
//!
//! For tools: needs no write permission and takes no lock.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::Path;

/// A file open for reading by offset.
#[derive(Debug)]
pub struct Reading {
    file: File,
}

impl Reading {
    /// Opens an existing file.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn open(path: &Path) -> io::Result<Self> {
        Ok(Self { file: File::open(path)? })
    }

    /// Current length in bytes.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn length(&self) -> io::Result<u64> {
        Ok(self.file.metadata()?.len())
    }

    /// Reads at `offset` until `bytes` is full or the file ends. Returns the number of bytes.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn read_at(&self, bytes: &mut [u8], offset: u64) -> io::Result<usize> {
        read_at(&self.file, bytes, offset)
    }
}

/// Reads at `offset` until `bytes` is full or the file ends. Returns the number of bytes.
pub(super) fn read_at(file: &File, bytes: &mut [u8], offset: u64) -> io::Result<usize> {
    let mut have = 0;
    while have < bytes.len() {
        match file.read_at(&mut bytes[have..], offset + have as u64) {
            Ok(0) => break,
            Ok(n) => have += n,
            Err(e) if e.kind() == io::ErrorKind::Interrupted => {}
            Err(e) => return Err(e),
        }
    }
    Ok(have)
}
