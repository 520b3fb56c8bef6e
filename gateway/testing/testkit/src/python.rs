//! Programs in Python that tests use, at the versions in `scripts/tools/python.txt`.

use crate::install;
use std::path::PathBuf;

/// A Python with these packages; `None`: this host cannot install them, and the test prints that.
pub fn python(packages: &[&str]) -> Option<PathBuf> {
    // One environment for each set: two clients may have modules of the same name.
    let installed = install(&[&["python"], packages].concat());
    if installed.is_err() {
        crate::tier::skip(format!(
            "no python3 with venv, or pip cannot install {}",
            packages.join(", ")
        ));
    }
    installed.ok().map(|environment| environment.join("bin/python"))
}
