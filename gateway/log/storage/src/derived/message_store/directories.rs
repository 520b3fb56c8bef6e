//! Finds the message stores of a data directory.

use std::io;
use std::path::{Path, PathBuf};
use sys::Disk;

/// The directories of the sessions. `sessions/` can have others, such as a volume's `lost+found`.
///
/// # Errors
/// An error of the file system.
pub fn session_directories(disk: &impl Disk, data: &Path) -> io::Result<Vec<PathBuf>> {
    let is_numbered = |name: &str| name.parse::<u32>().is_ok();
    let mut all = disk.list(&data.join("sessions"), "")?;
    all.retain(|path| path.file_name().and_then(|name| name.to_str()).is_some_and(is_numbered));
    Ok(all)
}
