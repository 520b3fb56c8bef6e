//! Snapshots become due by events and by log bytes, unless they are disabled.

use super::truncate::{rest_orders, stop};
use testkit::rig::{Setup, URING};

/// Snapshots on disk after these orders, each in its own batch of 512 bytes.
fn snapshots_with(orders: u32, settings: &str) -> usize {
    let mut venue = Setup::on(URING)
        .set("host.durability", "process")
        .merge(&format!("[host]\n{settings}"))
        .start();
    rest_orders(&mut venue.log_on("CLIENT1"), "a", orders);
    stop(&mut venue);
    std::fs::read_dir(venue.data().join("snapshots")).map_or(0, Iterator::count)
}

#[test]
fn events_and_log_bytes_each_make_a_snapshot_due() {
    assert_eq!(snapshots_with(300, "snapshot_events = 600"), 1);
    assert_eq!(snapshots_with(2400, "snapshot_log_mib = 1"), 1);
}

#[test]
fn zero_disables_one_limit_or_all_snapshots() {
    assert_eq!(snapshots_with(2400, "snapshot_events = 0\nsnapshot_log_mib = 0"), 0);
    assert_eq!(
        snapshots_with(2400, "snapshot_commands = 0\nsnapshot_events = 1\nsnapshot_log_mib = 1"),
        0
    );
}
