//! A host without data: it copies the data of a running member, or founds the cluster.
//!
//! Silence does not prove that there is no cluster. So an empty `--first-host` founds one only when
//! a majority of the named hosts is empty, too, and supports it. Each supports one host at a time.

use super::Host;
use super::checks::log_of;
use crate::server::monitoring::systemd::FOUNDING;
use anyhow::{Context, bail};
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::io::Write;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use storage::identity::random_id;
use storage::log_stream::StartAt;
use storage::log_stream::copy::{
    begin_receiving, finish_receiving, is_unfinished, receive_files, receive_until,
};
use storage::log_stream::lobby::Lobby;
use storage::log_stream::status_link::status_of;
use storage::log_stream::subscription::{Source, Subscription};
use storage::membership::members::Hello;
use storage::membership::vote_file::HostState;
use storage::membership::{Shared, Status, StoredVote};
use sys::RealDisk;
use sys::threads::clock::utc_now_ns;

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// A founder is unreachable while it creates its log. It keeps its support for this long.
const SUPPORT_TIMEOUT: Duration = Duration::from_secs(60);

impl Host {
    /// Returns with a vote if it has joined, and without one if it may found the cluster.
    pub(super) fn join(
        &mut self,
        data: &Path,
        listen: SocketAddr,
        is_first: bool,
        stop: &AtomicBool,
        out: &mut impl Write,
    ) -> anyhow::Result<()> {
        let own = self.table.name.clone();
        let mut support = Support {
            founder: if is_first { own.clone() } else { String::new() },
            seen: Instant::now(),
        };
        let shared = Arc::<Shared>::default();
        shared.set_own(Hello::default()); // Reports the clock.

        let publish = |founder: &str| {
            shared.set_status(Status { founder: Some(founder.into()), ..Status::default() })
        };
        publish(&support.founder);
        let keys = [&self.key].into_iter().chain(&self.read_keys).cloned().collect();
        let _lobby = Lobby::open(listen, keys, Arc::clone(&shared))
            .with_context(|| format!("log_stream.listen: cannot listen on {listen}"))?;
        let mut knows_cluster = is_unfinished(data)?;
        let mut is_announced = false;
        let mut skewed = BTreeSet::new();
        while !stop.load(Ordering::Relaxed) {
            let asked_ns = utc_now_ns();
            let statuses = self.statuses();
            Self::check_releases(&statuses)?;
            let (members, empty): (Vec<_>, Vec<_>) =
                statuses.into_iter().partition(|(_, s)| s.founder.is_none());
            knows_cluster |= !members.is_empty();
            if knows_cluster {
                support.founder.clear()
            } else {
                support.update(&own, is_first, &empty)
            }
            publish(&support.founder);
            // The founder is the only voter at first, so nothing later would stop a wrong clock.
            let skew_ns = self.table.clock_skew_ms * 1_000_000;
            let agreeing = asked_ns.saturating_sub(skew_ns)..=utc_now_ns() + skew_ns;
            let mut supporters = 0;
            for (name, status) in
                empty.iter().filter(|(_, status)| status.founder.as_ref() == Some(&own))
            {
                if status.hello.as_ref().is_none_or(|hello| agreeing.contains(&hello.time)) {
                    supporters += 1;
                } else if skewed.insert(name.clone()) {
                    tracing::warn!(
                        "cluster: the clocks of {own} and {name} differ by more than cluster.clock_skew_ms. \
                         Founding needs a majority whose clocks agree"
                    );
                }
            }
            if support.founder == own && supporters + 1 > self.table.hosts.len() / 2 {
                return Ok(());
            }
            if !std::mem::replace(&mut is_announced, true) {
                writeln!(out, "waiting for a host of the cluster")?;
                if is_first && !knows_cluster {
                    writeln!(
                        out,
                        "{FOUNDING}{}",
                        self.table.hosts.keys().cloned().collect::<Vec<_>>().join(", ")
                    )?;
                }
            }
            if self.copy_from_any(members, data, out)? {
                return Ok(());
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        bail!("stopped before another host was found")
    }

    /// Tries the most advanced host first. Its snapshot may be damaged.
    fn copy_from_any(
        &mut self,
        mut members: Vec<(String, Status)>,
        data: &Path,
        out: &mut impl Write,
    ) -> anyhow::Result<bool> {
        let removed: Vec<u64> =
            members.iter().flat_map(|(_, status)| &status.removed).copied().collect();
        members.retain(|(_, status)| !removed.contains(&status.id));
        members.sort_by_key(|(_, status)| Reverse(status.committed));
        let Some((first, newest)) = members.first() else { return Ok(false) };
        let is_related = |other: &Status| {
            newest.member(other.id).is_some()
                || other.member(newest.id).is_some()
                || log_of(other).is_some() && log_of(other) == log_of(newest)
        };
        if let Some((second, _)) = members[1..].iter().find(|(_, status)| !is_related(status)) {
            bail!(
                "hosts {first} and {second} belong to different clusters\n  fix: correct cluster.hosts"
            );
        }
        self.check_name_is_free(newest.members.iter())?;
        for (name, status) in members {
            writeln!(out, "copying the data of host {name}")?;
            match self.copy_from(&name, status, data) {
                Ok(()) => return Ok(true),
                Err(error) => tracing::warn!("cluster: {error:#}. Retrying"),
            }
        }
        Ok(false)
    }

    fn copy_from(&mut self, name: &str, status: Status, data: &Path) -> anyhow::Result<()> {
        let hosts = vec![self.table.hosts[name].clone()];
        let source = Source { hosts, key: self.key.clone() };
        let mut subscription = Subscription::open(&source, StartAt::Newest, true)?;
        begin_receiving(data)?;
        receive_files(data, &mut subscription)?;
        // From the mark on it knows the numbers of the batches.
        receive_until(status.mark.1, data, &mut subscription)?;
        // Who takes part may have changed before the snapshot that was copied.
        let status = status_of(&self.table.hosts[name], &self.key)?
            .filter(|now| now.id == status.id)
            .unwrap_or(status);
        log_of(&status).map_or(Ok(()), |log| log.write(&RealDisk, data))?;
        let before = self.vote.as_ref().map(|vote| &vote.state);
        let state = HostState::with_copy(before, random_id(), status);
        self.vote = Some(StoredVote::create(&RealDisk, data, state)?);
        Ok(finish_receiving(data)?)
    }
}

/// The host that this one lets found the cluster; empty: none.
struct Support {
    founder: String,
    seen: Instant,
}

impl Support {
    /// Support for another host ends only when that one has withdrawn, or is gone. Of several
    /// candidates, the others withdraw in favour of the first by name.
    fn update(&mut self, own: &str, is_first: bool, empty: &[(String, Status)]) {
        let is_candidate =
            |(name, status): &&(String, Status)| status.founder.as_ref() == Some(name);
        match empty.iter().find(|(name, _)| *name == self.founder) {
            Some(supported) if is_candidate(&supported) => {}
            None if ![own, ""].contains(&self.founder.as_str())
                && self.seen.elapsed() < SUPPORT_TIMEOUT =>
            {
                return;
            }
            _ => {
                let candidates = empty.iter().filter(is_candidate).map(|(name, _)| name.as_str());
                self.founder =
                    candidates.chain(is_first.then_some(own)).min().unwrap_or_default().into();
            }
        }
        self.seen = Instant::now();
    }
}
