//! Each derived problem of a host is raised by its observation, and clears without it.

use super::*;
use engine::state::inspection::Capacity;
use engine::state::partitions::LinkStatus;
use engine::state::recovery::Causes;
use sbe_schemas::units::NS_PER_DAY;
use std::time::Duration;
use storage::membership::status::Unfit;
use storage::membership::{Member, Part, Status};

/// The leader of three hosts, with a consumer and a second partition.
fn healthy() -> Observation {
    let mut status = Status { id: 1, leader: 1, ..Status::default() };
    for (id, name) in (1..).zip(["a", "b", "c"]) {
        status.members.push(Member {
            id,
            name: name.into(),
            address: String::new(),
            part: Part::Voter,
        });
        status.behind.push(Some(0));
    }
    let shared = Shared::default();
    shared.set_status(status);
    let mut cluster = ClusterView::of(&shared);
    cluster.members.iter_mut().for_each(|member| member.clock_offset_ms = Some(0));
    let link = LinkStatus {
        peer: 2,
        is_up: true,
        queued: 0,
        received: 0,
        queue_bytes: 25,
        queue_bytes_max: 100,
        oldest_time: None,
    };
    let trading = TradingHealth {
        extended_auctions: vec![admin::current_problems::ExtendedAuction {
            symbol: "ACME".into(),
            price: None,
        }],
        links: vec![link],
        capacities: vec![Capacity { name: "orders", used: 80, limit: 100 }],
        ..TradingHealth::default()
    };
    let consumer = ConsumerStatus {
        name: "records".into(),
        seq: None,
        connected: true,
        retained_bytes: 50,
        retained_bytes_max: 100,
        lost: false,
    };
    Observation {
        disk: Some(DiskSpace { used_bytes: 80, free_bytes: 30, reserve_bytes: 10, is_low: false }),
        consumers: vec![consumer],
        standbys: vec![StandbyStatus { name: "east".into(), is_up: true }],
        cluster: Some(cluster),
        serving: Some(Serving { trading, log_time: 2 * NS_PER_DAY, ..Serving::default() }),
        ..Observation::default()
    }
}

/// The change raises exactly these problems, and they clear after it.
#[track_caller]
fn check(expected: &[(Kind, &str)], change: impl FnOnce(&mut Observation)) {
    let now = Instant::now();
    let mut diagnosis = Diagnosis::default();
    let mut seen = healthy();
    assert_eq!(diagnosis.problems(&seen, now), []);
    change(&mut seen);
    let found = diagnosis.problems(&seen, now);
    assert_eq!(
        Vec::from_iter(found.iter().map(|problem| (problem.kind, &*problem.subject))),
        expected
    );
    assert_eq!(diagnosis.problems(&healthy(), now + Duration::from_secs(300)), []);
}

#[test]
fn each_problem_of_a_host_is_raised_and_clears() {
    check(&[(Kind::EngineStalled, "")], |seen| seen.is_engine_stalled = true);
    check(&[(Kind::ConfigurationDrift, "")], |seen| seen.has_drift = true);
    check(&[(Kind::OrderInterfaceIsDown, "")], |seen| seen.is_order_interface_down = true);
    check(&[(Kind::OrderTrafficMissesXdp, "")], |seen| seen.stray_segments = 1);
    check(&[(Kind::DiskLow, "")], |seen| seen.disk.as_mut().unwrap().is_low = true);
    check(&[(Kind::DiskNearlyFull, "")], |seen| seen.disk.as_mut().unwrap().used_bytes += 1);
    check(&[(Kind::StandbyIsDown, "east")], |seen| seen.standbys[0].is_up = false);
    check(&[(Kind::LogConsumerLost, "records")], |seen| seen.consumers[0].lost = true);
    check(&[(Kind::LogRetentionHalfFull, "records")], |seen| seen.consumers[0].retained_bytes += 1);
    check(&[(Kind::ShadowEngineBehind, "")], |seen| seen.shadow_lag.ns = 5_000_000_001);
    check(&[(Kind::LogConsumerIsAbsent, "records")], |seen| seen.consumers[0].connected = false);
}

#[test]
fn each_problem_of_a_leader_is_raised_and_clears() {
    let check = |kind, subject, change: fn(&mut Serving)| {
        check(&[(kind, subject)], |seen| change(seen.serving.as_mut().unwrap()));
    };
    check(Kind::JournalStalled, "", |seen| seen.is_journal_stalled = true);
    check(Kind::RequestsWait, "", |seen| seen.lasting_wait_ns = Some(60_000_000));
    check(Kind::ClockStepped, "", |seen| seen.log_ahead_ns = -200_000_000);
    check(Kind::FeedPacketsUnsent, "", |seen| seen.unsent_packets = 1);
    check(Kind::FeedReaderTooSlow, "", |seen| seen.missed_packets = 1);
    check(Kind::MarketDataIsLate, "feed", |seen| {
        seen.feed_lag_ns = [("feed", 1_000_000_001)].into()
    });
    check(Kind::LogonsEvicted, "", |seen| seen.evicted_logons = 1);
    check(Kind::RecoveryLasts, "operator", |seen| seen.trading.recovery = Causes::OPERATOR);
    check(Kind::AuctionExtended, "ACME", |seen| seen.trading.auctions_wait_for_operator = true);
    check(Kind::ApprovalOverdue, "", |seen| seen.trading.approvals_since = Some(1));
    check(Kind::CapacityNearlyFull, "orders", |seen| seen.trading.capacities[0].used += 1);
    check(Kind::LinkDown, "2", |seen| seen.trading.links[0].is_up = false);
    check(Kind::LinkLags, "2", |seen| seen.trading.links[0].oldest_time = Some(1));
    check(Kind::LinkQueueFilling, "2", |seen| seen.trading.links[0].queue_bytes += 1);
}

#[test]
fn each_problem_of_a_cluster_is_raised_and_clears() {
    let check = |expected: &[_], change: fn(&mut ClusterView)| {
        check(expected, |seen| change(seen.cluster.as_mut().unwrap()));
    };
    check(&[(Kind::NobodyCanTrade, ""), (Kind::HostNotParticipating, "")], |seen| {
        *seen = ClusterView::default()
    });
    check(&[(Kind::RedundancyLost, ""), (Kind::HostIsDown, "c")], |seen| {
        seen.members[2].state = "unreachable"
    });
    let subject = format!("b: {}", Unfit::ClockSkewed);
    self::check(&[(Kind::HostUnfitToLead, &subject)], |seen| {
        seen.cluster.as_mut().unwrap().members[1].unfit = Some(Unfit::ClockSkewed)
    });
    // The others agree, so this host's own clock is wrong.
    check(&[(Kind::ClockSkew, "a")], |seen| {
        seen.members[1..].iter_mut().for_each(|member| member.clock_offset_ms = Some(300))
    });
    // A slow probe has measured that.
    check(&[], |seen| {
        seen.members[1].clock_offset_ms = Some(300);
        seen.members[1].clock_error_ms = 290;
    });
}

/// The problems of a leader that commits 1000 batches a second, after ten seconds.
fn problems_with_follower(batches_behind: impl Fn(u64) -> Option<u64>) -> Vec<Problem> {
    let start = Instant::now();
    let mut diagnosis = Diagnosis::default();
    let mut found = Vec::new();
    for second in 0..=10 {
        let mut seen = healthy();
        let cluster = seen.cluster.as_mut().unwrap();
        cluster.committed = 1000 * second;
        cluster.members[2].batches_behind = batches_behind(second);
        found = diagnosis.problems(&seen, start + Duration::from_secs(second));
    }
    found
}

#[test]
fn a_voter_that_advances_at_half_the_rate_is_behind() {
    let found = problems_with_follower(|second| Some(500 * second));
    assert_eq!(found, [Kind::HostIsBehind.of("c", "host c is 5 s behind the leader")]);
    assert_eq!(Kind::HostIsBehind.severity(), problems::Severity::Warning);
}

#[test]
fn a_slow_voter_stays_behind_while_the_leader_does_not_hear_it() {
    let found = problems_with_follower(|second| (second < 10).then_some(500 * second));
    assert_eq!(found, [Kind::HostIsBehind.of("c", "host c is 6 s behind the leader")]);
}

#[test]
fn a_voter_that_lacks_only_recent_batches_or_has_caught_up_is_not_behind() {
    assert_eq!(problems_with_follower(|_| Some(900)), []);
    assert_eq!(problems_with_follower(|second| Some(1000 * (second % 10))), []);
}
