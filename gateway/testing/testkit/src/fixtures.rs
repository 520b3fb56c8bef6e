//! Data that the programs of earlier commits wrote: `gateway/tests/fixtures`.

use std::path::Path;
use std::process::Command;

/// Unpacks the contents of one top-level `folder` of a fixture (`.`: everything) into `directory`.
pub fn unpack_fixture(name: &str, folder: &str, directory: &Path) {
    let file =
        Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../../tests/fixtures/{name}.tar.gz"));
    let mut tar = Command::new("tar");
    tar.arg("-xzmf").arg(&file).arg("-C").arg(directory);
    if folder != "." {
        tar.args(["--strip-components=2", &format!("./{folder}")]);
    }
    assert!(tar.status().expect("tar is installed").success(), "{}", file.display());
}
