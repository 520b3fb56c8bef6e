//! Decides whether the host that a consumer follows is current, and when to leave it.
//!
//! A host that is slow, is cut off or has a hanging disk keeps serving its log, which then looks
//! like that of a quieter venue. One rule covers all three: **a host is behind if it does not serve
//! what any host had committed three checks earlier.**
//!
//! A check is a report of the followed host that finds the consumer waiting for more. A consumer
//! that is slow, paused or catching up therefore makes no checks, and blames no host.
//!
//! The detector has no clock and no connection: `watch.rs` and the simulator step it. Its times
//! count from any fixed moment.

use super::responses::{Probe, Response, Responses};
use std::collections::VecDeque;
use std::time::Duration;

/// Checks for a verdict, so that an election or a short pause moves nobody.
pub const CHECKS_MIN: u32 = 3;
/// Shortest time between two checks. An idle host reports every 250 ms.
const CHECK_INTERVAL: Duration = Duration::from_millis(200);
/// Shortest time between two probes of a host.
const PROBE_INTERVAL: Duration = Duration::from_secs(1);
/// A newer batch proves that its host is current, which spares a busy venue the probes.
const RECENT_AGE_MAX: Duration = Duration::from_millis(200);
/// A batch may take this many times as long as a probe to reach the consumer. So a long path or an
/// overloaded machine gets more time.
const DELIVERY_PROBES: u32 = 3;
/// Time after a move in which a host that still advances is not left. If the consumer's own link
/// is narrow, or all hosts are slow, the consumer would otherwise circle between them.
const MOVE_INTERVAL: Duration = Duration::from_secs(30);
/// The same for a single address, where a load balancer may have chosen the slow host again.
const RECONNECT_INTERVAL: Duration = Duration::from_secs(2);

/// What is known about the followed host.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Verdict {
    /// Nothing shows that it lacks a command.
    #[default]
    Current,
    /// It knows no leader, and no host that responds has more.
    Leaderless,
    /// It does not serve commands that are committed.
    Behind,
}

/// The latest evidence of whether the followed host has a leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Leadership {
    Unknown,
    Led,
    Leaderless,
}

/// What a check demands of its caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub enum AfterCheck {
    /// Nothing.
    Continue,
    /// Probe every host, and pass the results to [`Detector::on_response`].
    ProbeHosts,
}

/// See the top of this file.
#[derive(Debug)]
pub struct Detector {
    responses: Responses,
    /// `None`: there has been no connection.
    connection: Option<Connection>,
    /// The end of the log, as the followed host has last reported it.
    served_seq: u64,
    /// The consumer's position at that report.
    own_seq: u64,
    /// What hosts have committed, and the followed one need not serve yet.
    pending: VecDeque<Commit>,
    /// A current host serves the log up to here.
    due_seq: u64,
    /// Consecutive probes in which the followed host has known no leader.
    leaderless_probes: u32,
    leadership: Leadership,
    /// When the consumer last had to leave a host.
    left_at: Option<Duration>,
}

#[derive(Debug, Default)]
struct Connection {
    /// The position of the followed host among all.
    host: usize,
    has_reported: bool,
    checks: u32,
    /// Checks since its log has last advanced.
    standing_checks: u32,
    checked_at: Option<Duration>,
    probed_at: Option<Duration>,
    must_leave: bool,
}

#[derive(Debug)]
struct Commit {
    seq: u64,
    /// Earlier checks do not count.
    expected_at: Duration,
    checks: u32,
}

impl Detector {
    /// For a consumer that knows this many addresses.
    pub fn new(host_count: usize) -> Self {
        Self {
            responses: Responses::none(host_count),
            connection: None,
            served_seq: 0,
            own_seq: 0,
            pending: VecDeque::new(),
            due_seq: 0,
            leaderless_probes: 0,
            leadership: Leadership::Unknown,
            left_at: None,
        }
    }

    /// The consumer follows `host` after `own_seq`. Its verdict stays until that host disproves it.
    pub fn on_connected(&mut self, host: usize, own_seq: u64) {
        // The consumer has started again, because the log no longer has what it had.
        if own_seq < self.own_seq {
            *self = Self::new(self.responses.host_count());
        }
        self.responses.forget();
        self.connection = Some(Connection { host, ..Connection::default() });
    }

    /// The followed host says that its log ends at `served_seq`. The consumer has it up to `own_seq`.
    pub fn on_report(&mut self, served_seq: u64, own_seq: u64) {
        if served_seq > self.served_seq {
            self.leaderless_probes = 0;
            if let Some(connection) = &mut self.connection {
                connection.standing_checks = 0;
            }
        }
        if let Some(connection) = &mut self.connection {
            // A log grows only under a leader. The first report may just be that of another host.
            if connection.has_reported && served_seq > self.served_seq {
                self.leadership = Leadership::Led;
            }
            connection.has_reported = true;
        }
        self.served_seq = served_seq;
        self.own_seq = own_seq;
    }

    /// Whether [`Self::check`] must follow the last report, if the consumer is waiting for more.
    pub fn is_check_due(&self, now: Duration) -> bool {
        let is_due = |it: &Connection| has_passed(CHECK_INTERVAL, it.checked_at, now);
        self.own_seq >= self.served_seq && self.connection.as_ref().is_some_and(is_due)
    }

    /// `age` is the distance between the time of the consumer's newest batch and its own clock, in
    /// either direction. A wrong clock then only causes probes.
    pub fn check(&mut self, now: Duration, age: Duration) -> AfterCheck {
        self.count_check(now);
        let Some(mut connection) = self.connection.take() else { return AfterCheck::Continue };
        connection.checks = connection.checks.saturating_add(1);
        connection.standing_checks = connection.standing_checks.saturating_add(1);
        connection.checked_at = Some(now);

        if !connection.must_leave && self.should_leave(&connection, now) {
            connection.must_leave = true;
            self.left_at = Some(now);
        }

        let is_alone = self.responses.of(connection.host) == Some(Response::Alone);
        let is_doubtful = age > RECENT_AGE_MAX || !self.is_proven_current();
        let mut after = AfterCheck::Continue;
        if is_doubtful && !is_alone && has_passed(PROBE_INTERVAL, connection.probed_at, now) {
            connection.probed_at = Some(now);
            after = AfterCheck::ProbeHosts;
        }
        self.connection = Some(connection);
        after
    }

    /// Makes the commits due that have had their checks.
    fn count_check(&mut self, now: Duration) {
        for commit in &mut self.pending {
            commit.checks += u32::from(now >= commit.expected_at);
            if commit.checks >= CHECKS_MIN {
                self.due_seq = self.due_seq.max(commit.seq);
            }
        }
        self.pending.retain(|commit| commit.seq > self.due_seq);
    }

    fn should_leave(&self, connection: &Connection, now: Duration) -> bool {
        let verdict = self.verdict();
        if verdict == Verdict::Current || connection.checks < CHECKS_MIN {
            return false;
        }
        if self.responses.host_count() == 1 {
            return verdict == Verdict::Behind && has_passed(RECONNECT_INTERVAL, self.left_at, now);
        }
        let is_standing = connection.standing_checks > CHECKS_MIN;
        let may_move = is_standing || has_passed(MOVE_INTERVAL, self.left_at, now);
        let followed = Probe {
            committed_seq: self.served_seq,
            has_leader: verdict != Verdict::Leaderless,
            is_stalled: false,
        };
        may_move && self.responses.has_better_than(connection.host, followed)
    }

    /// A probe of `host` that began at `asked_at` has ended.
    pub fn on_response(
        &mut self,
        host: usize,
        response: Response,
        asked_at: Duration,
        now: Duration,
    ) {
        self.responses.set(host, response);
        let probe = response.probe();
        if self.followed() == Some(host) {
            let is_leaderless = probe.is_some_and(|probe| !probe.has_leader);
            self.leaderless_probes = if is_leaderless { self.leaderless_probes + 1 } else { 0 };
            // A host that serves the log but no probes must not keep a new consumer waiting.
            if is_leaderless {
                self.leadership = Leadership::Leaderless;
            } else if probe.is_some() || self.leadership == Leadership::Unknown {
                self.leadership = Leadership::Led;
            }
        }
        let Some(probe) = probe else { return };
        let expected_at = now + DELIVERY_PROBES * now.saturating_sub(asked_at);
        let is_known = |it: &Commit| it.seq >= probe.committed_seq && it.expected_at <= expected_at;
        if probe.committed_seq > self.served_seq && !self.pending.iter().any(is_known) {
            self.pending.push_back(Commit { seq: probe.committed_seq, expected_at, checks: 0 });
        }
    }

    /// As of the last report.
    pub const fn verdict(&self) -> Verdict {
        if self.served_seq < self.due_seq {
            Verdict::Behind
        } else if self.leaderless_probes >= CHECKS_MIN {
            Verdict::Leaderless
        } else {
            Verdict::Current
        }
    }

    /// Whether the host has a leader now, and is not behind. A host without a leader proves nothing.
    /// Unlike the verdict, this also fails for a moment during an election.
    pub(crate) fn is_proven_current(&self) -> bool {
        self.verdict() == Verdict::Current && self.leadership == Leadership::Led
    }

    /// The consumer must end its connection, and make a new one.
    pub fn must_leave(&self) -> bool {
        self.connection.as_ref().is_some_and(|connection| connection.must_leave)
    }

    /// The host of the last connection.
    pub fn followed(&self) -> Option<usize> {
        self.connection.as_ref().map(|connection| connection.host)
    }

    /// The connection has ended. The caller probes every host, and connects in the order of
    /// [`Self::hosts_to_try`].
    pub fn begin_search(&mut self) {
        // The responses that have shown a better host are recent.
        if !self.must_leave() {
            self.responses.forget();
        }
    }

    /// What the probes have shown so far.
    pub const fn responses(&self) -> &Responses {
        &self.responses
    }

    /// All hosts, in the order in which the next connection tries them.
    pub fn hosts_to_try(&self) -> Vec<usize> {
        let mut hosts = Vec::from_iter(0..self.responses.host_count());
        // Otherwise the operator's order counts, or every consumer would end up on the leader.
        if self.must_leave() {
            self.responses.sort_by_rank(&mut hosts);
        }
        self.responses.move_failed_to_end(&mut hosts, self.followed());
        hosts
    }
}

fn has_passed(interval: Duration, since: Option<Duration>, now: Duration) -> bool {
    since.is_none_or(|since| now >= since + interval)
}

#[cfg(test)]
mod tests;
