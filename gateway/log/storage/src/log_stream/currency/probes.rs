//! Asks the hosts of a source how far they are.

use super::{Probe, Response};
use crate::identity::Identity;
use crate::log_stream::status_link::status_of;
use crate::log_stream::subscription::{Source, Subscription};
use crate::membership::status::{Status, Unfit};
use std::cmp::Reverse;
use std::io;

impl From<&Status> for Probe {
    fn from(status: &Status) -> Self {
        Self {
            committed_seq: status.chain.0,
            has_leader: status.leader != 0,
            is_stalled: matches!(status.unfit, Some(Unfit::DiskStalled | Unfit::EngineStalled)),
        }
    }
}

/// The hosts of a source at one moment, the best to follow first. Equal ones keep their order.
pub struct Ranking {
    source: Source,
    /// In the same order. `None`: it does not respond, or has another log or an earlier timeline.
    probes: Vec<Option<Probe>>,
}

impl Ranking {
    /// Asks all hosts at once. Only those with `log` count, if that is known.
    pub fn of(source: &Source, log: Option<Identity>) -> Self {
        let mut hosts: Vec<_> = std::thread::scope(|scope| {
            let ask = |host| scope.spawn(move || (probe(source, host, log), host));
            let threads = Vec::from_iter(source.hosts.iter().map(String::as_str).map(ask));
            threads.into_iter().map(|it| it.join().expect("a probe does not panic")).collect()
        });
        hosts.sort_by_key(|(probe, _)| Reverse(probe.map(Probe::rank)));
        let probes = hosts.iter().map(|(probe, _)| *probe).collect();
        let hosts = hosts.into_iter().map(|(_, host)| host.to_owned()).collect();
        Self { source: Source { hosts, key: source.key.clone() }, probes }
    }

    /// The hosts in this order.
    pub const fn source(&self) -> &Source {
        &self.source
    }

    /// The last sequence that any host knows to be committed; 0: none belongs to a cluster.
    pub fn committed_seq(&self) -> u64 {
        self.probes.iter().flatten().map(|probe| probe.committed_seq).max().unwrap_or(0)
    }

    /// The hosts without a response, if another one belongs to a cluster.
    pub fn silent_members(&self) -> Vec<&str> {
        let is_cluster = self.probes.iter().any(Option::is_some);
        let hosts = self.source.hosts.iter().zip(&self.probes);
        let silent = hosts.filter(|(_, probe)| is_cluster && probe.is_none());
        silent.map(|(host, _)| host.as_str()).collect()
    }

    /// The responses of one host, and of the others.
    fn split(&self, host: &str) -> (Option<Probe>, Vec<Probe>) {
        let all = || self.source.hosts.iter().zip(&self.probes);
        let own = all().find(|(name, _)| *name == host).and_then(|(_, probe)| *probe);
        (own, all().filter(|(name, _)| *name != host).filter_map(|(_, probe)| *probe).collect())
    }
}

fn probe(source: &Source, host: &str, log: Option<Identity>) -> Option<Probe> {
    response_to(status_of(host, &source.key), log).probe()
}

/// What a host's status means to a consumer of `log`.
pub(super) fn response_to(status: io::Result<Option<Status>>, log: Option<Identity>) -> Response {
    let status = match status {
        Ok(Some(status)) => status,
        Ok(None) => return Response::Alone,
        Err(error) if error.kind() == io::ErrorKind::TimedOut => return Response::Silent,
        Err(_) => return Response::Failed,
    };
    let its_log = status.hello.as_ref().and_then(|hello| hello.log);
    let is_related =
        log.zip(its_log).is_none_or(|(own, its)| own.id == its.id && own.timeline <= its.timeline);
    if is_related && status.founder.is_none() {
        Response::Member(Probe::from(&status))
    } else {
        Response::Failed
    }
}

/// Whether the host responds, belongs to a cluster, and knows no leader.
pub fn is_leaderless(source: &Source, host: &str) -> bool {
    matches!(status_of(host, &source.key), Ok(Some(status)) if status.leader == 0)
}

/// Calls `open`, and again with the better hosts first if the one that has responded says itself
/// that it is cut off or stalled. So a new consumer does not begin with an old state.
///
/// # Errors
/// Those of `open`.
pub fn subscribe_to_current_host<E>(
    source: &Source,
    open: impl Fn(&Source) -> Result<Subscription, E>,
) -> Result<Subscription, E> {
    let subscription = open(source)?;
    let log = subscription.begin().log;
    let own = (source.hosts.len() > 1).then(|| probe(source, subscription.host(), log)).flatten();
    let Some(own) = own.filter(|own| own.is_stalled || !own.has_leader) else {
        return Ok(subscription);
    };
    let ranking = Ranking::of(source, log);
    let (_, others) = ranking.split(subscription.host());
    if others.iter().all(|other| other.rank() <= own.rank()) {
        return Ok(subscription);
    }
    drop(subscription);
    open(ranking.source())
}
