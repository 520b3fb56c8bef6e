//! Neither a move nor a restore lifts a halt or a block silently.

use super::restores::reconcile;
use super::{enter, is_accepted, run_all};
use simulator::partitions::Venue;

/// Returns the response to the move itself.
fn move_to(venue: &mut Venue, symbol: &str, partition: u8) -> String {
    venue.operate_ok(&format!("close instrument {symbol}"));
    let response = venue.operate_ok(&format!("set instrument {symbol} partition={partition}"));
    venue.operate_ok(&format!("activate instrument {symbol}"));
    venue.rig.run(100);
    response.to_string()
}

#[test]
fn a_halt_moves_with_its_instrument_and_does_not_stay_behind() {
    let mut venue = Venue::start(3, 1);
    venue.operate_ok("phase TWO halted");
    for partition in [3, 1, 2, 3] {
        assert!(move_to(&mut venue, "TWO", partition).contains("keeps it halted"));
        assert!(!is_accepted(&mut venue, 1, "TWO"), "in partition {partition}");
    }
    venue.operate_ok("resume TWO");
    for partition in [2, 1, 3] {
        move_to(&mut venue, "TWO", partition);
        assert!(is_accepted(&mut venue, 1, "TWO"), "in partition {partition}");
    }
}

#[test]
fn a_halt_outlives_the_restore_of_its_partition() {
    for (host, symbol) in [(0, "ONE"), (1, "TWO")] {
        let mut venue = Venue::start(2, 1);
        let backup = venue.rig.back_up(host);
        venue.operate_ok(&format!("phase {symbol} halted"));
        venue.rig.run(100);
        venue.restore(host, backup);
        let warnings = reconcile(&mut venue);
        assert!(warnings.contains(&format!("{symbol} stays halted")), "{warnings}");
        venue.operate_ok("reopen");
        assert!(!is_accepted(&mut venue, 1, symbol));
        venue.operate_ok(&format!("resume {symbol}"));
        assert!(is_accepted(&mut venue, 1, symbol));
    }
}

#[test]
fn a_restore_of_the_first_partition_names_the_restrictions_that_it_has_lost() {
    for (set, lift, name) in [
        ("kill firm 2", "unblock firm 2", "firm 2 is blocked"),
        ("block session CLIENT2", "unblock session CLIENT2", "session CLIENT2 is blocked"),
        ("block everyone", "unblock everyone", "everyone is blocked"),
        ("phase * halted", "resume *", "the market is halted"),
    ] {
        let mut venue = Venue::start(2, 1);
        run_all(&mut venue, &[set, lift]);
        let backup = venue.rig.back_up(0);
        run_all(&mut venue, &[set, lift, set]);
        venue.restore(0, backup);
        let warnings = reconcile(&mut venue);
        assert!(warnings.contains(&format!("{name} in partition 2, but not in 1")), "{warnings}");

        venue.operate_ok(lift);
        assert!(!venue.operate_ok("reopen").to_string().contains(name));
        assert!(is_accepted(&mut venue, 2, "TWO"));
    }
}

#[test]
fn a_move_names_a_block_that_only_one_partition_has() {
    let mut venue = Venue::start(2, 1);
    venue.operate_ok("--partition 2 block firm 2");
    assert!(
        move_to(&mut venue, "TWO", 1).contains("firm 2 is blocked in partition 2, but not in 1")
    );
}

#[test]
fn the_last_trade_moves_with_its_instrument() {
    let mut venue = Venue::start(3, 1);
    enter(&mut venue, 1, "buy 2 TWO @ 10");
    enter(&mut venue, 2, "sell 2 TWO @ 10");
    let last_trade = |venue: &Venue, host| {
        let recap = venue.rig.engine(host).recap(1).unwrap().0;
        (recap.trade_id.get(), recap.trade_price, recap.trade_qty, recap.trade_time)
    };
    let before = last_trade(&venue, 1);
    assert_ne!(before.0, 0);
    for partition in [3, 1, 2] {
        move_to(&mut venue, "TWO", partition);
        assert_eq!(last_trade(&venue, usize::from(partition) - 1), before);
    }
}
