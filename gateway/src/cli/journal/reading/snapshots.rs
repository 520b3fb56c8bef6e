//! Finds and reads the snapshot files of a data directory.

use engine::log::Tail;
use engine::snapshot::Header;
use std::io;
use std::path::{Path, PathBuf};
use storage::derived::snapshots::{Snapshots, Unusable};
use sys::RealDisk;

/// A snapshot with correct CRCs.
pub(in crate::cli) struct Whole {
    pub(in crate::cli) path: PathBuf,
    /// Position of the log.
    pub(in crate::cli) tail: Tail,
    pub(in crate::cli) header: Header,
    /// Output of `Engine::save`.
    pub(in crate::cli) bytes: Vec<u8>,
}

impl Whole {
    /// Reads a snapshot and checks its CRCs; `None`: the file no longer exists.
    pub(in crate::cli) fn read(path: &Path) -> Option<Result<Self, Unusable>> {
        let whole = Snapshots::on(RealDisk, Path::new("")).read(path).and_then(|(tail, bytes)| {
            let header = *Header::read(&bytes)?;
            Ok(Self { path: path.to_owned(), tail, header, bytes })
        });
        match whole {
            Err(Unusable::Io(error)) if error.kind() == io::ErrorKind::NotFound => None,
            whole => Some(whole),
        }
    }

    /// Last sequence included.
    pub(in crate::cli) fn seq(&self) -> u64 {
        self.header.seq.get()
    }
}

/// Snapshot files of a data directory, the newest first.
pub(in crate::cli) fn of_data(data: &Path) -> io::Result<Vec<PathBuf>> {
    Snapshots::on(RealDisk, data).list()
}

/// Log position of the newest intact snapshot of this partition.
pub(in crate::cli) fn newest_whole(data: &Path, partition: u32) -> io::Result<Option<Tail>> {
    let whole = of_data(data)?.into_iter().filter_map(|path| Whole::read(&path)?.ok());
    Ok(whole.map(|whole| whole.tail).find(|tail| tail.partition == partition))
}

/// The number of partitions by the newest snapshot; 0: there is none, or the venue has only one.
pub(in crate::cli) fn partition_count(data: &Path, partition: u32) -> io::Result<u8> {
    let snapshots = storage::derived::snapshots::Snapshots::on(sys::RealDisk, data);
    let newest = snapshots.newest(partition, engine::Limits::default(), |_| Ok(()), |_, _| {})?;
    let defined = newest.and_then(|it| engine::state::partitions::partition_of(&it.engine));
    Ok(defined.map_or(0, |(_, count)| count))
}

/// Format of hashes, as in `journal replay`.
pub(in crate::cli) fn hash_text(hash: u64) -> String {
    format!("{hash:#018x}")
}
