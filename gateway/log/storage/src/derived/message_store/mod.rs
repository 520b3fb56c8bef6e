//! Message stores: all numbered messages of a session, kept for resends.
//!
//! `sessions/<id>/<generation>.out` has message *n* in block *n* / 256, and each block its own
//! place, so the file needs no index. Most of a block's place is never written and takes no room on
//! the device. A message is stored with a checksum, so a resent one equals the original or is not
//! sent. The shadow engine writes message stores from the log, on a cold thread. Next: `packed.rs`
//! (how messages are stored), `messages.rs` (reading), `segment.rs` (skipped numbers),
//! `retention.rs`, `damage.rs`.

mod damage;
mod details;
pub mod directories;
mod index;
mod messages;
mod packed;
mod retention;
mod segment;

pub use messages::{Found, Messages};
pub use retention::{MESSAGES_KEPT_DEFAULT, MESSAGES_KEPT_MIN};
pub use segment::Segment;

use super::chores::{Chore, run_chores};
use engine::Event;
use engine::log::event::UNSTORED;
use messages::Place;
use packed::{BLOCK_HEAD, BLOCK_MESSAGES, END, Packed};
use sbe_schemas::types::EventKind;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};
use sys::prefetch;
use sys::threads::background::pause_point;
use sys::{Access, Disk, DiskFile, RealDisk};
use zerocopy::{FromZeros, IntoBytes};

/// Generations of a session's sequence numbers that are kept: the current one and the one before.
pub const GENERATIONS_KEPT: u32 = 2;

/// Bytes that are prefetched for the next stored report. Few are longer.
const USUAL_BYTES: usize = 128;

/// Identifies a message store: a session and a generation of its sequence numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MessageStoreId {
    /// Number of the session, from 1.
    pub session: u32,
    /// Generation, from 1.
    pub generation: u32,
}

/// The end of a message store.
struct Run {
    segment: Segment,
    /// Number after the last message.
    next: u64,
    /// Messages that are not written yet.
    bytes: Vec<u8>,
    /// Where they belong in the file.
    from: u64,
    /// `None`: the block began in the older form.
    packed: Option<Packed>,
}

impl Run {
    /// Continues a block at `place`, or begins one.
    fn new(segment: Segment, next: u64, place: Option<Place>, mut bytes: Vec<u8>) -> Self {
        let block = next / BLOCK_MESSAGES;
        match place {
            None => {
                bytes.extend_from_slice(&BLOCK_HEAD);
                let packed = Some(Packed::begin(segment.id, block));
                Self { segment, next, bytes, from: segment.offset_of(block), packed }
            }
            Some(Place::Packed(from, last)) => {
                Self { segment, next, bytes, from, packed: Some(*last) }
            }
            Some(Place::Slots) => {
                Self { segment, next, bytes, from: segment.offset_of_slot(next), packed: None }
            }
        }
    }
}

/// An event with its checksum, as it is stored in the older form.
fn stored(event: &Event) -> Event {
    let mut slot = *event;
    slot.head.crc.set(0);
    slot.head.crc.set(crc32c::crc32c(slot.as_bytes()));
    slot
}

impl MessageStoreId {
    /// Checks and removes the checksum of message `number` in this message store. `false`: `slot`
    /// does not have that message.
    fn unseal(self, number: u64, slot: &mut Event) -> bool {
        let head = &slot.head;
        let is_it = (head.session.get(), head.generation.get(), head.number.get())
            == (self.session, self.generation, number);
        let crc = head.crc.get();
        slot.head.crc.set(0);
        is_it && crc32c::crc32c(slot.as_bytes()) == crc
    }
}

/// All message stores of a partition.
pub struct MessageStores<D: Disk = RealDisk> {
    disk: D,
    directory: PathBuf,
    /// The segments of the sessions that were listed.
    index: BTreeMap<u32, BTreeSet<Segment>>,
    /// Segments that were written but not synced.
    dirty: BTreeSet<Segment>,
    /// By session, its reports and then their details. A run is written when its block is full, when
    /// its session is read, or by a flush.
    runs: Vec<Option<Box<Run>>>,
    /// Details of the next report.
    details: Option<Event>,
    /// What [`Self::lacking`] has found at a start that could not rebuild it.
    pub(crate) lacking_at_start: Vec<(MessageStoreId, u64)>,
    /// By session, the newest generation that a snapshot needs. `None`: that is not known.
    pub(super) snapshot_generations: Option<Vec<u32>>,
    has_unwritten: bool,
    error: Option<io::Error>,
}

impl MessageStores {
    /// Under `data/sessions` on this host.
    pub fn new(data: &Path) -> Self {
        Self::on(RealDisk, data)
    }
}

impl<D: Disk> MessageStores<D> {
    /// Under `data/sessions` of `disk`.
    pub fn on(disk: D, data: &Path) -> Self {
        Self {
            disk,
            directory: data.join("sessions"),
            index: BTreeMap::new(),
            dirty: BTreeSet::new(),
            runs: Vec::new(),
            details: None,
            lacking_at_start: Vec::new(),
            snapshot_generations: None,
            has_unwritten: false,
            error: None,
        }
    }

    /// Prefetches what [`Self::put`] will use for the reports among these events. With many
    /// sessions, the end of each store has left the cache since its last report.
    pub(super) fn look_ahead(&self, events: &[Event]) {
        let runs = || {
            let reports = events.iter().filter(|event| event.kind() == Some(EventKind::Report));
            reports.filter_map(|it| self.runs.get(2 * it.head.session.get() as usize)?.as_deref())
        };
        runs().for_each(prefetch::object);
        runs().for_each(|run| prefetch::bytes_from(&run.bytes[run.bytes.len()..], USUAL_BYTES));
    }

    /// Adds a report, or the details of the next one. The next [`Self::flush`] writes it at the latest,
    /// and [`Self::read`] finds it.
    pub fn put(&mut self, event: &Event) {
        if event.head.flags.has(UNSTORED) {
            return;
        }
        if event.is_details() {
            self.details = Some(*event);
            return;
        }
        let session = event.head.session.get();
        let number = event.head.number.get();
        let id = MessageStoreId { session, generation: event.head.generation.get() };
        let at = 2 * session as usize;
        if at >= self.runs.len() {
            self.runs.resize_with(at + 2, || None);
        }
        let begun = Segment::begun_by(id, event);
        let continues = |run: &&Run| run.segment.id == id && run.next == number && begun.is_none();
        let continued = self.runs[at].as_deref().filter(continues).map(|run| run.segment);
        if continued.is_none() || number.is_multiple_of(BLOCK_MESSAGES) {
            let buffer = self.write_run(at);
            self.write_run(at + 1);
            self.runs[at + 1] = None;
            let run = match (continued, begun) {
                (Some(segment), _) => Ok(Run::new(segment, number, None, buffer)),
                (None, Some(begun)) => self
                    .rewind(id, begun.skipped_from)
                    .map(|_| Run::new(begun, number, None, buffer)),
                (None, None) => {
                    self.rewind(id, number).map(|segment| self.resume_run(segment, number, buffer))
                }
            };
            match run {
                Ok(run) => self.runs[at] = Some(Box::new(run)),
                Err(error) => {
                    self.error.get_or_insert(error);
                    return;
                }
            }
        }
        self.append(at, event);
        if event.has_details()
            && let Some(details) = self.details.take()
            && let Err(error) = self.put_details(at, &details)
        {
            self.error.get_or_insert(error);
        }
    }

    fn append(&mut self, at: usize, event: &Event) {
        let Some(run) = &mut self.runs[at] else { return };
        match &mut run.packed {
            Some(packed) => packed.pack(event, &mut run.bytes),
            None => run.bytes.extend_from_slice(stored(event).as_bytes()),
        }
        run.next += 1;
        self.has_unwritten = true;
    }

    /// Writes all added reports to the kernel, and frees their buffers.
    ///
    /// # Errors
    /// The first error since the last flush. The message stores are then incomplete, and the
    /// process must stop.
    pub fn flush(&mut self) -> io::Result<()> {
        if std::mem::take(&mut self.has_unwritten) {
            (0..self.runs.len()).for_each(|at| drop(self.write_run(at)));
        }
        self.outcome()
    }

    /// [`Self::flush`] for one session.
    pub(super) fn flush_session(&mut self, session: u32) -> io::Result<()> {
        self.write_run(2 * session as usize);
        self.write_run(2 * session as usize + 1);
        self.outcome()
    }

    /// Whether all writes so far have succeeded.
    ///
    /// # Errors
    /// The first error since the last call, as from [`Self::flush`].
    pub fn outcome(&mut self) -> io::Result<()> {
        self.error.take().map_or(Ok(()), Err)
    }

    /// Writes all added reports to the device.
    ///
    /// # Errors
    /// An error of the kernel; the process must stop.
    pub fn sync(&mut self) -> io::Result<()> {
        let chores = self.take_unsynced()?;
        run_chores(&self.disk, &chores)
    }

    /// Writes all added reports to the kernel, and returns what puts them on the device.
    pub(super) fn take_unsynced(&mut self) -> io::Result<Vec<Chore>> {
        self.flush()?;
        let segments = std::mem::take(&mut self.dirty);
        let files = Vec::from_iter(segments.into_iter().map(|segment| self.path_of(segment)));
        // Those of the session, of all sessions, and of the venue.
        let directories = files.iter().flat_map(|file| file.ancestors().skip(1).take(3));
        let directories = BTreeSet::from_iter(directories.map(Path::to_owned));
        let directories = directories.into_iter().map(Chore::SyncDirectory);
        Ok(files.into_iter().map(Chore::SyncFile).chain(directories).collect())
    }

    /// Generation and next number of a session; `None`: this process has added no report of it.
    pub(super) fn end_of_session(&self, session: u32) -> Option<(u32, u64)> {
        let run = self.runs.get(2 * session as usize)?.as_deref()?;
        Some((run.segment.id.generation, run.next))
    }

    /// Whether message `number` is intact, or has expired.
    ///
    /// # Errors
    /// An error of the kernel. A missing file is not an error.
    pub fn has(&self, id: MessageStoreId, number: u64) -> io::Result<bool> {
        let Some(mut messages) = self.messages(id, number)? else { return Ok(false) };
        if messages.first_kept()? > number {
            return Ok(true);
        }
        Ok(messages.read(&mut Event::new_zeroed())? == Found::Message
            && self.has_recent_details(id, number)?)
    }

    /// The written messages from `number` to the end of its segment; `None`: there is no file.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn messages(
        &self,
        id: MessageStoreId,
        number: u64,
    ) -> io::Result<Option<Messages<D::File>>> {
        self.messages_in(self.locate(id, number)?.0, number)
    }

    fn messages_in(&self, segment: Segment, number: u64) -> io::Result<Option<Messages<D::File>>> {
        match self.disk.open(&self.path_of(segment), Access::Read) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            opened => Ok(Some(Messages::in_segment(opened?, segment, number))),
        }
    }

    /// The segment of message `number`, and the later segments of its message store in order.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn locate(&self, id: MessageStoreId, number: u64) -> io::Result<(Segment, Vec<Segment>)> {
        let mut segments = self.segments_of(id.session, id.generation..=id.generation)?;
        segments.retain(|segment| !segment.is_details);
        let later = segments.split_off(segments.partition_point(|s| s.skipped_from <= number));
        Ok((segments.pop().unwrap_or(Segment::first(id)), later))
    }

    /// Where to cut its segment so that message `last` ends it: the range must become zeros, and
    /// the end of the file. `None`: the file has nothing after that message.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn cut_after(&self, id: MessageStoreId, last: u64) -> io::Result<Option<Range<u64>>> {
        let (segment, _) = self.locate(id, last)?;
        let file = self.disk.open(&self.path_of(segment), Access::Read)?;
        let length = file.bytes()?;
        let mut messages = Messages::in_segment(file, segment, last);
        messages.read(&mut Event::new_zeroed())?;
        let (kept, zeros) = match messages.into_place() {
            Some(Place::Packed(at, _)) => (at, END.len() as u64),
            Some(Place::Slots) => (segment.offset_of_slot(last + 1), 0),
            // The message was not written. Recovery writes it, and ends its block there.
            None => (segment.offset_of(last / BLOCK_MESSAGES + 1), 0),
        };
        Ok((length > kept + zeros).then_some(kept..kept + zeros))
    }

    /// Deletes the generations that are at least `GENERATIONS_KEPT` older than this one.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn forget_old(&mut self, id: MessageStoreId) -> io::Result<()> {
        if id.generation <= GENERATIONS_KEPT {
            return Ok(());
        }
        let old = self.segments_of(id.session, 0..=id.generation - GENERATIONS_KEPT)?;
        old.into_iter().try_for_each(|old| self.remove(old))
    }

    /// Prepares to write from `number` on, and returns the segment of the message before. Later
    /// segments are deleted: the log either writes them again or has lost their commands.
    fn rewind(&mut self, id: MessageStoreId, number: u64) -> io::Result<Segment> {
        self.list_session_once(id.session)?;
        self.delete_superseded(id)?;
        let (segment, later) = self.locate(id, number.saturating_sub(1))?;
        later.into_iter().rev().try_for_each(|later| self.remove(later))?;
        Ok(segment)
    }

    fn remove(&mut self, segment: Segment) -> io::Result<()> {
        self.forget_segment(segment);
        match self.disk.remove(&self.path_of(segment)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }

    /// Reads message `number` and those after it into `into`. Returns the count, which is smaller
    /// than requested only if fewer were written, or at skipped numbers. A skipped number yields
    /// only the `SequenceSkipped` report, which has the last number of its range.
    ///
    /// # Errors
    /// An error of the kernel, or a damaged message.
    pub fn read(
        &mut self,
        id: MessageStoreId,
        number: u64,
        into: &mut [Event],
    ) -> io::Result<usize> {
        // After a failed write, the missing messages would look like damage.
        self.flush_session(id.session)?;
        self.list_session_once(id.session)?;
        let (segment, later) = self.locate(id, number)?;
        let end = match later.first() {
            _ if number <= segment.skipped_to => segment.skipped_to + 1,
            Some(next) => next.skipped_from,
            None => u64::MAX,
        };
        let Some(mut messages) = self.messages_in(segment, number)? else { return Ok(0) };
        for (count, place) in into.iter_mut().enumerate() {
            if messages.number() == end {
                return Ok(count);
            }
            match messages.read(place)? {
                Found::Message => {}
                Found::Nothing if !self.has_put(id, &mut messages)? => return Ok(count),
                Found::Nothing | Found::Damaged => {
                    return Err(self.damaged(segment, messages.number()));
                }
            }
        }
        Ok(into.len())
    }

    /// Whether the next message must exist.
    fn has_put(&self, id: MessageStoreId, messages: &mut Messages<D::File>) -> io::Result<bool> {
        let run = self.runs.get(2 * id.session as usize).and_then(Option::as_deref);
        match run.filter(|run| run.segment.id == id) {
            Some(run) => Ok(messages.number() < run.next),
            None => messages.has_more_behind(),
        }
    }

    fn damaged(&self, segment: Segment, number: u64) -> io::Error {
        let text = format!("{}: message {number} is damaged", self.path_of(segment).display());
        io::Error::new(io::ErrorKind::InvalidData, text)
    }

    /// Continues what an earlier process has written. If the message before cannot be read, its
    /// file stays as it is, and a new segment begins.
    fn resume_run(&self, segment: Segment, number: u64, bytes: Vec<u8>) -> Run {
        if number <= 1 {
            return Run::new(segment, number, None, bytes);
        }
        match self.place_after(segment, number - 1) {
            Ok(Some(_)) if number.is_multiple_of(BLOCK_MESSAGES) => {
                Run::new(segment, number, None, bytes)
            }
            Ok(place @ Some(_)) => Run::new(segment, number, place, bytes),
            Ok(None) | Err(_) => {
                let segment = Segment { skipped_from: number, skipped_to: number, ..segment };
                Run::new(segment, number, None, bytes)
            }
        }
    }

    /// `None`: that message is damaged, missing or expired.
    fn place_after(&self, segment: Segment, number: u64) -> io::Result<Option<Place>> {
        let Some(mut messages) = self.messages_in(segment, number)? else { return Ok(None) };
        if messages.first_kept()? > number
            || messages.read(&mut Event::new_zeroed())? != Found::Message
        {
            return Ok(None);
        }
        Ok(messages.into_place())
    }

    /// Writes what a run has gathered. Returns its empty buffer.
    fn write_run(&mut self, at: usize) -> Vec<u8> {
        let run = self.runs.get_mut(at).and_then(Option::as_deref_mut);
        let Some(run) = run.filter(|run| !run.bytes.is_empty()) else { return Vec::new() };
        let from = run.from;
        let mut bytes = std::mem::take(&mut run.bytes);
        run.from += bytes.len() as u64;
        if run.packed.is_some() {
            bytes.extend_from_slice(&END);
        }
        let segment = run.segment;
        pause_point();
        self.on_segment_written(segment);
        if let Err(error) = self.open(segment).and_then(|file| file.write_at(&bytes, from)) {
            self.error.get_or_insert(error);
        }
        bytes.clear();
        bytes
    }

    /// No file stays open: one call in 256 messages costs little, however many sessions there are.
    fn open(&self, segment: Segment) -> io::Result<D::File> {
        let path = self.path_of(segment);
        match self.disk.open(&path, Access::WriteOrCreate) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                self.disk.make_unsynced_dir(&self.directory_of(segment.id.session))?;
                self.disk.open(&path, Access::WriteOrCreate)
            }
            opened => opened,
        }
    }

    fn directory_of(&self, session: u32) -> PathBuf {
        self.directory.join(session.to_string())
    }

    fn path_of(&self, segment: Segment) -> PathBuf {
        self.directory_of(segment.id.session).join(segment.file_name())
    }
}

#[cfg(test)]
mod tests;
