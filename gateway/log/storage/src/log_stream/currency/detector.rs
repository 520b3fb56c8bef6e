//! Decides whether the host that a consumer follows is current.
//!
//! A host whose disk hangs, or that is cut off, keeps serving its log, which then looks like that of
//! a quiet venue. In both cases its log does not advance while a host has committed more.
//! The detector has no clock and no connection: `watch.rs` and the simulator step it.

/// Consecutive checks for a verdict, so that an election or a short pause moves nobody.
pub const CHECKS_MIN: u32 = 3;

/// What a host of a cluster says about itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Probe {
    /// The last sequence that it knows to be committed. It may be unable to serve that.
    pub committed_seq: u64,
    /// It knows a leader.
    pub has_leader: bool,
    /// Its disk or its engine has stalled.
    pub is_stalled: bool,
}

impl Probe {
    /// The host with the greatest rank is the best to follow.
    pub const fn rank(self) -> (bool, u64, bool) {
        (!self.is_stalled, self.committed_seq, self.has_leader)
    }
}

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

/// See the top of this file.
#[derive(Debug, Default)]
pub struct Detector {
    /// The end of the log, as the followed host has last reported it.
    served_seq: Option<u64>,
    /// Since the last check: that end has moved.
    has_moved: bool,
    /// Since the last check: the host has reported an end that the consumer has reached. A consumer
    /// that is itself slow, or paused, has no such report.
    is_confirmed: bool,
    behind_checks: u32,
    leaderless_checks: u32,
    verdict: Verdict,
    must_leave: bool,
}

impl Detector {
    /// The consumer follows a host anew. It stays behind until a host serves more.
    pub const fn on_connected(&mut self) {
        self.is_confirmed = false;
        self.behind_checks = 0;
        self.must_leave = false;
    }

    /// The followed host says that its log ends at `served_seq`. The consumer has it up to `own_seq`.
    pub fn on_report(&mut self, served_seq: u64, own_seq: u64) {
        let before = self.served_seq.replace(served_seq);
        if before < Some(served_seq) {
            *self = Self { served_seq: Some(served_seq), has_moved: true, ..Self::default() };
        }
        self.is_confirmed |= own_seq >= served_seq;
    }

    /// Begins a check. Returns the position at which the log has stayed since the last one;
    /// [`Self::end_check`] must follow then.
    pub fn begin_check(&mut self) -> Option<u64> {
        let has_moved = std::mem::take(&mut self.has_moved);
        let is_confirmed = std::mem::take(&mut self.is_confirmed);
        if is_confirmed && !has_moved { self.served_seq } else { None }
    }

    /// Takes the responses of the hosts: the followed one, and the others of its cluster.
    pub fn end_check(&mut self, stayed_seq: u64, followed: Option<Probe>, others: &[Probe]) {
        if self.served_seq != Some(stayed_seq) {
            return;
        }
        let has_more = |probe: &Probe| probe.committed_seq > stayed_seq;
        let is_behind = followed.iter().chain(others).any(has_more);
        let is_leaderless = followed.is_some_and(|probe| !probe.has_leader);
        self.behind_checks = if is_behind { self.behind_checks + 1 } else { 0 };
        self.leaderless_checks = if is_leaderless { self.leaderless_checks + 1 } else { 0 };
        if self.behind_checks >= CHECKS_MIN {
            self.verdict = Verdict::Behind;
            self.must_leave = others.iter().any(|probe| has_more(probe) && !probe.is_stalled);
        } else if self.verdict != Verdict::Behind {
            let has_lasted = self.leaderless_checks >= CHECKS_MIN;
            self.verdict = if has_lasted { Verdict::Leaderless } else { Verdict::Current };
        }
    }

    /// As of the last check.
    pub const fn verdict(&self) -> Verdict {
        self.verdict
    }

    /// The followed host is behind, and another one can serve more.
    pub const fn must_leave(&self) -> bool {
        self.must_leave
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn at(committed_seq: u64) -> Probe {
        Probe { committed_seq, has_leader: true, is_stalled: false }
    }

    /// A consumer that has just got the log up to 10.
    fn at_ten() -> Detector {
        let mut detector = Detector::default();
        detector.on_report(10, 10);
        assert_eq!(detector.begin_check(), None);
        detector
    }

    /// Checks while the host reports 10.
    fn stay(detector: &mut Detector, checks: u32, followed: Probe, others: &[Probe]) {
        for _ in 0..checks {
            detector.on_report(10, 10);
            let seq = detector.begin_check().unwrap();
            detector.end_check(seq, Some(followed), others);
        }
    }

    #[test]
    fn a_host_is_left_after_three_checks_behind_another_and_stays_behind_until_the_log_moves() {
        let detector = &mut at_ten();
        stay(detector, CHECKS_MIN - 1, at(10), &[at(10), at(11)]);
        assert_eq!((detector.verdict(), detector.must_leave()), (Verdict::Current, false));
        stay(detector, 1, at(10), &[at(11)]);
        assert_eq!((detector.verdict(), detector.must_leave()), (Verdict::Behind, true));
        detector.on_connected();
        stay(detector, 9, at(10), &[]);
        assert_eq!((detector.verdict(), detector.must_leave()), (Verdict::Behind, false));
        detector.on_report(11, 10);
        assert_eq!(detector.verdict(), Verdict::Current);
    }

    #[test]
    fn a_host_that_is_further_behind_does_not_make_a_consumer_current() {
        let detector = &mut at_ten();
        stay(detector, CHECKS_MIN, at(10), &[at(11)]);
        detector.on_connected();
        detector.on_report(8, 10);
        assert_eq!(detector.verdict(), Verdict::Behind);
    }

    #[test]
    fn a_host_that_cannot_serve_what_it_knows_is_behind_even_without_a_better_one() {
        let detector = &mut at_ten();
        stay(detector, CHECKS_MIN, at(11), &[Probe { is_stalled: true, ..at(11) }]);
        assert_eq!((detector.verdict(), detector.must_leave()), (Verdict::Behind, false));
    }

    #[test]
    fn neither_a_quiet_venue_nor_a_lost_quorum_moves_a_consumer() {
        let detector = &mut at_ten();
        stay(detector, 9, at(10), &[at(10), at(9)]);
        assert_eq!(detector.verdict(), Verdict::Current);
        stay(detector, CHECKS_MIN, Probe { has_leader: false, ..at(10) }, &[at(10)]);
        assert_eq!((detector.verdict(), detector.must_leave()), (Verdict::Leaderless, false));
        stay(detector, 1, at(10), &[]);
        assert_eq!(detector.verdict(), Verdict::Current);
    }

    #[test]
    fn a_slow_or_paused_consumer_does_not_blame_its_host() {
        let detector = &mut at_ten();
        assert_eq!(detector.begin_check(), None);
        for own_seq in 11..20 {
            detector.on_report(99, own_seq);
            assert_eq!(detector.begin_check(), None);
        }
    }

    #[test]
    fn a_log_that_moves_during_a_check_voids_it() {
        let detector = &mut at_ten();
        stay(detector, CHECKS_MIN - 1, at(10), &[at(11)]);
        detector.on_report(11, 11);
        detector.end_check(10, Some(at(10)), &[at(11)]);
        assert_eq!(detector.verdict(), Verdict::Current);
    }
}
