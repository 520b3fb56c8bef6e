//! A segment into whose pages the journal copies its batches, without a system call.
//!
//! The journal copies only where `preparer.rs` has said that the pages are ready, and otherwise
//! calls `pwrite`. Both reach the same pages of the kernel's cache, so readers and recovery cannot
//! tell them apart. Outdated readiness costs a page fault, never a batch.

use std::io;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use sys::DiskFile;
use sys::fs::disk::{FileMapping, NotCopied, Piece, WORD_BYTES};

/// Shared by the journal and its cold threads. A cold thread has the last reference, and unmaps it.
pub(super) struct MappedSegment<F> {
    pub(super) number: u64,
    /// The journal's own file. By now, the path may name another one.
    file: F,
    pub(super) bytes: u64,
    /// Made when the first page is prepared.
    mapping: OnceLock<Box<dyn FileMapping>>,
    /// The pages from the end of the log to this offset are ready.
    ready_end: AtomicU64,
    /// A batch was copied since the file's modification time was set.
    is_modified: AtomicBool,
}

impl<F: DiskFile> MappedSegment<F> {
    /// Copies a batch, if its pages are ready.
    ///
    /// Its first word, with the magic number and the version, is cleared first and stored last. So
    /// a process that is killed in between leaves no beginning of a batch. With half a header,
    /// readers would stop at an unknown version.
    #[inline]
    pub(super) fn copy(&self, batch: &[u8], offset: u64) -> Result<(), NotCopied> {
        if offset + batch.len() as u64 > self.ready_end.load(Ordering::Acquire) {
            return Err(NotCopied);
        }
        let (first_word, rest) = batch.split_at(WORD_BYTES);
        self.mapping.get().ok_or(NotCopied)?.copy(&[
            Piece { offset, bytes: &[0; WORD_BYTES] },
            Piece { offset: offset + WORD_BYTES as u64, bytes: rest },
            Piece { offset, bytes: first_word },
        ])?;
        self.is_modified.store(true, Ordering::Release);
        Ok(())
    }

    pub(super) fn ready_end(&self) -> u64 {
        self.ready_end.load(Ordering::Relaxed)
    }

    /// Makes a range ready. It begins at the end of the log, or within what is ready.
    pub(super) fn prepare(&self, range: Range<u64>) -> io::Result<()> {
        self.mapping()?.prepare(range.clone())?;
        self.ready_end.fetch_max(range.end, Ordering::Release);
        Ok(())
    }

    /// Makes the pages from `offset` on small ones again. None of them is ready.
    pub(super) fn drop_cache_from(&self, offset: u64) -> io::Result<()> {
        self.mapping()?.drop_cache_from(offset)
    }

    /// Sends the next batches to `pwrite`.
    pub(super) fn withdraw_readiness(&self) {
        self.ready_end.store(0, Ordering::Relaxed);
    }

    /// Whether a batch was copied since the last call.
    pub(super) fn take_is_modified(&self) -> bool {
        self.is_modified.swap(false, Ordering::Acquire)
    }

    /// Sets the modification time, by which `rsync` finds changed files. A copy leaves it.
    pub(super) fn mark_modified(&self) -> io::Result<()> {
        self.mapping()?.mark_modified()
    }

    fn mapping(&self) -> io::Result<&dyn FileMapping> {
        if let Some(mapping) = self.mapping.get() {
            return Ok(mapping.as_ref());
        }
        let mapping = self.file.map(self.bytes)?;
        Ok(self.mapping.get_or_init(|| mapping).as_ref())
    }
}

/// The mapped segments of a log, for its cold threads. Clones refer to the same list.
#[derive(Clone)]
pub(super) struct MappedSegments<F> {
    segment_bytes: u64,
    list: Arc<Mutex<Vec<Arc<MappedSegment<F>>>>>,
}

impl<F: DiskFile> MappedSegments<F> {
    pub(super) fn new(segment_bytes: u64) -> Self {
        Self { segment_bytes, list: Arc::default() }
    }

    /// Returns the journal's reference. `None`: the file system is not one that is mapped.
    pub(super) fn add(&self, number: u64, file: &F) -> Option<Arc<MappedSegment<F>>> {
        if !file.is_mappable() {
            return None;
        }
        let segment = Arc::new(MappedSegment {
            number,
            file: file.clone(),
            bytes: self.segment_bytes,
            mapping: OnceLock::new(),
            ready_end: AtomicU64::new(0),
            is_modified: AtomicBool::new(false),
        });
        self.list().push(Arc::clone(&segment));
        Some(segment)
    }

    /// All segments. Those that the journal has left are returned for the last time.
    pub(super) fn visit(&self) -> Vec<Arc<MappedSegment<F>>> {
        let mut list = self.list();
        let mut segments =
            Vec::from_iter(list.extract_if(.., |segment| Arc::strong_count(segment) == 1));
        segments.extend(list.iter().cloned());
        segments
    }

    pub(super) fn has_ready_pages(&self) -> bool {
        self.list().iter().any(|segment| segment.ready_end() > 0)
    }

    /// Unmaps finished pages at once. Their writeback would interrupt the hot core for each.
    pub(super) fn release(&self, number: u64, range: Range<u64>) {
        let segment = self.list().iter().find(|segment| segment.number == number).cloned();
        if let Some(mapping) = segment.as_ref().and_then(|segment| segment.mapping.get()) {
            mapping.release(range);
        }
    }

    fn list(&self) -> MutexGuard<'_, Vec<Arc<MappedSegment<F>>>> {
        self.list.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
