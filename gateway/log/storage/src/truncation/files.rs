//! Durable operations on whole files. Each can be repeated after a crash.

use std::io;
use std::path::Path;
use sys::{Access, Disk, DiskFile};

/// Bytes copied in one call.
const CHUNK_BYTES: usize = 64 << 10;

/// The content of a small file; `None`: it does not exist.
pub(crate) fn read<D: Disk>(disk: &D, path: &Path) -> io::Result<Option<Vec<u8>>> {
    let file = match disk.open(path, Access::Read) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        opened => opened?,
    };
    let mut bytes = vec![0; file.bytes()? as usize];
    file.read_at(&mut bytes, 0)?;
    Ok(Some(bytes))
}

/// Replaces a small file atomically.
pub(crate) fn write<D: Disk>(disk: &D, path: &Path, bytes: &[u8]) -> io::Result<()> {
    let temporary = path.with_extension("tmp");
    disk.create(&temporary, 0)?;
    let file = disk.open(&temporary, Access::Write)?;
    file.write_at(bytes, 0)?;
    file.sync()?;
    disk.rename(&temporary, path)?;
    disk.sync_dir(directory_of(path))
}

/// Removes a file if it exists.
pub(crate) fn remove<D: Disk>(disk: &D, path: &Path) -> io::Result<()> {
    match disk.remove(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => disk.sync_dir(directory_of(path)),
    }
}

/// Makes a sparse copy of a file.
pub(crate) fn copy<D: Disk>(disk: &D, from: &Path, to: &Path) -> io::Result<()> {
    let source = disk.open(from, Access::Read)?;
    disk.make_dir(directory_of(to))?;
    disk.create(to, source.bytes()?)?;
    copy_prefix(disk, &source, to, source.bytes()?)
}

/// Copies the first `bytes` of `source` into `to`, an existing file of zeros.
pub(super) fn copy_prefix<D: Disk>(
    disk: &D,
    source: &D::File,
    to: &Path,
    bytes: u64,
) -> io::Result<()> {
    let target = disk.open(to, Access::Write)?;
    let mut buffer = vec![0; CHUNK_BYTES];
    let zeros = vec![0; CHUNK_BYTES];
    for at in (0..bytes).step_by(CHUNK_BYTES) {
        let chunk = &mut buffer[..(bytes - at).min(CHUNK_BYTES as u64) as usize];
        if source.read_at(chunk, at)? < chunk.len() {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        if *chunk != zeros[..chunk.len()] {
            let used = chunk.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
            target.write_at(&chunk[..used], at)?;
        }
    }
    target.sync()?;
    disk.sync_dir(directory_of(to))
}

fn directory_of(path: &Path) -> &Path {
    path.parent().unwrap_or(path)
}
