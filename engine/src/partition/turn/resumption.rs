//! Logs the commands with which a partition resumes: at the start of a term, and after a pause.
//!
//! Timers fire before the first command of a batch. So an *early* batch, which still has the time
//! from before the gap, holds them until the disconnects and the halt have been applied:
//!
//! ```text
//! old time: IdsSkip TimersHold │ new time: TermStarted RecoverySet TimersHold(release) … TermReady
//! ```

use super::{Partition, Role, run_of};
use crate::log::command::{Commands, append_slot};
use crate::log::{Log, Rules};
use crate::partition::outages::OutagePolicy;
use crate::state::recovery::Causes;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::Boolean;

impl<L: Log> Partition<L> {
    /// Makes a gap in time an outage. Called before the first turn.
    pub fn detect_outages(&mut self, policy: OutagePolicy) {
        self.outages.policy = Some(policy);
    }

    /// Clients can connect from now on, and a gap between two turns is a pause of the process.
    pub fn begin_serving(&mut self, now: u64) {
        self.outages.begin_serving(now);
    }

    /// When the cause `outage` of a recovery ends. `None`: members cannot cancel yet.
    #[doc(hidden)]
    pub fn outage_ends(&self) -> Option<u64> {
        self.outages.outage_ends(self.engine())
    }

    /// Partition 1 delivers reference data, so the wait for its link begins again.
    pub fn note_first_partition_contact(&mut self) {
        self.outages.note_first_partition_contact();
    }

    /// The term in which this process leads.
    pub fn term(&self) -> Option<u64> {
        match self.role {
            Role::Leading { term } => Some(term),
            Role::Following => None,
        }
    }

    /// Unbinds every session, logs newer rules if there are any, logs `runs`, and opens for
    /// clients.
    ///
    /// # Panics
    /// Unless it is [elected](Self::elected).
    pub fn begin_term(&mut self, now: u64, runs: Vec<Vec<u8>>) {
        let has_recovery = self.elected().is_some_and(Rules::has_recovery);
        let term = self.elected_term.take().expect("the log has elected this host");
        let causes = self.outages.on_election(&self.engine, self.log.leader_contact(), now);
        let causes = if has_recovery { causes } else { Causes::NONE };
        let holds_timers = has_recovery && self.must_hold_timers(causes, now);
        let mut newer_rules = self.newer_rules().as_ref().map(run_of);
        let mut ids_skip = self.outages.take_ids_skip(Rules::new(self.log.rules()), now);
        // Timers and disconnects take ids. An empty log has neither, and begins with its definitions.
        let early_skip = ids_skip.take_if(|_| self.engine.seq() != 0);
        if holds_timers || early_skip.is_some() {
            self.early_run = newer_rules.take().unwrap_or_default();
        }
        if let Some(skip) = early_skip {
            append_slot(&skip, &mut self.early_run);
        }
        if holds_timers {
            append_slot(&hold_timers(Boolean::True), &mut self.early_run);
        }
        self.priority_runs
            .push_back(run_of(&j::TermStarted { term: term.into(), ..Message::ZERO }));
        self.priority_runs.extend(newer_rules);
        if causes != Causes::NONE {
            self.priority_runs.push_back(run_of(&causes.begin()));
        }
        if holds_timers {
            self.release_timers(now);
        }
        self.priority_runs.extend(runs);
        self.priority_runs.extend(ids_skip.as_ref().map(run_of));
        self.add_windows(now.max(self.last_time));
        self.delays_logons = causes.with(self.engine.recovery.causes) != Causes::NONE;
        if !self.delays_logons {
            self.priority_runs.push_back(run_of(&j::TermReady::ZERO));
        }
    }

    /// The sequence of the last command that [`Self::begin_term`] has just queued.
    pub fn term_start_seq(&self) -> u64 {
        let runs = self.priority_runs.iter().chain([&self.early_run]);
        self.engine.seq() + runs.flat_map(|run| Commands::new(run)).count() as u64
    }

    fn must_hold_timers(&self, causes: Causes, now: u64) -> bool {
        let engine = &self.engine;
        // At the old time, an upgrade to rules 16 would shorten the life of pending approvals.
        let may_upgrade_early = engine.rules.tracks_approvals()
            || engine.admin.pending_approvals().is_empty()
            || causes.has(Causes::OPERATOR);
        let has_old_work =
            engine.next_due() <= now || causes != Causes::NONE && engine.has_backlog();
        engine.recovery.holds_timers || has_old_work && may_upgrade_early
    }

    fn release_timers(&mut self, now: u64) {
        self.skip_missed_days(now);
        self.priority_runs.push_back(run_of(&hold_timers(Boolean::False)));
    }

    /// Begins a recovery before anything that has waited during a pause or a stall is logged.
    #[cold]
    pub(super) fn resume_after_pause(&mut self, causes: Causes, now: u64) {
        if !self.engine.rules.has_recovery() {
            return;
        }
        self.is_extending = false;
        append_slot(&hold_timers(Boolean::True), &mut self.early_run);
        self.priority_runs.push_front(run_of(&causes.begin()));
        self.release_timers(now);

        // Orders have joined the next batch while the last one was being written.
        let batch = self.pending.bytes().to_vec();
        if let Some((own, of_rings)) = batch.split_at_checked(self.own_bytes) {
            self.pending.clear();
            assert!(Commands::new(own).all(|slot| self.pending.push_slot(slot)), "they did fit");
            self.priority_runs.push_back(of_rings.to_vec());
        }
    }

    /// Whether the links must go down, because the log has not committed for their timeout: see
    /// `Carrier::on_stall`.
    #[doc(hidden)]
    #[inline]
    pub fn take_link_stall(&mut self) -> bool {
        std::mem::take(&mut self.outages.has_lost_links)
    }

    /// Appends the next decision about a recovery, or lets clients log on.
    #[cold]
    pub(super) fn push_recovery(&mut self, now: u64) {
        if self.decision_in_flight != 0 {
            return;
        }
        if let Some(decision) = self.outages.decide(&self.engine, now) {
            if self.pending.push(&decision) {
                self.decision_in_flight = self.batches_in_flight + 1;
            }
        } else if self.delays_logons && !self.engine.recovery.causes.has(Causes::LINK) {
            self.delays_logons = !self.pending.push(&j::TermReady::ZERO);
        }
    }
}

fn hold_timers(is_held: Boolean) -> j::TimersHold {
    j::TimersHold { is_held: is_held.into(), ..Message::ZERO }
}
