//! The writer's hold on a SQLite file: the lock, and the check of a file that somebody else has written.
//!
//! SQLite applies the `-wal` file of a crash to whatever has the database's name, also to a restored
//! backup, which it then damages. So the lock file has a [`Note`] of the database file without its WAL.
//! A file that still fits the note is opened unchecked, so that a restart does not read all of it.

use super::connection::OTHER_WRITER;
use crate::database::Database;
use crate::database::sqlite::Sqlite;
use crate::failure::Failure;
use serde::{Deserialize, Serialize};
use std::fs::{File, TryLockError};
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// Zeros here make SQLite rebuild the `-shm` file. Source: sqlite.org, "WAL-mode File Format", 2.1.
const WAL_INDEX_HEADER: [u8; 136] = [0; 136];

/// The read and write versions of a file in WAL mode, and their offset. Source: sqlite.org, "Database
/// File Format", 1.3.3.
const WAL_MODE: [u8; 2] = [2, 2];
const MODE_OFFSET: u64 = 18;

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
struct Note {
    modified: SystemTime,
    age: Age,
    /// The recorder has left an empty WAL, so any other is a later writer's.
    is_closed: bool,
}

/// Of the file without its WAL. A checkpoint lowers neither number.
#[derive(Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
struct Age {
    position: u64,
    /// It begins again in a file that `.backup` has written.
    schema_version: u64,
}

impl Age {
    fn of(path: &Path) -> Option<Self> {
        let database: &mut dyn Database = &mut Sqlite::without_wal(path).ok()?;
        let sql = "SELECT position, schema_version FROM progress, pragma_schema_version";
        let (position, schema_version) = database.one(sql).ok()??;
        Some(Self { position, schema_version })
    }

    const fn is_before(self, other: Self) -> bool {
        self.position < other.position || self.schema_version < other.schema_version
    }
}

pub(super) struct SqliteFile {
    path: PathBuf,
    /// `FILE.lock`. SQLite has its own locks on the file itself.
    lock: File,
    /// Closing it would release those, so it outlives the connection.
    file: File,
    note: Option<Note>,
    /// The position has moved back, which the file shows only after a checkpoint.
    is_rewound: bool,
}

impl SqliteFile {
    /// Takes the lock, and makes sure that the file is whole. Creates it if it is missing.
    pub(super) fn take(path: &Path) -> Result<Self, Failure> {
        let lock_path = path.with_added_extension("lock");
        let lock = open(&lock_path)?;
        lock.try_lock().map_err(|error| match error {
            TryLockError::WouldBlock => Failure::Away(OTHER_WRITER.into()),
            TryLockError::Error(error) => named(&lock_path, &error),
        })?;
        let file = open(path)?;
        let left: Option<Note> = serde_json::from_reader(&lock).ok();
        let metadata = file.metadata()?;
        if metadata.len() > 0 && left.map(|note| note.modified) != Some(metadata.modified()?) {
            examine(path, &file, left)?;
        }
        let mut taken = Self { path: path.into(), lock, file, note: None, is_rewound: false };
        taken.update_note().map(|()| taken)
    }

    /// Must follow each commit, which may have moved the WAL into the file.
    pub(super) fn update_note(&mut self) -> Result<(), Failure> {
        let replaced = || Failure::Away(format!("{} was deleted or replaced", self.path.display()));
        let metadata = self.file.metadata()?;
        // SQLite would go on writing to a file that nobody can open.
        if !std::fs::metadata(&self.path).is_ok_and(|named| named.ino() == metadata.ino()) {
            return Err(replaced());
        }
        let modified = metadata.modified()?;
        if self.note.is_some_and(|note| note.modified == modified) {
            return Ok(());
        }
        let noted = self.note.map(|note| note.age).unwrap_or_default();
        // The file alone cannot be read after a checkpoint that a reader has cut short.
        let age = Age::of(&self.path).filter(|_| !self.is_rewound).unwrap_or(noted);
        if age.is_before(noted) {
            return Err(replaced());
        }
        // After a power cut, the note must not be ahead of the file.
        self.file.sync_data()?;
        self.write(Some(Note { modified, age, is_closed: false }))
    }

    /// Follows the last checkpoint.
    pub(super) fn close(&mut self) -> Result<(), Failure> {
        self.update_note()?;
        if beside(&self.path, "-wal")?.metadata()?.len() > 0 {
            let path = self.path.display();
            tracing::warn!("{path}: a reader keeps changes in its -wal file, so a copy lacks them");
            return Ok(());
        }
        let age = Age::of(&self.path).unwrap_or_default();
        self.write(self.note.map(|note| Note { age, is_closed: true, ..note }))
    }

    /// Must precede a transaction that moves the position back.
    pub(super) fn remove_note(&mut self) -> Result<(), Failure> {
        self.is_rewound = true;
        self.write(None)?;
        Ok(self.lock.sync_data()?)
    }

    fn write(&mut self, note: Option<Note>) -> Result<(), Failure> {
        self.note = note;
        let json = serde_json::to_vec(&note)?;
        self.lock.write_all_at(&json, 0)?;
        Ok(self.lock.set_len(json.len() as u64)?)
    }
}

/// Discards a WAL that belongs to another file, and fails if the store is damaged.
fn examine(path: &Path, file: &File, note: Option<Note>) -> Result<(), Failure> {
    tracing::info!("{}: checking the file, which is not as the recorder left it", path.display());
    let mut mode = WAL_MODE;
    // A file without a whole header fails the check below.
    let _ = file.read_exact_at(&mut mode, MODE_OFFSET);
    let is_older = Age::of(path).zip(note).is_some_and(|(age, note)| age.is_before(note.age));
    let has_later_wal =
        note.is_some_and(|note| note.is_closed) && beside(path, "-wal")?.metadata()?.len() > 0;
    let is_restored = mode != WAL_MODE || is_older && !has_later_wal;
    if !is_restored && Sqlite::read_only(path)?.damage()?.is_none() {
        return Ok(());
    }
    if let Some(damage) = Sqlite::without_wal(path)?.damage()? {
        return Err(Failure::Mismatch(format!(
            "{} is damaged: {damage}\n  fix: restore a backup, or delete the file to fill a new one",
            path.display()
        )));
    }
    tracing::info!("{}: it was restored, so its -wal file is discarded", path.display());
    // `VACUUM INTO` writes another mode, and SQLite changes it only while no reader has the file open.
    file.write_all_at(&WAL_MODE, MODE_OFFSET)?;
    // Neither file is deleted, because readers may have them open.
    let wal = beside(path, "-wal")?;
    wal.set_len(0)?;
    wal.sync_all()?;
    Ok(beside(path, "-shm")?.write_all_at(&WAL_INDEX_HEADER, 0)?)
}

fn beside(database: &Path, ending: &str) -> Result<File, Failure> {
    let mut path = database.as_os_str().to_owned();
    path.push(ending);
    open(path.as_ref())
}

fn open(path: &Path) -> Result<File, Failure> {
    let folder = path.parent().map_or(Ok(()), std::fs::create_dir_all);
    let file = folder.and_then(|()| {
        File::options().read(true).write(true).create(true).truncate(false).open(path)
    });
    file.map_err(|error| named(path, &error))
}

fn named(path: &Path, error: &std::io::Error) -> Failure {
    Failure::Away(format!("{}: {error}", path.display()))
}
