//! Who takes part: what the operator asks, new hosts, and what other threads may know.

use super::{Phase, Replica};
use crate::conf_change::conf_change;
use sbe_schemas::journal::HostChange;
use storage::membership::members::{self, Member, Part};
use storage::membership::status::{Asked, Status};
use sys::Disk;

/// Ticks between two looks at who takes part.
pub(super) const MEMBERS_TICKS: u64 = 10;
/// A new host counts for the majority once it has confirmed some batches and lacks no more than
/// this.
const BEHIND_MAX: u64 = 64;

impl<D: Disk> Replica<D> {
    /// Tells other threads how things are.
    pub(super) fn report(&self) {
        let (state, raft) = (&self.vote.state, &self.node.raft);
        let behind = |member: &Member| {
            let progress = raft.prs().get(member.id).filter(|_| self.leads())?;
            // A silent host is behind by an unknown amount.
            let heard = self.heard.get(&member.id).copied().unwrap_or_default();
            let silent = heard + 2 * (self.settings.election_ticks as u64) < self.ticks;
            if silent && member.id != state.id {
                return None;
            }
            Some(self.committed.saturating_sub(progress.matched))
        };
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
            line_b: 0,
        };
        status.choose_line_b(!matches!(self.phase, Phase::Live) || self.behind.is_some());
        self.shared.set_status(status);
    }

    /// As leader: does what the operator asks, and lets new hosts take part, one change at a time.
    pub(super) fn administrate(&mut self) {
        for asked in self.shared.take_asked() {
            let named = |name: &str| self.members().iter().find(|m| m.name == name).cloned();
            match asked {
                Asked::Remove(name) => {
                    if let Some(member) = named(&name) {
                        self.change(&member, None);
                    }
                }
                Asked::HandOver(name) => {
                    if let Some(member) = named(&name) {
                        self.node.transfer_leader(member.id);
                    }
                }
            }
        }
        if let Some((member, part)) = self.next_change() {
            self.change(&member, part);
        }
        if self.rules < self.settings.rules && self.leads() {
            self.compare_rules();
        }
    }

    /// A new host first gets the log. Once it is current it replaces the one whose name it has, and
    /// counts for the majority.
    fn next_change(&self) -> Option<(Member, Option<Part>)> {
        let state = &self.vote.state;
        for hello in self.shared.hellos() {
            let Some(member) = state.members.iter().find(|member| member.id == hello.id) else {
                if state.removed.contains(&hello.id) {
                    continue;
                }
                let (id, name, address) = (hello.id, hello.name, hello.address);
                let member = Member { id, name, address, part: Part::Learner };
                return Some((member, Some(Part::Learner)));
            };
            let confirmed = self.node.raft.prs().get(member.id)?.matched;
            // In a short log, a host that has never answered lacks little, too.
            let is_current = confirmed > 0 && confirmed + BEHIND_MAX >= self.committed;
            if member.part == Part::Learner && is_current {
                let same_name = |m: &&Member| m.name == member.name && m.id != member.id;
                return Some(match state.members.iter().find(same_name) {
                    Some(replaced) => (replaced.clone(), None),
                    None => (member.clone(), Some(Part::Voter)),
                });
            }
        }
        None
    }

    /// As leader: newer rules may begin once every host has a program that knows them.
    pub(super) fn compare_rules(&mut self) {
        let hellos = self.shared.hellos();
        let own = self.vote.state.id;
        let others = self.members().iter().filter(|member| member.id != own);
        let known = others.map(|m| hellos.iter().find(|h| h.id == m.id).map_or(1, |h| h.rules));
        self.rules = self.rules.max(known.min().unwrap_or(u16::MAX).min(self.settings.rules));
    }

    /// Gives a host this part, or removes it. Without effect while an earlier change is not
    /// committed.
    fn change(&mut self, member: &Member, part: Option<Part>) {
        if !self.leads() || self.node.raft.has_pending_conf() {
            return;
        }
        let change = conf_change(&members::command(member, part));
        // Refused while leadership is handed over: the next look tries again.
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
        self.network.connect_to(&self.vote.state.members);
        self.report();
    }

    /// Lets the changes count that are on the device.
    pub(super) fn finish_changes(&mut self) {
        while let Some((number, change)) = self.changing.front()
            && *number <= self.vote.saved()
        {
            let applied = self.node.apply_conf_change(&conf_change(change));
            applied.expect("a change that was committed can be applied");
            members::apply(&mut self.node.mut_store().members, change);
            self.changing.pop_front();
            self.tell_applied();
        }
    }
}
