//! Zeros and snapshots are written beside the log, and do not hold up other work.

use super::truncate::{rest_orders, stop};
use std::os::unix::fs::MetadataExt;
use testkit::Venue;
use testkit::rig::problems::{await_cleared, await_raised};
use testkit::rig::{Setup, URING};
use testkit::wait_until;

fn allocated_mib(venue: &Venue) -> u64 {
    let entries = std::fs::read_dir(venue.data().join("journal")).unwrap().flatten();
    entries.flat_map(|entry| entry.metadata()).map(|file| file.blocks()).sum::<u64>() >> 11
}

#[test]
fn a_young_log_is_allocated_in_proportion_to_its_length() {
    let mut venue = Setup::on(URING)
        .set("host.segment_kib", 65_536)
        .set("host.durability", "disk")
        .set("host.background_mib_per_s", 0)
        .start();
    rest_orders(&mut venue.log_on("CLIENT1"), "a", 4400);

    wait_until("the log has grown", || allocated_mib(&venue) >= 16);
    stop(&mut venue);
    assert!(allocated_mib(&venue) <= 20, "{} MiB", allocated_mib(&venue));
}

#[test]
fn a_snapshot_write_that_hangs_postpones_the_next_one() {
    let mut venue = Setup::on(URING).set("host.snapshot_commands", 500).start();
    let directory = venue.data().join("snapshots");
    std::fs::create_dir_all(&directory).unwrap();
    let made = std::process::Command::new("mkfifo").arg(directory.join("new.tmp")).status();
    assert!(made.unwrap().success());

    let mut client = venue.log_on("CLIENT1");
    let mut round = 0;
    wait_until("a snapshot is postponed", || {
        round += 1;
        rest_orders(&mut client, &format!("r{round}-"), 20);
        venue.log().contains("a snapshot is postponed")
    });
    rest_orders(&mut client, "after", 1);
    assert_eq!(await_raised("FileAccessFails", || venue.problems())["subject"], "snapshots");
    venue.kill_9();
    std::fs::remove_file(directory.join("new.tmp")).unwrap();
    venue.launch();
    await_cleared("FileAccessFails", || venue.problems());
}
