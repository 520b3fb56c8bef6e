//! Finds the point at which the feed history continues after a start.
//!
//! Messages that a snapshot includes were on the device before the snapshot: they must exist and
//! are not written again. Messages after it come from an earlier process and may be incomplete, or
//! belong to a log that has been truncated since. They are removed, and the replay writes them
//! again. All checks are done before the first change.

use crate::derived::feed_history::file::{HistoryFile, NextMatch};
use crate::derived::feed_history::layout::{HEADER_BYTES, Header, Layout, Part};
use crate::derived::feed_history::{Current, Full, History, HistoryError, RUN_BYTES};
use std::collections::VecDeque;
use std::io;
use std::path::Path;
use sys::{Access, Disk, DiskFile};
use zerocopy::little_endian::U64;
use zerocopy::{FromZeros, IntoBytes};

/// The part of the newest file that is kept.
struct Tail {
    first: u64,
    /// Bytes up to the end of the last message that is kept.
    bytes: u64,
    index: Vec<U64>,
}

/// Of the files with an intact header.
pub(crate) fn highest_epoch<D: Disk>(disk: &D, data: &Path) -> io::Result<Option<u32>> {
    let layout = Layout::new(data);
    let mut highest = None;
    for first in layout.firsts(disk, Part::Messages)? {
        let mut header = Header::new_zeroed();
        let file = disk.open(&layout.path(first, Part::Messages), Access::Read)?;
        file.read_at(header.as_mut_bytes(), 0)?;
        let epoch = header.epoch.get();
        if header.as_bytes() == Header::new(header.partition.get(), epoch, first).as_bytes() {
            highest = highest.max(Some(epoch));
        }
    }
    Ok(highest)
}

/// Changes the epoch of each intact file from `old` to `new`. [`History::begin_at`] judges the
/// others.
pub(crate) fn move_to_epoch<D: Disk>(disk: &D, data: &Path, old: u32, new: u32) -> io::Result<()> {
    let layout = Layout::new(data);
    for first in layout.firsts(disk, Part::Messages)? {
        let file = disk.open(&layout.path(first, Part::Messages), Access::Write)?;
        let mut header = Header::new_zeroed();
        file.read_at(header.as_mut_bytes(), 0)?;
        let partition = header.partition.get();
        if header.as_bytes() == Header::new(partition, old, first).as_bytes() {
            file.write_at(Header::new(partition, new, first).as_bytes(), 0)?;
            file.sync()?;
        }
    }
    Ok(())
}

impl<D: Disk> History<D> {
    /// Continues with message `next`: the next feed sequence of the state from which this start
    /// replays (1 at genesis). The history must be complete up to `next - 1`; everything from
    /// `next` on is removed. Both hold on the device when this returns.
    ///
    /// The newest file that is kept is read and checked completely; of the files before it, only
    /// headers and ends.
    ///
    /// # Errors
    /// See [`HistoryError`]. After `Missing`, `Damaged`, `Version` and `Foreign` nothing has
    /// changed: the caller tries an older snapshot, or starts an empty history
    /// ([`Self::begin_empty_at`]). After `Io` the process must stop.
    pub fn begin_at(&mut self, next: u64) -> Result<(), HistoryError> {
        let mut stay = self.layout.firsts(&self.disk, Part::Messages)?;
        stay.retain(|first| *first < next);
        let full = self.verify_full(&stay)?;
        let tail = match stay.last() {
            Some(first) => Some(self.verify_tail(*first, next)?),
            None if next > 1 => return Err(HistoryError::Missing { from: 1, to: next - 1 }),
            None => None,
        };
        Ok(self.begin(next, full, tail)?)
    }

    /// Deletes the whole history and continues with message `next` as its first.
    ///
    /// # Errors
    /// An error of the kernel; then the process must stop.
    pub fn begin_empty_at(&mut self, next: u64) -> io::Result<()> {
        self.begin(next, VecDeque::new(), None)
    }

    /// Checks that the files before the newest one that is kept have no gap.
    fn verify_full(&self, stay: &[u64]) -> Result<VecDeque<Full>, HistoryError> {
        let mut full = VecDeque::new();
        for pair in stay.windows(2) {
            let first = pair[0];
            let following = pair[1];
            let mut file = self.open_own(first, following)?;
            let met = file.seek(following - 1)?;
            self.expect_message(&file, met, following)?;
            file.step()?;
            if file.look()? != (NextMatch::End { torn: false }) {
                return Err(file.damage());
            }
            full.push_back(Full { first, bytes: file.offset() });
            if file.index_is_news() {
                self.write_index(first, file.index())?;
            }
        }
        Ok(full)
    }

    /// Reads the newest file that is kept completely: only this file can have holes after a power
    /// loss.
    fn verify_tail(&self, first: u64, next: u64) -> Result<Tail, HistoryError> {
        let mut file = self.open_own(first, next)?;
        file.rewind();
        let met = file.seek(next - 1)?;
        self.expect_message(&file, met, next)?;
        file.step()?;
        Ok(Tail { first, bytes: file.offset(), index: file.index().to_vec() })
    }

    fn expect_message(
        &self,
        file: &HistoryFile<D::File>,
        met: NextMatch,
        end: u64,
    ) -> Result<(), HistoryError> {
        match met {
            NextMatch::Message { .. } => Ok(()),
            NextMatch::Damage | NextMatch::End { torn: true } => Err(file.damage()),
            NextMatch::End { torn: false } => {
                Err(HistoryError::Missing { from: file.next(), to: end - 1 })
            }
        }
    }

    /// Opens the file with messages `first` to `end - 1`, and checks that it belongs to this feed.
    fn open_own(&self, first: u64, end: u64) -> Result<HistoryFile<D::File>, HistoryError> {
        let opened = HistoryFile::of(&self.disk, &self.layout, first)?;
        let file = opened.ok_or(HistoryError::Missing { from: first, to: end - 1 })?;
        let partition = file.header.partition.get();
        let epoch = file.header.epoch.get();
        if (partition, epoch) != (self.settings.partition, self.settings.epoch) {
            let path = self.layout.path(first, Part::Messages);
            return Err(HistoryError::Foreign { path, partition, epoch });
        }
        Ok(file)
    }

    // ----- changes to files begin here -----

    fn begin(&mut self, next: u64, full: VecDeque<Full>, tail: Option<Tail>) -> io::Result<()> {
        assert!(next > 0, "the feed counts from 1");
        self.outcome()?;
        self.reader.forget();
        self.run.clear();
        let newest = tail.as_ref().map(|tail| tail.first);
        let stays = |first| full.iter().any(|full| full.first == first) || newest == Some(first);
        let mut current = None;
        self.attempt(|history| {
            // Whole files are removed first, and synced. Only the newest file is checked
            // completely. If the power failed now and the next start used an older snapshot, a hole
            // must be in that file.
            history.remove_all_but(stays)?;
            current = tail.map(|tail| history.cut(tail)).transpose()?;
            Ok(())
        });
        self.full = full;
        self.current = current;
        self.next = next;
        self.unsynced.clear();
        self.outcome()
    }

    fn remove_all_but(&self, stays: impl Fn(u64) -> bool) -> io::Result<()> {
        // A file is removed after its index, so a power loss can only leave a file without index,
        // never the reverse.
        for part in [Part::Index, Part::Messages] {
            let firsts = self.layout.firsts(&self.disk, part)?;
            for first in firsts.into_iter().rev().filter(|first| !stays(*first)) {
                self.disk.remove(&self.layout.path(first, part))?;
            }
        }
        // The names of the remaining files may not be on the device yet.
        self.disk.sync_dir(&self.layout.directory)
    }

    /// Fills the rest of the file with zeros: a length of zero marks the place of the next message.
    fn cut(&mut self, tail: Tail) -> io::Result<Current<D::File>> {
        let path = self.layout.path(tail.first, Part::Messages);
        let file = self.disk.open(&path, Access::Write)?;
        self.zero(&file, tail.bytes)?;
        file.sync()?;
        let index_file = self.write_index(tail.first, &tail.index)?;
        self.zero(&index_file, size_of_val(&*tail.index) as u64)?;
        assert!(tail.bytes > HEADER_BYTES, "it has the message before the next");
        let mut index = std::mem::take(&mut self.spare_index);
        index.extend_from_slice(&tail.index);
        Ok(Current {
            first: tail.first,
            files: Some((file, index_file)),
            bytes: tail.bytes,
            indexed: index.len(),
            index,
        })
    }

    fn zero(&mut self, file: &D::File, from: u64) -> io::Result<()> {
        let mut at = from;
        let end = file.bytes()?;
        self.run.resize(RUN_BYTES, 0);
        while at < end {
            let bytes = usize::try_from(end - at).unwrap_or(RUN_BYTES).min(RUN_BYTES);
            file.write_at(&self.run[..bytes], at)?;
            at += bytes as u64;
        }
        self.run.clear();
        Ok(())
    }

    fn write_index(&self, first: u64, index: &[U64]) -> io::Result<D::File> {
        let path = self.layout.path(first, Part::Index);
        let file = self.disk.open(&path, Access::WriteOrCreate)?;
        file.write_at(index.as_bytes(), 0)?;
        Ok(file)
    }
}
