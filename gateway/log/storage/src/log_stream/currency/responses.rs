//! What each of a consumer's hosts has last responded to a probe, and the order that follows.

use std::cmp::Reverse;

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

/// The result of a probe.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Response {
    /// The host belongs to a cluster with the consumer's log.
    Member(Probe),
    /// The host is a venue by itself.
    Alone,
    /// The host refuses the probe, or has no log, another log or an earlier timeline.
    Failed,
    /// The probe has timed out, and so would a connection.
    Silent,
}

impl Response {
    /// `None`: the host is no member of the consumer's cluster, as far as is known.
    pub const fn probe(self) -> Option<Probe> {
        match self {
            Self::Member(probe) => Some(probe),
            Self::Alone | Self::Failed | Self::Silent => None,
        }
    }

    const fn can_serve(self) -> bool {
        match self {
            Self::Member(probe) => !probe.is_stalled,
            Self::Alone => true,
            Self::Failed | Self::Silent => false,
        }
    }
}

/// By the position of each host in the consumer's list. `None`: its probe has not ended.
#[derive(Debug)]
pub struct Responses(Vec<Option<Response>>);

impl Responses {
    pub(super) fn none(host_count: usize) -> Self {
        Self(vec![None; host_count])
    }

    pub(super) const fn host_count(&self) -> usize {
        self.0.len()
    }

    pub(super) fn forget(&mut self) {
        self.0.fill(None);
    }

    pub(super) fn set(&mut self, host: usize, response: Response) {
        self.0[host] = Some(response);
    }

    pub(super) fn of(&self, host: usize) -> Option<Response> {
        self.0[host]
    }

    pub(super) fn is_silent(&self, host: usize) -> bool {
        matches!(self.0[host], None | Some(Response::Silent))
    }

    fn except(&self, host: usize) -> impl Iterator<Item = Option<Response>> {
        (0..self.0.len()).filter(move |other| *other != host).map(|other| self.0[other])
    }

    /// Whether the probes of all hosts except `host` have ended.
    pub(crate) fn is_complete_without(&self, host: usize) -> bool {
        self.except(host).all(|response| response.is_some())
    }

    /// Whether a consumer that has lost `host` can connect without a wait for a silent one.
    pub fn has_choice_after(&self, host: usize) -> bool {
        let is_prompt = |response| !matches!(response, None | Some(Response::Silent));
        let has_returned = self.0[host].is_some_and(Response::can_serve);
        self.except(host).flatten().any(Response::can_serve)
            || self.except(host).all(is_prompt)
            || has_returned && self.is_complete_without(host)
    }

    /// Whether a host other than `host` has a greater rank than `followed`.
    pub(super) fn has_better_than(&self, host: usize, followed: Probe) -> bool {
        let mut others = self.except(host).flatten().filter_map(Response::probe);
        others.any(|other| other.rank() > followed.rank())
    }

    /// The greatest rank comes first. Equal hosts keep their order.
    pub(super) fn sort_by_rank(&self, hosts: &mut [usize]) {
        let rank = |host: usize| self.0[host]?.probe().map(Probe::rank);
        hosts.sort_by_key(|host| Reverse(rank(*host)));
    }

    /// Otherwise the hosts keep their order.
    pub(super) fn move_failed_to_end(&self, hosts: &mut [usize], followed: Option<usize>) {
        hosts.sort_by_key(|host| {
            let is_followed = followed == Some(*host);
            match self.0[*host] {
                None | Some(Response::Silent) if is_followed => Prospect::FollowedAndSilent,
                None | Some(Response::Silent) => Prospect::Silent,
                Some(Response::Failed) => Prospect::Failed,
                Some(_) if is_followed => Prospect::Followed,
                Some(Response::Member(probe)) if probe.is_stalled => Prospect::Stalled,
                Some(Response::Member(probe)) if !probe.has_leader => Prospect::Leaderless,
                Some(_) => Prospect::Good,
            }
        });
    }
}

/// What a new connection to a host promises, the best first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Prospect {
    Good,
    Leaderless,
    Stalled,
    /// The consumer has just lost or left it.
    Followed,
    Failed,
    /// A connection would probably wait for its timeout.
    Silent,
    FollowedAndSilent,
}
