//! Pinned third-party clients and servers for tests; `scripts/tools/install` does the work.

use crate::venue::profile;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};

/// Runs `scripts/tools/install` with these arguments and returns the installation's directory.
///
/// # Errors
/// The installer has failed, and has written the reason to standard error.
pub fn install(arguments: &[&str]) -> Result<PathBuf, ExitStatus> {
    let script = Path::new(env!("CARGO_MANIFEST_DIR"))
        .ancestors()
        .map(|directory| directory.join("scripts/tools/install"))
        .find(|script| script.exists())
        .expect("the installer is in the repository");
    let mut command = Command::new(script);
    command.args(arguments).env("CARGO_TARGET_DIR", profile().parent().unwrap());
    let output = command.stderr(Stdio::inherit()).output().unwrap();
    if !output.status.success() {
        return Err(output.status);
    }
    Ok(String::from_utf8(output.stdout).unwrap().trim_end().into())
}
