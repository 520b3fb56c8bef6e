//! An archive: a folder, or a bucket of S3. It has the log, from which `restore.rs` makes a data
//! directory again, and the trades, orders and movements of money of each day as Parquet files.
//!
//! ```text
//! progress.json                              how far it is
//! log/FIRST.batches                          batches of the log from this command on
//! base.json, base/…                          files from before the first batch, if there are any
//! fills/day=2026-12-21/FIRST.parquet         also executions and ledger
//! fills/day=2026-12-21/FIRST-N.parquet       more rows, if a batch was written in parts
//! uncommitted.json                           files of a write that is under way
//! ```
//! Files are written first and the progress last. A file that a lost process has written without it
//! is removed, or replaced by one of the same name.

mod parquet;
pub mod restore;

use crate::facts::{Changes, Wants};
use crate::stores::{Base, Failure, Pace, Store};
use engine::Engine;
use jiff::Timestamp;
use object_store::aws::AmazonS3Builder;
use object_store::local::LocalFileSystem;
use object_store::path::Path as Key;
use object_store::{ObjectStore, ObjectStoreExt};
use serde::{Deserialize, Serialize};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use storage::feed_epoch::stored_epoch;
use storage::identity::Identity;
use storage::journal::{Durability, Settings};
use sys::RealDisk;
use sys::threads::clock;
use tokio::runtime::Runtime;

/// Most rows of one file.
const ROWS: usize = 500_000;
const DAY_NS: u64 = 86_400_000_000_000;
const PROGRESS: &str = "progress.json";
const UNCOMMITTED: &str = "uncommitted.json";
const BASE: &str = "base.json";

/// Files by their keys, in a folder or a bucket.
pub struct Files {
    store: Arc<dyn ObjectStore>,
    within: Key,
    runtime: Runtime,
}

/// How far the archive is.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Reached {
    /// The last command in it.
    pub position: u64,
    /// Time of that command, nanoseconds since 1970.
    pub time_ns: u64,
    /// Partition of the log.
    pub partition: u32,
    /// Epoch of its feed.
    pub feed_epoch: u32,
    /// Size of its segments; 0: the default.
    #[serde(default)]
    pub segment_bytes: u64,
    /// Identity of the log; `None`: archived from an earlier version.
    #[serde(default)]
    pub log: Option<Identity>,
}

/// A file of `base/`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct BaseFile {
    /// Its path in a data directory.
    pub path: String,
    /// Its length there; the archive may have only its beginning.
    pub size: u64,
}

/// Parquet files that must be removed unless the position has moved beyond `from`.
#[derive(Default, Serialize, Deserialize)]
struct Uncommitted {
    from: u64,
    names: Vec<String>,
}

/// The store; see the top of this file.
pub struct Archive {
    files: Files,
    reached: Reached,
    uncommitted: Uncommitted,
    every: Duration,
    /// The copy of the log.
    data: PathBuf,
}

impl From<object_store::Error> for Failure {
    fn from(error: object_store::Error) -> Self {
        Self::Away(error.to_string())
    }
}

fn away(error: impl ToString) -> Failure {
    Failure::Away(error.to_string())
}

impl Files {
    /// `place`: a folder, or `s3://BUCKET/PREFIX` with the usual variables `AWS_…`.
    ///
    /// # Errors
    /// It cannot be used.
    pub fn at(place: &str) -> Result<Self, Failure> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.map_err(away)?;
        let (store, within): (Arc<dyn ObjectStore>, _) = match place.strip_prefix("s3://") {
            Some(rest) => {
                let (bucket, prefix) = rest.split_once('/').unwrap_or((rest, ""));
                let s3 = AmazonS3Builder::from_env().with_bucket_name(bucket).build()?;
                (Arc::new(s3), Key::from(prefix))
            }
            None => {
                fs::create_dir_all(place).map_err(away)?;
                (Arc::new(LocalFileSystem::new_with_prefix(place)?), Key::default())
            }
        };
        Ok(Self { store, within, runtime })
    }

    fn key(&self, name: &str) -> Key {
        Key::from(format!("{}/{name}", self.within))
    }

    /// Writes a whole file.
    fn put(&self, name: &str, content: Vec<u8>) -> Result<(), Failure> {
        let (key, content) = (self.key(name), content.into());
        self.runtime.block_on(self.store.put(&key, content))?;
        Ok(())
    }

    /// Reads a whole file; `None`: there is none.
    ///
    /// # Errors
    /// See [`Failure`].
    pub fn get(&self, name: &str) -> Result<Option<Vec<u8>>, Failure> {
        let key = self.key(name);
        let found = self.runtime.block_on(async { self.store.get(&key).await?.bytes().await });
        match found {
            Ok(bytes) => Ok(Some(bytes.to_vec())),
            Err(object_store::Error::NotFound { .. }) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }

    fn remove(&self, name: &str) -> Result<(), Failure> {
        let key = self.key(name);
        match self.runtime.block_on(self.store.delete(&key)) {
            Ok(()) | Err(object_store::Error::NotFound { .. }) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }

    /// Names of the files in a folder, sorted.
    fn list(&self, folder: &str) -> Result<Vec<String>, Failure> {
        let folder = self.key(folder);
        let found = self.runtime.block_on(self.store.list_with_delimiter(Some(&folder)))?;
        let names = found.objects.iter().filter_map(|file| file.location.filename());
        let mut names: Vec<String> = names.map(str::to_owned).collect();
        names.sort();
        Ok(names)
    }

    fn read_json<T: Default + for<'a> Deserialize<'a>>(&self, name: &str) -> Result<T, Failure> {
        match self.get(name)? {
            None => Ok(T::default()),
            Some(bytes) => serde_json::from_slice(&bytes).map_err(away),
        }
    }

    fn write_json(&self, name: &str, content: &impl Serialize) -> Result<(), Failure> {
        self.put(name, serde_json::to_vec(content).map_err(away)?)
    }
}

/// Opens the archive.
///
/// # Errors
/// See [`Failure`].
pub fn connect(place: &str, every: Duration, data: &Path) -> Result<Box<dyn Store>, Failure> {
    let files = Files::at(place)?;
    let mut reached: Reached = files.read_json(PROGRESS)?;
    if reached.position == 0 {
        let journal = Settings::new(0, Durability::Process).for_log_in(&RealDisk, data);
        reached.segment_bytes = journal.map_err(away)?.segment_bytes;
    } else {
        remove_unfinished(&files, &reached)?;
    }
    let left: Uncommitted = files.read_json(UNCOMMITTED)?;
    if left.from == reached.position {
        left.names.iter().try_for_each(|name| files.remove(name))?;
    }
    let uncommitted = Uncommitted::default();
    Ok(Box::new(Archive { files, reached, uncommitted, every, data: data.to_owned() }))
}

/// A lost process may have written rows of further days, and the next one may stop earlier.
fn remove_unfinished(files: &Files, reached: &Reached) -> Result<(), Failure> {
    for day in reached.time_ns / DAY_NS..=clock::utc_now_ns() / DAY_NS {
        for table in parquet::tables() {
            files.remove(&name_of(table.name, day, reached.position + 1))?;
        }
    }
    Ok(())
}

/// Name of the file with rows of this day, from this command on.
fn name_of(table: &str, day: u64, first: u64) -> String {
    let time = Timestamp::from_second((day * DAY_NS / 1_000_000_000) as i64).unwrap_or_default();
    format!("{table}/day={}/{first:020}.parquet", time.strftime("%Y-%m-%d"))
}

impl Archive {
    /// Writes Parquet files. Those that `remove_unfinished` would not find are listed first.
    fn put_rows(&mut self, changes: &Changes, from: u64, is_part: bool) -> Result<(), Failure> {
        for (table, day, content) in parquet::files(changes).map_err(away)? {
            let mut name = name_of(table.name, day, from + 1);
            if is_part {
                let number = self.uncommitted.names.len();
                name = name.replace(".parquet", &format!("-{number:06}.parquet"));
            }
            if is_part || from == 0 {
                self.uncommitted.from = from;
                self.uncommitted.names.push(name.clone());
                self.files.write_json(UNCOMMITTED, &self.uncommitted)?;
            }
            self.files.put(&name, content)?;
        }
        Ok(())
    }

    fn keep_base(
        &self,
        base: &Base<'_>,
        path: &Path,
        part: Option<u64>,
    ) -> Result<BaseFile, Failure> {
        let mut content = fs::read(path).map_err(away)?;
        let size = content.len() as u64;
        if let Some(part) = part {
            content.truncate(part as usize);
        }
        // The engine of a store has snapshots as well; a data directory has its own in this place.
        let path = match path.extension().is_some_and(|extension| extension == "snap") {
            true => Path::new("snapshots").join(path.file_name().unwrap_or_default()),
            false => path.strip_prefix(base.data).map_err(away)?.to_owned(),
        };
        let path = path.display().to_string();
        self.files.put(&format!("base/{path}"), content)?;
        Ok(BaseFile { path, size })
    }
}

fn files_below(folder: &Path, found: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        match entry.path() {
            path if path.is_dir() => files_below(&path, found),
            path => found.push(path),
        }
    }
}

impl Store for Archive {
    fn wants(&self) -> Wants {
        Wants { batches: true, ..Wants::default() }
    }

    fn pace(&self) -> Pace {
        Pace { rows: ROWS, every: self.every }
    }

    fn position(&mut self) -> Result<u64, Failure> {
        Ok(self.reached.position)
    }

    /// First the snapshot, so that everything else is at least as new.
    fn begin(&mut self, base: &Base<'_>) -> Result<(), Failure> {
        let (snapshot, tail) = base.snapshot;
        let mut kept = vec![self.keep_base(base, snapshot, None)?];
        let mut paths = Vec::new();
        ["sessions", "feed"].iter().for_each(|name| files_below(&self.data.join(name), &mut paths));
        for path in paths {
            kept.push(self.keep_base(base, &path, None)?);
        }
        let (segment, offset) = base.readers.place(tail);
        kept.push(self.keep_base(base, &segment, Some(offset))?);
        self.files.write_json(BASE, &kept)
    }

    fn write_part(&mut self, part: &Changes, _: &Engine, from: u64) -> Result<bool, Failure> {
        self.put_rows(part, from, true).map(|()| true)
    }

    fn write(
        &mut self,
        changes: &Changes,
        now: &Engine,
        from: u64,
        to: u64,
    ) -> Result<(), Failure> {
        let first = from + 1;
        self.files.put(&format!("log/{first:020}.batches"), changes.batches.clone())?;
        self.put_rows(changes, from, false)?;
        let partition = engine::log::BatchRef::trusted(&changes.batches)
            .map_or(self.reached.partition, |batch| batch.header.partition.get());
        // Both change when the copy follows the venue into a new timeline.
        let log = Identity::read(&RealDisk, &self.data).map_err(away)?;
        let feed_epoch = stored_epoch(&RealDisk, &self.data).map_err(away)?;
        let reached = Reached {
            position: to,
            time_ns: now.now(),
            partition,
            log,
            feed_epoch,
            ..self.reached
        };
        self.files.write_json(PROGRESS, &reached)?;
        self.reached = reached;
        if !std::mem::take(&mut self.uncommitted.names).is_empty() {
            self.files.remove(UNCOMMITTED)?;
        }
        Ok(())
    }

    fn set_aside(&mut self, _: &str, why: &str, _: u64, _: u64) -> Result<(), Failure> {
        Err(Failure::Away(why.to_owned())) // Nothing is refused: files have no rules.
    }
}
