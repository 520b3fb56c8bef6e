//! Decides which problems a host has, from what `observer.rs` has read.

use super::cluster_metrics::{failure_tolerance, is_up, participates};
use super::shadow_lag::Lag;
use super::voter_lag::VoterLag;
use admin::current_problems::{TradingHealth, is_nearly_full};
use problems::{Increase, Problem, ProblemKind as Kind};
use sbe_schemas::units::NS_PER_MS;
use service::operator::cluster::{MemberView, members};
use std::collections::BTreeMap;
use std::time::Instant;
use storage::log_stream::consumers::ConsumerStatus;
use storage::log_stream::reports::StandbyStatus;
use storage::membership::DiskSpace;
use storage::membership::Shared;

/// Above the time that it takes to encode an ordinary snapshot.
const SHADOW_LAG_NS_MAX: u64 = 5000 * NS_PER_MS;
const FEED_LAG_NS_MAX: u64 = 1000 * NS_PER_MS;
const CLOCK_STEP_NS_MAX: u64 = 100 * NS_PER_MS;
const CLOCK_SKEW_MS_MAX: u64 = 250;

#[derive(Default)]
pub(super) struct Observation {
    pub(super) is_engine_stalled: bool,
    pub(super) has_drift: bool,
    pub(super) shadow_lag: Lag,
    pub(super) disk: Option<DiskSpace>,
    pub(super) consumers: Vec<ConsumerStatus>,
    pub(super) standbys: Vec<StandbyStatus>,
    pub(super) is_order_interface_down: bool,
    pub(super) stray_segments: u64,
    pub(super) cluster: Option<ClusterView>,
    /// `None`: this host does not lead. A follower's state can be out of date.
    pub(super) serving: Option<Serving>,
}

/// Its counts are those since the start.
#[derive(Default)]
pub(super) struct Serving {
    pub(super) trading: TradingHealth,
    pub(super) log_time: u64,
    pub(super) log_ahead_ns: i64,
    /// How long requests wait in a lasting queue.
    pub(super) lasting_wait_ns: Option<u64>,
    pub(super) is_journal_stalled: bool,
    pub(super) unsent_packets: u64,
    pub(super) missed_packets: u64,
    /// By the name of the thread.
    pub(super) feed_lag_ns: BTreeMap<&'static str, u64>,
    pub(super) evicted_logons: u64,
}

/// The default is that of a host that has not joined yet.
#[derive(Default)]
pub(super) struct ClusterView {
    members: Vec<MemberView>,
    /// This host's position among them.
    own: Option<usize>,
    has_leader: bool,
    leads: bool,
    /// The number of the last batch that this host knows to be committed.
    committed: u64,
}

#[derive(Default)]
pub(super) struct Diagnosis {
    unsent_packets: Increase,
    missed_packets: Increase,
    evicted_logons: Increase,
    stray_segments: Increase,
    /// Counts the observations of an order interface that is down.
    down_observations: u64,
    interface_down: Increase,
    voter_lag: VoterLag,
}

impl Diagnosis {
    pub(super) fn problems(&mut self, seen: &Observation, now: Instant) -> Vec<Problem> {
        let mut found = Vec::new();
        if seen.is_engine_stalled {
            found.push(Kind::EngineStalled.of("", "the engine's thread does not turn"));
        }
        if seen.shadow_lag.ns > SHADOW_LAG_NS_MAX {
            let seconds = seen.shadow_lag.ns as f64 / 1e9;
            let commands = seen.shadow_lag.commands;
            let text = format!(
                "the shadow engine lacks {commands} commands, and is {seconds:.0} s behind"
            );
            found.push(Kind::ShadowEngineBehind.of("", text));
        }
        if seen.has_drift {
            found.push(
                Kind::ConfigurationDrift
                    .of("", "edits or changes are not applied, or a key is missing"),
            );
        }
        self.down_observations += u64::from(seen.is_order_interface_down);
        if self.interface_down.is_recent(self.down_observations, now) {
            found.push(
                Kind::OrderInterfaceIsDown
                    .of("", "the AF_XDP interface is down, or was a moment ago"),
            );
        }
        if self.stray_segments.is_recent(seen.stray_segments, now) {
            let text = format!("{} segments have missed the XDP program", seen.stray_segments);
            found.push(Kind::OrderTrafficMissesXdp.of("", text));
        }
        seen.disk.iter().for_each(|disk| check_disk(disk, &mut found));
        for StandbyStatus { name, .. } in seen.standbys.iter().filter(|standby| !standby.is_up) {
            found.push(
                Kind::StandbyIsDown.of(name, format!("standby {name} does not copy the log")),
            );
        }
        seen.consumers.iter().for_each(|consumer| check_consumer(consumer, &mut found));
        if let Some(cluster) = &seen.cluster {
            cluster.check(&mut found);
            // Only the leader knows both positions at the same moment.
            let followers = if cluster.leads { &cluster.members[..] } else { &[] };
            found.extend(self.voter_lag.problems(followers, cluster.committed, now));
        }
        seen.serving.iter().for_each(|serving| self.check_serving(serving, now, &mut found));
        found
    }

    fn check_serving(&mut self, seen: &Serving, now: Instant, found: &mut Vec<Problem>) {
        found.extend(seen.trading.problems(seen.log_time));
        if seen.is_journal_stalled {
            found.push(Kind::JournalStalled.of("", "the log commits nothing"));
        }
        if let Some(wait_ns) = seen.lasting_wait_ns {
            let text = format!("requests wait {} ms before they are decoded", wait_ns / NS_PER_MS);
            found.push(Kind::RequestsWait.of("", text));
        }
        if seen.log_ahead_ns.unsigned_abs() > CLOCK_STEP_NS_MAX {
            let seconds = seen.log_ahead_ns as f64 / 1e9;
            let text = format!("the clock of the host was set: {seconds:.1} s from the log's time");
            found.push(Kind::ClockStepped.of("", text));
        }
        if self.unsent_packets.is_recent(seen.unsent_packets, now) {
            let text = format!("{} packets of the feed could not be sent", seen.unsent_packets);
            found.push(Kind::FeedPacketsUnsent.of("", text));
        }
        if self.missed_packets.is_recent(seen.missed_packets, now) {
            let text =
                format!("a thread was too slow for {} packets of the feed", seen.missed_packets);
            found.push(Kind::FeedReaderTooSlow.of("", text));
        }
        for (thread, lag_ns) in seen.feed_lag_ns.iter().filter(|(_, ns)| **ns > FEED_LAG_NS_MAX) {
            let seconds = *lag_ns as f64 / 1e9;
            let text = format!("the thread `{thread}` sends market data {seconds:.1} s late");
            found.push(Kind::MarketDataIsLate.of(*thread, text));
        }
        if self.evicted_logons.is_recent(seen.evicted_logons, now) {
            let text =
                format!("{} connections were closed before their logon", seen.evicted_logons);
            found.push(Kind::LogonsEvicted.of("", text));
        }
    }
}

impl ClusterView {
    pub(super) fn of(shared: &Shared) -> Self {
        let status = shared.status();
        Self {
            members: members(shared, &status),
            own: status.members.iter().position(|member| member.id == status.id),
            has_leader: status.leader != 0,
            leads: status.leader != 0 && status.leader == status.id,
            committed: status.committed,
        }
    }

    fn check(&self, found: &mut Vec<Problem>) {
        if !self.has_leader {
            found.push(
                Kind::NobodyCanTrade.of("", "no leader is reachable, so orders are not accepted"),
            );
        }
        if !self.own.is_some_and(|own| participates(&self.members[own])) {
            found.push(Kind::HostNotParticipating.of("", "it does not count towards the quorum"));
        }
        // A host that is cut off sees no redundancy.
        if self.leads && failure_tolerance(&self.members) == 0 {
            found.push(Kind::RedundancyLost.of("", "the quorum is lost if one more host fails"));
        }
        let mut by_clock =
            Vec::from_iter(self.members.iter().filter(|it| it.clock_offset_ms.is_some()));
        by_clock.sort_by_key(|member| member.clock_offset_ms);
        // Of two clocks, either can be the wrong one.
        let middle = [by_clock.len().saturating_sub(1) / 2, by_clock.len() / 2];
        for member in &self.members {
            let name = &member.name;
            if !is_up(member) {
                found.push(Kind::HostIsDown.of(name, format!("host {name} is unreachable")));
            }
            if let Some(reason) = member.unfit {
                let text = format!("host {name} is unfit to lead: {reason}");
                found.push(Kind::HostUnfitToLead.of(format!("{name}: {reason}"), text));
            }
            let medians = middle.iter().filter_map(|at| by_clock.get(*at));
            let skew_ms = medians.filter_map(|it| proven_skew_ms(member, it)).max().unwrap_or(0);
            if skew_ms > CLOCK_SKEW_MS_MAX {
                let text =
                    format!("the clock of host {name} is at least {skew_ms} ms from the others'");
                found.push(Kind::ClockSkew.of(name, text));
            }
        }
    }
}

fn check_disk(disk: &DiskSpace, found: &mut Vec<Problem>) {
    let free_mib = disk.free_bytes >> 20;
    if disk.is_low {
        let text = format!(
            "the disk is nearly full, with {free_mib} MiB free: a leader rejects new orders"
        );
        found.push(Kind::DiskLow.of("", text));
    }
    let limit = (disk.used_bytes + disk.free_bytes).saturating_sub(disk.reserve_bytes);
    if is_nearly_full(disk.used_bytes, limit) {
        found.push(
            Kind::DiskNearlyFull
                .of("", format!("over 80 % of the disk is used, and {free_mib} MiB are free")),
        );
    }
}

fn check_consumer(consumer: &ConsumerStatus, found: &mut Vec<Problem>) {
    let ConsumerStatus { name, retained_bytes, retained_bytes_max, .. } = consumer;
    if consumer.lost {
        let text = format!("this host's log begins after the position of consumer {name}");
        found.push(Kind::LogConsumerLost.of(name, text));
    }
    if *retained_bytes > retained_bytes_max / 2 {
        let text = format!(
            "{} of {} MiB are kept for consumer {name}",
            retained_bytes >> 20,
            retained_bytes_max >> 20
        );
        found.push(Kind::LogRetentionHalfFull.of(name, text));
    }
    if !consumer.connected {
        found.push(Kind::LogConsumerIsAbsent.of(name, format!("consumer {name} is disconnected")));
    }
}

/// The difference of two clocks that the errors of their measurements cannot explain.
fn proven_skew_ms(one: &MemberView, other: &MemberView) -> Option<u64> {
    let difference_ms = one.clock_offset_ms?.abs_diff(other.clock_offset_ms?);
    Some(difference_ms.saturating_sub(one.clock_error_ms + other.clock_error_ms))
}

#[cfg(test)]
mod tests;
