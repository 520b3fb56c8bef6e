//! The files that tell a start whether its log may lack commands that clients have seen.
//!
//! | file in `journal/` | exists |
//! | --- | --- |
//! | `unsynced.boot` | while a single host or a copy has commands that its device does not have |
//! | `is.copy` | from when `follow` writes the log until it is served |
//! | `ids.skip` | from a loss until the device has the command that skips the lost ids |
//!
//! A member of a cluster has its boot in `cluster.vote` instead, and gets lost commands from the others.

use crate::journal::Durability;
use crate::truncation::files;
use std::io;
use std::path::{Path, PathBuf};
use sys::Disk;

pub(crate) const SKIP_FILE: &str = "ids.skip";
pub(crate) const COPY_FILE: &str = "is.copy";
/// Names the boot whose page cache has the log.
const BOOT_FILE: &str = "unsynced.boot";

/// The files of one data directory. Each method fails only with an error of the file system.
pub struct LossMarks<D> {
    disk: D,
    directory: PathBuf,
}

impl<D: Disk> LossMarks<D> {
    /// Those of `data`.
    pub fn on(disk: D, data: &Path) -> Self {
        Self { disk, directory: data.join("journal") }
    }

    /// Whether the host began this `boot` while the device lacked a part of the log.
    pub fn is_boot_unclean(&self, boot: &str) -> io::Result<bool> {
        let last = files::read(&self.disk, &self.directory.join(BOOT_FILE))?;
        Ok(last.is_some_and(|last| last.trim_ascii() != boot.as_bytes()))
    }

    /// Called after the journal's recovery, and before the first command of a single host.
    pub fn begin_run(&self, boot: &str, durability: Durability) -> io::Result<()> {
        match durability {
            Durability::Disk => self.end_run(),
            Durability::Process | Durability::None => self.write(BOOT_FILE, &format!("{boot}\n")),
        }
    }

    /// The device has the whole log.
    pub fn end_run(&self) -> io::Result<()> {
        self.remove(BOOT_FILE)
    }

    /// The log follows another one, which may get further.
    pub fn mark_as_copy(&self) -> io::Result<()> {
        self.write(COPY_FILE, "")
    }

    /// Whether it was not served since it followed.
    pub fn is_copy(&self) -> io::Result<bool> {
        self.exists(COPY_FILE)
    }

    /// The log is served, and any skip has been required.
    pub fn end_copy(&self) -> io::Result<()> {
        self.remove(COPY_FILE)
    }

    /// Makes each start skip ids, until [`Self::confirm_skip`].
    pub fn require_skip(&self) -> io::Result<()> {
        self.write(SKIP_FILE, "")
    }

    /// Whether this start must skip ids.
    pub fn is_skip_required(&self) -> io::Result<bool> {
        self.exists(SKIP_FILE)
    }

    /// The device has the command that skips the ids.
    pub fn confirm_skip(&self) -> io::Result<()> {
        self.remove(SKIP_FILE)
    }

    fn exists(&self, name: &str) -> io::Result<bool> {
        Ok(files::read(&self.disk, &self.directory.join(name))?.is_some())
    }

    /// A restart after `kill -9` finds the same text, and does not wait for the device.
    fn write(&self, name: &str, text: &str) -> io::Result<()> {
        let path = self.directory.join(name);
        if files::read(&self.disk, &path)?.as_deref() == Some(text.as_bytes()) {
            return Ok(());
        }
        self.disk.make_dir(&self.directory)?;
        files::write(&self.disk, &path, text.as_bytes())
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        if self.exists(name)? {
            files::remove(&self.disk, &self.directory.join(name))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sys::fs::sim_disk::SimDisk;

    #[test]
    fn only_a_boot_that_can_lose_acknowledged_commands_is_unclean() {
        let marks = LossMarks::on(SimDisk::new(1), Path::new("data"));
        let after_kill_and_boot =
            || ["same", "next"].map(|boot| marks.is_boot_unclean(boot).unwrap());
        for (durability, expected) in [
            (Durability::Process, [false, true]),
            (Durability::Disk, [false, false]),
            (Durability::None, [false, true]),
        ] {
            marks.begin_run("same", durability).unwrap();
            assert_eq!(after_kill_and_boot(), expected);
        }
        marks.end_run().unwrap();
        assert_eq!(after_kill_and_boot(), [false, false]);
    }
}
