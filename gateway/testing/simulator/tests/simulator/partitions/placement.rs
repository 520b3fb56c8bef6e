//! Funds and shares of limits go where they are needed, and stay nowhere else.

use super::{cut, enter, is_accepted, placed, run_all};
use engine::state::partitions::waiting::waited;
use engine_rig::commands::order;
use sbe_schemas::journal as j;
use sbe_schemas::types::Side;
use simulator::partitions::Venue;

#[test]
fn a_small_order_takes_a_small_spare() {
    let mut venue = Venue::start(2, 1);
    venue.operate_ok("set firm 1 open_notional_max=1000");
    assert!(is_accepted(&mut venue, 1, "TWO"));
    assert_eq!(placed(&mut venue), [950, 50]);
    cut(&mut venue, 1);
    assert_eq!(enter(&mut venue, 1, "buy 95 ONE @ 10").kind(), "ExecutionReportNew");
}

#[test]
fn a_taker_without_open_orders_seldom_waits() {
    let mut venue = Venue::start(2, 1);
    run_all(
        &mut venue,
        &[
            "ledger deposit 1000000 USD to=1/CLIENT1 reference=a",
            "ledger deposit 1000 GOLD to=2/CLIENT2 reference=b",
        ],
    );
    enter(&mut venue, 2, "sell 1000 TWO @ 10");
    for n in 0..1000 {
        let head = venue.rig.next(0, 1).unwrap();
        venue.rig.send(
            0,
            &j::NewOrder {
                instrument: 2.into(),
                ..order(head, &n.to_string(), Side::Buy, "1", "10")
            },
        );
        venue.rig.run(30);
    }
    assert_eq!(venue.rig.engine(1).open_orders(), 0);
    assert!(waited(venue.rig.engine(1)).requests < 10);
}

#[test]
fn a_rejected_order_returns_funds_and_shares_to_each_giver() {
    let mut venue = Venue::start(3, 1);
    venue.operate_ok("set firm 1 open_notional_max=5000");
    assert!(is_accepted(&mut venue, 1, "TWO") && is_accepted(&mut venue, 1, "THREE"));
    let before = placed(&mut venue);
    for symbol in ["ONE", "TWO", "THREE"] {
        for (qty, reason) in [(495, "InsufficientBalance"), (600, "FirmOpenNotional")] {
            let report = enter(&mut venue, 1, &format!("buy {qty} {symbol} @ 10"));
            assert_eq!(report.get("reason"), reason);
            assert_eq!(placed(&mut venue), before, "{qty} {symbol}");
        }
    }
    let waits = |venue: &Venue| [0, 1, 2].map(|host| waited(venue.rig.engine(host)).requests);
    let earlier_waits = waits(&venue);
    for symbol in ["ONE", "TWO", "THREE"] {
        assert!(is_accepted(&mut venue, 1, symbol));
    }
    assert_eq!(waits(&venue), earlier_waits);
    (0..3).for_each(|host| drop(venue.rig.events(host)));
}

#[test]
fn a_market_buy_for_the_close_has_its_value_at_the_edge_wherever_the_funds_are() {
    let reserved = |venue: &mut Venue| {
        let table = venue.operate_ok("--partition all show balances 1/CLIENT1");
        table["rows"].as_array().unwrap().iter().find(|row| row["asset"] == "USD").unwrap().clone()
    };
    let [one, two] = [1, 2].map(|partitions| {
        let mut venue = Venue::start(partitions, 1);
        venue.operate_ok("reference TWO 10");
        if partitions == 2 {
            venue.operate_ok("ledger transfer 100 USD from=1/CLIENT1 to_partition=2 reference=a");
        }
        enter(&mut venue, 1, "buy 10 TWO @ close");
        let mut rows = vec![reserved(&mut venue)];
        // An order elsewhere takes the spare, and then the price rises.
        enter(&mut venue, 1, "buy 87 ONE @ 10");
        for command in [
            "cancel firm 1 of ONE",
            "reference TWO 20",
            "phase TWO closing-auction",
            "reference TWO 70",
        ] {
            venue.operate_ok(command);
            venue.rig.settle();
            rows.push(reserved(&mut venue));
        }
        enter(&mut venue, 2, "sell 10 TWO @ 75");
        venue.operate_ok("phase TWO closed");
        rows.push(reserved(&mut venue));
        drop(venue.rig.events(usize::from(partitions) - 1));
        rows
    });
    assert_eq!(one, two);
    assert_eq!(two[5]["balance"], "250");
}
