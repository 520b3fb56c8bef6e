//! Recognises a data directory that has lost `journal/`, so that it never opens as a new venue.

use std::io;
use std::path::Path;
use storage::journal::synced::SyncedPosition;
use storage::lost_end::LossMarks;
use sys::host::boot;
use sys::{Disk, RealDisk};

/// What only a venue with a log writes.
const TRACES: [(&str, &str); 4] =
    [(".", "log.synced"), ("sessions", ""), ("feed", ""), ("snapshots", ".snap")];

/// The error for a directory without segments that has had some. `None`: it is new, or has a log.
pub(super) fn describe(data: &Path) -> io::Result<Option<String>> {
    if !RealDisk.list(&data.join("journal"), ".log")?.is_empty() {
        return Ok(None);
    }
    // A power loss can take a whole log that was never synced. That start warns, and skips ids.
    let marks = LossMarks::on(RealDisk, data);
    let was_synced = SyncedPosition::read(&RealDisk, data)?.is_some_and(|synced| synced.seq > 0)
        || !RealDisk.list(&data.join("snapshots"), ".snap")?.is_empty();
    if !was_synced && !marks.is_copy()? && marks.is_boot_unclean(&boot())? {
        return Ok(None);
    }
    for (folder, ending) in TRACES {
        let Some(trace) = RealDisk.list(&data.join(folder), ending)?.pop() else { continue };
        let trace = trace.strip_prefix(data).unwrap_or(&trace);
        return Ok(Some(format!(
            "{}: the log's segments are missing, although {} shows that this venue has run. Nothing \
             was changed\n  fix: mount or restore journal/, or restore a whole backup into an empty \
             directory. For a new venue, use an empty directory",
            data.join("journal").display(),
            trace.display()
        )));
    }
    Ok(None)
}
