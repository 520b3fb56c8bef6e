//! The files of a journal: their names, the one that is being written, and the next ones.
//!
//! A segment is complete, named and on the device *before* anything is written to it. The
//! [`SegmentAllocator`] runs on a cold thread and always has two segments ready, so appending
//! creates no file, allocates no block and waits for neither. With `disk` a new segment is filled
//! with zeros: a synchronous write to a block that is only reserved must also write the block map,
//! which takes half as long again. Otherwise its blocks are only reserved. Segments below the older
//! snapshot are reused under a new number, with their old bytes. Every batch has its position
//! in the log (engine/src/log/batch.rs), so old bytes are never taken for data.
//!
//! A new log starts small, so that a venue for a test does not take three whole segments: its first
//! segment has holes after 8 MiB. The allocator fills them, and creates the next
//! segments, in proportion to the length of the log. Next: `allocator.rs`, `preparer.rs`,
//! `writeback.rs`.

mod allocator;
mod mapped;
mod preparer;
mod writeback;

pub use allocator::SegmentAllocator;
pub(super) use allocator::open;
pub use preparer::PagePreparer;

use crate::journal::Durability;
use engine::log::BATCH_ALIGN;
use mapped::{MappedSegment, MappedSegments};
use preparer::Growth;
use std::collections::VecDeque;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, TryRecvError};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use sys::fs::disk::NotCopied;
use sys::{Access, Disk, DiskFile};

/// The name of a segment until it is complete.
pub(super) const SPARE_FILE: &str = "next.spare";
/// Old segments that are always kept for reuse.
const OLD_KEPT_MIN: u64 = 4;
/// Bytes of zeros in one write. The allocator of a young log is woken at this interval.
const GROWTH_STEP: u64 = 1 << 20;

/// Paths and positions of the segments.
#[derive(Clone, Debug)]
pub struct Layout {
    /// Directory of the segments.
    pub directory: PathBuf,
    /// Size of each segment.
    pub segment_bytes: u64,
}

impl Layout {
    /// Layout of the journal in the data directory `data`.
    pub fn new(data: &Path, segment_bytes: u64) -> Self {
        assert!(segment_bytes.is_multiple_of(BATCH_ALIGN as u64), "segments are whole sectors");
        Self { directory: data.join("journal"), segment_bytes }
    }

    /// The file of segment `number`.
    pub fn path(&self, number: u64) -> PathBuf {
        self.directory.join(format!("{number:012}.log"))
    }

    /// Numbers of the existing segments, in order. Files with other names are ignored.
    pub fn numbers<D: Disk>(&self, disk: &D) -> io::Result<Vec<u64>> {
        let paths = disk.list(&self.directory, ".log")?;
        let number = |path: &PathBuf| path.file_stem()?.to_str()?.parse().ok();
        let mut numbers: Vec<u64> = paths.iter().filter_map(number).collect();
        numbers.retain(|number| paths.contains(&self.path(*number)));
        Ok(numbers)
    }

    fn segment_sectors(&self) -> u64 {
        self.segment_bytes / BATCH_ALIGN as u64
    }

    /// The segment that has a position.
    pub fn number(&self, position: u64) -> u64 {
        position / self.segment_sectors()
    }

    /// Bytes from the start of its segment to a position.
    pub fn offset(&self, position: u64) -> u64 {
        position % self.segment_sectors() * BATCH_ALIGN as u64
    }

    /// Position at which segment `number` begins.
    pub fn start(&self, number: u64) -> u64 {
        number * self.segment_sectors()
    }
}

/// A segment that is ready to be written.
struct Fresh<F> {
    number: u64,
    file: F,
    /// `None`: all its batches are written with `pwrite`.
    mapped: Option<Arc<MappedSegment<F>>>,
}

/// State shared by the journal and its allocator, beside the segments themselves.
#[derive(Default)]
struct Shared {
    /// Segments below this number may be reused.
    free_below: AtomicU64,
    /// Free segments that the next interval between two snapshots is expected to need.
    old_kept: AtomicU64,
    /// The length of the log in bytes.
    log_bytes: AtomicU64,
    /// The first segments are to be allocated at once.
    is_preallocated: AtomicBool,
    /// Bytes at the start of segment 0 that may be written. The allocator owns the rest.
    first_bytes: AtomicU64,
    /// Why the next segment cannot be created, as long as that is so.
    trouble: Mutex<Option<String>>,
}

/// The length of the log, for another thread.
pub(super) struct LogLength(Weak<Shared>);

impl LogLength {
    /// `None`: the journal is closed.
    pub(super) fn bytes(&self) -> Option<u64> {
        Some(self.0.upgrade()?.log_bytes.load(Ordering::Relaxed))
    }
}

/// The current segment, and the channel from the allocator.
pub(super) struct Segments<F> {
    layout: Layout,
    current: Option<Fresh<F>>,
    ready: Receiver<Fresh<F>>,
    /// Number of the first segment in that channel.
    first_allocated: u64,
    /// Segments after the current one that were used before the log was rewound.
    returned: VecDeque<Fresh<F>>,
    shared: Arc<Shared>,
    /// Existing segments, oldest first: number and, if known, first sequence.
    known: VecDeque<(u64, u64)>,
    /// Wakes the allocator of a log that has started small. Dropped when the log is no longer young.
    growth: Option<SyncSender<()>>,
    /// Segments that the log has entered since the last release.
    entered: u64,
    /// The same for the interval before.
    entered_before: u64,
}

impl<F: DiskFile> Segments<F> {
    /// Whether the current segment has room for `bytes` at `position`.
    pub(super) fn holds(&self, position: u64, bytes: usize) -> bool {
        let room = self.layout.segment_bytes - self.layout.offset(position);
        let current = self.current.as_ref().map(|segment| segment.number);
        current == Some(self.layout.number(position)) && bytes as u64 <= room
    }

    /// Whether the blocks for `bytes` at `position` of the current segment are allocated.
    ///
    /// # Panics
    /// As [`Self::advance`].
    pub(super) fn is_allocated(&mut self, position: u64, bytes: usize) -> bool {
        let end = position * BATCH_ALIGN as u64 + bytes as u64;
        let previous_end = self.shared.log_bytes.load(Ordering::Relaxed);
        self.shared.log_bytes.store(end, Ordering::Relaxed);
        if position >= self.layout.segment_sectors() {
            return true;
        }
        if end / GROWTH_STEP > previous_end / GROWTH_STEP
            && let Some(growth) = &self.growth
        {
            let _ = growth.try_send(());
        }
        // A copy may overwrite one more sector, to seal the segment.
        let needed = (end + BATCH_ALIGN as u64).min(self.layout.segment_bytes);
        let is_allocated = needed <= self.shared.first_bytes.load(Ordering::Acquire);
        if !is_allocated {
            self.stop_if_allocation_fails();
        }
        is_allocated
    }

    /// Has the allocator bring a log that has started small to its full size at once.
    pub(super) fn grow(&mut self) {
        self.shared.is_preallocated.store(true, Ordering::Relaxed);
        self.growth = None;
    }

    fn stop_if_allocation_fails(&self) {
        let trouble = self.shared.trouble.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(why) = &*trouble {
            panic!(
                "journal: cannot create the next segment in {}: {why}. Stopping. All \
                 acknowledged commands are in the log. Free disk space, then start again",
                self.layout.directory.display()
            );
        }
    }

    /// Continues in the next segment, whose first sequence will be `first_seq`. Returns its
    /// position; `None`: it is not ready yet.
    ///
    /// # Panics
    /// If no further segment can be created. The process stops while everything it has acknowledged
    /// is still on disk.
    pub(super) fn advance(&mut self, first_seq: u64) -> Option<u64> {
        if let Some(current) = &self.current {
            // A copy may leave its segment long before the end.
            let end = (current.number + 1) * self.layout.segment_bytes;
            self.shared.log_bytes.store(end, Ordering::Relaxed);
            self.growth = None;
        }
        let next = self.returned.pop_front().map_or_else(|| self.ready.try_recv(), Ok);
        match next {
            Ok(next) => {
                let start = self.layout.start(next.number);
                self.known.push_back((next.number, first_seq));
                self.current = Some(next);
                self.entered += 1;
                Some(start)
            }
            Err(TryRecvError::Empty) => {
                self.stop_if_allocation_fails();
                None
            }
            Err(TryRecvError::Disconnected) => {
                panic!("journal: the segment allocator thread has ended")
            }
        }
    }

    /// Goes back to the segment of `position`. The later ones are used again, in their order.
    pub(super) fn rewind(
        &mut self,
        position: u64,
        open: impl Fn(&Path) -> io::Result<F>,
    ) -> io::Result<()> {
        let number = self.layout.number(position);
        // Nothing was written since a start at the end of a segment.
        if self.current.is_none() && number < self.first_allocated {
            let last = self.first_allocated - 1;
            let file = open(&self.layout.path(last))?;
            self.current = Some(Fresh { number: last, file, mapped: None });
        }
        while let Some(current) = self.current.take_if(|current| current.number > number) {
            let before = current.number - 1;
            let file = open(&self.layout.path(before))?;
            self.returned.push_front(current);
            self.current = Some(Fresh { number: before, file, mapped: None });
            self.known.retain(|(known, _)| *known <= before);
        }
        Ok(())
    }

    pub(super) fn length(&self) -> LogLength {
        LogLength(Arc::downgrade(&self.shared))
    }

    /// The segment that is being written.
    pub(super) fn current(&self) -> &F {
        &self.current.as_ref().expect("a batch was placed in it").file
    }

    /// Copies a batch into the current segment, if that is mapped and its pages are ready.
    #[inline]
    pub(super) fn copy(&self, batch: &[u8], offset: u64) -> Result<(), NotCopied> {
        self.current_mapped().ok_or(NotCopied)?.copy(batch, offset)
    }

    /// Lets the current segment's modification time include the last copy.
    pub(super) fn update_modification_time(&self) -> io::Result<()> {
        match self.current_mapped() {
            Some(mapped) if mapped.take_is_modified() => mapped.mark_modified(),
            _ => Ok(()),
        }
    }

    pub(super) fn is_mapped(&self) -> bool {
        self.current_mapped().is_some()
    }

    #[inline]
    fn current_mapped(&self) -> Option<&MappedSegment<F>> {
        self.current.as_ref()?.mapped.as_deref()
    }

    /// Maps the current segment and all that `allocator` will make.
    pub(super) fn map<D: Disk<File = F>>(
        &mut self,
        allocator: &mut SegmentAllocator<D>,
    ) -> PagePreparer<D> {
        let segments = MappedSegments::new(self.layout.segment_bytes);
        if let Some(current) = &mut self.current {
            current.mapped = segments.add(current.number, &current.file);
        }
        allocator.mapped = Some(segments.clone());
        let growth = Growth::new(self.shared.log_bytes.load(Ordering::Relaxed));
        PagePreparer { shared: Arc::downgrade(&self.shared), segments, growth }
    }

    /// Number of the current segment; `None`: the first one is not ready yet.
    pub(super) fn current_number(&self) -> Option<u64> {
        self.current.as_ref().map(|segment| segment.number)
    }

    /// Allows the reuse of segments whose commands are all at or below `seq`.
    pub(super) fn release(&mut self, seq: u64) {
        // One long interval, as when a consumer was down, is no reason to keep its segments.
        let expected = self.entered.min(self.entered_before);
        self.entered_before = std::mem::take(&mut self.entered);
        self.shared
            .old_kept
            .store(OLD_KEPT_MIN.max(expected + expected / 4 + 1), Ordering::Relaxed);
        while let Some((number, first_seq)) = self.known.get(1).copied()
            && first_seq <= seq + 1
        {
            self.known.pop_front();
            self.shared.free_below.store(number, Ordering::Release);
        }
    }
}

pub(super) fn access(durability: Durability) -> Access {
    match durability {
        Durability::Disk => Access::WriteDirect,
        Durability::Process | Durability::None => Access::Write,
    }
}
