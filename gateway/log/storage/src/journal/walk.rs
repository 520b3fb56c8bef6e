//! Reads batches from segments: at startup, for a replay, and to follow a running journal.
//!
//! Memory use is one window, however long the log is. The next batch is at the tail or, if it did
//! not fit there, at the beginning of the next segment.

use crate::journal::recent::RecentBytes;
use crate::journal::segments::Layout;
use crate::journal::trusted_batch;
use engine::log::{BATCH_ALIGN, BATCH_ENCODED_MAX, BatchError, BatchRef, Tail, is_written_at};
use std::io;
use std::sync::{Arc, OnceLock};
use sys::fs::disk::DISK_BLOCK;
use sys::{Access, Blocks, Disk, DiskFile};

/// Bytes per read while reading ahead; at most a segment.
const WINDOW: usize = 1 << 20;

const _: () = assert!(WINDOW >= 2 * BATCH_ENCODED_MAX);

/// What was found at the tail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Found {
    /// A batch that continues the log.
    Batch,
    /// No batch, and why the bytes there are none. `Magic` also stands for a batch that does not
    /// belong there.
    Nothing(BatchError),
}

/// A reader at some position of the log.
pub struct Walk<D: Disk> {
    disk: D,
    layout: Layout,
    access: Access,
    /// Current position.
    pub tail: Tail,
    file: Option<(u64, D::File)>,
    window: Blocks,
    /// Position of the window's first byte.
    from: u64,
    /// Valid bytes in the window.
    have: usize,
    /// Size of the next read. It grows while reading ahead, and is one block while following.
    reach: usize,
    /// For a walk that reads only committed batches.
    pub(super) recent: Option<Arc<OnceLock<RecentBytes>>>,
}

impl<D: Disk> Walk<D> {
    /// Starts at the batch that follows `tail`.
    pub fn new(disk: D, layout: Layout, access: Access, tail: Tail) -> Self {
        let segment = usize::try_from(layout.segment_bytes).unwrap_or(WINDOW);
        let window = Blocks::zeroed(segment.clamp(BATCH_ENCODED_MAX, WINDOW));
        let from = tail.position;
        Self {
            disk,
            layout,
            access,
            tail,
            file: None,
            window,
            from,
            have: 0,
            reach: DISK_BLOCK,
            recent: None,
        }
    }

    /// Looks for a batch at the tail.
    ///
    /// # Errors
    /// An error of the file system. A missing file is not an error.
    pub fn find(&mut self) -> io::Result<Found> {
        let here = self.look(self.tail)?;
        let (Err(error), true) = (here, self.layout.offset(self.tail.position) > 0) else {
            return Ok(here.map_or_else(Found::Nothing, |()| Found::Batch));
        };
        let position = self.layout.start(self.layout.number(self.tail.position) + 1);
        let next = Tail { position, ..self.tail };
        Ok(match self.look(next)? {
            Ok(()) => {
                self.tail = next;
                Found::Batch
            }
            Err(version @ BatchError::Version { .. }) => Found::Nothing(version),
            Err(_) => Found::Nothing(error),
        })
    }

    /// The batch that [`Self::find`] has found.
    pub fn batch(&self) -> BatchRef<'_> {
        trusted_batch(self.bytes(self.tail.position))
    }

    /// Forgets what was read ahead. Little more than the next batch can be new, so the next read is
    /// short.
    pub(crate) fn forget_ahead(&mut self) {
        self.have = 0;
        self.reach = DISK_BLOCK / 2;
    }

    /// Moves past the batch.
    pub fn advance(&mut self) {
        let mut tail = self.tail;
        tail.advance(&self.batch());
        self.tail = tail;
    }

    /// Passes every valid batch from the tail to the end of segment `last` to the callback, until
    /// it returns true. Only batches at their own position count.
    ///
    /// # Errors
    /// An error of the file system.
    pub fn search(
        &mut self,
        last: u64,
        mut is_it: impl FnMut(&BatchRef<'_>, u64) -> bool,
    ) -> io::Result<bool> {
        let mut position = self.tail.position;
        let end = self.layout.start(last + 1);
        self.have = 0;
        while position < end {
            if !self.covers(position) {
                self.reach = self.window.len();
                self.fill(position)?;
            }
            let bytes = self.bytes(position);
            if bytes.is_empty() {
                position = self.layout.start(self.layout.number(position) + 1);
                continue;
            }
            let at_home = |batch: &BatchRef<'_>| is_written_at(batch.header, position);
            match BatchRef::parse(bytes).ok().filter(at_home) {
                Some(batch) if is_it(&batch, position) => return Ok(true),
                Some(batch) => position += (batch.encoded_bytes() / BATCH_ALIGN) as u64,
                None => position += 1,
            }
        }
        Ok(false)
    }

    /// The bytes at the tail, batch or not, as far as they were read.
    pub fn raw(&mut self) -> io::Result<&[u8]> {
        self.have = 0;
        self.fill(self.tail.position)?;
        Ok(self.bytes(self.tail.position))
    }

    fn look(&mut self, tail: Tail) -> io::Result<Result<(), BatchError>> {
        let mut fresh = false;
        loop {
            if !self.covers(tail.position) {
                self.fill(tail.position)?;
                fresh = true;
            }
            let error = match BatchRef::parse(self.bytes(tail.position)) {
                Ok(batch) if tail.continues(&batch) => return Ok(Ok(())),
                Ok(_) => BatchError::Magic,
                Err(error) => error,
            };
            if fresh {
                return Ok(Err(error));
            }
            // The window may have been read before the batch was written.
            self.have = 0;
            self.reach = DISK_BLOCK / 2;
        }
    }

    /// Whether the window has the largest possible batch at `position`.
    fn covers(&self, position: u64) -> bool {
        let bytes = self.bytes(position);
        let room = self.layout.segment_bytes - self.layout.offset(position);
        let needed = BatchRef::encoded_length(bytes).clamp(BATCH_ALIGN, BATCH_ENCODED_MAX);
        bytes.len() as u64 >= room.min(needed as u64)
    }

    /// Bytes of the window from `position` on.
    fn bytes(&self, position: u64) -> &[u8] {
        let sectors = position.checked_sub(self.from).and_then(|n| usize::try_from(n).ok());
        let offset = sectors.and_then(|sectors| sectors.checked_mul(BATCH_ALIGN));
        offset.and_then(|offset| self.window[..self.have].get(offset..)).unwrap_or(&[])
    }

    /// `false`: the batch at this position is not there.
    fn fill_from_memory(&mut self, position: u64) -> bool {
        let Some(recent) = self.recent.as_ref().and_then(|recent| recent.get()) else {
            return false;
        };
        let room = self.layout.segment_bytes - self.layout.offset(position);
        let bytes = self.reach.max(BATCH_ENCODED_MAX).min(usize::try_from(room).unwrap_or(WINDOW));
        self.have = recent.read(position, &mut self.window[..bytes]).unwrap_or(0);
        self.covers(position)
    }

    /// Reads the window at `position`.
    fn fill(&mut self, position: u64) -> io::Result<()> {
        self.reach = (self.reach * 2).clamp(DISK_BLOCK, self.window.len());
        self.from = position;
        self.have = 0;
        if self.fill_from_memory(position) {
            return Ok(());
        }
        let number = self.layout.number(position);
        if self.file.as_ref().is_none_or(|(open, _)| *open != number) {
            self.file = None;
            match self.disk.open(&self.layout.path(number), self.access) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
                opened => self.file = Some((number, opened?)),
            }
        }
        let Some((_, file)) = &self.file else { return Ok(()) };
        let offset = self.layout.offset(position);
        let room = usize::try_from(self.layout.segment_bytes - offset).unwrap_or(usize::MAX);
        self.have = file.read_at(&mut self.window[..self.reach.min(room)], offset)?;
        if !self.covers(position) {
            let needed = BATCH_ENCODED_MAX.min(room);
            self.have = file.read_at(&mut self.window[..needed], offset)?;
        }
        Ok(())
    }
}
