//! Ledger entries and transfers of an account whose funds are in several partitions.

use super::{assert_rejected, cut, placed, run_all};
use serde_json::json;
use simulator::partitions::Venue;

fn transfer(amount: u64, rest: &str) -> String {
    format!("ledger transfer {amount} USD from=1/CLIENT1 {rest}")
}

#[test]
fn a_partition_that_is_down_is_named_and_its_references_stay_taken() {
    let mut venue = Venue::start(2, 1);
    run_all(
        &mut venue,
        &["create account 1/ANN", "ledger deposit 100 USD to=1/ANN reference=here"],
    );
    let there = "ledger deposit 900 USD to=1/ANN reference=there";
    run_all(
        &mut venue,
        &[
            &format!("--partition 2 {there}"),
            "--partition 2 ledger hold 5 USD from=1/ANN reference=held",
        ],
    );
    assert_eq!(venue.operate_ok("--partition all get ledger there")["data"]["partition"], 2);
    assert_eq!(venue.operate_ok("show balances 1/ANN")["rows"][0]["balance"], "1000");
    assert!(venue.operate_ok("audit")["warnings"].to_string().contains("only partition 1"));
    assert_rejected(&mut venue, "--partition all cancel everyone", "Leave it out");

    venue.rig.crash(1, 0);
    cut(&mut venue, 1);
    assert_eq!(venue.operate_ok("--partition all show orders")["missing"], json!([2]));
    let payout = "ledger withdrawal 500 USD from=1/ANN reference=payout";
    let release = "ledger release 5 USD from=1/ANN hold=held reference=released";
    for command in [
        "--partition all show balances",
        "--partition all export",
        "--partition all get ledger there",
        there,
        payout,
        release,
    ] {
        assert_rejected(&mut venue, command, "partition 2 is down");
    }
    venue.operate_ok("ledger withdrawal 60 USD from=1/ANN reference=at-hand");

    venue.rig.settle();
    assert_eq!(venue.operate_ok(there)["repeated"], true);
    run_all(&mut venue, &[payout, release]);
    assert_eq!(venue.operate_ok("--partition 2 show balances 1/ANN")["rows"][0]["balance"], "440");
}

#[test]
fn a_transfer_passes_the_controls_of_a_ledger_entry() {
    let mut venue = Venue::start(2, 1);
    venue.operate_ok(&transfer(5, "to_partition=2 reference=a"));
    venue.operate_ok("suspend account 2/CLIENT2");
    for (command, cause) in [
        (transfer(6, "to_partition=2 reference=a"), "ReferenceReused"),
        (transfer(5, "to=3/CLIENT3 to_partition=2 reference=a"), "ReferenceReused"),
        (transfer(6, "from_partition=2 to_partition=1 reference=b"), "InsufficientBalance"),
        (transfer(1, "to_partition=1 reference=b"), "both are partition 1"),
        (transfer(1, "to_partition=3 reference=b"), "the partitions are 1 to 2"),
        (transfer(1, "to=1/NONE to_partition=2 reference=b"), "UnknownAccount"),
        ("ledger transfer 1 USD from=2/CLIENT2 to_partition=2 reference=b".into(), "NotActive"),
        ("reverse withdrawal 5 USD from=1/CLIENT1 reference=a".into(), "transfer them back"),
    ] {
        assert_rejected(&mut venue, &command, cause);
    }
    venue.operate_ok("set asset USD approval_above=10");
    assert_rejected(&mut venue, &transfer(11, "to_partition=2 reference=b"), "ApprovalPending");
    let id = &venue.operate_ok("show approvals")["rows"][0]["approval"];
    venue.operate_ok(&format!("--as second approve {id}"));
    venue.rig.settle();
    assert_eq!(placed(&mut venue)[1], 16);
}
