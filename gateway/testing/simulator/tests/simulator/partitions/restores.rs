//! The manual's restore, beside moves and restrictions.

use super::{assert_rejected, is_accepted};
use engine::state::recovery::{Causes, causes_of};
use simulator::partitions::Venue;

/// Returns the list of what was lost.
pub(super) fn reconcile(venue: &mut Venue) -> String {
    venue.operate_ok("set venue link_epoch=2");
    venue.wait_until("all have reconciled", |venue| {
        venue.rig.settle();
        venue.rig.hosts.iter().all(|host| causes_of(host.partition.engine()) == Causes::OPERATOR)
    });
    venue.operate_ok("--dry-run reopen")["warnings"].to_string()
}

fn first_position(venue: &mut Venue) -> Option<String> {
    venue.operate_ok("show positions")["rows"][0]["position"].as_str().map(String::from)
}

#[test]
fn an_instrument_trades_in_a_partition_that_is_restored_to_before_its_arrival() {
    let mut venue = Venue::start(2, 1);
    let backup = venue.rig.back_up(1);
    for step in ["close instrument ONE", "set instrument ONE partition=2"] {
        venue.operate_ok(step);
    }
    venue.operate_ok("activate instrument ONE");
    venue.restore(1, backup);
    reconcile(&mut venue);
    venue.operate_ok("reopen");
    assert!(is_accepted(&mut venue, 1, "ONE"));
}

#[test]
fn corrections_of_a_moved_position_that_do_not_fit_the_lot_are_listed_until_it_is_lowered() {
    let mut venue = Venue::start(2, 1);
    venue.operate_ok("position adjust TWO 1/CLIENT1 5");
    let backup = venue.rig.back_up(1);
    venue.operate_ok("position adjust TWO 1/CLIENT1 2");
    venue.operate_ok("close instrument TWO");
    venue.operate_ok("set instrument TWO partition=1");
    venue.wait_until("the position has arrived", |venue| first_position(venue).is_some());
    venue.operate_ok("position adjust TWO 1/CLIENT1 3");
    venue.operate_ok("set instrument TWO lot=5");

    venue.restore(1, backup);
    reconcile(&mut venue);
    let warnings = |venue: &mut Venue| venue.operate_ok("--dry-run reopen")["warnings"].to_string();
    venue.wait_until("the correction is listed", |venue| {
        warnings(venue).contains("the position of 1/CLIENT1 in TWO is not corrected by -2 yet")
    });
    assert_eq!(first_position(&mut venue).unwrap(), "10");
    assert_rejected(&mut venue, "set instrument TWO partition=2", "do not fit its lot");

    venue.operate_ok("set instrument TWO lot=1");
    assert_eq!(first_position(&mut venue).unwrap(), "8");
    assert!(!warnings(&mut venue).contains("not corrected"));
}
