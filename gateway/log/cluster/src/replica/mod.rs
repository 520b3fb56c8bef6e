//! The log of one host of a cluster: what the partition appends to and polls.
//!
//! ```text
//! append ─► Raft ─► entries in memory ─► other hosts          (at once, before this host's device has them)
//!                                    └─► journal ─► written ─► Raft: a majority? ─► poll … release
//! ```
//! Messages of other hosts come and go through a [`Network`], which tests simulate. The journal is
//! written as on a single host.
//!
//! This file has the entries. The others:
//!
//! | file | has |
//! | --- | --- |
//! | `messages.rs` | the network |
//! | `membership.rs`, `requests.rs` | the members, and the operator's requests |
//! | `elections.rs`, `patience.rs` | election timeouts, also under packet loss |
//! | `fitness.rs`, `slow_disk.rs` | whether this host may lead |
//! | `loading.rs`, `catching_up.rs` | the start, and a host that is far behind |
//! | `forgetting.rs` | which batches stay in memory |
//! | `history.rs` | the checks for a diverged log |

mod catching_up;
pub mod contact;
mod elections;
mod fitness;
mod forgetting;
mod history;
mod loading;
mod log_time;
mod membership;
mod messages;
mod patience;
mod requests;
mod slow_disk;

pub use fitness::FitnessLimits;

use crate::entries::Entries;
use crate::network::Network;
use crate::old_batches::OldBatches;
use crate::raft_log;
use anyhow::Context;
use engine::log::encoded_bytes_under;
use engine::snapshot::Header;
use engine::{AppendError, CommandBuffer, Log, LogEvent};
use loading::{Loaded, load};
use raft::eraftpb::{Entry, HardState, Message, MessageType};
use raft::{Config, RawNode, StateRole, Storage};
use sbe_schemas::journal::HostChange;
use std::collections::{HashMap, VecDeque};
use std::io;
use std::sync::Arc;
use storage::journal::{CopyError, Journal};
use storage::membership::members::Member;
use storage::membership::status::Shared;
use storage::membership::vote_file::{StoredVote, VoteFile};
use sys::{Disk, RealDisk};

/// Batches that may wait for a majority. Commands that arrive meanwhile go together in the next one.
const IN_FLIGHT_BATCHES: u64 = 8;
/// Bytes of entries in one message.
const MESSAGE_BYTES: u64 = 1 << 20;
/// Messages with entries that a host may not have responded.
const MESSAGES_IN_FLIGHT: usize = 64;
/// A leader sends a heartbeat after this many ticks.
const HEARTBEAT_TICKS: usize = 2;

/// Time as Raft counts it, and memory.
#[derive(Clone, Copy, Debug)]
pub struct Settings {
    /// Bytes of batches that are kept in memory, at most, for a host that lacks them.
    pub kept_bytes: usize,
    /// Length of a tick.
    pub tick_ns: u64,
    /// A host that has not heard from a leader for this many ticks, up to twice as many, starts an
    /// election. A leader that does not hear from a majority for so long steps down.
    pub election_ticks: usize,
    /// The newest rules that this program knows.
    pub rules: u16,
}

impl Settings {
    const fn election_ns(&self) -> u64 {
        self.election_ticks as u64 * self.tick_ns
    }
}

/// What the partition is going through.
enum Phase {
    /// It gets the snapshot, then so many batches that were committed in earlier lives.
    Replaying {
        restored: bool,
        left: u64,
    },
    Live,
}

/// What depends on entries that are being written.
struct Waiting {
    /// Number that Raft has given to it.
    ready: u64,
    /// The last batch that must be written.
    last: u64,
    /// May be sent then.
    messages: Vec<Message>,
}

/// When a host was last heard.
struct LastContact {
    tick: u64,
    is_connected: bool,
}

/// The log of one host; see the top of this file.
pub struct Replica<D: Disk = RealDisk> {
    node: RawNode<Entries>,
    host_names: raft_log::HostNames,
    journal: Journal<D>,
    vote: StoredVote<D>,
    network: Box<dyn Network>,
    old: Box<dyn OldBatches>,
    shared: Arc<Shared>,
    settings: Settings,
    next_tick: u64,
    ticks: u64,
    last_contact: HashMap<u64, LastContact>,
    /// A message of a leader has arrived in this turn.
    hears_leader: bool,
    leader_contact: contact::LeaderContact,
    /// As leader: the hosts whose log differs, and a batch at which it does.
    disputed: HashMap<u64, u64>,
    /// As follower: the last batch that every host has, according to the leader.
    told_shared_end: u64,
    /// As leader: when every batch was last committed.
    log_time: u64,
    fitness: fitness::Fitness,
    slow_disk: slow_disk::SlowDisk,
    patience: patience::Patience,
    pending: Option<requests::Pending>,
    /// About the tick in which this host began to lead.
    leads_since: u64,
    /// The leader whose connection has ended.
    lost_leader: u64,
    /// Elections that this host has begun.
    elections: u64,
    /// Ticks for which elections are begun at once.
    fast_election_ticks: u64,
    /// Sent in this campaign, and without a response yet.
    vote_requests: Vec<Message>,
    phase: Phase,
    /// Last batch that is committed, as far as this host knows.
    committed: u64,
    /// As leader: the last committed batch of which the others know, and when to send them more.
    commit_index_sent: u64,
    commit_broadcast_due_ns: u64,
    /// Last batch that the journal has accepted, and the last that it has written.
    journaled: u64,
    written: u64,
    /// The journal has batches after `journaled` that another leader has replaced.
    must_rewind: bool,
    waiting: VecDeque<Waiting>,
    /// Committed changes of the hosts that are not on the device, by batch.
    changing: VecDeque<(u64, HostChange)>,
    /// The term in which the partition leads, as it was notified.
    leads: Option<u64>,
    /// Batches up to this one come from `old`, and the last one that has come.
    behind: Option<(u64, u64)>,
    needs_snapshot: bool,
    has_lost_lead: bool,
    /// The newest rules of this log, or that all hosts know.
    rules: u16,
}

impl<D: Disk> Replica<D> {
    /// Continues the log in `journal`. `begin` is the number of the batch before the first one
    /// after the snapshot, if the snapshot has it. Also returns this number.
    ///
    /// # Errors
    /// The journal cannot be read, or does not belong to the vote file.
    pub fn open(
        mut journal: Journal<D>,
        mut vote: StoredVote<D>,
        begin: Option<u64>,
        mut network: Box<dyn Network>,
        old: Box<dyn OldBatches>,
        shared: Arc<Shared>,
        settings: Settings,
    ) -> anyhow::Result<(Self, u64)> {
        let Loaded { entries, begin, committed, state } =
            load(&journal, &vote, begin, settings.kept_bytes)?;
        journal.replicate(entries.end_of(committed).next_seq);
        vote.state = state;
        vote.save_soon();
        vote.knows(committed);
        network.connect_to(&entries.members);
        let last = entries.last();
        let config = Config {
            id: vote.state.id,
            election_tick: settings.election_ticks,
            heartbeat_tick: HEARTBEAT_TICKS,
            applied: committed,
            max_size_per_msg: MESSAGE_BYTES,
            max_inflight_msgs: MESSAGES_IN_FLIGHT,
            check_quorum: true,
            pre_vote: true,
            skip_bcast_commit: true,
            ..Config::default()
        };

        let host_names = raft_log::HostNames::default();
        host_names.learn(&entries.members);
        let node = RawNode::new(&config, entries, &raft_log::logger(host_names.clone()))
            .context("Raft rejects this log")?;
        let mut replica = Self {
            node,
            host_names,
            journal,
            vote,
            network,
            old,
            shared,
            settings,
            next_tick: 0,
            ticks: 0,
            last_contact: HashMap::new(),
            hears_leader: false,
            leader_contact: contact::LeaderContact::default(),
            disputed: HashMap::new(),
            told_shared_end: 0,
            log_time: 0,
            fitness: fitness::Fitness::default(),
            slow_disk: slow_disk::SlowDisk::default(),
            patience: patience::Patience::default(),
            pending: None,
            leads_since: 0,
            lost_leader: 0,
            elections: 0,
            fast_election_ticks: 0,
            vote_requests: Vec::new(),
            phase: Phase::Replaying { restored: false, left: committed.wrapping_sub(begin) },
            committed,
            commit_index_sent: committed,
            commit_broadcast_due_ns: 0,
            journaled: last,
            written: last,
            must_rewind: false,
            waiting: VecDeque::new(),
            changing: VecDeque::new(),
            leads: None,
            behind: None,
            needs_snapshot: false,
            has_lost_lead: false,
            rules: 1,
        };
        replica.fast_election_ticks = replica.fast_election_ticks_max();
        replica.take_ready();
        replica.report();
        Ok((replica, begin))
    }

    /// The files of this host.
    pub fn journal(&self) -> &Journal<D> {
        &self.journal
    }

    /// The same, for writes.
    pub fn journal_mut(&mut self) -> &mut Journal<D> {
        &mut self.journal
    }

    /// Writes everything to the device: the last step of a planned stop.
    ///
    /// # Errors
    /// See [`Journal::sync`] and [`StoredVote::save`].
    pub fn end(&mut self) -> io::Result<()> {
        self.journal.sync()?;
        self.vote.end_life()
    }

    /// Whether batches wait to be committed or applied.
    pub fn is_busy(&self) -> bool {
        let store = self.node.store();
        store.last() > self.committed || store.applied < self.committed
    }

    /// Whether the other hosts must soon learn what is committed.
    pub fn has_news(&self) -> bool {
        self.commit_broadcast_due_ns > 0
    }

    /// Whether another host has taken over from this one. Clients of this process must go there.
    pub fn has_lost_lead(&self) -> bool {
        self.has_lost_lead
    }

    /// The hosts of the cluster.
    pub fn members(&self) -> &[Member] {
        &self.vote.state.members
    }

    /// The file with the hosts of the cluster, for the shadow engine's thread.
    pub fn vote_file(&self) -> Arc<VoteFile<D>> {
        self.vote.file()
    }

    /// Number of this host.
    pub fn id(&self) -> u64 {
        self.vote.state.id
    }

    /// Number of the leader, as far as this host knows; 0: there is none.
    pub fn leader(&self) -> u64 {
        self.node.raft.leader_id
    }

    /// The current term.
    pub fn term(&self) -> u64 {
        self.node.raft.term
    }

    /// Whether this host leads and everything from before its term is committed.
    pub fn leads(&self) -> bool {
        self.node.raft.state == StateRole::Leader && self.node.raft.commit_to_current_term()
    }

    /// Its state in words, for failed tests.
    pub fn describe(&self) -> String {
        let raft = &self.node.raft;
        let store = self.node.store();
        let hosts: Vec<_> = raft.prs().iter().collect();
        format!(
            "{:?} of {:?} in term {}: applied {}, committed {}, written {}, journaled {}, last {}; \
             leads {:?}, waiting {:?}, {hosts:?}",
            raft.state,
            self.vote.state.members,
            raft.term,
            store.applied,
            self.committed,
            self.written,
            self.journaled,
            store.last(),
            self.leads,
            self.waiting.iter().map(|w| (w.ready, w.last)).collect::<Vec<_>>(),
        )
    }

    /// Last committed batch.
    pub fn committed(&self) -> u64 {
        self.committed
    }

    /// Whether no host has the batches that follow here. The process must replace all of its data
    /// except the vote file by a copy of another host's, and start again.
    pub fn needs_snapshot(&self) -> bool {
        self.needs_snapshot
    }

    // ----- entries -----

    /// Holds between turns. `Entries::push` asserts that sequences and checksums chain.
    fn assert_positions(&self) {
        let store = self.node.store();
        let raft = &self.node.raft;
        assert!(store.applied <= self.committed, "only committed batches are applied");
        assert!(self.committed <= raft.raft_log.committed, "only Raft commits");
        assert!(self.written <= self.journaled, "the journal writes what it has accepted");
        assert!(self.journaled <= store.last(), "the journal has no batch that the log lacks");
        assert!(self.commit_index_sent <= self.committed, "only committed batches are published");
        assert!(self.leads.is_none_or(|term| term <= raft.term), "no term is led before it begins");
    }

    /// Does what Raft requests: entries into memory, votes to the device, messages to the others.
    fn take_ready(&mut self) {
        while self.node.has_ready() {
            let mut ready = self.node.ready();
            let leads = self.node.raft.state == StateRole::Leader;
            if let Some(now) = ready.ss() {
                let term = self.node.raft.term;
                let leader = self.members().iter().find(|member| member.id == now.leader_id);
                let leader = match leader {
                    Some(leader) => format!("{} leads", leader.name),
                    None => "no leader is known".into(),
                };
                tracing::info!("cluster: {:?} in term {term}; {leader}", now.raft_state);
                self.report();
            }
            // A leader sends entries before its own device has them.
            let messages = ready.take_messages();
            self.send(messages);
            assert!(ready.snapshot().is_empty(), "snapshots are not given to Raft");
            for entry in ready.take_entries() {
                self.take_entry(entry, leads);
            }
            if let Some(state) = ready.hs() {
                self.remember(state.clone());
            }
            if let Some(last) = ready.take_committed_entries().last() {
                assert!(last.index > self.committed, "the commit index only grows");
                assert!(last.index <= self.node.store().last(), "a committed batch is in the log");
                self.committed = last.index;
                let next_seq = self.node.store().end_of(last.index).next_seq;
                self.journal.commit_to(next_seq);
            }
            let mut messages = ready.take_persisted_messages();
            // A host whose disk is slow is alive: otherwise the leader would step down.
            let alive = |m: &mut Message| m.get_msg_type() == MessageType::MsgHeartbeatResponse;
            let at_once = messages.extract_if(.., alive).collect();
            self.send(at_once);
            self.waiting.push_back(Waiting {
                ready: ready.number(),
                last: self.node.store().last(),
                messages,
            });
            self.node.advance_append_async(ready);
            self.write();
        }
    }

    fn take_entry(&mut self, entry: Entry, is_own: bool) {
        let store = self.node.mut_store();
        let before = entry.index - 1;
        if store.last() > before {
            // Another leader has replaced what this host had from the one before.
            assert!(before >= self.committed, "a committed batch is never replaced");
            store.truncate(before);
            for waiting in &mut self.waiting {
                waiting.last = waiting.last.min(before);
            }
            if self.journaled > before {
                self.journaled = before;
                self.must_rewind = true;
                self.written = self.written.min(before);
            }
        }
        assert!(entry.term >= store.end_of(before).term, "terms only grow along the log");
        store.push(entry, is_own);
    }

    /// Term and vote are on the device before any message that depends on them leaves.
    fn remember(&mut self, state: HardState) {
        let term = self.vote.state.term;
        let vote = self.vote.state.vote;
        assert!(state.term >= term, "the term only grows");
        assert!(state.term > term || vote == 0 || state.vote == vote, "a term has one vote");
        if (state.term, state.vote) != (term, vote) {
            self.vote.state.term = state.term;
            self.vote.state.vote = state.vote;
            self.save_vote();
        }
        self.node.mut_store().hard_state = state;
    }

    fn save_vote(&mut self) {
        if let Err(error) = self.vote.save() {
            panic!("cluster.vote cannot be written: {error}. Stopping: this host could vote twice");
        }
    }

    /// Tells Raft what is applied: a change of the hosts only once it is on the device.
    fn report_applied(&mut self) {
        let store = self.node.store();
        let applied = self.changing.front().map_or(store.applied, |(number, _)| number - 1);
        self.forget(applied);
        self.node.advance_apply_to(applied);
    }

    /// Moves entries to the journal, and tells Raft what is written.
    fn write(&mut self) -> usize {
        if self.must_rewind {
            if !self.journal.is_written() {
                return 0;
            }
            self.journal.rewind(self.node.store().end_of(self.journaled));
            self.must_rewind = false;
        }
        let mut done = 0;
        while let Some(slot) = self.node.store().get(self.journaled + 1) {
            match self.journal.append_copy(&slot.batch()) {
                Ok(()) => self.journaled += 1,
                Err(CopyError::Full) => break,
                Err(CopyError::OtherLog) => panic!("journal and entries differ: a bug"),
            }
            done += 1;
        }
        let durable_seq = self.journal.durable_seq();
        while self.written < self.journaled
            && self.node.store().end_of(self.written + 1).next_seq <= durable_seq + 1
        {
            self.written += 1;
        }
        while self.waiting.front().is_some_and(|first| first.last <= self.written)
            && let Some(waiting) = self.waiting.pop_front()
        {
            // What was true in an earlier term may have been replaced since.
            let term = self.node.raft.term;
            self.send(waiting.messages.into_iter().filter(|m| m.term >= term).collect());
            self.node.on_persist_ready(waiting.ready);
            done += 1;
        }
        done
    }
}

impl<D: Disk> Log for Replica<D> {
    fn append(&mut self, commands: &CommandBuffer, time: u64) -> Result<(), AppendError> {
        let raft = &self.node.raft;
        if raft.state != StateRole::Leader || self.leads != Some(raft.term) {
            return Err(AppendError::NotLeader);
        }
        let store = self.node.store();
        if store.last() >= self.committed + IN_FLIGHT_BATCHES {
            return Err(AppendError::Full);
        }
        let durable_seq = store.end_of(self.committed).next_seq - 1;
        let bytes = encoded_bytes_under(self.rules, commands);
        let mut tail = store.place(store.end_of(store.last()), bytes);
        let batch = tail.encode_unpadded(self.rules, commands, raft.term, time, durable_seq);
        // Rejected while leadership is handed over.
        let proposed = self.node.propose(Vec::new(), batch);
        self.commit_index_sent = self.committed;
        self.take_ready();
        self.sample_write();
        proposed.map_err(|_| AppendError::Full)
    }

    fn poll(&mut self) -> LogEvent<'_> {
        if let Phase::Replaying { restored, left } = &mut self.phase {
            if !std::mem::replace(restored, true) || *left > 0 {
                let event = self.journal.poll();
                self.rules = self.rules.max(rules_of(&event));
                return event;
            }
            self.journal.begin_copying();
            self.phase = Phase::Live;
        }
        let applied = self.node.store().applied;
        if applied < self.committed {
            let slot = self.node.store().get(applied + 1);
            let batch = slot.expect("not forgotten before it is applied").batch();
            self.rules = self.rules.max(batch.header.rules_version.get());
            return LogEvent::Committed(batch);
        }
        if self.leads.is_none() && self.leads() {
            self.check_clock();
            if self.fitness.unfit.is_some() {
                return LogEvent::Nothing;
            }
        }
        let raft = &self.node.raft;
        let leads = (self.leads() && self.node.store().term(applied).ok() == Some(raft.term))
            .then_some(raft.term);
        match (self.leads, leads) {
            (before, now) if before == now => LogEvent::Nothing,
            (None, Some(term)) => {
                self.leads = leads;
                self.compare_rules();
                self.report();
                LogEvent::Leading { term }
            }
            _ => {
                self.leads = None;
                self.has_lost_lead = true;
                LogEvent::Following
            }
        }
    }

    fn release(&mut self) {
        if let Phase::Replaying { left, .. } = &mut self.phase {
            self.journal.release();
            *left -= 1;
            return;
        }
        let store = self.node.mut_store();
        assert!(store.applied < self.committed, "only committed batches are applied");
        store.applied += 1;
        let applied = store.applied;
        let change = store.get(applied).and_then(|slot| slot.change());
        if let Some(change) = change {
            self.take_change(applied, &change);
        }
        self.vote.knows(applied);
        self.report_applied();
    }

    fn snapshot_taken(&mut self, seq: u64) {
        self.journal.snapshot_taken(seq);
    }

    fn turn(&mut self, now: u64) -> usize {
        self.finish_changes();
        let mut done = self.journal.turn(now) + self.write();
        done += self.receive();
        self.leader_contact.on_turn(now, std::mem::take(&mut self.hears_leader));
        if self.fault().is_some() {
            return done;
        }
        if self.pending.is_some() || self.shared.has_requests() {
            self.serve_requests();
        }
        self.compare_disks(now, done > 0);
        done += self.catch_up();
        done += self.tick(now) + self.broadcast_commit_index(now);
        self.take_ready();
        self.assert_positions();
        done
    }

    fn rules(&self) -> u16 {
        self.rules
    }

    fn leader_contact(&self) -> Option<u64> {
        self.leader_contact.last
    }
}

/// Rules under which the log was written so far.
fn rules_of(event: &LogEvent<'_>) -> u16 {
    match event {
        LogEvent::Restore(snapshot) => Header::read(snapshot).map_or(1, |h| h.rules_version.get()),
        LogEvent::Committed(batch) => batch.header.rules_version.get(),
        _ => 1,
    }
}
