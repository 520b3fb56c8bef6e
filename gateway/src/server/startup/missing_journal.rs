//! Recognises a data directory that has lost `journal/`, so that it never opens as a new venue.

use std::io;
use std::path::{Path, PathBuf};
use storage::derived::message_store::directories::session_directories;
use storage::journal::synced::SyncedPosition;
use storage::lost_end::LossMarks;
use sys::host::boot;
use sys::{Disk, RealDisk};

/// The error for a directory without segments that has had some. `None`: it is new, or has a log.
pub(super) fn describe(data: &Path) -> io::Result<Option<String>> {
    if !RealDisk.list(&data.join("journal"), ".log")?.is_empty() {
        return Ok(None);
    }
    // A power loss can take a whole log that was never synced. That start warns, and skips ids.
    let marks = LossMarks::on(RealDisk, data);
    let synced_seq = SyncedPosition::read(&RealDisk, data)?.map(|synced| synced.seq);
    let was_synced = synced_seq.is_some_and(|seq| seq > 0)
        || !RealDisk.list(&data.join("snapshots"), ".snap")?.is_empty();
    if !was_synced && !marks.is_copy()? && marks.is_boot_unclean(&boot())? {
        return Ok(None);
    }
    let Some(trace) = find_trace(data, synced_seq)? else { return Ok(None) };
    Ok(Some(format!(
        "{}: the log's segments are missing, although {} shows that this venue has run. Nothing \
         was changed\n  fix: mount or restore journal/, or restore a whole backup into an empty \
         directory. For a new venue, use an empty directory",
        data.join("journal").display(),
        trace.strip_prefix(data).unwrap_or(&trace).display()
    )))
}

/// A file that only a venue with logged commands has. A new volume's `lost+found` is none.
fn find_trace(data: &Path, synced_seq: Option<u64>) -> io::Result<Option<PathBuf>> {
    let mut traces = RealDisk.list(&data.join("snapshots"), ".snap")?;
    traces.extend(RealDisk.list(&data.join("feed"), ".hist")?);
    for directory in session_directories(&RealDisk, data)? {
        traces.extend(RealDisk.list(&directory, ".out")?);
    }
    // A first start writes sequence 0 even if it cannot create a segment. The position of a log
    // that has lost its identity has no sequence, and counts.
    if synced_seq != Some(0) {
        traces.extend(RealDisk.list(data, "log.synced")?);
    }
    Ok(traces.pop())
}
