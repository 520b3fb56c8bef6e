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

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
struct Note {
    modified: SystemTime,
    /// The WAL fits no file with an earlier position.
    position: u64,
}

pub(super) struct SqliteFile {
    path: PathBuf,
    /// `FILE.lock`. SQLite has its own locks on the file itself.
    lock: File,
    /// Closing it would release those, so it outlives the connection.
    file: File,
    note: Option<Note>,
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
            examine(path, left.map_or(0, |note| note.position))?;
        }
        Ok(Self { path: path.into(), lock, file, note: None })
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
        let noted = self.note.map_or(0, |note| note.position);
        // The file alone cannot be read after a checkpoint that a reader has cut short.
        let position = position_without_wal(&self.path).unwrap_or(noted);
        if position < noted {
            return Err(replaced());
        }
        // After a power cut, the note must not be ahead of the file.
        self.file.sync_data()?;
        self.write(Some(Note { modified, position }))
    }

    /// Must precede a transaction that moves the position back.
    pub(super) fn remove_note(&mut self) -> Result<(), Failure> {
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
fn examine(path: &Path, noted_position: u64) -> Result<(), Failure> {
    tracing::info!("{}: checking the file, which is not as the recorder left it", path.display());
    let is_older = position_without_wal(path).is_some_and(|position| position < noted_position);
    if !is_older && Sqlite::read_only(path)?.damage()?.is_none() {
        return Ok(());
    }
    if let Some(damage) = Sqlite::without_wal(path)?.damage()? {
        return Err(Failure::Mismatch(format!(
            "{} is damaged: {damage}\n  fix: restore a backup, or delete the file to fill a new one",
            path.display()
        )));
    }
    tracing::info!("{}: it was restored, so its -wal file is discarded", path.display());
    // Neither file is deleted, because readers may have them open.
    let wal = beside(path, "-wal")?;
    wal.set_len(0)?;
    wal.sync_all()?;
    Ok(beside(path, "-shm")?.write_all_at(&WAL_INDEX_HEADER, 0)?)
}

fn position_without_wal(path: &Path) -> Option<u64> {
    let database: &mut dyn Database = &mut Sqlite::without_wal(path).ok()?;
    database.one("SELECT position FROM progress").ok()?.map(|(position,)| position)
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
