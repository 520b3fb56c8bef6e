//! The file system of the data directory.
//!
//! An append updates the file's modification time. On ext4 that is a transaction of the file
//! system's journal (jbd2), which can wait for a commit. `lazytime` keeps the time in memory.

use crate::cli::doctor::Finding;
use crate::cli::doctor::facts::Facts;
use std::path::Path;
use sys::fs::mounts::Mount;

const SUBJECT: &str = "file system";

pub(super) fn look(facts: &impl Facts, data: &Path) -> Finding {
    let data = facts.resolve(data);
    let table = facts.file("/proc/self/mountinfo").unwrap_or_default();
    let above = Mount::all_in(&table).filter(|mount| data.starts_with(&mount.point));
    // Of several mounts on one directory, the last hides the others.
    let Some(mount) = above.max_by_key(|mount| mount.point.components().count()) else {
        return Finding::unknown(SUBJECT, format!("no mount is listed for {}", data.display()));
    };
    let point = mount.point.display();
    let seen = format!("{} on {point}", mount.kind);
    match mount.kind {
        "xfs" => Finding::pass(SUBJECT, seen),
        "ext4" if mount.has_option("lazytime") => Finding::pass(SUBJECT, seen + ", with lazytime"),
        "ext4" if lacks_journal(facts, &mount) => {
            Finding::pass(SUBJECT, seen + ", without a journal")
        }
        "ext4" => Finding::warn(
            SUBJECT,
            seen + ": an append to the log can wait for the file system's journal",
            format!(
                "mount -o remount,lazytime {point}, and add lazytime in /etc/fstab; or use XFS"
            ),
        ),
        "tmpfs" | "ramfs" => Finding::warn(
            SUBJECT,
            seen + ": a reboot loses the log",
            "put host.data on XFS, or on ext4 with lazytime",
        ),
        _ => Finding::unknown(SUBJECT, seen + ": only ext4 and XFS were measured"),
    }
}

fn lacks_journal(facts: &impl Facts, mount: &Mount<'_>) -> bool {
    let device = facts.file(&format!("/sys/dev/block/{}/uevent", mount.device)).unwrap_or_default();
    let name = device.lines().find_map(|line| line.strip_prefix("DEVNAME="));
    let task = name.and_then(|name| facts.file(&format!("/sys/fs/ext4/{name}/journal_task")));
    task.as_deref() == Some("<none>")
}
