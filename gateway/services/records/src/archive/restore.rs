//! Makes a data directory from an archive, wholly or not at all. `portcullis serve` starts from it.

use crate::archive::Manifest;
use crate::archive::base::{self, Base};
use crate::archive::files::{Entry, Files};
use crate::archive::reader::{LogReader, files_after};
use crate::facts::table::timestamp;
use crate::progress_bar::progress_bar;
use anyhow::{Context, anyhow, bail, ensure};
use engine::log::{BatchRef, Tail};
use std::fs::{self, File};
use std::io::Write;
use std::path::{Component, Path};
use std::rc::Rc;
use std::str::FromStr;
use std::time::Duration;
use storage::derived::message_store::MessageStores;
use storage::derived::shadow_engine::Source;
use storage::feed_epoch::feed_epoch;
use storage::journal::{Durability, Layout};
use storage::log_stream::consumers::Consumers;
use storage::log_stream::copy::{
    LogCopy, begin_receiving, finish_receiving, is_unfinished, log_in,
};
use storage::recovery::limits_of_log;
use storage::truncation::NewTimeline;
use sys::fs::file::DataDir;
use sys::threads::clock::utc_now_ns;
use sys::{Disk, RealDisk};

/// Of one request, which may be for a large base.
pub(super) const TIMEOUT: Duration = Duration::from_secs(300);
/// What a restore creates in its directory.
const FOLDERS: [&str; 4] = ["journal", "snapshots", "sessions", "feed"];

/// Where a restore ends. A batch is restored wholly or not at all.
#[derive(Clone, Copy, Debug)]
pub enum Until {
    /// The last command.
    Seq(u64),
    /// The last time, nanoseconds since 1970.
    Time(u64),
}

impl FromStr for Until {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let time = || u64::try_from(text.parse::<jiff::Timestamp>().ok()?.as_nanosecond()).ok();
        let until = text.parse().ok().map(Self::Seq).or_else(|| time().map(Self::Time));
        until.ok_or("expected a sequence number, or a time with its offset: 2026-12-21T14:30:00Z")
    }
}

impl Until {
    fn includes(self, seq: u64, time_ns: u64) -> bool {
        match self {
            Self::Seq(last) => seq <= last,
            Self::Time(last) => time_ns <= last,
        }
    }

    fn includes_time(self, time_ns: u64) -> bool {
        !matches!(self, Self::Time(last) if time_ns > last)
    }
}

/// The end of a restored log.
#[derive(Clone, Copy, Debug)]
pub struct Restored {
    /// Its last command.
    pub seq: u64,
    /// The time of that command.
    pub time_ns: u64,
    /// The command after which the replay began.
    pub base_seq: u64,
}

/// Writes the log of the archive at `place` into `data`, up to a command or a time. The restored log
/// begins a new timeline.
///
/// # Errors
/// The archive is incomplete or damaged before that point, or the directory has a log. Nothing is
/// restored then.
pub fn restore(place: &str, data: &Path, until: Option<Until>) -> anyhow::Result<Restored> {
    let files = Rc::new(Files::at(place, TIMEOUT)?);
    let manifest = Manifest::existing(&files).with_context(|| place.to_owned())?;
    let end = &manifest.position;
    if let Some(named) = partition_in_name(data)
        && let Some(partition) = end.partition
    {
        ensure!(
            named == partition,
            "{place} has partition {partition}, but {} is for partition {named}\n  fix: add \
             --partition {named}",
            data.display()
        );
    }
    let existed = data.exists();
    let until = until.unwrap_or(Until::Seq(end.seq));
    ensure!(
        !until.includes(end.seq + 1, end.time_ns + 1),
        "--until: the archive ends at command {} of {}\n  fix: omit it to restore everything",
        end.seq,
        timestamp(end.time_ns)
    );
    let (base, entries) = choose_base(&files, &manifest, until)?;
    let _lock =
        DataDir::lock(data).with_context(|| format!("{}: cannot use it", data.display()))?;
    ensure!(
        is_unfinished(data)? || log_in(data)?.is_none(),
        "{}: there is a log already\n  fix: choose an empty directory",
        data.display()
    );
    begin_receiving(data)?;
    let restored =
        clear(data).and_then(|()| replay(&files, &manifest, &base, entries, data, until));
    match &restored {
        Ok(_) => finish_receiving(data)?,
        Err(_) if existed => clear(data).and_then(|()| Ok(finish_receiving(data)?))?,
        Err(_) => remove_directory(data)?,
    }
    restored.with_context(|| format!("{place}: nothing was restored"))
}

/// The number of a directory `partition-NUMBER`.
fn partition_in_name(data: &Path) -> Option<u32> {
    data.file_name()?.to_str()?.strip_prefix("partition-")?.parse().ok()
}

/// The base before the last one, so that the message stores get at least the messages of that
/// interval. Then the last one, and then older ones.
fn bases_in_order_of_preference(
    files: &Files,
    manifest: &Manifest,
    until: Until,
) -> anyhow::Result<Vec<Base>> {
    let mut bases = base::list(files, manifest)?;
    let origin = bases.first().context("the base with which the archive begins is missing")?.seq;
    bases.retain(|base| until.includes(base.seq, base.time_ns));
    ensure!(!bases.is_empty(), "--until: the archive begins at command {origin}");
    bases.reverse();
    if let [last, before_last, ..] = &mut bases[..] {
        std::mem::swap(last, before_last);
    }
    Ok(bases)
}

/// Skips a base that is damaged, or whose log is gone.
fn choose_base(
    files: &Files,
    manifest: &Manifest,
    until: Until,
) -> anyhow::Result<(Base, Vec<Entry>)> {
    let mut problem = None;
    for base in bases_in_order_of_preference(files, manifest, until)? {
        let entries = files_after(files, &base, manifest)?;
        let first_seq = entries.first().and_then(Entry::seq).unwrap_or(manifest.position.seq + 1);
        let usable = match first_seq > base.seq + 1 {
            true => Err(anyhow!("{} is missing", manifest.forks.log_name(base.seq + 1))),
            false => base.check(files).map_err(Into::into),
        };
        match usable {
            Ok(()) => return Ok((base, entries)),
            Err(why) => {
                tracing::warn!("the base at command {} is skipped: {why}", base.seq);
                problem = Some(why);
            }
        }
    }
    Err(problem.expect("there was a base").context("nothing was restored"))
}

fn clear(data: &Path) -> anyhow::Result<()> {
    let folders = FOLDERS.iter().map(|name| data.join(name)).filter(|folder| folder.exists());
    Ok(folders.into_iter().try_for_each(|folder| remove_directory(&folder))?)
}

/// The allocator of a closed journal may still add its last segment while the directory is emptied.
fn remove_directory(directory: &Path) -> std::io::Result<()> {
    const RETRIES_MAX: usize = 10;
    for _ in 0..RETRIES_MAX {
        match fs::remove_dir_all(directory) {
            Err(error) if error.kind() == std::io::ErrorKind::DirectoryNotEmpty => {}
            result => return result,
        }
    }
    fs::remove_dir_all(directory)
}

fn replay(
    files: &Rc<Files>,
    manifest: &Manifest,
    base: &Base,
    entries: Vec<Entry>,
    data: &Path,
    until: Until,
) -> anyhow::Result<Restored> {
    let mut reader =
        LogReader::new(files.clone(), manifest, install(files, manifest, base, data)?, entries);
    let mut tail = reader.tail();
    ensure!(
        until.includes_time(tail.time),
        "--until: the archive begins at {}",
        timestamp(tail.time)
    );
    let last_seq = if let Until::Seq(seq) = until { seq } else { manifest.position.seq };
    let bar = progress_bar("restoring", last_seq - base.seq);
    let mut copy = None;
    let open = |batch: &BatchRef<'_>| {
        LogCopy::open(
            data,
            batch.header.partition.get(),
            limits_of_log(batch, 0),
            Durability::Process,
        )
    };
    // What follows the last wanted command is not read, so it may be damaged.
    while tail.next_seq <= last_seq || last_seq == manifest.position.seq {
        let is_wanted =
            |batch: &BatchRef<'_>| until.includes(batch.end_seq() - 1, batch.header.time.get());
        let next = reader.next().map_err(|failure| {
            let last = tail.next_seq - 1;
            anyhow!("{failure}\n  fix: use another copy of the archive, or --until {last}")
        })?;
        let Some(batch) = next.filter(is_wanted) else { break };
        let copy = match &mut copy {
            Some(copy) => copy,
            None => copy.insert(open(&batch)?),
        };
        copy.restore(&batch)?;
        tail = reader.tail();
        bar.set_position(tail.next_seq - 1 - base.seq);
    }
    bar.finish_and_clear();
    match copy {
        Some(copy) => copy.finish()?,
        None if base.file.is_none() => {
            bail!("--until: that is before the end of the log's first batch")
        }
        None => {}
    }
    // The lost venue may have committed, and published, more than this.
    NewTimeline::plan(&RealDisk, data, utc_now_ns())?.apply(&RealDisk, data)?;
    if !manifest.consumer.is_empty() {
        Consumers::register_in(data, &manifest.consumer)?;
    }
    Ok(Restored { seq: tail.next_seq - 1, time_ns: tail.time, base_seq: base.seq })
}

/// Makes `data` the directory of a venue at the base. Returns where its log continues.
fn install(files: &Files, manifest: &Manifest, base: &Base, data: &Path) -> anyhow::Result<Tail> {
    feed_epoch(&RealDisk, data, manifest.feed_epoch, utc_now_ns())?;
    manifest.position.log.map_or(Ok(()), |log| log.write(&RealDisk, data))?;
    let snapshot = base.snapshot(files)?;
    let (tail, engine) = base.state(snapshot.as_deref(), manifest)?;
    if base.file.as_ref().is_some_and(|name| !name.starts_with(base::FOLDER)) {
        for file in base::earlier_files(files)? {
            let is_inside =
                Path::new(&file.path).components().all(|it| matches!(it, Component::Normal(_)));
            ensure!(is_inside, "base/{} is outside of a data directory", file.path);
            let content = files.get_existing(&format!("base/{}", file.path))?;
            write_file(&data.join(&file.path), &content, file.size)?;
        }
        return Ok(tail);
    }
    Layout::new(data, manifest.segment_bytes()).begin_at(&RealDisk, tail)?;
    if let (Some(snapshot), Some(engine)) = (snapshot, engine) {
        let path = data.join(format!("snapshots/{:020}.snap", base.seq));
        write_file(&path, &snapshot, snapshot.len() as u64)?;
        MessageStores::new(data).begin_after(&engine)?;
    }
    Ok(tail)
}

fn write_file(path: &Path, content: &[u8], size: u64) -> anyhow::Result<()> {
    let directory = path.parent().context("a file has a directory")?;
    RealDisk.make_dir(directory)?;
    let mut file = File::create(path)?;
    file.write_all(content)?;
    file.set_len(size)?;
    file.sync_all()?;
    Ok(RealDisk.sync_dir(directory)?)
}
