//! Programs in Python that tests use, from the registry.

use crate::venue::profile;
use std::path::PathBuf;
use std::process::Command;

/// A Python with these packages; `None`: this host cannot install them, and the test prints that.
pub fn python(packages: &[&str]) -> Option<PathBuf> {
    // Of its own for each set: two clients may call their module the same.
    let name = format!("python-{}", packages.join("-").replace(['[', ']'], "-"));
    let venv = profile().with_file_name("tmp").join(name);
    let python = venv.join("bin/python");
    let ran = |command: &mut Command| command.output().is_ok_and(|ran| ran.status.success());
    let names = packages.iter().map(|package| package.split('[').next().unwrap_or(package));
    let show = ["-m", "pip", "show", "--quiet"];
    let has_them = || ran(Command::new(&python).args(show).args(names.clone()));
    let install =
        ["-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--no-compile"];
    let is_there = has_them()
        || (ran(Command::new("python3").args(["-m", "venv"]).arg(&venv))
            && ran(Command::new(&python).args(install).args(packages))
            && has_them());
    if !is_there {
        eprintln!("SKIPPED: no python3 with venv, or pip cannot install {}", packages.join(", "));
    }
    is_there.then_some(python)
}
