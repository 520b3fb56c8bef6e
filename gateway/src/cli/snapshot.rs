//! `portcullis snapshot`: lists and checks the snapshots of a venue.
//!
//! The checks are those of a start (`storage/src/derived/snapshots.rs`): the file, every section,
//! the restored state, the messages it needs in the message stores, and the log after it. A running
//! venue takes and deletes snapshots meanwhile, so a snapshot that disappears is ignored.

use crate::cli::damaged_reports::{self, DamagedReports};
use crate::cli::journal::message_stores::missing_behind;
use crate::cli::journal::reading::progress::Progress;
use crate::cli::journal::reading::snapshots::{Whole, hash_text, of_data};
use crate::cli::journal::{End, JournalFiles, end_text, ends_well, finish, grouped, time_text};
use engine::log::Tail;
use engine::snapshot::Header;
use serde_json::{Value, json};
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use storage::derived::snapshots::{Unusable, restore};
use sys::fs::reading::Reading;
use sys::{Disk, RealDisk};

/// List or verify snapshots.
///
/// DIR is a data directory, its snapshots subdirectory or a snapshot file. These commands are
/// read-only and take no lock, so they are safe on a running venue.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "EXAMPLES:
  portcullis snapshot list portcullis-data                show which snapshot recovery would use
  portcullis snapshot verify portcullis-data              check every snapshot for corruption
  portcullis snapshot list portcullis-data --json | jq -r '.begunFrom'

Exit codes: 0 success, 1 corruption, 2 usage error. Docs: docs/troubleshooting.md, docs/wire/snapshot.md.")]
pub struct SnapshotArgs {
    #[command(subcommand)]
    command: SnapshotCommand,
}

#[derive(Clone, Debug, clap::Subcommand)]
enum SnapshotCommand {
    /// List snapshots, newest first.
    ///
    /// Shows the sequence number, time, term, size, open orders, sessions and state hash. The
    /// snapshot that recovery would use is marked and fully verified. Exits with 1 if a snapshot is
    /// corrupt.
    List(ListArgs),
    /// Check the header, section CRCs and state hash of every snapshot.
    ///
    /// Given a data directory, also reads the whole message stores, and checks that the log
    /// continues from the snapshot. Exits with 1 if a snapshot is unusable or a message is damaged.
    Verify(ListArgs),
}

#[derive(Clone, Debug, clap::Args)]
struct ListArgs {
    /// Data directory, its snapshots subdirectory or a snapshot file.
    dir: PathBuf,
    /// Print JSON.
    #[arg(long)]
    json: bool,
}

/// Result of checking one snapshot.
struct Checked {
    path: PathBuf,
    file_bytes: u64,
    /// Its header, if the CRCs are correct.
    header: Option<(Tail, Header)>,
    wrong: Option<String>,
    /// Only a message store is wrong. A start uses it if the log cannot rebuild that.
    lacks_reports: bool,
    damaged_reports: Vec<DamagedReports>,
}

/// The directory of the snapshots, and the files around it.
struct Place {
    paths: Vec<PathBuf>,
    /// The data directory; `None`: only snapshots were given.
    data: Option<PathBuf>,
}

/// Runs a snapshot tool.
///
/// # Errors
/// A file cannot be read.
pub fn run(args: &SnapshotArgs) -> anyhow::Result<ExitCode> {
    let mut out = BufWriter::with_capacity(1 << 16, io::stdout().lock());
    let done = report(args, &mut out);
    finish(done, &mut out)
}

fn report(args: &SnapshotArgs, out: &mut impl Write) -> anyhow::Result<ExitCode> {
    let (args, verify) = match &args.command {
        SnapshotCommand::List(args) => (args, false),
        SnapshotCommand::Verify(args) => (args, true),
    };
    let place = Place::find(&args.dir)?;
    let (checked, begun_from) = check(&place, verify)?;
    if args.json {
        let begun_from = begun_from.map(|at| checked[at].path.display().to_string());
        let all: Vec<_> = checked.iter().map(Checked::json).collect();
        writeln!(out, "{}", json!({ "snapshots": all, "begunFrom": begun_from }))?;
    } else {
        print(&place, &checked, begun_from, out)?;
    }
    let fine = checked.iter().all(|it| it.wrong.is_none() && it.damaged_reports.is_empty());
    Ok(if fine { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Checks all snapshots, and finds the one that a start would use. Restoring the state is
/// expensive, so it is done only for `verify` and to find that one.
fn check(place: &Place, verify: bool) -> anyhow::Result<(Vec<Checked>, Option<usize>)> {
    let progress = Progress::new(place.bytes(), "checking");
    let partition = place.partition();
    let mut checked = Vec::new();
    let mut begun_from = None;
    for path in &place.paths {
        let bytes = file_bytes(path);
        let Some(whole) = Whole::read(path) else { continue };
        let mut snapshot = Checked {
            path: path.clone(),
            file_bytes: bytes,
            header: None,
            wrong: None,
            lacks_reports: false,
            damaged_reports: Vec::new(),
        };
        match whole {
            Err(why) => snapshot.wrong = Some(why.to_string()),
            Ok(whole) => {
                snapshot.header = Some((whole.tail, whole.header));
                if verify || begun_from.is_none() {
                    let reads_stores = verify && !checked.iter().any(Checked::has_intact_state);
                    place.examine(&whole, partition, reads_stores, &mut snapshot)?;
                }
            }
        }
        if snapshot.wrong.is_none() && begun_from.is_none() {
            begun_from = Some(checked.len());
        }
        progress.add(bytes);
        checked.push(snapshot);
    }
    if let Some(data) = &place.data
        && begun_from.is_none()
        && JournalFiles::open(data).is_ok_and(|files| files.first_seq() > 1)
    {
        begun_from = checked.iter().position(Checked::has_intact_state);
    }
    Ok((checked, begun_from))
}

impl Place {
    fn find(path: &Path) -> io::Result<Self> {
        if path.is_file() {
            return Ok(Self { paths: vec![path.to_owned()], data: None });
        }
        let paths = of_data(path)?;
        let is_data = !paths.is_empty() || JournalFiles::open(path).is_ok();
        if is_data {
            return Ok(Self { paths, data: Some(path.to_owned()) });
        }
        let mut paths = RealDisk.list(path, ".snap")?;
        paths.reverse();
        if !paths.is_empty() {
            return Ok(Self { paths, data: None });
        }
        let subject = "no snapshot and no journal found: use a data directory, the directory with \
                    its *.snap files, or one of them";
        Err(io::Error::new(io::ErrorKind::NotFound, format!("{}: {subject}", path.display())))
    }

    fn bytes(&self) -> u64 {
        self.paths.iter().map(|path| file_bytes(path)).sum()
    }

    /// Partition of the log in the data directory, if there is one.
    fn partition(&self) -> Option<u32> {
        let mut files = JournalFiles::open(self.data.as_ref()?).ok()?;
        files.next_batch().ok()??;
        Some(files.partition())
    }

    /// Notes why a start cannot use the snapshot.
    fn examine(
        &self,
        whole: &Whole,
        partition: Option<u32>,
        reads_stores: bool,
        checked: &mut Checked,
    ) -> anyhow::Result<()> {
        if let Some(expected) = partition.filter(|partition| *partition != whole.tail.partition) {
            let seen = whole.tail.partition;
            checked.wrong =
                Some(format!("it belongs to partition {seen}, the log to partition {expected}"));
            return Ok(());
        }
        let engine = restore(whole.header.limits(0), &whole.bytes);
        checked.wrong = engine.as_ref().err().map(ToString::to_string);
        let (Some(data), Ok(engine)) = (&self.data, engine) else { return Ok(()) };
        checked.wrong = log_does_not_carry_on(data, whole)?;
        if checked.wrong.is_some() {
            return Ok(());
        }
        if let Some((session, generation, number)) = missing_behind(data, &engine).first().copied()
        {
            checked.wrong = Some(Unusable::Outbox { session, generation, number }.to_string());
            checked.lacks_reports = true;
        }
        if reads_stores {
            checked.damaged_reports = damaged_reports::find(data, &engine)?;
        }
        Ok(())
    }
}

/// Reads the log from the snapshot to the end: only the last batch proves that none before it is
/// lost.
fn log_does_not_carry_on(data: &Path, whole: &Whole) -> anyhow::Result<Option<String>> {
    let mut files = match JournalFiles::open(data) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        opened => opened?,
    };
    files.begin_at(whole.tail);
    let carries_on = files.next_batch()?.is_some();
    // The log continues after the snapshot, or ends there, or the running venue no longer needs the
    // snapshot.
    if carries_on || ends_well(&files) || matches!(files.end(), End::Recycled { .. }) {
        return Ok(None);
    }
    Ok(end_text(&files))
}

fn file_bytes(path: &Path) -> u64 {
    Reading::open(path).and_then(|file| file.length()).unwrap_or(0)
}

impl Checked {
    fn has_intact_state(&self) -> bool {
        self.wrong.is_none() || self.lacks_reports
    }

    fn json(&self) -> Value {
        let mut report = json!({
            "file": self.path.display().to_string(), "bytes": self.file_bytes,
            "ok": self.wrong.is_none(), "wrong": self.wrong,
        });
        if !self.damaged_reports.is_empty() {
            report["ok"] = false.into();
            report["damagedReports"] = json!(self.damaged_reports);
        }
        if let Some((tail, header)) = &self.header {
            report["seq"] = header.seq.get().into();
            report["time"] = time_text(header.time.get()).into();
            report["term"] = header.term.get().into();
            report["partition"] = tail.partition.into();
            report["orders"] = header.counts.orders.get().into();
            report["sessions"] = header.counts.sessions.get().into();
            report["stateHash"] = hash_text(header.state_hash.get()).into();
            report["eventHash"] = hash_text(header.event_hash.get()).into();
        }
        report
    }
}

fn print(
    place: &Place,
    checked: &[Checked],
    begun_from: Option<usize>,
    out: &mut impl Write,
) -> anyhow::Result<()> {
    for (at, snapshot) in checked.iter().enumerate() {
        let word = match (begun_from == Some(at), &snapshot.wrong) {
            (true, Some(_)) => "LACKS REPORTS, but the next start uses it",
            (true, _) if place.data.is_some() => "fine, the next start uses it",
            (_, None) => "fine",
            _ => "NOT USABLE",
        };
        writeln!(out, "{}: {word}", snapshot.path.display())?;
        if let Some((tail, header)) = &snapshot.header {
            let seq = header.seq;
            let term = header.term;
            let counts = &header.counts;
            let time = time_text(header.time.get());
            writeln!(
                out,
                "  sequence   {seq} · {time} · term {term}, partition {}",
                tail.partition
            )?;
            let orders = grouped(counts.orders.get().into());
            writeln!(out, "  has        {orders} open orders · {} sessions", counts.sessions)?;
            writeln!(out, "  state hash {}", hash_text(header.state_hash.get()))?;
        }
        writeln!(out, "  bytes      {}", grouped(snapshot.file_bytes))?;
        if let Some(wrong) = &snapshot.wrong {
            writeln!(out, "  WRONG      {wrong}")?;
        }
    }
    for damaged in checked.iter().flat_map(|snapshot| &snapshot.damaged_reports) {
        writeln!(out, "{damaged}")?;
    }
    match (&place.data, begun_from) {
        (Some(_), None) if checked.is_empty() => writeln!(out, "no snapshot yet")?,
        (Some(_), None) => writeln!(out, "a start can use none of them: docs/troubleshooting.md")?,
        _ => {}
    }
    Ok(())
}
