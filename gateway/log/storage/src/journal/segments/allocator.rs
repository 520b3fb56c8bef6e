//! Creates, reuses and deletes the segments of a journal, on a cold thread.

use super::mapped::MappedSegments;
use super::writeback::Writeback;
use super::{Fresh, GROWTH_STEP, Layout, SPARE_FILE, Segments, Shared, access};
use crate::journal::{Durability, Settings};
use engine::log::BATCH_ALIGN;
use problems::ProblemKind;
use std::collections::VecDeque;
use std::io;
use std::path::Path;
use std::sync::atomic::Ordering;
use std::sync::mpsc::{Receiver, SyncSender, TrySendError, sync_channel};
use std::sync::{Arc, PoisonError};
use std::time::Duration;
use sys::fs::budget::WriteBudget;
use sys::{Access, Blocks, Disk, DiskFile};

/// Stands for the interval before the first release: the default limit of the log, in segments.
const FIRST_INTERVAL_SEGMENTS: u64 = 16;
/// Segments that are ready beyond the current one.
const READY_SEGMENTS: u64 = 2;
/// Interval at which a failed allocation is repeated.
const RETRY: Duration = Duration::from_millis(200);
/// The part of a new log's first segment that is allocated at first.
const SMALL_BYTES: u64 = 8 << 20;
/// A young log is allocated up to this multiple of its length.
const GROWTH_FACTOR: u64 = 8;

/// Creates segments before they are needed. Every step can take long, so it runs on a cold thread.
pub struct SegmentAllocator<D: Disk> {
    disk: D,
    layout: Layout,
    durability: Durability,
    /// The log is that of a cluster, whose leader must never wait long: others would replace it.
    pub(in crate::journal) is_replicated: bool,
    /// Number of the next segment to create.
    next: u64,
    /// Files with numbers below `next`, oldest first.
    old: VecDeque<u64>,
    /// Files with numbers from `next` on, created by an earlier process but not written.
    waiting: VecDeque<u64>,
    made: Option<Fresh<D::File>>,
    ready: SyncSender<Fresh<D::File>>,
    /// Has a message when a young log has grown.
    growth: Receiver<()>,
    /// It has a thread of its own, on which it may wait for the log to grow.
    follows_growth: bool,
    pub(in crate::journal) budget: WriteBudget,
    /// `None`: the log is not mapped.
    pub(super) mapped: Option<MappedSegments<D::File>>,
    shared: Arc<Shared>,
}

/// Continues at `position`. `numbers` are the existing files; for `known` see [`Segments`].
pub(in crate::journal) fn open<D: Disk>(
    disk: &D,
    layout: &Layout,
    settings: &Settings,
    position: u64,
    numbers: &[u64],
    known: VecDeque<(u64, u64)>,
) -> io::Result<(Segments<D::File>, SegmentAllocator<D>)> {
    let number = layout.number(position);
    let current = if numbers.contains(&number) && layout.offset(position) > 0 {
        // A copy gets the rest of a shortened segment from its source again.
        let file = disk.open(&layout.path(number), Access::Write)?;
        if file.bytes()? < layout.segment_bytes {
            file.write_at(&[0], layout.segment_bytes - 1)?;
            file.sync()?;
        }
        let file = disk.open(&layout.path(number), access(settings.durability))?;
        Some(Fresh { number, file, mapped: None })
    } else {
        None
    };
    // One in the channel and one held by the allocator: two are ready.
    let (ready, take) = sync_channel(1);
    let shared = Arc::new(Shared::default());
    let next = number + u64::from(current.is_some());
    let is_young = number == 0 && numbers.iter().all(|number| *number == 0);
    let written = (layout.offset(position) + BATCH_ALIGN as u64).next_multiple_of(GROWTH_STEP);
    let first_bytes = if is_young { written.max(SMALL_BYTES) } else { layout.segment_bytes };
    shared.first_bytes.store(first_bytes.min(layout.segment_bytes), Ordering::Relaxed);
    shared.log_bytes.store(position * BATCH_ALIGN as u64, Ordering::Relaxed);
    let (grows, growth) = sync_channel(1);
    let (old, waiting): (Vec<u64>, Vec<u64>) = numbers.iter().partition(|number| **number < next);
    let segment_allocator = SegmentAllocator {
        disk: disk.clone(),
        layout: layout.clone(),
        durability: settings.durability,
        is_replicated: false,
        next,
        old: old.into(),
        waiting: waiting.into(),
        made: None,
        ready,
        growth,
        follows_growth: false,
        budget: WriteBudget::new(0),
        mapped: None,
        shared: Arc::clone(&shared),
    };
    Ok((
        Segments {
            layout: layout.clone(),
            current,
            ready: take,
            first_allocated: next,
            returned: VecDeque::new(),
            shared,
            known,
            growth: Some(grows),
            entered: 0,
            entered_before: FIRST_INTERVAL_SEGMENTS,
        },
        segment_allocator,
    ))
}

impl<D: Disk> SegmentAllocator<D> {
    /// Creates a segment if fewer than two are ready. `false`: there was nothing to do.
    ///
    /// # Errors
    /// An error of the kernel; the call may be repeated.
    pub fn turn(&mut self) -> io::Result<bool> {
        let made = match self.made.take() {
            Some(made) => made,
            None => self.make_or_report()?,
        };
        match self.ready.try_send(made) {
            Ok(()) => Ok(true),
            Err(TrySendError::Full(made)) => {
                self.made = Some(made);
                Ok(false)
            }
            Err(TrySendError::Disconnected(_)) => Ok(false),
        }
    }

    /// Creates segments until the journal is dropped.
    pub fn run(mut self) {
        self.follows_growth = self.has_holes() && !self.is_replicated;
        loop {
            match self.make_or_report() {
                Ok(made) => {
                    ProblemKind::FileAccessFails.clear("next segment");
                    if self.ready.send(made).is_err() {
                        return;
                    }
                }
                Err(error) if Arc::strong_count(&self.shared) > 1 => {
                    ProblemKind::FileAccessFails.raise(
                        "next segment",
                        format!("journal: cannot create the next segment yet: {error}"),
                    );
                    std::thread::sleep(RETRY);
                }
                Err(_) => return,
            }
        }
    }

    /// The writeback of the same log.
    pub(in crate::journal) fn writeback(&self) -> Writeback<D> {
        Writeback {
            disk: self.disk.clone(),
            layout: self.layout.clone(),
            shared: Arc::downgrade(&self.shared),
            mapped: self.mapped.clone(),
            started_bytes: self.shared.log_bytes.load(Ordering::Relaxed),
        }
    }

    fn make_or_report(&mut self) -> io::Result<Fresh<D::File>> {
        let made = self.make();
        let trouble = made.as_ref().err().map(ToString::to_string);
        *self.shared.trouble.lock().unwrap_or_else(PoisonError::into_inner) = trouble;
        made
    }

    fn make(&mut self) -> io::Result<Fresh<D::File>> {
        let number = self.next;
        let path = self.layout.path(self.next);
        if number > 0 && self.has_holes() {
            self.fill_first()?;
        }
        let is_there = self.waiting.front() == Some(&number);
        let mut is_reused = false;
        if !is_there {
            match self.old.front().copied().filter(|old| self.is_free(*old)) {
                Some(old) => {
                    self.disk.rename(&self.layout.path(old), &path)?;
                    self.old.pop_front();
                    is_reused = true;
                }
                None => self.create(&path)?,
            }
        }
        // Also for an existing file: an earlier process may have died between the rename and its
        // sync.
        self.disk.sync_dir(&self.layout.directory)?;
        let mut file = self.disk.open(&path, access(self.durability))?;
        if file.bytes()? != self.layout.segment_bytes {
            self.create(&path)?;
            self.disk.sync_dir(&self.layout.directory)?;
            file = self.disk.open(&path, access(self.durability))?;
        }
        // A page fault would read the old block, and a batch could wait for that. The old name is
        // gone for good by now, so no crash leaves it with zeros.
        if is_reused && self.mapped.is_some() {
            file.forget_contents(0..self.layout.segment_bytes)?;
        }
        if self.is_replicated {
            // The kernel locks the pages that it writes back, and an append would wait for them.
            file.sync()?;
        }
        self.waiting.retain(|waiting| *waiting != number);
        self.old.push_back(number);
        self.next += 1;
        self.remove_surplus()?;
        let mapped = self.mapped.as_ref().and_then(|mapped| mapped.add(number, &file));
        Ok(Fresh { number, file, mapped })
    }

    /// Creates a segment under a temporary name; it gets its own name when it is complete.
    fn create(&self, path: &Path) -> io::Result<()> {
        let spare = self.layout.directory.join(SPARE_FILE);
        let is_small = self.next == 0 && self.has_holes();
        let bytes = if is_small { SMALL_BYTES } else { self.layout.segment_bytes };
        let start = self.next * self.layout.segment_bytes;
        self.wait_for_growth(start)?;
        match self.durability {
            Durability::Disk => self.create_with_zeros(&spare, start, bytes)?,
            Durability::Process | Durability::None => self.disk.create_clean(&spare, bytes)?,
        }
        if is_small {
            // Readers take the segment size from the length of the file.
            let file = self.disk.open(&spare, Access::Write)?;
            file.write_at(&[0], self.layout.segment_bytes - 1)?;
            file.sync()?;
        }
        self.disk.rename(&spare, path)
    }

    /// `start` is the offset of the segment in the log.
    fn create_with_zeros(&self, path: &Path, start: u64, bytes: u64) -> io::Result<()> {
        if bytes <= GROWTH_STEP {
            self.pace_zeros(bytes, start.saturating_sub(bytes));
            return self.disk.create_written(path, bytes);
        }
        self.disk.create(path, bytes)?;
        let file = self.disk.open(path, Access::WriteDirect)?;
        let zeros = Blocks::zeroed(GROWTH_STEP as usize);
        for offset in (0..bytes).step_by(GROWTH_STEP as usize) {
            let step = GROWTH_STEP.min(bytes - offset);
            self.wait_for_growth(start + offset)?;
            // The segment is complete when the log is still half a segment away.
            self.pace_zeros(step, (start + offset).saturating_sub(bytes + bytes / 2));
            file.write_at(&zeros[..step as usize], offset)?;
        }
        file.sync()
    }

    /// Waits for the budget, but only until the log has `urgent_log_bytes`: a commit that finds
    /// no block would wait longer than one that shares the device.
    fn pace_zeros(&self, bytes: u64, urgent_log_bytes: u64) {
        let Shared { log_bytes, is_preallocated, .. } = &*self.shared;
        self.budget.spend(bytes, || {
            log_bytes.load(Ordering::Relaxed) >= urgent_log_bytes
                || self.next <= READY_SEGMENTS && is_preallocated.load(Ordering::Relaxed)
        });
    }

    /// Waits until a young log is long enough for the block at `offset` to be allocated.
    fn wait_for_growth(&self, offset: u64) -> io::Result<()> {
        while self.follows_growth
            && offset >= SMALL_BYTES
            && offset > GROWTH_FACTOR * self.shared.log_bytes.load(Ordering::Relaxed)
            && self.growth.recv().is_ok()
        {}
        if Arc::strong_count(&self.shared) == 1 && self.follows_growth {
            return Err(io::Error::other("the journal is closed"));
        }
        Ok(())
    }

    fn has_holes(&self) -> bool {
        self.shared.first_bytes.load(Ordering::Relaxed) < self.layout.segment_bytes
    }

    /// Fills the holes of the first segment, and passes each step to the writer.
    fn fill_first(&self) -> io::Result<()> {
        let file = self.disk.open(&self.layout.path(0), access(self.durability))?;
        let zeros = Blocks::zeroed(GROWTH_STEP as usize);
        while self.has_holes() {
            let offset = self.shared.first_bytes.load(Ordering::Relaxed);
            let bytes = GROWTH_STEP.min(self.layout.segment_bytes - offset);
            self.wait_for_growth(offset)?;
            match self.durability {
                Durability::Disk => {
                    self.pace_zeros(bytes, offset / 4);
                    file.write_durable_at(&zeros[..bytes as usize], offset)?;
                }
                // Written zeros would stay in the page cache, in large pages that slow each append.
                Durability::Process | Durability::None => file.reserve(offset..offset + bytes)?,
            }
            self.shared.first_bytes.store(offset + bytes, Ordering::Release);
        }
        Ok(())
    }

    fn is_free(&self, number: u64) -> bool {
        number < self.shared.free_below.load(Ordering::Acquire)
    }

    fn remove_surplus(&mut self) -> io::Result<()> {
        let free = self.old.iter().take_while(|old| self.is_free(**old)).count();
        for _ in self.shared.old_kept.load(Ordering::Relaxed)..free as u64 {
            self.disk.remove(&self.layout.path(self.old[0]))?;
            self.old.pop_front();
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sys::fs::sim_disk::SimDisk;

    /// Fills so many segments before each snapshot, with one command in each. Returns the files
    /// that were created in each interval, and those that are left.
    fn created_files(intervals: &[u64]) -> (Vec<usize>, usize) {
        let disk = SimDisk::new(1);
        let layout = Layout::new(Path::new("data"), 4096);
        disk.make_dir(&layout.directory).unwrap();
        let settings = Settings { segment_bytes: 4096, ..Settings::new(1, Durability::Disk) };
        let (mut segments, mut allocator) =
            open(&disk, &layout, &settings, 0, &[], VecDeque::new()).unwrap();
        let files = || layout.numbers(&disk).unwrap().len();
        let mut seq = 0;
        let mut created = Vec::new();
        for interval in intervals {
            let older_snapshot = seq;
            let mut count = 0;
            for _ in 0..*interval {
                let before = files();
                while allocator.turn().unwrap() {}
                count += files().saturating_sub(before);
                seq += 1;
                segments.advance(seq).unwrap();
            }
            segments.release(older_snapshot);
            created.push(count);
        }
        (created, files())
    }

    #[test]
    fn steady_trading_reuses_all_segments() {
        for interval in [2, 8, 15, 3 * FIRST_INTERVAL_SEGMENTS] {
            assert_eq!(created_files(&[interval; 7]).0[3..], [0; 4], "{interval}");
        }
    }

    #[test]
    fn the_segments_of_one_long_interval_are_deleted() {
        assert!(created_files(&[8, 8, 100, 8, 8]).1 <= 24);
    }
}
