//! Writes an archive, whose layout is in `archive/mod.rs`. It never deletes or replaces a data
//! file.
//!
//! ```text
//! log file ─► Parquet files ─► their checksums ─► base, if due ─► progress.json
//! ```
//! The log file fixes where a write ends, and everything else follows from it. So an interrupted
//! write is repeated with the same content, and the files that exist are skipped.

mod rewind;

pub use crate::archive::restore;

use crate::archive::base::{self, compress, damaged, decompress};
use crate::archive::files::{Files, folder};
use crate::archive::{Checksums, Manifest, PROGRESS, VERSION, encoding, parquet, places, reader};
use crate::config::{Config, StoreTable};
use crate::facts::Wants;
use crate::position::Position;
use crate::stores::lost::Lost;
use crate::stores::{Connect, End, Failure, Jump, Pace, Part, Store};
use crc32c::crc32c;
use engine::Engine;
use engine::state::partitions::partition_of;
use object_store::UpdateVersion;
use sbe_schemas::units::NS_PER_DAY;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use storage::feed_epoch::stored_epoch;
use storage::identity::random_id;
use storage::journal::{Durability, Settings};
use sys::RealDisk;
use sys::fs::file::DataDir;

/// Most rows of one write.
const ROWS: usize = 200_000;

/// See the top of this file.
pub struct Archive {
    files: Files,
    config: StoreTable,
    /// The copy of the log.
    data: PathBuf,
    consumer: String,
    partition: u32,
    writer: u64,
    manifest: Manifest,
    version: Option<UpdateVersion>,
    /// The last command of a log file after the position.
    until: Option<u64>,
    /// Parts of the current write so far.
    parts: usize,
    checksums: Checksums,
    lock: Option<DataDir>,
    /// This process has seen a manifest at the place, on any connection.
    has_begun: Arc<AtomicBool>,
}

pub(super) fn connector(recorder: &Config, config: StoreTable) -> Connect {
    let data = recorder.data.clone();
    let consumer = recorder.name.clone();
    let writer = random_id();
    let has_begun = Arc::<AtomicBool>::default();
    Box::new(move |partition| {
        let configured = config.archive.as_deref().unwrap_or_default();
        let place = &places::of_partition(configured, config.partition_number(), config.timeout())?;
        let lock =
            folder(place).map(DataDir::lock).transpose().map_err(|error| match error.kind() {
                std::io::ErrorKind::WouldBlock => {
                    Failure::Away("another recorder writes to it\n  fix: stop one of them".into())
                }
                _ => Failure::Away(format!("{place}: {error}")),
            })?;
        let files = Files::at(place, config.timeout())?;
        let config = config.clone();
        let data = data.clone();
        let consumer = consumer.clone();
        let (manifest, version, until, parts, checksums) = Default::default();
        Ok(Box::new(Archive {
            files,
            config,
            data,
            consumer,
            partition,
            writer,
            manifest,
            version,
            until,
            parts,
            checksums,
            lock,
            has_begun: Arc::clone(&has_begun),
        }))
    })
}

impl Archive {
    fn read_manifest(&mut self) -> Result<(), Failure> {
        let (json, version) = self.files.get_with_version(PROGRESS)?.unzip();
        let had_begun = self.has_begun.fetch_or(json.is_some(), Ordering::Relaxed);
        if had_begun && json.is_none() {
            return Err(Failure::Away(format!(
                "it has no {PROGRESS} any more\n  fix: mount the archive again or put that file \
                 back; to begin a new archive there, restart the recorder"
            )));
        }
        self.manifest = json.map_or(Ok(Manifest::default()), |json| Manifest::parse(&json))?;
        self.version = version;
        Ok(())
    }

    fn write_manifest(&mut self, manifest: Manifest) -> Result<(), Failure> {
        let manifest = Manifest { version: VERSION, writer: self.writer, ..manifest };
        match self.files.replace(PROGRESS, serde_json::to_vec(&manifest)?, self.version.take())? {
            Some(version) => {
                self.manifest = manifest;
                self.version = Some(version);
                self.has_begun.store(true, Ordering::Relaxed);
            }
            None => {
                // A repeated request finds its own first attempt.
                self.read_manifest()?;
                if self.manifest != manifest {
                    return Err(Failure::Conflict);
                }
            }
        }
        Ok(())
    }

    /// Writes the log file, or checks that an interrupted write has left the same one.
    fn write_log(&self, first_seq: u64, batches: &[u8]) -> Result<(), Failure> {
        let name = self.manifest.forks.log_name(first_seq);
        if self.files.create(&name, compress(batches)?)? {
            return Ok(());
        }
        let existing = decompress(&name, &self.files.get_existing(&name)?)?;
        match existing.iter().zip(batches).all(|(old, new)| old == new) {
            true if existing.len() == batches.len() => Ok(()),
            true => Err(Failure::Conflict),
            false => Err(Failure::Mismatch(format!(
                "{name} is of an abandoned timeline\n  fix: stop the recorder and run \
                 `portcullis-records rewind`"
            ))),
        }
    }

    /// Checks that no interrupted write has begun this archive at another command.
    fn check_origin(&self, origin: u64) -> Result<(), Failure> {
        let other = [base::FOLDER, reader::FOLDER].map(|folder| self.files.list(folder, ""));
        let [bases, log] =
            other.map(|entries| Ok::<_, Failure>(entries?.first().and_then(|it| it.seq())));
        match log?.map(|first| first - 1).or(bases?) {
            Some(other) if other != origin => Err(Failure::Mismatch(format!(
                "it has files after command {other}, but no {PROGRESS}\n  fix: put that file back, \
                 or choose an empty place"
            ))),
            _ => Ok(()),
        }
    }

    /// Writes a base if one is due, and moves the position.
    fn commit(&mut self, engine: &Engine, end: &End, origin: Option<u64>) -> Result<(), Failure> {
        let position = end.position.clone();
        let mut manifest = self.manifest.clone();
        if let Some(origin) = origin {
            manifest.origin = origin;
            manifest.base = (origin, position.time_ns);
            manifest.nests_partitions |= manifest.version == 0;
        }
        let (base_seq, base_ns) = manifest.base;
        let is_due = position.seq - base_seq >= self.config.base_commands
            || position.time_ns >= base_ns + NS_PER_DAY;
        if is_due {
            base::write(&self.files, &manifest, end.tail, engine)?;
            manifest.base = (position.seq, position.time_ns);
        }
        let journal = Settings::new(self.partition, Durability::Process);
        self.write_manifest(Manifest {
            position,
            feed_epoch: stored_epoch(&RealDisk, &self.data)?,
            segment_bytes: journal.for_log_in(&RealDisk, &self.data)?.segment_bytes,
            consumer: self.consumer.clone(),
            partitions: partition_of(engine).map_or(0, |(_, count)| count),
            ..manifest
        })
    }
}

impl Store for Archive {
    fn wants(&self) -> Wants {
        Wants { batches: true, tables: Some(&parquet::TABLES), packed: true, ..Wants::default() }
    }

    fn pace(&self) -> Pace {
        Pace { rows: ROWS, every: self.config.write_interval(), until: self.until }
    }

    fn is_locked(&self) -> bool {
        self.lock.is_some()
    }

    fn position(&mut self) -> Result<Position, Failure> {
        self.read_manifest()?;
        let name = self.manifest.forks.log_name(self.manifest.position.seq + 1);
        let content =
            self.files.get(&name)?.map(|content| decompress(&name, &content)).transpose()?;
        let last = content.as_deref().and_then(|content| reader::batches(content).last());
        let last = last.transpose().map_err(|_| damaged(&name, "a batch has a wrong checksum"))?;
        self.until = last.map(|batch| batch.end_seq() - 1);
        Ok(self.manifest.position.clone())
    }

    fn write(&mut self, part: &Part<'_>, end: Option<&End>) -> Result<(), Failure> {
        let changes = part.changes;
        let is_first = part.from.seq == 0;
        // The opening rows come without batches, and their files are named after the base.
        let is_opening = changes.batches.is_empty();
        let origin = is_first.then(|| if is_opening { part.engine.seq() } else { 0 });
        let first_seq = if is_opening { part.engine.seq() } else { part.from.seq + 1 };
        if self.parts == 0 {
            if self.manifest.version < 2 {
                crate::migrations::archive::remove_unfinished(
                    &self.files,
                    &self.manifest.position,
                )?;
            }
            origin.map_or(Ok(()), |origin| self.check_origin(origin))?;
            match is_opening {
                true => base::write(&self.files, &self.manifest, part.tail, part.engine)?,
                false => self.write_log(first_seq, &changes.batches)?,
            }
        }
        let number = end.is_none().then_some(self.parts);
        for (table, folder, rows) in parquet::by_folder(changes) {
            let source =
                encoding::Source { table, rows, engine: part.engine, partition: self.partition };
            let content = source.to_file(&self.manifest);
            let content = content.map_err(Failure::away)?;
            let name = self.manifest.forks.parquet_name(&folder, first_seq, number);
            let mut crc = crc32c(&content);
            if !self.files.create(&name, content)? {
                // Another release may have encoded the same rows differently.
                crc = crc32c(&self.files.get_existing(&name)?);
            }
            self.checksums.insert(name, crc);
        }
        self.parts += 1;
        if let Some(end) = end {
            let checksums = serde_json::to_vec(&std::mem::take(&mut self.checksums))?;
            self.files.create(&self.manifest.forks.checksums_name(first_seq), checksums)?;
            self.commit(part.engine, end, origin)?;
            self.until = None;
            self.parts = 0;
        }
        Ok(())
    }

    fn has_leftovers(&self) -> bool {
        self.until.is_some()
    }

    fn lost_after(&mut self, fork: &Engine) -> Result<Lost, Failure> {
        rewind::lost_after(&self.files, &self.manifest, fork)
    }

    fn rewind(&mut self, jump: &Jump<'_>, _: &Lost) -> Result<(), Failure> {
        let manifest = rewind::begin_timeline(&self.files, &self.manifest, jump)?;
        self.write_manifest(manifest)
    }

    fn skip_gap(&mut self, _: &Jump<'_>) -> Result<(), Failure> {
        let why =
            "an archive has no gaps\n  fix: keep it, and give this store another path or prefix";
        Err(Failure::Mismatch(why.into()))
    }
}
