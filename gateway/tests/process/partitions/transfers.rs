//! `ledger transfer` between partitions moves funds exactly once, and shows where they are.

use super::{assert_rejected, outcomes, start};
use testkit::rig::partitions::await_link;
use testkit::rig::{Setup, URING};
use testkit::{Venue, wait_until};

/// The USD of 1/CLIENT1 in the demo.
const DEPOSIT: u64 = 100_000_000;

fn transfer(amount: u64, rest: &str) -> String {
    format!("ledger transfer {amount} USD from=1/CLIENT1 {rest}")
}

fn balance(venue: &Venue) -> u64 {
    let rows = venue.read_partition("show balances 1/CLIENT1")["rows"].take();
    let row = rows.as_array().unwrap().iter().find(|row| row["asset"] == "USD");
    row.map_or(0, |row| row["balance"].as_str().unwrap().parse().unwrap())
}

fn in_transit(venue: &Venue) -> usize {
    venue.read_partition("show transfers")["rows"].as_array().unwrap().len()
}

#[test]
fn funds_move_once_and_are_visible_in_transit_whichever_side_is_killed() {
    let (mut one, mut two, cable) = start(&Setup::on(URING));
    assert_rejected(
        &one,
        "ledger deposit 1 USD to=1/CLIENT1 to_partition=2 reference=a",
        "--partition",
    );
    let there = transfer(500, "to_partition=2 reference=a");
    assert_eq!(outcomes(&one.operate_ok(&there))[0], [1, 2]);
    assert_eq!(one.operate_ok(&there)["repeated"], true);
    let back = one.operate_ok(&transfer(100, "from_partition=2 to_partition=1 reference=a"));
    assert_eq!(outcomes(&back)[0], [2, 1]);
    assert_eq!([&one, &two].map(balance), [DEPOSIT - 400, 400]);

    cable.cut();
    [&one, &two].into_iter().for_each(|venue| await_link(venue, false));
    assert_eq!(outcomes(&one.operate_ok(&transfer(30, "to_partition=2 reference=b"))), [[1], [2]]);
    assert_eq!(outcomes(&two.operate_ok(&transfer(4, "to_partition=1 reference=b"))), [[2], [1]]);
    for venue in [&mut one, &mut two] {
        venue.kill_9();
        venue.launch();
        assert_eq!(venue.read_partition("show transfers")["rows"][0]["reference"], "b");
        assert_eq!(venue.operate_ok("get ledger b")["data"]["state"], "in-transit");
    }
    assert_eq!([&one, &two].map(balance), [DEPOSIT - 430, 396]);
    cable.mend();
    wait_until("nothing is in transit", || [&one, &two].map(in_transit) == [0, 0]);
    assert_eq!([&one, &two].map(balance), [DEPOSIT - 426, 426]);
    assert_eq!(one.operate_ok("get ledger b")["data"]["state"], "credited");
}
