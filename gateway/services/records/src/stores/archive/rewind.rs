//! Takes an archive back to the last file boundary before a fork. Later files move to `lost/`.

use crate::archive::base::{self, damaged, decompress};
use crate::archive::files::{Entry, Files};
use crate::archive::parquet::{self, TABLES};
use crate::archive::{Manifest, reader};
use crate::facts::names::Named;
use crate::facts::table::{FromRow, Table};
use crate::facts::tables::FILLS;
use crate::failure::Failure;
use crate::position::Position;
use crate::stores::Jump;
use crate::stores::lost::{LOST_FILLS, Lost, LostFill};
use engine::Engine;

/// The files of a table from the day of this time on.
fn files_since(files: &Files, table: &Table, time_ns: u64) -> Result<Vec<Entry>, Failure> {
    files.list(table.name, &parquet::folder(table, time_ns)[table.name.len() + 1..])
}

/// The log files from the one with command `seq` on.
fn log_from(files: &Files, seq: u64) -> Result<Vec<Entry>, Failure> {
    let mut log = files.list(reader::FOLDER, "")?;
    log.drain(
        ..log.iter().rposition(|file| file.seq().is_some_and(|first| first <= seq)).unwrap_or(0),
    );
    Ok(log)
}

pub(super) fn lost_after(files: &Files, fork: &Engine) -> Result<Lost, Failure> {
    let first_seq = log_from(files, fork.seq() + 1)?.first().and_then(Entry::seq);
    let (columns, mut fills): (Vec<_>, _) = (Named::new(&FILLS).columns().collect(), Vec::new());
    for file in
        files_since(files, &FILLS, fork.now())?.iter().filter(|file| file.seq() >= first_seq)
    {
        parquet::read(&file.name, files.get_existing(&file.name)?, |row| {
            let cell = |name| Some(row[columns.iter().position(|it| it.name == name)?].clone());
            let cells =
                LOST_FILLS.columns.iter().map(|column| cell(column.name)).collect::<Option<_>>();
            fills.extend(cells.and_then(LostFill::from_row).filter(|fill| fill.seq > fork.seq()));
        })?;
    }
    fills.sort_by_key(|fill| fill.trade_id);
    Ok(Lost { fills, ..Lost::default() })
}

/// Returns the manifest for what is left. The first log file moves last, so that an interrupted run
/// can be repeated.
pub(super) fn move_lost_files(
    files: &Files,
    manifest: &Manifest,
    jump: &Jump<'_>,
) -> Result<Manifest, Failure> {
    let log = log_from(files, jump.to.seq + 1)?;
    let name = &log.first().ok_or(Failure::Away("it has no log".into()))?.name;
    let content = decompress(name, &files.get_existing(name)?)?;
    let batches: Result<Vec<_>, _> = reader::batches(&content).collect();
    let batches = batches
        .ok()
        .filter(|all| !all.is_empty())
        .ok_or_else(|| damaged(name, "it has no batches"))?;
    let (first, last) = (batches[0].header, batches[batches.len() - 1]);
    // The file may end at the fork, if those after it have moved already.
    let (kept, log) = match last.end_seq() - 1 <= jump.to.seq {
        true => (jump.to.clone(), &log[1..]),
        false => {
            let (seq, chain) = (first.first_seq.get() - 1, Some(first.chain.get()));
            let (time_ns, terms) =
                (first.time.get().min(jump.to.time_ns), jump.to.terms_until(seq));
            (Position { seq, chain, time_ns, terms, ..jump.to.clone() }, &log[..])
        }
    };
    let mut lost = files.list_after(base::FOLDER, kept.seq)?;
    lost.extend(files.list_after("checksums", kept.seq)?);
    for table in TABLES {
        let of_table = files_since(files, table, kept.time_ns)?;
        lost.extend(of_table.into_iter().filter(|file| file.seq() > Some(kept.seq)));
    }
    let folder = format!("lost/{}-{}", jump.from.seq, jump.from.time_ns);
    for file in lost.iter().chain(log.iter().rev()) {
        files.rename(&file.name, &format!("{folder}/{}", file.name)).map_err(|failure| {
            Failure::Away(format!(
                "{failure}\n  fix: if it is write-once, give this store another prefix"
            ))
        })?;
    }
    let manifest = Manifest { position: kept, ..manifest.clone() };
    let newest = base::list(files, &manifest)?.pop().filter(|base| base.time_ns > 0);
    Ok(Manifest { base: newest.map_or((0, 0), |base| (base.seq, base.time_ns)), ..manifest })
}
