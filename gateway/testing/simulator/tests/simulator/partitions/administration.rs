//! One command at partition 1 administers the venue, also while another partition is down.

use super::{assert_rejected, cut, is_accepted, outcomes};
use serde_json::{Value, json};
use simulator::partitions::Venue;

const TERMS: &str = "tick=1 lot=1 quantity_max=9";

/// The command succeeds, and these partitions have it.
#[track_caller]
fn apply(venue: &mut Venue, command: &str, partitions: &[u64]) -> Value {
    let response = venue.operate_ok(command);
    assert_eq!(outcomes(&response), [partitions.to_vec(), Vec::new()], "{command}: {response}");
    response
}

/// The command succeeds without partition 2.
#[track_caller]
fn defer(venue: &mut Venue, command: &str) {
    let response = venue.operate_ok(command);
    assert_eq!(outcomes(&response), [[1], [2]], "{command}: {response}");
    assert!(
        response["warnings"].to_string().contains("partition 2 does not have it"),
        "{response}"
    );
}

fn assert_is_copied(venue: &mut Venue) {
    for kind in ["instruments", "assets", "firms", "sessions", "limits", "venue", "fees"] {
        let [first, second] =
            [1, 2].map(|number| venue.operate_ok(&format!("--partition {number} list {kind}")));
        assert_eq!(first["data"], second["data"]);
    }
}

#[test]
fn closing_a_firm_reports_its_balances_in_every_partition() {
    let mut venue = Venue::start(2, 1);
    venue.operate_ok("ledger transfer 5 USD from=1/CLIENT1 to_partition=2 reference=a");
    for command in ["--dry-run close firm 1", "close firm 1"] {
        let warnings = venue.operate_ok(command)["warnings"].to_string();
        assert!(
            warnings.contains("in partition 2: firm 1 leaves a balance of 5 USD"),
            "{warnings}"
        );
    }
}

#[test]
fn what_a_partition_cannot_apply_is_rejected_or_held_and_delays_nothing_else() {
    let mut venue = Venue::start(2, 1);
    assert!(is_accepted(&mut venue, 1, "TWO"));
    let raise = "set instrument TWO price_min=1000";
    assert_rejected(&mut venue, raise, "in partition 2: ");
    cut(&mut venue, 1);
    defer(&mut venue, raise);
    defer(&mut venue, "set firm 2 open_orders_max=7");
    venue.rig.settle();
    apply(&mut venue, "set firm 3 open_orders_max=8", &[1, 2]);
    assert_eq!(venue.operate_ok("--partition 2 get firm 2")["data"]["open_orders_max"], 7);
    let drift =
        |venue: &mut Venue| venue.operate_ok("drift")["data"]["hosts"][1]["problems"].to_string();
    assert!(drift(&mut venue).contains("instrument TWO: "));
    apply(&mut venue, "cancel firm 1", &[1, 2]);
    venue.wait_until("it is applied", |venue| drift(venue) == "[]");
    assert_eq!(venue.operate_ok("--partition 2 get instrument TWO")["data"]["price_min"], "1000");
}

#[test]
fn a_partition_that_was_down_catches_up_with_entities_and_actions() {
    let mut venue = Venue::start(2, 1);
    assert!(is_accepted(&mut venue, 1, "TWO"));
    cut(&mut venue, 1);
    for command in [
        "create session NEW firm=1 account=CLIENT1 password=new",
        &format!("create instrument LATE {TERMS} partition=2"),
        "set instrument TWO symbol=OWT",
        &format!("create instrument TWO {TERMS} partition=2"),
        "set asset GOLD name=AURUM",
        "kill firm 1",
        "unblock firm 1",
        "block firm 2",
        "suspend session CLIENT1",
    ] {
        defer(&mut venue, command);
    }
    assert_rejected(&mut venue, "phase LATE halted", "partition 2 is down");
    let drift = venue.operate_ok("drift")["data"].to_string();
    assert!(drift.contains("it is down, and lacks changes"));
    venue.rig.crash(0, 0);
    venue.rig.crash(1, 0);
    venue.rig.settle();

    assert_is_copied(&mut venue);
    assert_eq!(venue.operate_ok("--partition 2 show orders")["rows"], json!([]));
    for symbol in ["LATE", "OWT", "TWO"] {
        assert!(is_accepted(&mut venue, 5, symbol));
    }
    assert!(!is_accepted(&mut venue, 2, "LATE"));

    // No action is executed again.
    venue.rig.crash(1, 0);
    venue.rig.settle();
    assert_eq!(venue.rig.engine(1).open_orders(), 3);
    for command in ["close instrument LATE", "archive instrument LATE"] {
        apply(&mut venue, command, &[1, 2]);
    }
    assert_is_copied(&mut venue);
}

#[test]
fn what_would_make_the_partitions_differ_is_rejected() {
    let mut venue = Venue::start(2, 1);
    for (command, cause) in [
        ("set instrument ONE partition=2", "only while it is closed"),
        ("set session CLIENT4 drop_copy=true", "cannot change"),
        ("set venue partitions=1", "none can be removed"),
        (&format!("create instrument NEW {TERMS} partition=3"), "partition"),
        ("--partition 2 create firm 9", "without --partition"),
        ("--partition 2 add-instruments", "without --partition"),
        ("--partition 2 phase ONE halted", "it concerns partition 1"),
    ] {
        assert_rejected(&mut venue, command, cause);
    }
}

#[test]
fn an_older_command_of_the_venue_does_not_lift_a_newer_restriction_of_a_partition() {
    let mut venue = Venue::start(2, 1);
    for (restrict, lift) in [("kill firm 1", "unblock firm 1"), ("phase * halted", "resume *")] {
        cut(&mut venue, 1);
        venue.operate_ok(lift);
        venue.operate_ok(&format!("--partition 2 {restrict}"));
        venue.rig.settle();
        // Its response follows the copy of all earlier commands.
        apply(&mut venue, "cancel firm 2", &[1, 2]);
        assert!(!is_accepted(&mut venue, 1, "TWO"));
        venue.operate_ok(lift);
        assert!(is_accepted(&mut venue, 1, "TWO"));
    }
}

#[test]
fn the_first_partition_passes_on_what_is_meant_for_another() {
    let mut venue = Venue::start(2, 1);
    venue.operate_ok("position adjust TWO 1/CLIENT1 5");
    for read in ["show positions", "show firms limit=2", "get firm 1", "audit"] {
        let [direct, relayed] =
            ["2", "2-via-1"].map(|way| venue.operate_ok(&format!("--partition {way} {read}")));
        for field in ["rows", "next", "data", "warnings"] {
            assert_eq!(direct[field], relayed[field], "{read}");
        }
    }
    venue.operate_ok("--partition 2-via-1 block firm 1");
    assert_eq!(["ONE", "TWO"].map(|symbol| is_accepted(&mut venue, 1, symbol)), [true, false]);
    assert_rejected(&mut venue, "--partition 2-via-1 log-level debug", "needs the socket");
    assert_rejected(&mut venue, "--partition 3-via-1 show firms", "no partition 3");
    cut(&mut venue, 1);
    assert_rejected(&mut venue, "--partition 2-via-1 show firms", "partition 2 is down");
}

#[test]
fn an_activation_names_the_partition_of_the_instrument() {
    let mut venue = Venue::start(3, 1);
    venue.operate_ok("close instrument THREE");
    let response = venue.operate_ok("activate instrument THREE").to_string();
    assert!(
        response.contains("phase in partition 3") && !response.contains("to Closed"),
        "{response}"
    );
}

#[test]
fn the_problems_of_a_partition_are_unknown_while_it_does_not_respond() {
    let mut venue = Venue::start(2, 1);
    let kinds = |venue: &mut Venue| venue.operate_ok("status")["current_problems"].to_string();
    assert_eq!(kinds(&mut venue), "[]");
    cut(&mut venue, 1);
    assert!(kinds(&mut venue).contains("ProblemsUnknown"));
    venue.rig.is_cut[1] = false;
    venue.rig.run(5000);
    assert_eq!(kinds(&mut venue), "[]");
}
