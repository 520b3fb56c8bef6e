//! Takes an archive back to the last file boundary before a fork. A new timeline begins there.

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
use std::collections::BTreeSet;

/// The files of a table from the day of this time on.
fn files_since(files: &Files, table: &Table, time_ns: u64) -> Result<Vec<Entry>, Failure> {
    files.list(table.name, &parquet::folder(table, time_ns)[table.name.len() + 1..])
}

/// The log files from the one with command `seq` on.
fn log_from(files: &Files, manifest: &Manifest, seq: u64) -> Result<Vec<Entry>, Failure> {
    let mut log = files.list(reader::FOLDER, "")?;
    log.retain(|file| manifest.forks.has(file));
    log.drain(
        ..log.iter().rposition(|file| file.seq().is_some_and(|first| first <= seq)).unwrap_or(0),
    );
    Ok(log)
}

pub(super) fn lost_after(
    files: &Files,
    manifest: &Manifest,
    fork: &Engine,
) -> Result<Lost, Failure> {
    let first_seq = log_from(files, manifest, fork.seq() + 1)?.first().and_then(Entry::seq);
    let columns: Vec<_> = Named::new(&FILLS).columns().collect();
    let mut fills = Vec::new();
    let may_be_lost = |file: &Entry| file.seq() >= first_seq && manifest.forks.has(file);
    for file in files_since(files, &FILLS, fork.now())?.into_iter().filter(may_be_lost) {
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

/// Returns the manifest for what is left. Until that is written, this can be repeated.
pub(super) fn begin_timeline(
    files: &Files,
    manifest: &Manifest,
    jump: &Jump<'_>,
) -> Result<Manifest, Failure> {
    let log = log_from(files, manifest, jump.to.seq + 1)?;
    let name = &log.first().ok_or(Failure::Away("it has no log".into()))?.name;
    let content = decompress(name, &files.get_existing(name)?)?;
    let batches: Result<Vec<_>, _> = reader::batches(&content).collect();
    let batches = batches
        .ok()
        .filter(|all| !all.is_empty())
        .ok_or_else(|| damaged(name, "it has no batches"))?;
    let first = batches[0].header;
    let last = batches[batches.len() - 1];
    let kept = match last.end_seq() - 1 <= jump.to.seq {
        true => jump.to.clone(),
        false => {
            let seq = first.first_seq.get() - 1;
            let chain = Some(first.chain.get());
            let time_ns = first.time.get().min(jump.to.time_ns);
            let terms = jump.to.terms_until(seq);
            Position { seq, chain, time_ns, terms, ..jump.to.clone() }
        }
    };
    let mut manifest = Manifest { position: kept, ..manifest.clone() };
    let timeline = manifest.forks.fork_after(manifest.position.seq);
    hide_void_rows(files, &manifest, timeline, jump.from)?;
    let newest = base::list(files, &manifest)?.pop().filter(|base| base.time_ns > 0);
    Ok(Manifest { base: newest.map_or((0, 0), |base| (base.seq, base.time_ns)), ..manifest })
}

/// Readers of Parquet take every file of a folder. They get a list of the void ones, which also
/// move to `lost/` if the place permits it.
fn hide_void_rows(
    files: &Files,
    manifest: &Manifest,
    timeline: usize,
    from: &Position,
) -> Result<(), Failure> {
    let kept = &manifest.position;
    let mut void = Vec::new();
    for table in TABLES {
        void.extend(files_since(files, table, kept.time_ns)?);
    }
    void.retain(|file| !manifest.forks.has(file));
    let names: BTreeSet<_> = void.iter().filter_map(|file| file.name.rsplit('/').next()).collect();
    let csv: String = ["name"].into_iter().chain(names).flat_map(|line| [line, "\n"]).collect();
    let list = format!("abandoned/{timeline}-{}.csv", kept.seq);
    files.create(&list, csv.into())?;
    let folder = format!("lost/{}-{}", from.seq, from.time_ns);
    let set_aside = |file: &Entry| files.rename(&file.name, &format!("{folder}/{}", file.name));
    if let Err(failure) = void.iter().try_for_each(set_aside) {
        let text = format!(
            "the Parquet files with void rows cannot be moved: {failure}\n  fix: let queries skip \
             the files in {list}"
        );
        problems::ProblemKind::FileAccessFails.raise("void rows", text);
    }
    Ok(())
}
