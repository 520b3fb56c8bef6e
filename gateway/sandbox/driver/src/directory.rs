//! The temporary directory of a sandbox, through which the command line also finds it.

use anyhow::{Context, bail};
use std::fs::{self, DirBuilder};
use std::net::{SocketAddr, TcpStream};
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::{Path, PathBuf};

const PREFIX: &str = "portcullis-sandbox-";
/// Has the address of the controls.
const CONTROL_FILE: &str = "control";

/// Deleted when dropped.
pub(crate) struct Directory(PathBuf);

impl Directory {
    pub(crate) fn create() -> anyhow::Result<Self> {
        let id = admin::secrets::random_id();
        let path = std::env::temp_dir().join(format!("{PREFIX}{}", &id[..12]));
        DirBuilder::new().mode(0o700).create(&path).with_context(|| {
            format!("cannot create {}; set TMPDIR to a writable directory", path.display())
        })?;
        Ok(Self(path))
    }

    pub(crate) fn path(&self) -> &Path {
        &self.0
    }

    pub(crate) fn announce(&self, control: SocketAddr) -> std::io::Result<()> {
        fs::write(self.0.join(CONTROL_FILE), control.to_string())
    }
}

impl Drop for Directory {
    fn drop(&mut self) {
        remove(&self.0);
    }
}

/// Deletes the directory of a sandbox, and no other.
pub(crate) fn remove(path: &Path) {
    if path.file_name().is_some_and(|name| name.to_string_lossy().starts_with(PREFIX)) {
        let _ = fs::remove_dir_all(path); // Driver and venue both try.
    }
}

/// The control address of this user's only running sandbox.
pub(crate) fn only_sandbox() -> anyhow::Result<String> {
    let is_ours = |entry: &fs::DirEntry| {
        entry.file_name().to_string_lossy().starts_with(PREFIX)
            && entry.metadata().is_ok_and(|metadata| metadata.uid() == sys::host::user_id())
    };
    let running: Vec<String> = fs::read_dir(std::env::temp_dir())?
        .flatten()
        .filter(is_ours)
        .filter_map(|entry| fs::read_to_string(entry.path().join(CONTROL_FILE)).ok())
        .filter(|address| TcpStream::connect(address).is_ok())
        .collect();
    match &running[..] {
        [only] => Ok(only.clone()),
        [] => bail!("no sandbox is running; start one with `portcullis sandbox`"),
        several => bail!(
            "{} sandboxes are running; choose one with --control or PORTCULLIS_SANDBOX: {}",
            several.len(),
            several.join(", ")
        ),
    }
}
