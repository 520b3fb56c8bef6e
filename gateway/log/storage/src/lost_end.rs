//! The files that tell a start whether its log may lack commands that clients have seen.
//!
//! | file in `journal/` | exists |
//! | --- | --- |
//! | `unsynced.boot` | while a single host or a copy has commands that its device does not have |
//! | `is.copy` | from when `follow` writes the log until it is served |
//! | `ids.skip` | from a loss until the device has the command that skips the lost ids |
//! | `log.inode` | from the first start on. It has its own inode and birth time, which a copy has not |
//!
//! A member of a cluster has its boot in `cluster.vote` instead, and gets lost commands from the others.

use crate::journal::Durability;
use crate::truncation::files;
use std::io;
use std::path::{Path, PathBuf};
use sys::fs::disk::{Access, DiskFile};
use sys::fs::file::identity_of;
use sys::{Disk, RealDisk};

pub(crate) const SKIP_FILE: &str = "ids.skip";
pub(crate) const COPY_FILE: &str = "is.copy";
/// Names the boot whose page cache has the log.
const BOOT_FILE: &str = "unsynced.boot";
const INODE_FILE: &str = "log.inode";
/// The text of [`SKIP_FILE`] if the venue reopens by itself. A command of the operator leaves it
/// empty.
const UNATTENDED: &str = "unattended\n";

/// How a venue reopens after it may have lost commands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reopening {
    /// As after any restart.
    Unattended,
    /// With `operate reopen`, once the operator has reconciled the log.
    ByOperator,
}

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

    /// Makes each start skip ids and reopen in this way, until [`Self::confirm_skip`]. A wait for
    /// the operator that is still required stays.
    pub fn require_skip(&self, reopening: Reopening) -> io::Result<()> {
        match (reopening, self.required_skip()?) {
            (Reopening::ByOperator, _) => self.write(SKIP_FILE, ""),
            (Reopening::Unattended, None) => self.write(SKIP_FILE, UNATTENDED),
            (Reopening::Unattended, Some(_)) => Ok(()),
        }
    }

    /// `None`: this start need not skip ids.
    pub fn required_skip(&self) -> io::Result<Option<Reopening>> {
        let reopening = |text: Vec<u8>| {
            if text == UNATTENDED.as_bytes() {
                Reopening::Unattended
            } else {
                Reopening::ByOperator
            }
        };
        Ok(files::read(&self.disk, &self.directory.join(SKIP_FILE))?.map(reopening))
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

impl LossMarks<RealDisk> {
    /// Whether the files were copied since the last start, or put back from an earlier one. A move
    /// to another file system looks the same, and a disk image cannot be told from the original.
    pub fn has_other_files(&self) -> io::Result<bool> {
        let path = self.directory.join(INODE_FILE);
        match files::read(&self.disk, &path)? {
            // A power loss can leave it empty.
            Some(text) if !text.is_empty() => Ok(text != identity_of(&path)?.as_bytes()),
            _ => Ok(false),
        }
    }

    /// Makes these files the original. Each start has a new inode, so that a backup also differs if
    /// it is copied over them. The file only describes itself, and so needs no sync.
    pub fn adopt_files(&self) -> io::Result<()> {
        let path = self.directory.join(INODE_FILE);
        let temporary = path.with_extension("new");
        self.disk.create(&temporary, 0)?;
        let identity = identity_of(&temporary)?;
        self.disk.open(&temporary, Access::Write)?.write_at(identity.as_bytes(), 0)?;
        self.disk.rename(&temporary, &path)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sys::fs::sim_disk::SimDisk;

    #[test]
    fn a_power_loss_does_not_end_the_wait_for_the_operator() {
        use Reopening::{ByOperator, Unattended};
        for (losses, expected) in [
            ([Unattended, Unattended], Unattended),
            ([ByOperator, Unattended], ByOperator),
            ([Unattended, ByOperator], ByOperator),
        ] {
            let marks = LossMarks::on(SimDisk::new(1), Path::new("data"));
            losses.into_iter().for_each(|loss| marks.require_skip(loss).unwrap());
            assert_eq!(marks.required_skip().unwrap(), Some(expected));
        }
    }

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
