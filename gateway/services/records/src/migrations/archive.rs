//! Takes over an archive of version 1, whose interrupted writes cannot be repeated.

use crate::archive::files::Files;
use crate::archive::parquet::{TABLES, folder};
use crate::archive::reader;
use crate::failure::Failure;
use crate::position::Position;

const UNCOMMITTED: &str = "uncommitted.json";

/// Removes the files after the position, if that version has left any.
pub(crate) fn remove_unfinished(files: &Files, position: &Position) -> Result<(), Failure> {
    let first_seq = position.seq + 1;
    let log_file = format!("{}/{first_seq:020}.batches", reader::FOLDER);
    if files.get(&log_file)?.is_none() && files.get(UNCOMMITTED)?.is_none() {
        return Ok(());
    }
    for table in TABLES {
        let day = folder(table, position.time_ns);
        let entries = files.list(table.name, &day[table.name.len() + 1..])?;
        let mut unfinished = entries.iter().filter(|entry| entry.seq() == Some(first_seq));
        unfinished.try_for_each(|entry| files.remove(&entry.name))?;
    }
    [&log_file, UNCOMMITTED].into_iter().try_for_each(|name| files.remove(name))
}
