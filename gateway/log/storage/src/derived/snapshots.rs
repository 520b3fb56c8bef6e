//! Snapshots of the state after a batch, so that a start does not replay the whole log.
//!
//! `snapshots/<seq>.snap` has a header of 64 bytes with the position of the log, followed by the
//! output of `Engine::save` (docs/wire/snapshot.md). The shadow engine writes to `new.tmp`, syncs
//! it, renames it and syncs the directory. Two snapshots are kept, and the log from the older one
//! on. So a damaged newest snapshot costs only time. Older ones stay while a named consumer needs
//! them. For cold threads only.

use crate::derived::snapshot_writer::SnapshotJob;
use engine::log::{PAGE_SECTORS, Tail};
use engine::snapshot::{Header, SnapshotError};
use engine::{Engine, Limits};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use sys::{Access, Disk, DiskFile, RealDisk};
use zerocopy::little_endian::{U16, U32, U64};
use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout, Unaligned};

/// `PRSF`.
pub(crate) const FILE_MAGIC: u32 = 0x4653_5250;
/// Version of the file's header.
pub(crate) const FILE_VERSION: u16 = 2;
/// Counts the position in pages. Written whenever it can, since hosts of an earlier release copy
/// snapshots.
const FILE_VERSION_PAGED: u16 = 1;
/// Snapshots that are kept.
const KEPT: usize = 2;

/// Header of the file.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout, Unaligned)]
#[repr(C)]
pub struct FileHeader {
    /// `FILE_MAGIC`.
    pub magic: U32,
    /// `FILE_VERSION`.
    pub version: U16,
    /// Highest bits of the batch's number.
    pub batch_high: U16,
    /// Partition of the log.
    pub partition: U32,
    /// `crc` of the last batch included.
    pub chain: U32,
    /// Sequence of the first command that is not included.
    pub next_seq: U64,
    /// Term of the last batch included.
    pub term: U64,
    /// Time of the last batch included.
    pub time: U64,
    /// Position at which the log continues, in sectors; version 1: in pages.
    pub position: U64,
    /// Bytes after this header.
    pub length: U64,
    /// CRC-32C of this header, with this field as 0.
    pub crc: U32,
    /// Lowest bits of the number of the last batch included, as the hosts of a cluster count them; 0
    /// on a single host.
    pub batch_low: U32,
}

const FILE_HEADER_BYTES: usize = size_of::<FileHeader>();
const _: () = assert!(FILE_HEADER_BYTES == 64);

/// Why a file is not a usable snapshot.
#[derive(Debug)]
pub enum Unusable {
    /// An error of the file system.
    Io(io::Error),
    /// Truncated, damaged, or not a snapshot.
    File(&'static str),
    /// It belongs to another partition.
    Partition {
        /// The partition found.
        seen: u32,
    },
    /// The engine cannot restore its content.
    Snapshot(SnapshotError),
    /// Messages that the snapshot requires are missing in a session's message store.
    Outbox {
        /// The session.
        session: u32,
        /// The generation of its sequence numbers.
        generation: u32,
        /// The last number that must exist.
        number: u64,
    },
}

impl std::fmt::Display for Unusable {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Io(error) => write!(f, "{error}"),
            Self::File(subject) => write!(f, "{subject}"),
            Self::Partition { seen } => write!(f, "it belongs to partition {seen}"),
            Self::Snapshot(error) => write!(f, "{error}"),
            Self::Outbox { session, generation, number } => write!(
                f,
                "sessions/{session}/{generation}.out does not have message {number}, which a \
                 client may request again"
            ),
        }
    }
}

impl std::error::Error for Unusable {}

impl From<io::Error> for Unusable {
    fn from(error: io::Error) -> Self {
        Self::Io(error)
    }
}

impl From<SnapshotError> for Unusable {
    fn from(error: SnapshotError) -> Self {
        Self::Snapshot(error)
    }
}

/// A snapshot from which a start can begin.
pub struct Usable {
    /// Path of the file.
    pub path: PathBuf,
    /// Position of the log.
    pub tail: Tail,
    /// Number of the last batch included; `None`: written by a single host.
    pub batch: Option<u64>,
    /// Output of `Engine::save`.
    pub bytes: Vec<u8>,
    /// The restored state.
    pub engine: Engine,
}

/// The snapshots of a partition.
#[derive(Clone)]
pub struct Snapshots<D: Disk = RealDisk> {
    disk: D,
    directory: PathBuf,
    kept: usize,
    retention: Option<Arc<Retention>>,
}

/// Returns the last command that no reader needs; `None`: there is no reader.
type Retention = dyn Fn() -> io::Result<Option<u64>> + Send + Sync;

impl<D: Disk> Snapshots<D> {
    /// Under `data/snapshots` of `disk`.
    pub fn on(disk: D, data: &Path) -> Self {
        Self { disk, directory: data.join("snapshots"), kept: KEPT, retention: None }
    }

    /// Keeps another number of them than two.
    #[must_use]
    pub fn keeping(self, kept: usize) -> Self {
        Self { kept, ..self }
    }

    /// Also keeps the snapshots from the command on that `released_seq` returns, if it returns one.
    #[must_use]
    pub fn retaining(
        self,
        released_seq: impl Fn() -> io::Result<Option<u64>> + Send + Sync + 'static,
    ) -> Self {
        Self { retention: Some(Arc::new(released_seq)), ..self }
    }

    /// All snapshot files, the newest first.
    ///
    /// # Errors
    /// An error of the file system.
    pub fn list(&self) -> io::Result<Vec<PathBuf>> {
        let mut paths = self.disk.list(&self.directory, ".snap")?;
        paths.reverse();
        Ok(paths)
    }

    /// Writes the state after the batch at which `tail` stands, syncs it, and deletes older
    /// snapshots. `batch` is the number of that batch in a cluster. Returns the last sequence that
    /// the log may delete; 0: none.
    ///
    /// # Errors
    /// An error of the file system. Existing snapshots are still there.
    pub fn write(&self, tail: Tail, batch: Option<u64>, engine: &Engine) -> io::Result<u64> {
        SnapshotJob::new(engine, tail, batch, Vec::new()).run(self, |_| {})
    }

    /// [`Self::write`] for the output of `Engine::save`.
    pub(super) fn write_chunks(
        &self,
        tail: Tail,
        batch: Option<u64>,
        chunks: impl Iterator<Item = Vec<u8>>,
    ) -> io::Result<u64> {
        let temporary = self.directory.join("new.tmp");
        if let Err(error) = self.write_file(&temporary, tail, batch, chunks) {
            // The log may need the space. The next snapshot replaces a file that stays.
            let _ = self.disk.remove(&temporary);
            return Err(io::Error::new(error.kind(), format!("{}: {error}", temporary.display())));
        }
        self.disk.rename(&temporary, &self.path_of(tail.next_seq - 1))?;
        self.disk.sync_dir(&self.directory)?;
        self.forget_old()
    }

    fn write_file(
        &self,
        path: &Path,
        tail: Tail,
        batch: Option<u64>,
        chunks: impl Iterator<Item = Vec<u8>>,
    ) -> io::Result<()> {
        self.disk.make_dir(&self.directory)?;
        self.disk.create(path, 0)?;
        let file = self.disk.open(path, Access::Write)?;
        let mut length = 0;
        for chunk in chunks {
            // The journal's writes never wait behind more than one chunk.
            if length > 0 {
                file.sync()?;
            }
            file.write_at(&chunk, FILE_HEADER_BYTES as u64 + length)?;
            length += chunk.len() as u64;
        }
        file.write_at(FileHeader::new(tail, batch, length).as_bytes(), 0)?;
        file.sync()
    }

    /// The last command in the newest snapshot whose header is intact; 0: there is none.
    pub(crate) fn newest_seq(&self) -> io::Result<u64> {
        let newest = self.list()?.iter().find_map(|path| self.position(path).ok());
        Ok(newest.map_or(0, |tail| tail.next_seq - 1))
    }

    pub(super) fn has_none_after(&self, seq: u64) -> bool {
        self.list().is_ok_and(|paths| paths.iter().all(|path| seq_of(path) <= Some(seq)))
    }

    pub(super) fn disk(&self) -> &D {
        &self.disk
    }

    /// The size of the snapshot after this command.
    pub(super) fn bytes_at(&self, seq: u64) -> io::Result<u64> {
        self.disk.open(&self.path_of(seq), Access::Read)?.bytes()
    }

    fn path_of(&self, seq: u64) -> PathBuf {
        self.directory.join(format!("{seq:020}.snap"))
    }

    /// Deletes all but the newest snapshots. Returns the same as [`Self::write`].
    fn forget_old(&self) -> io::Result<u64> {
        let paths = self.list()?;
        let own = paths.get(self.kept - 1).and_then(|path| seq_of(path)).unwrap_or(0);
        let retained = self.retention.as_ref().map(|released_seq| released_seq()).transpose()?;
        let released = retained.flatten().map_or(own, |seq| seq.min(own));
        let older = paths.iter().skip(self.kept);
        for old in older.filter(|path| seq_of(path).is_none_or(|seq| seq < released)) {
            self.disk.remove(old)?;
        }
        self.disk.sync_dir(&self.directory)?;
        Ok(released)
    }

    /// The newest usable snapshot; `None`: there is none. `unusable` is called for every snapshot
    /// that was skipped.
    ///
    /// # Errors
    /// The directory cannot be read.
    pub fn newest(
        &self,
        partition: u32,
        limits: Limits,
        has_messages: impl Fn(&Engine) -> Result<(), Unusable>,
        mut unusable: impl FnMut(&Path, Unusable),
    ) -> io::Result<Option<Usable>> {
        for path in self.list()? {
            let begun = self.read(&path).and_then(|(tail, bytes)| {
                let batch = self.open(&path)?.1.batch();
                if tail.partition != partition {
                    return Err(Unusable::Partition { seen: tail.partition });
                }
                let engine = restore(limits, &bytes)?;
                has_messages(&engine)?;
                Ok(Usable { path: path.clone(), tail, batch, bytes, engine })
            });
            match begun {
                Ok(usable) => return Ok(Some(usable)),
                Err(why) => unusable(&path, why),
            }
        }
        Ok(None)
    }

    /// Position of the log and output of `Engine::save`, after checking the CRCs.
    ///
    /// # Errors
    /// See [`Unusable`].
    pub fn read(&self, path: &Path) -> Result<(Tail, Vec<u8>), Unusable> {
        let (file, header) = self.open(path)?;
        let mut bytes = vec![0; usize::try_from(header.length.get()).unwrap_or(usize::MAX)];
        if file.read_at(&mut bytes, FILE_HEADER_BYTES as u64)? < bytes.len() {
            return Err(Unusable::File("it is truncated"));
        }
        header.check(&bytes)?;
        Ok((header.tail(), bytes))
    }

    /// Position of the log at the time of a snapshot, which is not read itself.
    ///
    /// # Errors
    /// See [`Unusable`].
    pub fn position(&self, path: &Path) -> Result<Tail, Unusable> {
        self.open(path).map(|(_, header)| header.tail())
    }

    fn open(&self, path: &Path) -> Result<(D::File, FileHeader), Unusable> {
        let file = self.disk.open(path, Access::Read)?;
        let mut header = [0; FILE_HEADER_BYTES];
        let have = file.read_at(&mut header, 0)?;
        let header = FileHeader::read(&header[..have])?;
        let length = file.bytes()?.saturating_sub(FILE_HEADER_BYTES as u64);
        if length != header.length.get() {
            return Err(Unusable::File("it is truncated, or longer than its header says"));
        }
        Ok((file, header))
    }
}

/// Position of the log and output of `Engine::save` in the bytes of a snapshot file.
///
/// # Errors
/// See [`Unusable`].
pub fn parse(file: &[u8]) -> Result<(Tail, &[u8]), Unusable> {
    let (header, bytes) = file.split_at(FILE_HEADER_BYTES.min(file.len()));
    let header = FileHeader::read(header)?;
    header.check(bytes)?;
    Ok((header.tail(), bytes))
}

/// The start of a snapshot file that continues with `length` bytes from `Engine::save`.
pub fn file_header(tail: Tail, length: u64) -> FileHeader {
    FileHeader::new(tail, None, length)
}

/// Restores an engine with room for the content of the snapshot and for `limits`.
///
/// # Errors
/// See [`SnapshotError`].
pub fn restore(limits: Limits, bytes: &[u8]) -> Result<Engine, SnapshotError> {
    let sizes = Header::read(bytes)?.limits(limits.hash_seed);
    Engine::restore(limits.covering(&sizes), bytes)
}

impl FileHeader {
    fn new(tail: Tail, batch: Option<u64>, length: u64) -> Self {
        let batch = batch.unwrap_or(0);
        let (version, position) = match tail.position % PAGE_SECTORS {
            0 => (FILE_VERSION_PAGED, tail.position / PAGE_SECTORS),
            _ => (FILE_VERSION, tail.position),
        };
        let mut header = Self {
            magic: FILE_MAGIC.into(),
            version: version.into(),
            batch_high: ((batch >> 32) as u16).into(),
            partition: tail.partition.into(),
            chain: tail.chain.into(),
            next_seq: tail.next_seq.into(),
            term: tail.term.into(),
            time: tail.time.into(),
            position: position.into(),
            length: length.into(),
            crc: 0.into(),
            batch_low: (batch as u32).into(),
        };
        header.crc = header.sum().into();
        header
    }

    fn sum(&self) -> u32 {
        crc32c::crc32c(Self { crc: 0.into(), ..*self }.as_bytes())
    }

    fn read(bytes: &[u8]) -> Result<Self, Unusable> {
        let header = Self::read_from_bytes(bytes).map_err(|_| Unusable::File("it is truncated"))?;
        if header.magic.get() != FILE_MAGIC {
            return Err(Unusable::File("it is not a snapshot file"));
        }
        if !(FILE_VERSION_PAGED..=FILE_VERSION).contains(&header.version.get()) {
            return Err(Unusable::File("it was written by another version of this program"));
        }
        if header.sum() != header.crc.get() {
            return Err(Unusable::File("its header is damaged"));
        }
        Ok(header)
    }

    /// Checks the bytes after this header.
    fn check(&self, bytes: &[u8]) -> Result<(), Unusable> {
        let snapshot = engine::snapshot::verify(bytes)?;
        if snapshot.seq.get() + 1 != self.next_seq.get() {
            return Err(Unusable::File("its header belongs to another snapshot"));
        }
        Ok(())
    }

    fn batch(&self) -> Option<u64> {
        let batch = u64::from(self.batch_high.get()) << 32 | u64::from(self.batch_low.get());
        (batch > 0).then_some(batch)
    }

    fn tail(&self) -> Tail {
        let unit = if self.version.get() == FILE_VERSION_PAGED { PAGE_SECTORS } else { 1 };
        Tail {
            partition: self.partition.get(),
            next_seq: self.next_seq.get(),
            chain: self.chain.get(),
            term: self.term.get(),
            time: self.time.get(),
            position: self.position.get().saturating_mul(unit),
        }
    }
}

/// The sequence in a file's name.
fn seq_of(path: &Path) -> Option<u64> {
    path.file_stem()?.to_str()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use sbe_schemas::header::Message;
    use sbe_schemas::journal as j;
    use sys::fs::sim_disk::{Fault, SimDisk};

    fn limits() -> Limits {
        Limits { sessions_max: 2, instruments_max: 2, orders_max: 16, ..Limits::default() }
    }

    /// State after `batches` batches of one command each.
    fn state(batches: u64) -> (Tail, Engine) {
        let mut engine = Engine::new(limits());
        for seq in 1..=batches {
            engine.begin_batch(seq, 100 * seq);
            let mut commands = engine::CommandBuffer::new();
            assert!(commands.push(&j::Tick::ZERO));
            let mut sink = engine::NoSink::default();
            let applied = engine.apply(seq, commands.bytes(), &mut sink);
            assert_eq!(applied, engine::Step::Done);
            engine.end_batch(1, &mut sink);
        }
        (Tail { next_seq: batches + 1, time: 100 * batches, ..Tail::genesis(7) }, engine)
    }

    fn newest(snapshots: &Snapshots<SimDisk>) -> (Option<u64>, Vec<String>) {
        let mut unusable = Vec::new();
        let found =
            snapshots.newest(7, limits(), |_| Ok(()), |_, why| unusable.push(why.to_string()));
        (found.unwrap().map(|usable| usable.engine.seq()), unusable)
    }

    #[test]
    fn two_are_kept_and_the_log_is_needed_from_the_older_one_on() {
        let snapshots = Snapshots::on(SimDisk::new(1), Path::new("data"));
        let needed = [3, 5, 9].map(|seq| {
            let (tail, engine) = state(seq);
            snapshots.write(tail, None, &engine).unwrap()
        });
        assert_eq!(needed, [0, 3, 5]);
        assert_eq!(snapshots.list().unwrap().len(), 2);
        assert_eq!(newest(&snapshots), (Some(9), Vec::new()));
    }

    #[test]
    fn a_position_on_a_page_is_stored_as_earlier_programs_read_it() {
        for (position, stored) in [(24, (1, 3)), (25, (2, 25))] {
            let tail = Tail { position, ..Tail::genesis(7) };
            let header = FileHeader::new(tail, None, 0);
            assert_eq!((header.version.get(), header.position.get()), stored);
            assert_eq!(FileHeader::read(header.as_bytes()).unwrap().tail(), tail);
        }
    }

    #[test]
    fn a_damaged_newest_one_is_passed_over_and_named() {
        let disk = SimDisk::new(1);
        let snapshots = Snapshots::on(disk.clone(), Path::new("data"));
        for seq in [3, 5] {
            let (tail, engine) = state(seq);
            snapshots.write(tail, None, &engine).unwrap();
        }
        let path = snapshots.list().unwrap().remove(0);
        let file = disk.open(&path, Access::Write).unwrap();
        for at in [8, 70, 300] {
            let mut byte = [0];
            file.read_at(&mut byte, at).unwrap();
            file.write_at(&[byte[0] ^ 4], at).unwrap();
            let (seq, unusable) = newest(&snapshots);
            assert_eq!((seq, unusable.len()), (Some(3), 1), "byte {at}");
            file.write_at(&byte, at).unwrap();
        }
        assert_eq!(newest(&snapshots), (Some(5), Vec::new()));
        let other = snapshots.newest(8, limits(), |_| Ok(()), |_, _| {}).unwrap();
        assert!(other.is_none(), "another partition's");
    }

    #[test]
    fn whenever_power_fails_there_is_the_new_one_or_the_old_one() {
        let old = state(3);
        let new = state(5);
        for seed in 0..20 {
            for operation in 0.. {
                let disk = SimDisk::new(seed);
                let snapshots = Snapshots::on(disk.clone(), Path::new("data"));
                snapshots.write(old.0, None, &old.1).unwrap();
                disk.plan(Fault::Crash, disk.operations() + operation);
                let written = snapshots.write(new.0, Some(1 << 40), &new.1).is_ok();
                disk.forget_plans();
                disk.crash();
                let (seq, unusable) = newest(&snapshots);
                assert!(unusable.is_empty(), "seed {seed}, operation {operation}: {unusable:?}");
                assert!(
                    seq == Some(5) || (seq == Some(3) && !written),
                    "{seed} {operation} {seq:?}"
                );
                if written {
                    break;
                }
            }
        }
    }
}
