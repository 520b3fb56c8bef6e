//! A disk that really fills up under load: the data directory is on a small tmpfs.
//!
//! The venue stops with the reason. After the disk has free space again, it continues with every
//! answered request. Needs root and permission to mount.

use crate::kill::client::Client;
use crate::kill::listener::Listener;
use crate::kill::venue::VARIANTS;
use crate::kill::{Run, setting};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};
use testkit::{WAIT_TIMEOUT, wait_until};

/// Size of the disk, and the free space that is left when it is full.
const ENOUGH: &str = "size=600m";
const LEFT_BYTES: u64 = 256 << 10;
/// Message of the system in that case.
const FULL: &str = "No space left on device";

struct Mount(PathBuf);

impl Mount {
    fn tmpfs(at: &Path, size: &str) -> Result<Self, String> {
        std::fs::create_dir_all(at).unwrap();
        mount(at, size).map(|()| Self(at.to_owned()))
    }
}

/// Sets the size of the disk.
fn remount(at: &Path, bytes: u64) {
    mount(at, &format!("remount,size={bytes}")).unwrap();
}

fn used_bytes(at: &Path) -> u64 {
    let disk = rustix::fs::statvfs(at).unwrap();
    (disk.f_blocks - disk.f_bfree) * disk.f_frsize
}

fn mount(at: &Path, options: &str) -> Result<(), String> {
    let output =
        Command::new("mount").args(["-t", "tmpfs", "-o", options, "tmpfs"]).arg(at).output();
    match output {
        Ok(output) if output.status.success() => Ok(()),
        Ok(output) => Err(String::from_utf8_lossy(&output.stderr).trim().to_owned()),
        Err(error) => Err(error.to_string()),
    }
}

impl Drop for Mount {
    fn drop(&mut self) {
        if let (true, Some(directory)) = (std::thread::panicking(), self.0.parent()) {
            let kept = directory.join("data-kept");
            let _ = Command::new("cp").arg("-r").args([&self.0, &kept]).status();
            let _ = Command::new("umount").arg("-l").arg(&self.0).status();
            eprintln!("its data: {}", kept.display());
            return;
        }
        let _ = Command::new("umount").arg("-l").arg(&self.0).status();
        let _ = self.0.parent().map(std::fs::remove_dir_all);
    }
}

#[test]
#[ignore = "full tier: root"]
fn a_full_disk_stops_the_venue_with_words_and_nothing_answered_is_missing() {
    // Both durabilities, back ends and placements.
    for (seed, options) in (setting("KILL_SEED", 1)..).zip(&VARIANTS[..3]) {
        let run = Run::with(seed, *options);
        let _mount = match Mount::tmpfs(&run.venue.data(), ENOUGH) {
            Ok(mount) => mount,
            Err(why) => return testkit::tier::skip(format!("cannot mount a tmpfs: {why}")),
        };
        if let Err(panic) = catch_unwind(AssertUnwindSafe(|| play(run))) {
            let first = setting("KILL_SEED", 1);
            eprintln!(
                "failed: KILL_SEED={first} cargo test -p gateway --test process -- a_full_disk"
            );
            std::panic::resume_unwind(panic);
        }
    }
}

fn play(mut run: Run) {
    let listener = Listener::new(&run.venue);
    run.venue.launch();
    run.connect();
    run.turn_until("everybody trades", Client::is_trading);
    // The venue prepares segments ahead. That is over when no new one appears for a second.
    let (mut used, mut since) = (used_bytes(&run.venue.data()), Instant::now());
    wait_until("all segments are allocated", || {
        let now = used_bytes(&run.venue.data());
        if std::mem::replace(&mut used, now) != now {
            since = Instant::now();
        }
        since.elapsed() > Duration::from_secs(1)
    });
    remount(&run.venue.data(), used + LEFT_BYTES);
    let (deadline, options) = (Instant::now() + WAIT_TIMEOUT, run.options);
    while run.venue.has_ended().is_none() && !run.venue.stderr().contains(FULL) {
        let printed = run.venue.stderr();
        assert!(Instant::now() < deadline, "{options:?}: the disk is never full: {printed}");
        run.clients.iter_mut().for_each(|client| {
            client.read();
            client.trade();
        });
    }
    // In a release build a panic aborts the process. In a debug build only the thread ends: it has
    // logged the reason, and the venue does not respond any more.
    if !cfg!(debug_assertions) {
        wait_until("the venue ends", || run.venue.has_ended().is_some());
    }
    let (status, printed) = (run.venue.has_ended(), run.venue.stderr());
    println!("{options:?}: {status:?}: {}", printed.trim());
    assert!(printed.contains(FULL), "{options:?}: {status:?}: {printed}");
    assert!(!status.is_some_and(|status| status.success()), "{options:?}: {printed}");
    run.venue.kill_9();
    run.clients.iter_mut().for_each(Client::drain);

    remount(&run.venue.data(), used + (400 << 20));
    run.life = 1;
    run.live_and_stop();
    let seen = run.check(&run.history(listener.finish()));
    assert!(seen.messages > 100, "{options:?}: full before anything happened: {seen:?}");
}
