//! Whether a data directory may be used by this host, judged with the hosts that are reachable.
//!
//! These checks give an early, clear error. Safety does not depend on them: running hosts reject
//! the same directories when they connect (`Status::objection_to`,
//! `cluster/src/replica/history.rs`).

use super::Host;
use anyhow::{bail, ensure};
use engine::log::FIX_FOR_OLD_PEER;
use std::collections::BTreeSet;
use std::path::Path;
use storage::identity::Identity;
use storage::membership::members::Hello;
use storage::membership::status::Fault;
use storage::membership::{Member, Status};
use storage::truncation::retired_members;
use sys::RealDisk;

const START_EMPTY: &str = "move this data directory aside and start with an empty one";

impl Host {
    /// Fails if hosts that are too old to be peers have a leader. Others are refused as they connect.
    pub(super) fn check_releases(statuses: &[(String, Status)]) -> anyhow::Result<()> {
        for (name, status) in statuses {
            let is_too_old = status.hello.as_ref().is_none_or(Hello::is_too_old);
            ensure!(
                status.leader == 0 || !is_too_old,
                "host {name} runs a release before 0.8.0\n  fix: {FIX_FOR_OLD_PEER}"
            );
        }
        Ok(())
    }

    /// For the directory of a member.
    pub(super) fn check_membership(&mut self, data: &Path) -> anyhow::Result<()> {
        let statuses = if self.vote.is_some() { self.statuses() } else { Vec::new() };
        Self::check_releases(&statuses)?;
        let Some(vote) = &mut self.vote else { return Ok(()) };
        let state = &mut vote.state;
        if let Some(own) = state
            .members
            .iter()
            .find(|member| member.id == state.id && member.name != self.table.name)
        {
            bail!(
                "this is the data directory of host {}, not of {}\n  fix: correct cluster.name or --host, or {START_EMPTY}",
                own.name,
                self.table.name
            );
        }
        let is_known =
            |id: &u64| *id == state.id || state.members.iter().any(|member| member.id == *id);
        let own = Identity::read(&RealDisk, data)?;
        let is_related = |status: &Status| {
            status.members.iter().any(|m| is_known(&m.id)) || own.is_some() && log_of(status) == own
        };
        let (related, mut others): (Vec<_>, Vec<_>) =
            statuses.iter().filter(|(_, s)| s.founder.is_none()).partition(|(_, s)| is_related(s));
        for (name, status) in &others {
            let is_later = own
                .zip(log_of(status))
                .is_some_and(|(own, its)| own.id == its.id && own.timeline < its.timeline);
            if is_later || status.removed.iter().any(is_known) {
                // Otherwise retired directories could form a quorum while that host is down.
                state.fault = Some(Fault::Removed);
                vote.save()?;
                bail!(
                    "host {name} has truncated the log, recovered from a lost quorum, or replaced all \
                     members that this host knows\n  fix: {START_EMPTY}"
                );
            }
        }
        // Hosts of an earlier timeline stop once they see this one. One stray host must not keep the
        // real members from starting.
        others.retain(|(_, status)| !state.removed.contains(&status.id));
        if let Some((name, _)) = others.first()
            && others.len() > self.table.hosts.len() / 2
        {
            bail!(
                "host {name} has another log than this data directory\n  fix: correct cluster.hosts, or {START_EMPTY}"
            );
        }
        for (name, status) in related {
            ensure!(
                status.id != state.id,
                "host {name} runs on a clone of this data directory\n  fix: {START_EMPTY}"
            );
            ensure!(
                !status.removed.contains(&state.id) || state.fault == Some(Fault::RolledBack),
                Fault::Removed
            );
            if state
                .starts
                .get(&state.id)
                .is_some_and(|own| status.starts.get(&state.id) > Some(own))
            {
                state.fault.get_or_insert(Fault::RolledBack);
            }
        }
        match state.fault {
            Some(fault @ Fault::RolledBack) => tracing::warn!("cluster: {fault}"),
            Some(fault) => bail!(fault),
            None => {}
        }
        let known = state.members.clone();
        self.check_name_is_free(
            statuses.iter().flat_map(|(_, status)| &status.members).chain(&known),
        )
    }

    /// For a directory with a log that belongs to no cluster.
    pub(super) fn check_founding(&self, data: &Path, is_first: bool) -> anyhow::Result<()> {
        ensure!(
            is_first,
            "this log belongs to no cluster. To begin a cluster with it, add --first-host. To join \
             one, use an empty data directory"
        );
        let Some((name, status)) = self.statuses().into_iter().find(|(_, s)| s.founder.is_none())
        else {
            return Ok(());
        };
        ensure!(
            !retired_members(&RealDisk, data)?.contains(&status.id),
            "host {name} still runs on the previous timeline\n  fix: stop the other hosts and move \
             their data directories aside; keep this one"
        );
        bail!("host {name} belongs to a cluster already\n  fix: {START_EMPTY}")
    }

    /// Fails if a member of this name runs at another address.
    pub(super) fn check_name_is_free<'a>(
        &self,
        members: impl Iterator<Item = &'a Member>,
    ) -> anyhow::Result<()> {
        let name = &self.table.name;
        let elsewhere = members
            .filter(|member| member.name == *name && member.address != self.table.hosts[name]);
        for (address, id) in
            elsewhere.map(|member| (&member.address, member.id)).collect::<BTreeSet<_>>()
        {
            ensure!(
                !super::status_of(address, &self.key)
                    .is_ok_and(|status| status.is_some_and(|s| s.id == id)),
                "host {name} of this cluster is running at {address}\n  fix: check cluster.hosts. \
                 To replace that host, stop it first, or add this one under a new name"
            );
        }
        Ok(())
    }
}

pub(super) fn log_of(status: &Status) -> Option<Identity> {
    status.hello.as_ref()?.log
}
