//! Who takes part: new hosts, replacements, new addresses, and what other threads may know.

use super::{Phase, Replica};
use crate::conf_change::conf_change;
use engine::Rules;
use raft::StateRole;
use sbe_schemas::journal::HostChange;
use std::sync::atomic::Ordering;
use storage::membership::members::{self, Hello, Member, Part};
use storage::membership::status::{Fault, Status, Unfit};
use sys::Disk;

/// Ticks between two looks at who takes part.
pub(super) const MEMBERS_TICKS: u64 = 10;
/// A new host counts for the majority once it has confirmed some batches and lacks no more than
/// this.
const BEHIND_MAX: u64 = 64;

/// Members, with those that are being replaced. They must fit the vote file.
const MEMBERS_MAX: usize = 12;

impl<D: Disk> Replica<D> {
    /// Shows other threads how things are.
    pub(super) fn report(&self) {
        let state = &self.vote.state;
        let raft = &self.node.raft;
        let behind = |member: &Member| {
            // A silent host is behind by an unknown amount.
            (self.leads() && self.is_alive(member.id))
                .then(|| self.committed.saturating_sub(self.matched(member.id)))
        };
        let end = self.node.store().end_of(self.committed);
        let mut status = Status {
            id: state.id,
            term: raft.term,
            leader: raft.leader_id,
            committed: self.committed,
            behind: state.members.iter().map(behind).collect(),
            members: state.members.clone(),
            members_at: state.members_at,
            removed: state.removed.clone(),
            mark: state.mark,
            chain: (end.next_seq - 1, end.chain),
            starts: state.starts.clone(),
            unfit: self.fitness.unfit,
            rules: self.rules,
            ..Status::default()
        };
        let catches_up = !matches!(self.phase, Phase::Live) || self.behind.is_some();
        let unfit =
            |id| if id == self.id() { self.fitness.unfit } else { self.shared.peer(id)?.unfit };
        status.choose_line_b(catches_up, unfit);
        self.shared.set_status(status);
        if self.leads.is_some() && raft.state != StateRole::Leader {
            self.shared.has_lost_lead.store(true, Ordering::Release);
        }
    }

    /// Follows what other threads have learnt. As leader, also makes the next change of the members.
    pub(super) fn administrate(&mut self) {
        let hellos = self.shared.hellos();
        self.connect(&hellos);
        self.remember_starts(&hellos);
        self.check_clock();
        let is_removed = self.vote.state.removed.contains(&self.id());
        if let Some(fault) = self.shared.fault().or(is_removed.then_some(Fault::Removed)) {
            return self.fail(fault);
        }
        if !self.leads() {
            self.leads_since = self.ticks;
            return;
        }
        if let Some((member, part)) =
            hellos.into_iter().chain(self.shared.own()).find_map(|hello| self.change_for(hello))
        {
            self.change(&member, part);
        }
        if self.rules < self.settings.rules {
            self.compare_rules();
        }
    }

    /// Connects to the members where they are now, and to those that joined while this host was away.
    fn connect(&mut self, hellos: &[Hello]) {
        let mut hosts = self.members().to_vec();
        for hello in hellos {
            match hosts.iter_mut().find(|host| host.id == hello.id) {
                Some(host) => host.address.clone_from(&hello.address),
                None if self.last_contact.contains_key(&hello.id)
                    && !self.vote.state.removed.contains(&hello.id) =>
                {
                    hosts.push(learner(hello.clone()))
                }
                None => {}
            }
        }
        self.network.connect_to(&hosts);
    }

    fn remember_starts(&mut self, hellos: &[Hello]) {
        for Hello { id, starts: [_, start], .. } in hellos {
            let state = &mut self.vote.state;
            if state.members.iter().any(|member| member.id == *id)
                && state.starts.get(id).unwrap_or(&0) < start
            {
                state.starts.insert(*id, *start);
                self.vote.save_soon();
            }
        }
    }

    pub(super) fn voters(&self) -> impl Iterator<Item = u64> {
        self.members().iter().filter(|member| member.part == Part::Voter).map(|member| member.id)
    }

    pub(super) fn quorum(&self) -> usize {
        self.voters().count() / 2 + 1
    }

    pub(super) fn name_of(&self, host: u64) -> String {
        self.members()
            .iter()
            .find(|member| member.id == host)
            .map_or_else(|| host.to_string(), |member| member.name.clone())
    }

    /// A host that is silent for so long counts as down.
    pub(super) fn silence_ticks(&self) -> u64 {
        2 * self.settings.election_ticks as u64
    }

    pub(super) fn is_alive(&self, host: u64) -> bool {
        let is_received = self.last_contact.get(&host).is_some_and(|received| {
            received.is_connected && received.tick + self.silence_ticks() >= self.ticks
        });
        host == self.id() || is_received && !self.disputed.contains_key(&host)
    }

    /// As leader: the last batch that a host has written.
    pub(super) fn matched(&self, host: u64) -> u64 {
        self.node.raft.prs().get(host).map_or(0, |progress| progress.matched)
    }

    /// In a short log, a host that has written nothing lacks little, too.
    pub(super) fn is_current(&self, host: u64) -> bool {
        let is_writing =
            self.shared.peer(host).is_none_or(|peer| peer.unfit != Some(Unfit::DiskStalled));
        self.is_alive(host)
            && is_writing
            && self.matched(host) > 0
            && self.matched(host) + BEHIND_MAX >= self.committed
    }

    /// A new host first gets the log. Once it is current it replaces the member whose name it has,
    /// and votes.
    ///
    /// Only a member that is down is replaced, and it leaves first. Each of the two steps then needs no
    /// host beyond those that already form the quorum, which is all that joint consensus would give.
    fn change_for(&self, hello: Hello) -> Option<(Member, Option<Part>)> {
        let state = &self.vote.state;
        let replaced =
            state.members.iter().find(|member| member.name == hello.name && member.id != hello.id);
        let may_run = |old: &Member| {
            let received = self
                .last_contact
                .get(&old.id)
                .map_or(0, |received| received.tick)
                .max(self.leads_since);
            self.is_alive(old.id)
                || old.address != hello.address && received + self.silence_ticks() >= self.ticks
        };
        if state.removed.contains(&hello.id) || replaced.is_some_and(may_run) {
            return None;
        }
        let Some(member) = state.members.iter().find(|member| member.id == hello.id) else {
            return (state.members.len() < MEMBERS_MAX)
                .then(|| (learner(hello), Some(Part::Learner)));
        };
        if member.address != hello.address && !hello.address.is_empty() {
            return Some((Member { address: hello.address, ..member.clone() }, Some(member.part)));
        }
        let joins = member.part == Part::Learner;
        match replaced {
            _ if !self.is_current(member.id) => None,
            Some(replaced) => Some((replaced.clone(), None)),
            None => joins.then(|| (member.clone(), Some(Part::Voter))),
        }
    }

    /// As leader: newer rules may begin once every host has a program that knows them. An absent
    /// host can return only with one that knows the oldest rules that are served.
    pub(super) fn compare_rules(&mut self) {
        let hellos = self.shared.hellos();
        let own = self.vote.state.id;
        let others = self.members().iter().filter(|member| member.id != own);
        let oldest = Rules::OLDEST_SERVED.version() as u16;
        let hello_of = |member: &Member| hellos.iter().find(|hello| hello.id == member.id);
        let known = others.map(|member| hello_of(member).map_or(oldest, |hello| hello.rules));
        self.rules = self.rules.max(known.min().unwrap_or(u16::MAX).min(self.settings.rules));
    }

    /// Gives a host this part, or removes it. Without effect while an earlier change is not
    /// committed.
    pub(super) fn change(&mut self, member: &Member, part: Option<Part>) {
        if !self.leads() || self.node.raft.has_pending_conf() {
            return;
        }
        let change = conf_change(&members::command(member, part));
        // Rejected while leadership is handed over: the next look tries again.
        let _ = self.node.propose_conf_change(Vec::new(), change);
        self.take_ready();
    }

    /// A change of the hosts was committed. It counts once it is on the device: a host that forgot it
    /// could take a minority for a majority.
    pub(super) fn take_change(&mut self, number: u64, change: &HostChange) {
        if !self.vote.state.take(number, change) {
            return; // Known when this host joined.
        }
        self.vote.save_soon();
        self.changing.push_back((number, *change));
        self.connect(&self.shared.hellos());
        self.report();
    }

    /// Lets the changes count that are on the device.
    pub(super) fn finish_changes(&mut self) {
        while let Some(&(number, change)) = self.changing.front()
            && number <= self.vote.saved()
        {
            let is_removed = self.vote.state.removed.contains(&self.id());
            if is_removed && self.node.raft.state == StateRole::Leader {
                self.retire();
            }
            let applied = self.node.apply_conf_change(&conf_change(&change));
            applied.expect("a change that was committed can be applied");
            members::apply(&mut self.node.mut_store().members, &change);
            let members = &self.node.store().members;
            self.host_names.learn(members);
            tracing::info!("cluster: the members are now {}", describe(members));
            self.changing.pop_front();
            self.report_applied();
        }
    }

    /// Ends the term of a leader that is removed. Raft would leave it in office, and then panic
    /// because it has no progress.
    fn retire(&mut self) {
        self.node.raft.bcast_append();
        self.take_ready();
        if let Some(successor) = self.successor() {
            self.start_election_at(successor);
        }
        self.fail(Fault::Removed);
    }
}

/// For the log: `a, b, c (learner)`.
fn describe(members: &[Member]) -> String {
    let name = |member: &Member| match member.part {
        Part::Voter => member.name.clone(),
        Part::Learner => format!("{} (learner)", member.name),
    };
    let mut names = Vec::from_iter(members.iter().map(name));
    names.sort();
    names.join(", ")
}

fn learner(Hello { id, name, address, .. }: Hello) -> Member {
    Member { id, name, address, part: Part::Learner }
}
