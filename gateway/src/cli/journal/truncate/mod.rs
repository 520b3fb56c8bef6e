//! `journal truncate`: drops the end of the log, at damage or at a command that stops the engine.
//!
//! `plan.rs` decides what changes, `preview.rs` describes it, and `storage/src/truncation/` changes
//! the files. The operator confirms with the log's checksum, so repeating the command line never
//! drops commands that the preview did not show.

mod plan;
mod preview;

use crate::cli::journal::{JournalFiles, ends_well};
use anyhow::{Context, anyhow, ensure};
use plan::Plan;
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use storage::feed_epoch::stored_epoch;
use storage::truncation::{Truncation, TruncationId, ensure_finished};
use sys::fs::file::DataDir;
use sys::{Disk, RealDisk};

#[derive(Clone, Debug, clap::Args)]
pub(super) struct TruncateArgs {
    /// Data directory of a stopped venue.
    dir: PathBuf,
    /// Drop the batch that contains this sequence number, and all later batches.
    #[arg(long, value_name = "SEQ")]
    from: u64,
    /// Truncate the log. The preview prints CHECKSUM.
    #[arg(long, value_name = "CHECKSUM", value_parser = checksum)]
    confirm: Option<u32>,
    /// Undo that truncation. Possible until the venue appends to the truncated log.
    #[arg(long, value_name = "CHECKSUM", value_parser = checksum, conflicts_with = "confirm")]
    undo: Option<u32>,
}

fn checksum(text: &str) -> Result<u32, &'static str> {
    u32::from_str_radix(text, 16).map_err(|_| "use the 8 hexadecimal digits from the preview")
}

pub(super) fn run(args: &TruncateArgs, out: &mut impl Write) -> anyhow::Result<ExitCode> {
    sys::host::keep_files_private();
    let data = args.dir.as_path();
    let from = args.from;
    let _lock = lock(data)?;
    match (args.confirm, args.undo) {
        (Some(checksum), _) => truncate(data, TruncationId { from, checksum }, out)?,
        (_, Some(checksum)) => undo(data, TruncationId { from, checksum }, out)?,
        (None, None) => {
            ensure_finished(&RealDisk, data)?;
            let Plan { truncation, dropped, engine } = Plan::read(data, from)?;
            preview::print(&truncation, &dropped, &engine, out)?;
            let command = truncation.id.command(data, "--confirm");
            writeln!(out, "\nNothing was changed. To truncate, run:\n  {command}")?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Locks the data directory of a stopped venue.
pub(in crate::cli) fn lock(data: &Path) -> anyhow::Result<DataDir> {
    let path = data.display();
    let has_journal = !RealDisk.list(&data.join("journal"), "")?.is_empty();
    ensure!(has_journal, "{path}: not a data directory: it has no journal subdirectory");
    DataDir::lock(data).map_err(|error| match error.kind() {
        ErrorKind::WouldBlock => {
            anyhow!("{path}: another portcullis process uses this data directory. Stop it first")
        }
        _ => anyhow!("{path}: cannot lock this data directory: {error}"),
    })
}

/// The truncation `id` if it was interrupted. Another interrupted one is an error.
fn interrupted(data: &Path, id: TruncationId) -> anyhow::Result<Option<Truncation>> {
    match Truncation::unfinished(&RealDisk, data)? {
        Some(truncation) if truncation.id == id => Ok(Some(truncation)),
        _ => ensure_finished(&RealDisk, data).map(|()| None),
    }
}

fn truncate(data: &Path, id: TruncationId, out: &mut impl Write) -> anyhow::Result<()> {
    let truncation = match interrupted(data, id)? {
        Some(truncation) => truncation,
        None if Truncation::completed(&RealDisk, data, id)?.is_some() => {
            return Ok(writeln!(out, "This truncation is already done. Nothing was changed.")?);
        }
        None => {
            let truncation = Plan::read(data, id.from)?.truncation;
            ensure!(
                truncation.id == id,
                "the checksum does not match this log\n  fix: preview again, without --confirm"
            );
            truncation.back_up(&RealDisk, data).context("backup failed; the log is unchanged")?;
            truncation
        }
    };
    truncation.apply(&RealDisk, data).context("the truncation is incomplete; run it again")?;
    writeln!(out, "The log now ends at sequence {}.", truncation.last_seq())?;
    writeln!(out, "The original files are in {}.", id.backup(data).display())?;
    preview::print_next_steps(&truncation, out)?;
    Ok(writeln!(out, "\nTo undo, before the venue starts:\n  {}", id.command(data, "--undo"))?)
}

fn undo(data: &Path, id: TruncationId, out: &mut impl Write) -> anyhow::Result<()> {
    let truncation = match interrupted(data, id)? {
        Some(truncation) => truncation,
        None => {
            let truncation = Truncation::completed(&RealDisk, data, id)?.with_context(|| {
                format!("{}: no such truncation, or already undone", id.backup(data).display())
            })?;
            let mut files = JournalFiles::open(data)?;
            files.begin_at(truncation.end.into());
            let has_same_end = files.next_batch()?.is_none() && ends_well(&files);
            ensure!(
                has_same_end && stored_epoch(&RealDisk, data)? == truncation.feed_epoch,
                "the log has changed since this truncation, so it cannot be undone"
            );
            truncation
        }
    };
    truncation.undo(&RealDisk, data)?;
    Ok(writeln!(out, "The truncation is undone.")?)
}
