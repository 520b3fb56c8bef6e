//! The work on derived files that waits for the device. The shadow engine only lists it, and the
//! thread `snapshots` does it in that order.

use problems::ProblemKind;
use std::io;
use std::ops::Range;
use std::path::PathBuf;
use sys::{Access, Disk, DiskFile};

pub(super) enum Chore {
    SyncFile(PathBuf),
    SyncDirectory(PathBuf),
    Remove(PathBuf),
    /// Puts a new head of a message store on the device, and then releases the expired bytes.
    Expire {
        path: PathBuf,
        head: [u8; 32],
        bytes: Range<u64>,
    },
}

impl Chore {
    fn run(&self, disk: &impl Disk) -> io::Result<()> {
        match self {
            Self::SyncFile(path) => disk.open(path, Access::Write)?.sync(),
            Self::SyncDirectory(path) => disk.sync_dir(path),
            Self::Remove(path) => disk.remove(path),
            Self::Expire { path, head, bytes } => {
                let file = disk.open(path, Access::Write)?;
                file.write_durable_at(head, 0)?;
                if let Err(error) = file.discard(bytes.clone()) {
                    ProblemKind::SetupIsLimited.raise(
                        "message stores",
                        format!("expired messages in {} keep their space: {error}", path.display()),
                    );
                }
                Ok(())
            }
        }
    }

    fn path(&self) -> &PathBuf {
        match self {
            Self::SyncFile(path) | Self::SyncDirectory(path) | Self::Remove(path) => path,
            Self::Expire { path, .. } => path,
        }
    }
}

/// Stops at the first error. A file that has been deleted since needs no work.
pub(super) fn run_chores(disk: &impl Disk, chores: &[Chore]) -> io::Result<()> {
    chores.iter().try_for_each(|chore| match chore.run(disk) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            Err(io::Error::new(error.kind(), format!("{}: {error}", chore.path().display())))
        }
        _ => Ok(()),
    })
}
