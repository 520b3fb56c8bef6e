//! Sets `PORTCULLIS_VERSION`, which `--version` prints: `0.2.0 (2977f49)` in a release build.
//! Also passes on the level of optimisation.

use std::path::Path;
use std::process::Command;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    let mut version = std::env::var("CARGO_PKG_VERSION").expect("set by Cargo");
    // Other profiles are for development. With the commit in them, each commit would compile this
    // crate and its tests again.
    let out = std::env::var("OUT_DIR").expect("set by Cargo");
    if Path::new(&out)
        .ancestors()
        .any(|folder| folder.ends_with("release/build") || folder.ends_with("packaged/build"))
        && let Some(commit) = git(&["rev-parse", "--short=10", "HEAD"])
    {
        version += &format!(" ({commit})");
        if let Some(log) = git(&["rev-parse", "--git-path", "logs/HEAD"]) {
            println!("cargo::rerun-if-changed={log}");
        }
    }
    println!("cargo::rustc-env=PORTCULLIS_VERSION={version}");
    let level = std::env::var("OPT_LEVEL").expect("set by Cargo");
    println!("cargo::rustc-env=PORTCULLIS_OPT_LEVEL={level}");
}

/// What git prints. `None`: it is not installed, or these sources are not a clone.
fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}
