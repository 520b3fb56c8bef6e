//! The harness against the real venue, both as their users start them: what it says, never how
//! fast.

use serde_json::Value;
use std::process::{Command, Output};
use testkit::Venue;
use testkit::rig::{Setup, URING};

use crate::common::PERF;

fn start_venue() -> Venue {
    Setup::on(URING).set("host.durability", "process").start()
}

fn measure(venue: &Venue, command_line: &str) -> Output {
    let mut command = Command::new(PERF);
    command.args(["latency", "--connect", venue.address()]).args(command_line.split_whitespace());
    command.output().unwrap()
}

fn measured(venue: &Venue, command_line: &str) -> Value {
    let output = measure(venue, command_line);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    serde_json::from_slice(&output.stdout).unwrap()
}

/// All percentiles are there and in order, and so many were counted.
fn check_distribution(reported: &Value, count: u64) {
    assert_eq!(reported["count"], count, "{reported}");
    let names = ["p50_ns", "p90_ns", "p99_ns", "p99_9_ns", "max_ns"];
    let times =
        names.map(|name| reported[name].as_u64().unwrap_or_else(|| panic!("{name}: {reported}")));
    assert!(times[0] > 0 && times.is_sorted(), "{reported}");
}

#[test]
fn every_order_and_every_cancel_is_counted_once_and_the_next_run_starts_afresh() {
    let venue = start_venue();
    for (depth, arguments) in [(1, ""), (1, ""), (8, "--depth 8")] {
        let reported = measured(&venue, &format!("--orders 200 --warmup 20 --json {arguments}"));
        assert_eq!((&reported["command"], &reported["depth"]), (&"latency".into(), &depth.into()));
        check_distribution(&reported["order_to_ack"], 200);
        check_distribution(&reported["cancel_to_ack"], 200);
        assert!(reported["requests_per_s"].as_u64().unwrap() > 0);
        assert!(reported["reply_bytes"].as_u64().unwrap() > 100, "{reported}");
        assert!(
            reported["ratio_p50"].is_null() && reported.get("floor_before").is_none(),
            "{reported}"
        );
    }
}

#[test]
fn with_floors_there_is_a_ratio_or_the_reason_why_not() {
    let venue = start_venue();
    let reported = measured(&venue, "--orders 200 --warmup 20 --json --with-floor");
    check_distribution(&reported["floor_before"]["echo"], 200);
    check_distribution(&reported["floor_after"]["echo"], 200);
    let apart = reported["floors_apart_percent"].as_u64().unwrap();
    assert_eq!(reported["ratio_p50"]["order_to_ack"].is_f64(), apart <= 15, "{reported}");
}

#[test]
fn a_started_venue_is_held_against_its_own_skeleton_and_says_where_the_time_goes() {
    check_skeleton_and_stages("fused", "process", "fused skeleton");
    check_skeleton_and_stages("split", "process", "split skeleton");
}

#[test]
#[ignore = "full tier: thousands of durable writes"]
fn the_skeleton_of_a_durable_venue_writes_too() {
    check_skeleton_and_stages("split", "disk", "split skeleton + durable write");
    check_skeleton_and_stages("fused", "disk", "fused skeleton + durable write");
}

fn check_skeleton_and_stages(placement: &str, durability: &str, floor: &str) {
    testkit::program();
    let mut command = Command::new(PERF);
    command.args(["latency", "--start", "--protocol", "sbe", "--with-floor", "--rounds", "1"]);
    command.args(["--orders", "200", "--warmup", "20", "--json"]);
    command.args(["--placement", placement, "--durability", durability, "--transport", "uring"]);
    let output = command.output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let printed: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(printed["floor"], floor);
    check_distribution(&printed["floor_before"]["skeleton"], 200);
    assert_eq!(printed["floor_after"]["durable_write"].is_object(), durability == "disk");
    // Both in one process: where the transport writes files, which is the gateway's ring.
    let writing = &printed["floor_after"]["writing_skeleton"];
    if (placement, durability) == ("fused", "disk") {
        check_distribution(writing, 200);
    } else {
        assert!(writing.is_null(), "{writing}");
    }
    if printed["unreliable"] == false {
        let [p50, p99] = ["p50", "p99"].map(|key| printed["ratio"]["order_to_ack"][key].as_f64());
        assert!(p50.is_some_and(|ratio| ratio > 0.0) && p99.is_some(), "{printed}");
    }
    let sum: u64 = ["to_the_gateway", "to_the_engine", "commit_match_and_back"]
        .map(|stage| {
            assert_eq!(printed["stages"][stage]["count"], 200, "{stage}: {printed}");
            printed["stages"][stage]["p50_ns"].as_u64().unwrap()
        })
        .iter()
        .sum();
    let whole = printed["order_to_ack"]["p90_ns"].as_u64().unwrap();
    assert!(sum > 0 && sum < whole * 2, "stages of {sum} ns in {whole} ns: {printed}");
}

#[test]
#[ignore = "full tier: a cluster with an election timeout of 2 s"]
fn three_hosts_are_started_and_compared_with_an_echo_that_has_followers() {
    testkit::program();
    let mut command = Command::new(PERF);
    command.args(["latency", "--start", "--hosts", "3", "--durability", "process", "--with-floor"]);
    command.args(["--transport", "mio"]);
    let output = command.args(["--orders", "200", "--warmup", "20", "--json"]).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let printed: Value = serde_json::from_slice(&output.stdout).unwrap();
    check_distribution(&printed["order_to_ack"], 200);
    assert_eq!(printed["floor"], "TCP echo with followers");
    assert!(printed["venue"].to_string().contains("hosts       3"), "{printed}");
}

#[test]
fn a_started_venue_is_measured_over_tls() {
    testkit::program();
    let command_line =
        "latency --start --tls --durability process --transport mio --orders 20 --warmup 0";
    let output = Command::new(PERF).args(command_line.split(' ')).arg("--json").output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let printed: Value = serde_json::from_slice(&output.stdout).unwrap();
    check_distribution(&printed["order_to_ack"], 20);
}

#[test]
fn a_reject_or_a_rejected_logon_ends_the_run_with_the_venues_reason() {
    let venue = start_venue();
    for (arguments, reason) in [
        ("--symbol NONE --orders 10", "an order was rejected"),
        ("--password wrong --orders 10", "rejects the Logon of CLIENT1"),
        ("--password file:/nowhere", "no secret at file:/nowhere"),
        ("--session NOBODY --orders 10", "rejects the Logon of NOBODY"),
    ] {
        let output = measure(&venue, arguments);
        assert!(!output.status.success() && output.stdout.is_empty(), "{arguments}");
        let printed = String::from_utf8(output.stderr).unwrap();
        assert!(printed.contains(reason), "{arguments}: {printed}");
    }
}

#[test]
fn routed_and_direct_orders_are_compared_in_one_run() {
    testkit::program();
    for protocol in ["fix", "sbe"] {
        let command_line =
            "latency --start --routed --durability process --orders 20 --warmup 0 --json";
        let output = Command::new(PERF)
            .args(command_line.split(' '))
            .args(["--protocol", protocol])
            .output()
            .unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        let printed: Value = serde_json::from_slice(&output.stdout).unwrap();
        ["direct", "routed"].iter().for_each(|kind| check_distribution(&printed[kind], 20));
    }
}
