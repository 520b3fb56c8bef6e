//! Zeros are written ahead of the log, but not far ahead.

use super::truncate::{rest_orders, stop};
use std::os::unix::fs::MetadataExt;
use testkit::Venue;
use testkit::rig::{Setup, URING};
use testkit::wait_until;

fn allocated_mib(venue: &Venue) -> u64 {
    let entries = std::fs::read_dir(venue.data().join("journal")).unwrap().flatten();
    entries.flat_map(|entry| entry.metadata()).map(|file| file.blocks()).sum::<u64>() >> 11
}

#[test]
fn a_young_log_is_allocated_in_proportion_to_its_length() {
    let mut venue =
        Setup::on(URING).set("host.durability", "disk").set("host.background_mib_per_s", 0).start();
    rest_orders(&mut venue.log_on("CLIENT1"), "a", 4400);

    wait_until("the log has grown", || allocated_mib(&venue) >= 16);
    stop(&mut venue);
    assert!(allocated_mib(&venue) <= 20, "{} MiB", allocated_mib(&venue));
}
