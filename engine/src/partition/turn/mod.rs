//! One partition's turn: apply what is committed, take commands, append them as one batch.
//!
//! An order is taken and appended in one turn and applied in a later one, when the log has
//! committed its batch. Until this process leads, no events are sent: the previous leader has
//! already sent them. Next: `log/batch.rs` (commits), `rules/apply.rs` (applying a command),
//! `resumption.rs` (the start of a term), `calendar.rs` (local times).

mod calendar;
mod resumption;

use super::outages::{LogProgress, OutageWatch};
use super::pacing::{Pacing, PacketRule};
use super::residency::Residency;
use super::slice_pacing::SlicePacing;
use crate::limits::Limits;
use crate::log::admin_request::RUN_BYTES_MAX;
use crate::log::command::{COMMAND_BYTES_MAX, CommandBuffer, Commands, append_slot, slot_bytes};
use crate::log::event::TIMED_ONE_IN;
use crate::log::event::{CONTROL, SINK_FREE_MIN, Sink};
use crate::log::{AppendError, BatchRef, Log, LogEvent, Rules};
use crate::partition::recent_events::RecentEvents;
use crate::snapshot::Header;
use crate::state::engine::{Engine, Step};
use crate::state::recovery::Causes;
use crate::state::sessions::hours::Calendar;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;

/// Batches between two comparisons of the event hashes of hot engine and shadow engine.
pub const CHECKPOINT_BATCHES: u64 = 4096;

/// The command rings of this partition.
pub trait Inputs {
    /// Moves waiting commands into `batch` while they fit: a limited number from each ring, in
    /// rotation, operator commands first. Returns the number.
    fn take(&mut self, batch: &mut CommandBuffer) -> usize;
}

pub(crate) fn run_of<M: Message>(command: &M) -> Vec<u8> {
    let mut run = Vec::new();
    append_slot(command, &mut run);
    run
}

/// Moves the first run into `batch` if all of it fits.
#[inline]
fn take_run(runs: &mut VecDeque<Vec<u8>>, batch: &mut CommandBuffer) -> bool {
    let fits = runs.front().is_some_and(|run| run.len() <= batch.free());
    fits && runs
        .pop_front()
        .is_some_and(|run| Commands::new(&run).all(|slot| batch.push_slot(slot)))
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Role {
    /// Applies the batches of earlier processes or of another leader.
    Following,
    Leading {
        term: u64,
    },
}

/// One partition: an engine, its log, and the batch between them.
pub struct Partition<L> {
    engine: Engine,
    log: L,
    calendar: Option<Arc<dyn Calendar>>,
    /// Runs of admin commands, each for one batch.
    submitted: VecDeque<Vec<u8>>,
    role: Role,
    /// The term that was lost, until the gateways have received the event about it.
    lost_term: Option<u64>,
    /// Events are sent: the first batch of this process is committed.
    live: bool,
    /// Number of commands of the current batch that have been applied.
    applied_commands: u32,
    /// Length of these commands.
    applied_bytes: usize,
    in_batch: bool,
    /// The next batch.
    pending: CommandBuffer,
    /// The bytes at its beginning that did not come from the rings.
    own_bytes: usize,
    /// Whether `pending` takes further commands, as it does until the log's current write has
    /// ended.
    is_extending: bool,
    /// Runs of commands that precede those of the rings: the start of the term, and reference data.
    priority_runs: VecDeque<Vec<u8>>,
    /// Commands for a batch of their own, at the time of the last one. They precede
    /// `priority_runs`.
    early_run: Vec<u8>,
    /// `pending` has these commands.
    is_early: bool,
    /// `TermReady` waits for the recoveries that end without any client, so no order meets them.
    delays_logons: bool,
    /// Batches in flight up to the last that may change the recovery; 0: none may.
    decision_in_flight: u64,
    outages: OutageWatch,
    slice_pacing: SlicePacing,
    /// The term in which this process begins to lead.
    elected_term: Option<u64>,
    /// A Tick for a timer was appended, but not applied yet.
    tick_in_flight: bool,
    /// Batches of this term that were appended but not applied yet.
    batches_in_flight: u64,
    /// Batches in flight up to the one with the next slice of long work; 0: none has a slice.
    slice_in_flight: u64,
    /// Batches in flight up to the one with the last run of admin commands; 0: none has such a run.
    admin_in_flight: u64,
    /// Times from the calendar were appended, but not applied yet.
    calendar_in_flight: bool,
    /// A `RulesBegin` was appended, but not applied yet.
    rules_in_flight: bool,
    /// The end of the trading day that was compared with the calendar.
    day_end: u64,
    /// Lines of the timetable whose times the calendar knows, until they are over.
    local_lines: Vec<j::ScheduleDefine>,
    /// Their logged times were compared with the calendar.
    are_lines_compared: bool,
    last_time: u64,
    batches: u64,
    checkpoint: Option<(u64, u64)>,
    /// The last public events from before this process led.
    recent_events: RecentEvents,
    pacing: Pacing,
    residency: Box<Residency>,
}

impl<L: Log> Partition<L> {
    /// A partition whose reference data is in its log. Once elected, it waits for
    /// [`Self::begin_term`]. The log must not have been polled yet.
    pub fn new(limits: Limits, log: L) -> Self {
        Self {
            local_lines: Vec::new(),
            are_lines_compared: false,
            pacing: Pacing::default(),
            residency: Box::new(Residency::new()),
            engine: Engine::new(limits),
            log,
            calendar: None,
            submitted: VecDeque::new(),
            role: Role::Following,
            lost_term: None,
            live: false,
            applied_commands: 0,
            applied_bytes: 0,
            in_batch: false,
            pending: CommandBuffer::new(),
            own_bytes: 0,
            is_extending: false,
            priority_runs: VecDeque::new(),
            early_run: Vec::new(),
            is_early: false,
            delays_logons: false,
            decision_in_flight: 0,
            outages: OutageWatch::default(),
            slice_pacing: SlicePacing::default(),
            elected_term: None,
            tick_in_flight: false,
            batches_in_flight: 0,
            slice_in_flight: 0,
            admin_in_flight: 0,
            calendar_in_flight: false,
            day_end: 0,
            rules_in_flight: false,
            last_time: 0,
            batches: 0,
            checkpoint: None,
            recent_events: RecentEvents::default(),
        }
    }

    /// Runs one turn at time `now`. Returns the amount of work done.
    pub fn turn(&mut self, now: u64, inputs: &mut impl Inputs, sink: &mut dyn Sink) -> usize {
        // 0. Keep the device busy while the last write is applied.
        let mut done = 0;
        if self.is_extending && !self.log.is_writing() {
            done += self.take_and_append(now, inputs) + self.log.turn(now);
        }
        // 1. Apply committed batches.
        done += self.apply_committed(sink);
        // 2. Take commands, 3. append them. They are applied in step 1 of a later turn.
        done += self.take_and_append(now, inputs);
        done += self.end_packet_early(now, done, sink);
        // 4. Let the log write, or learn what was written.
        done + self.log.turn(now)
    }

    /// A turn that appends before it applies. With a log that commits at once, it does the work of
    /// two. Only for a partition whose term has begun.
    pub fn append_and_apply(
        &mut self,
        now: u64,
        inputs: &mut impl Inputs,
        sink: &mut dyn Sink,
    ) -> usize {
        let mut done = self.take_and_append(now, inputs);
        done += self.log.turn(now);
        done += self.apply_committed(sink);
        done + self.end_packet_early(now, done, sink)
    }

    /// `done` is the work of the turn so far. Returns the further work.
    #[inline]
    fn end_packet_early(&mut self, now: u64, done: usize, sink: &mut dyn Sink) -> usize {
        if self.pacing.held_until.is_none() || !self.live || self.in_batch {
            return 0;
        }
        let is_idle = done == 0 && self.batches_in_flight == 0 && self.is_idle();
        usize::from(self.pacing.end_packet_early(now, is_idle, sink))
    }

    /// Steps 2 and 3 of a turn. A caller that performs the log's writes calls it when one has
    /// ended, and starts the next one before the turn.
    pub fn take_and_append(&mut self, now: u64, inputs: &mut impl Inputs) -> usize {
        if self.role == Role::Following || self.elected_term.is_some() {
            return 0;
        }
        let has_batch = self.batches_in_flight != 0 || !self.pending.is_empty();
        let log = LogProgress {
            applied_batches: self.batches,
            awaits_commit: has_batch && !self.in_batch,
        };
        let causes = self.outages.on_turn(&self.engine, log, now);
        if causes != Causes::NONE {
            self.resume_after_pause(causes, now);
        }
        self.fill_batch(now, inputs) + self.append_batch(now)
    }

    /// Whether this process leads, and the first batch of its term is committed.
    pub fn is_live(&self) -> bool {
        self.live
    }

    /// The state.
    pub fn engine(&self) -> &Engine {
        &self.engine
    }

    /// The last public events from before this process led. The publisher sends them first.
    pub fn recent_events(&self) -> &RecentEvents {
        &self.recent_events
    }

    /// [`Self::recent_events`] for a host that publishes them while it follows.
    pub fn recent_events_mut(&mut self) -> &mut RecentEvents {
        &mut self.recent_events
    }

    /// The log.
    pub fn log(&self) -> &L {
        &self.log
    }

    /// The log, for methods that are not in the trait.
    pub fn log_mut(&mut self) -> &mut L {
        &mut self.log
    }

    /// Returns the log and drops the engine, as in a crash.
    pub fn into_log(self) -> L {
        self.log
    }

    /// Lets batches share packets. Called before the first turn.
    pub fn pace_feed(&mut self, rule: PacketRule) {
        self.pacing.rule = rule;
    }

    /// Notes whether packets wait for the publisher's thread.
    pub fn set_publisher_behind(&mut self, is_behind: bool) {
        self.pacing.set_publisher_behind(is_behind, self.engine.seq());
    }

    /// Notes whether a packet should stay open for requests that have not come yet.
    pub fn expect_requests(&mut self, expects: bool) {
        self.pacing.expects_requests = expects;
    }

    /// Whether a packet is open for them. Only a turn ends it.
    pub fn awaits_requests(&self) -> bool {
        self.pacing.expects_requests
            && self.pacing.held_until.is_some()
            && matches!(self.pacing.rule, PacketRule::WhileBusy(_))
    }

    /// The log time from which a batch ends the packet that is held.
    pub fn packet_held_until(&self) -> Option<u64> {
        self.pacing.held_until
    }

    /// [`Self::packet_held_until`], if this process leads and has yet to append such a batch.
    pub fn pacing_tick_due(&self) -> Option<u64> {
        self.pacing.tick_due().filter(|end| self.live && self.last_time < *end)
    }

    /// Lets [`Self::request_memory`] also request the first part of each table, `bytes_max` in all.
    #[doc(hidden)]
    pub fn want_first_memory(&mut self, bytes_max: usize) {
        *self.residency = Residency::with_first_parts(&self.engine, bytes_max);
    }

    /// Calls `request` with the addresses that the engine will touch soon, each range until it is
    /// accepted.
    #[inline]
    pub fn request_memory(&mut self, now: u64, request: impl FnMut(Range<usize>) -> bool) {
        self.residency.turn(&self.engine, now, request);
    }

    /// Number of applied batches and the event hash, every [`CHECKPOINT_BATCHES`]. Each is returned
    /// once.
    pub fn take_checkpoint(&mut self) -> Option<(u64, u64)> {
        self.checkpoint.take()
    }

    /// Whether no batch waits to be appended or is being applied.
    pub fn is_idle(&self) -> bool {
        self.pending.is_empty()
            && !self.in_batch
            && self.priority_runs.is_empty()
            && self.submitted.is_empty()
    }

    /// Applies what the log has committed, until nothing is left or the sink is full. Returns the
    /// amount of work done.
    fn apply_committed(&mut self, sink: &mut dyn Sink) -> usize {
        let mut done = 0;
        loop {
            if !self.announce_lost_leadership(sink) {
                return done;
            }
            match self.log.poll() {
                LogEvent::Nothing => return done,
                LogEvent::Restore(snapshot) => {
                    // The old tables are freed first, or a start would need room for both.
                    let limits = *self.engine.limits();
                    self.engine = Engine::new(Limits::SMALLEST);
                    self.engine = restore_engine(limits, snapshot);
                    self.last_time = self.last_time.max(self.engine.now());
                }
                LogEvent::Following => self.become_follower(),
                LogEvent::Leading { term } => {
                    self.role = Role::Leading { term };
                    self.elected_term = Some(term);
                }
                LogEvent::Committed(batch) => {
                    let waits = self.in_batch && sink.free() < SINK_FREE_MIN;
                    let is_timed = self.batches.is_multiple_of(TIMED_ONE_IN) && self.live;
                    if is_timed && !self.in_batch {
                        sink.begin_timed_batch(batch.header.time.get());
                    }
                    let mut progress = Progress {
                        engine: &mut self.engine,
                        live: &mut self.live,
                        role: self.role,
                        applied_commands: &mut self.applied_commands,
                        applied_bytes: &mut self.applied_bytes,
                        in_batch: &mut self.in_batch,
                        pacing: &mut self.pacing,
                    };
                    if progress.apply(&batch, sink, &mut self.recent_events) == Step::More {
                        // Waiting for the readers of a full sink is no work.
                        return done + usize::from(!waits);
                    }
                    if is_timed {
                        sink.end_timed_batch(batch.header.count.get());
                    }
                    self.tick_in_flight = false;
                    self.calendar_in_flight = false;
                    self.rules_in_flight = false;
                    self.last_time = self.last_time.max(batch.header.time.get());
                    self.batches_in_flight = self.batches_in_flight.saturating_sub(1);
                    self.slice_in_flight = self.slice_in_flight.saturating_sub(1);
                    self.admin_in_flight = self.admin_in_flight.saturating_sub(1);
                    self.decision_in_flight = self.decision_in_flight.saturating_sub(1);
                    self.pacing.continuing_in_flight =
                        self.pacing.continuing_in_flight.saturating_sub(1);
                    self.log.release();
                    self.batches += 1;
                    if self.batches.is_multiple_of(CHECKPOINT_BATCHES) {
                        // Return, so that the caller reads the checkpoint before a long replay
                        // overwrites it.
                        self.checkpoint = Some((self.batches, self.engine.event_hash()));
                        return done + 1;
                    }
                }
            }
            done += 1;
        }
    }

    /// Another process leads. Commands in the rings and in the next batch are dropped: none of them
    /// was acknowledged.
    fn become_follower(&mut self) {
        if let Role::Leading { term } = self.role {
            self.lost_term = Some(term);
        }
        self.role = Role::Following;
        self.live = false;
        self.pending.clear();
        self.priority_runs.clear();
        self.early_run.clear();
        self.is_early = false;
        self.decision_in_flight = 0;
        self.submitted.clear();
        self.tick_in_flight = false;
        self.calendar_in_flight = false;
        self.rules_in_flight = false;
        self.batches_in_flight = 0;
        self.slice_in_flight = 0;
        self.pacing.continuing_in_flight = 0;
        self.admin_in_flight = 0;
        self.elected_term = None;
    }

    /// Informs the gateways through an event, so that it cannot overtake earlier ones. It is not in
    /// the log. `false`: the sink is full, call again.
    fn announce_lost_leadership(&mut self, sink: &mut dyn Sink) -> bool {
        let Some(term) = self.lost_term else { return true };
        if sink.free() == 0 {
            return false;
        }
        sink.slot().write(CONTROL, &j::LeadLost { term: term.into() });
        sink.publish();
        self.lost_term = None;
        true
    }

    /// The rules to begin with, if they are newer than those of the log.
    fn newer_rules(&self) -> Option<j::RulesBegin> {
        let rules = Rules::new(self.log.rules());
        let begin = || j::RulesBegin { rules: rules.version().into(), ..j::RulesBegin::ZERO };
        (self.engine.active_rules() < rules).then(begin)
    }

    /// In a cluster, newer rules begin when the last host has got a program that knows them.
    fn push_rules(&mut self) {
        if !self.rules_in_flight
            && let Some(begin) = self.newer_rules()
            && self.pending.free() >= slot_bytes::<j::RulesBegin>()
        {
            self.rules_in_flight = self.pending.push(&begin);
        }
    }

    /// Appends the next slice of long work. Only one is in flight, so no order waits behind two.
    fn push_slice(&mut self, now: u64) {
        if self.engine.has_backlog()
            && self.slice_in_flight == 0
            && self.slice_pacing.admits_slice(&self.engine.partitions, now)
            && self.pending.push(&j::Tick::ZERO)
        {
            self.slice_in_flight = self.batches_in_flight + 1;
        }
    }

    /// If this partition is elected and waits for [`Self::begin_term`]: the rules of that term.
    pub fn elected(&self) -> Option<Rules> {
        self.elected_term.map(|_| Rules::new(self.log.rules()).max(self.engine.active_rules()))
    }

    /// Queues the runs of an admin request (`log/admin_request.rs`).
    pub fn submit(&mut self, runs: Vec<Vec<u8>>) {
        for run in runs {
            match self.submitted.back_mut() {
                Some(last) if last.len() + run.len() <= RUN_BYTES_MAX => last.extend(run),
                _ => self.submitted.push_back(run),
            }
        }
    }

    /// Fills the next batch. Returns the number of commands that came from the rings.
    fn fill_batch(&mut self, now: u64, inputs: &mut impl Inputs) -> usize {
        if !self.pending.is_empty() {
            // A batch that is not extending was rejected by a full log, and must be appended first.
            return if self.is_extending { inputs.take(&mut self.pending) } else { 0 };
        }

        // The partition's own commands come before those of the clients.
        if !self.early_run.is_empty() {
            self.is_early = Commands::new(&self.early_run).all(|slot| self.pending.push_slot(slot));
            assert!(self.is_early, "an empty batch has room");
            self.early_run.clear();
            self.own_bytes = self.pending.bytes().len();
            return 0;
        }
        while take_run(&mut self.priority_runs, &mut self.pending) {
            self.decision_in_flight = self.batches_in_flight + 1;
        }
        if self.live && self.priority_runs.is_empty() {
            self.push_windows();
            self.push_schedule_lines();
            self.push_day_end();
            self.push_rules();
            if self.delays_logons
                || self.engine.recovery.is_active()
                || self.engine.partitions.is_queue_full()
                || self.engine.partitions.lacks_first()
            {
                self.push_recovery(now);
            }
            self.push_slice(now);
            // A long request advances by one run per commit, so that orders pass in between.
            if self.admin_in_flight == 0 && take_run(&mut self.submitted, &mut self.pending) {
                self.admin_in_flight = self.batches_in_flight + 1;
            }
        }
        self.own_bytes = self.pending.bytes().len();
        let taken = if self.priority_runs.is_empty() { inputs.take(&mut self.pending) } else { 0 };
        // Every batch has a command, if only a Tick: recovery decides by the next batch's sequence
        // whether a damaged one had been acknowledged.
        let due = self.engine.next_due().min(self.pacing_tick_due().unwrap_or(u64::MAX));
        let has_timer = due <= now && !self.engine.has_backlog();
        if self.pending.is_empty() && has_timer && !self.tick_in_flight {
            self.tick_in_flight = self.pending.push(&j::Tick::ZERO);
        }
        taken
    }

    /// Hands the next batch to the log. Returns the number of batches that were appended.
    fn append_batch(&mut self, now: u64) -> usize {
        // While the log writes, the batch could not be written sooner, and one batch costs less
        // than several.
        self.is_extending = !self.pending.is_empty()
            && self.log.is_writing()
            && self.priority_runs.is_empty()
            && self.pending.free() >= COMMAND_BYTES_MAX;
        if self.pending.is_empty() || self.is_extending {
            return 0;
        }
        // A batch that was filled before a pause precedes the early one, and also keeps the old
        // time.
        let time = if self.is_early || !self.early_run.is_empty() {
            self.last_time
        } else {
            self.pacing.batch_time(now.max(self.last_time), self.live)
        };
        match self.log.append(&self.pending, time) {
            Ok(()) => {
                self.last_time = time;
                self.is_early = false;
                self.batches_in_flight += 1;
                if !time.is_multiple_of(2) {
                    self.pacing.continuing_in_flight = self.batches_in_flight;
                }
                self.pending.clear();
                1
            }
            Err(AppendError::Full) => 0,
            Err(AppendError::NotLeader) => {
                // The log reports `Following` after the batches that are still committed.
                self.pending.clear();
                0
            }
        }
    }
}

/// An engine before the first command if `snapshot` is empty, or else restored from it.
fn restore_engine(limits: Limits, snapshot: &[u8]) -> Engine {
    if snapshot.is_empty() {
        return Engine::new(limits);
    }
    let sizes = Header::read(snapshot).map(|header| header.limits(limits.hash_seed));
    let engine = sizes.and_then(|sizes| Engine::restore(limits.covering(&sizes), snapshot));
    engine.unwrap_or_else(|error| panic!("a verified snapshot cannot be restored: {error}"))
}

/// Fields of the partition that change while a batch is applied.
struct Progress<'a> {
    engine: &'a mut Engine,
    live: &'a mut bool,
    role: Role,
    applied_commands: &'a mut u32,
    applied_bytes: &'a mut usize,
    in_batch: &'a mut bool,
    pacing: &'a mut Pacing,
}

impl Progress<'_> {
    /// Applies the rest of `batch`. `More`: the sink is full, call again with the same batch.
    #[inline]
    fn apply(
        &mut self,
        batch: &BatchRef<'_>,
        sink: &mut dyn Sink,
        recent_events: &mut RecentEvents,
    ) -> Step {
        if let Role::Leading { term } = self.role {
            // The batch that starts this term is the first whose events are sent.
            *self.live |= batch.header.term.get() == term;
        }
        if *self.live { self.apply_to(batch, sink) } else { self.apply_to(batch, recent_events) }
    }

    fn apply_to(&mut self, batch: &BatchRef<'_>, sink: &mut dyn Sink) -> Step {
        let time = batch.header.time.get();
        if !*self.in_batch {
            *self.in_batch = true;
            self.engine.begin_batch(batch.header.first_seq.get(), time);
        }
        if !self.pacing.end_packet(time, sink) {
            return Step::More;
        }

        // Continue after the commands that earlier calls have applied.
        let first_seq = batch.header.first_seq.get();
        let mut seq = first_seq + u64::from(*self.applied_commands);
        let mut commands = Commands::new(batch.bytes.get(*self.applied_bytes..).unwrap_or(&[]));
        let step = self.engine.apply_commands(&mut seq, &mut commands, sink);
        *self.applied_commands = (seq - first_seq) as u32;
        *self.applied_bytes = batch.bytes.len() - commands.rest().len();
        if step == Step::More || sink.free() == 0 {
            return Step::More;
        }
        assert_eq!(
            *self.applied_commands,
            batch.header.count.get(),
            "a batch has as many commands as its header says"
        );
        if self.engine.counters.feed_changed {
            self.pacing.hold_packet(time, self.engine.seq());
        }
        self.engine.end_batch(*self.applied_commands, sink);
        *self.applied_commands = 0;
        *self.applied_bytes = 0;
        *self.in_batch = false;
        Step::Done
    }
}
