//! The test tiers, and tests that cannot run on this host.
//!
//! `scripts/test --all` runs the standard tier. `scripts/test --full` adds the tests marked
//! `#[ignore = "full tier: …"]`. All tiers play a fixed share of the seeds of a random test;
//! `scripts/soak` sets `PORTCULLIS_FULL=1` and plays all.
//!
//! The test harness has no result "skipped" and hides the output of a test that returns early, so
//! every such test calls [`skip`] or [`skip_for_kernel`].

use std::fmt::Display;
use std::fs::File;
use std::io::Write;

/// Whether this run plays all seeds.
pub fn is_full() -> bool {
    std::env::var_os("PORTCULLIS_FULL").is_some_and(|value| value == "1")
}

/// Number of seeds or cases of a random test: `full` if [`is_full`], otherwise a tenth.
pub fn cases(full: u64) -> u64 {
    if is_full() { full } else { full.div_ceil(10) }
}

/// Fault positions of an exhaustive test: all if [`is_full`], otherwise every eleventh. That is
/// prime, so it does not follow a period of the workload.
pub fn sample<I: Iterator>(all: I) -> impl Iterator<Item = I::Item> {
    all.step_by(if is_full() { 1 } else { 11 })
}

/// Whether a seed up to `last` finds a planted fault. `likely` has found it before, and is tried
/// first. If the search becomes slow, replace it with the seed that this prints.
pub fn some_seed_finds(likely: u64, last: u64, mut finds: impl FnMut(u64) -> bool) -> bool {
    let found = std::iter::once(likely).chain(1..=last).find(|seed| finds(*seed));
    println!("found by seed {found:?}");
    found.is_some()
}

/// Whether `program` is installed. If not, reports that the calling test is skipped.
pub fn has_program(program: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let is_installed = std::env::split_paths(&path).any(|folder| folder.join(program).is_file());
    if !is_installed {
        skip(format_args!("{program} is not installed"));
    }
    is_installed
}

/// Reports a failed setup as a missing kernel feature if `error` says so, otherwise as [`skip`].
pub fn skip_for_error(error: &str) {
    let of_kernel = ["not supported", "Unknown device type", "not implemented"];
    match of_kernel.iter().any(|text| error.contains(text)) {
        true => skip_for_kernel(error),
        false => skip(error),
    }
}

/// Reports that the calling test lacks a program or a privilege. This fails CI.
pub fn skip(reason: impl Display) {
    report("missing", &reason);
}

/// Reports that the calling test needs a feature that this kernel lacks. CI accepts that.
pub fn skip_for_kernel(reason: impl Display) {
    report("kernel", &reason);
}

/// Appends a line to the file `PORTCULLIS_SKIPS`, which `scripts/test` prints at its end.
pub(crate) fn report(kind: &str, reason: &dyn Display) {
    let thread = std::thread::current();
    let test = thread.name().unwrap_or("a test");
    let line = format!("SKIPPED ({kind}) {test}: {}\n", reason.to_string().replace('\n', " "));
    let written = match std::env::var_os("PORTCULLIS_SKIPS") {
        Some(path) => {
            File::options().create(true).append(true).open(path).unwrap().write_all(line.as_bytes())
        }
        // The harness would capture `eprintln!`.
        None => std::io::stderr().write_all(line.as_bytes()),
    };
    written.unwrap();
}
