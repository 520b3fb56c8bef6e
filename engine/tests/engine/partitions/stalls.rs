//! A log stalls while session 2, which has cancel on disconnect, has an order in partition 2.

use super::links::check_exactly_once;
use super::rig::{Rig, TIMEOUT};
use super::routed::check_responses;
use super::venue::routed_venue;
use crate::common::commands::{cancel, disconnected};
use engine::log::simulated::Faults;
use engine_rig::partitions::script::Script;
use engine_rig::reports::Output;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::Side;

/// Longer than the session's grace period.
const GRACE: u32 = 200;

fn with_order(seed: u64, dead_man_ms: u32) -> Rig {
    let mut rig = Rig::of(routed_venue(2, seed, Faults::default()));
    rig.venue.dead_man_ms = dead_man_ms;
    rig.buy(2, "a", 2);
    rig.expect(2, &["ExecutionReportNew"]);
    rig
}

fn stall(rig: &mut Rig, at: usize, steps: u32) {
    rig.venue.hosts[at].partition.log_mut().hangs = true;
    rig.venue.send(at, &j::Tick::ZERO);
    rig.venue.run(steps);
}

fn resume(rig: &mut Rig, at: usize, steps: u32) {
    rig.venue.hosts[at].partition.log_mut().hangs = false;
    rig.venue.run(steps);
}

fn is_open(rig: &Rig) -> bool {
    rig.venue.open_orders(1, 2) == 1
}

#[test]
fn a_stall_of_either_log_that_is_no_outage_cancels_nothing() {
    for at in [0, 1] {
        for steps in [TIMEOUT, 1600, 4900] {
            let mut rig = with_order(1, 0);
            stall(&mut rig, at, steps);
            assert!(!rig.venue.links(1 - at)[0].is_up);
            resume(&mut rig, at, TIMEOUT);
            rig.buy(2, "b", 2);
            rig.expect(2, &["ExecutionReportNew clOrdId=b"]);
        }
    }
}

#[test]
fn overlapping_and_repeated_stalls_keep_the_connection() {
    for seed in 0..24 {
        let mut rig = with_order(seed.into(), 0);
        rig.venue.errors.clear();
        let first = seed as usize % 2;
        stall(&mut rig, first, seed / 8 * 600);
        stall(&mut rig, 1 - first, TIMEOUT);
        resume(&mut rig, first, seed % 3);
        resume(&mut rig, 1 - first, seed % 8);
        stall(&mut rig, first, TIMEOUT);
        resume(&mut rig, first, TIMEOUT);
        assert_eq!(rig.venue.errors, [], "seed {seed}");
        rig.buy(2, "b", 2);
        rig.expect(2, &["ExecutionReportNew clOrdId=b"]);
    }
}

#[test]
fn random_requests_have_one_response_and_no_disconnect_through_stalls() {
    for seed in 0..testkit::tier::cases(60) {
        let mut venue = routed_venue(3, seed, Faults::default());
        let mut script = Script::new(seed);
        venue.settle();
        // Each bit is a partition that stalls.
        for stalled in [0, 1 + seed % 7, 0, 1 + seed * 3 % 7, 0] {
            for (at, host) in venue.hosts.iter_mut().enumerate() {
                host.partition.log_mut().hangs = stalled >> at & 1 == 1;
            }
            for _ in 0..100 {
                script.trade(&mut venue).unwrap();
                venue.run(if stalled == 0 { 1 } else { 15 });
            }
        }
        venue.settle();
        check_responses(&venue).unwrap_or_else(|it| panic!("seed {seed}: {it}"));
        check_exactly_once(&venue).unwrap_or_else(|it| panic!("seed {seed}: {it}"));
        let reports = Output::all(&venue.events(0));
        assert!(!reports.iter().any(|it| it.text.contains("cause=Disconnect")), "seed {seed}");
    }
}

#[test]
fn an_outage_a_cut_or_a_crash_during_a_stall_is_a_disconnect() {
    let failures: [fn(&mut Rig); 4] = [
        |rig| rig.venue.run(3500),
        |rig| rig.cut_second(),
        |rig| rig.venue.close(1, 0),
        |rig| rig.venue.crash(1, 0),
    ];
    for (number, fail) in failures.into_iter().enumerate() {
        let mut rig = with_order(1, 0);
        stall(&mut rig, 0, 1500);
        assert!(is_open(&rig));
        fail(&mut rig);
        rig.venue.run(GRACE);
        assert!(!is_open(&rig), "failure {number}");
    }
}

#[test]
fn a_dead_man_timer_runs_during_a_stall() {
    let mut rig = with_order(1, 2000);
    stall(&mut rig, 0, 2900);
    assert!(is_open(&rig));
    rig.venue.run(200);
    assert!(!is_open(&rig));
    rig.venue.events(1);
}

#[test]
fn in_a_stall_of_partition_2_only_a_silent_client_loses_its_order() {
    for is_silent in [false, true] {
        let mut rig = with_order(1, 500);
        stall(&mut rig, 1, 0);
        for round in 0..100 {
            rig.venue.hosts[1].partition.log_mut().hangs = round < 75;
            rig.send(if is_silent { 1 } else { 2 }, |head| j::Heartbeat { head });
        }
        assert_eq!(is_open(&rig), !is_silent);
    }
}

#[test]
fn a_client_that_leaves_during_a_stall_loses_its_order() {
    for at in [0, 1] {
        let mut rig = with_order(1, 0);
        stall(&mut rig, at, 1500);
        rig.send(2, disconnected);
        resume(&mut rig, at, 2 * GRACE);
        assert!(!is_open(&rig));
    }
}

#[test]
fn a_cancel_of_the_stall_is_applied_before_the_partition_trades_again() {
    let mut rig = with_order(1, 0);
    stall(&mut rig, 1, 2000);
    rig.send(2, |head| j::CancelOrder {
        instrument: 2.into(),
        ..cancel(head, "c", "a", Side::Buy)
    });
    rig.sell_there("s");
    resume(&mut rig, 1, TIMEOUT);
    rig.expect(2, &["ExecutionReportCanceled clOrdId=c cumQty=0"]);
}
