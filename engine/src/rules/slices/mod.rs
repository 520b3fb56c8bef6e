//! Runs long work in slices, so that no request holds up the others (docs/rulebook.md §11).
//!
//! A batch has a budget of *steps*: one for each order, instrument or timer handled, and one for
//! each trade. A long task that finds the budget spent becomes a job in `state/backlog/`. The leader
//! then appends `Tick` commands. Each runs one slice: first the jobs in turn, then the queued
//! requests. No clock is involved, so every replica suspends at the same step. For the same reason,
//! a change to what counts as a step needs a new rules version.
//!
//! Next: `pending_cancels.rs` (orders that a job has yet to cancel), `admission.rs` (which requests
//! wait), `queued.rs` (executing them later), `waiting.rs` (requests that wait for another
//! partition).
//!
//! Orders that a job has yet to cancel are removed before matching can reach them. Requests that
//! conflict with a job are queued in the engine, not in the gateway, because they may already be in
//! the same batch.

mod admission;
mod list_cancels;
mod pending_cancels;
mod queued;
mod waiting;
mod waiting_cancels;
mod waiting_quotes;
mod waiting_reductions;

use crate::log::command::COMMAND_BYTES_MAX;
use crate::log::event::CONTROL;
use crate::log::output::Output;
use crate::rules::session::inbound::Inbound;
use crate::state::backlog::{Job, Origin, Slice, Work};
use crate::state::engine::Engine;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::request_context::{Awaits, Requester};
use crate::state::tasks::{Quoting, Sweep};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::Boolean;

/// Steps that a command may take even if its batch has none left.
pub(crate) const COMMAND_STEPS_MIN: u64 = 32;

/// Additional steps of a slice for each request that was queued since the last one.
const STEPS_PER_ARRIVAL: u64 = 8;

impl Engine {
    // --- Budget ---------------------------------------------------------------------------------

    #[inline]
    pub(crate) fn charge_steps(&mut self, steps: u64) {
        self.backlog.progress.steps += steps;
    }

    /// Starts a new budget.
    #[inline]
    pub(crate) fn grant_steps(&mut self, steps: u64) {
        self.backlog.progress.deadline = self.steps_spent().saturating_add(steps);
    }

    /// All steps so far. The trade id counts the trades, so matching needs no counter of its own.
    #[inline]
    fn steps_spent(&self) -> u64 {
        self.backlog.progress.steps + self.trade_id
    }

    fn is_batch_over_budget(&self) -> bool {
        self.steps_spent() >= self.backlog.progress.deadline
            && self.backlog.progress.barrier.is_empty()
    }

    /// Whether the current command must yield. Its first call grants [`COMMAND_STEPS_MIN`].
    fn is_over_budget(&mut self) -> bool {
        let minimum = self.steps_spent() + COMMAND_STEPS_MIN.min(self.venue.work.slice_steps);
        let progress = &mut self.backlog.progress;
        if !std::mem::replace(&mut progress.has_minimum, true) {
            progress.deadline = progress.deadline.max(minimum);
        }
        self.is_batch_over_budget()
    }

    pub(crate) fn end_command(&mut self) {
        self.backlog.is_active = !self.backlog.is_empty();
        self.backlog.progress.has_minimum = false;
        self.busy = false;
        self.context.end_part();
    }

    // --- Suspending -----------------------------------------------------------------------------

    /// Suspends the current task if the budget is spent.
    #[inline]
    pub(crate) fn yield_if_over_budget(
        &mut self,
        work: impl FnOnce() -> Work,
        sink: &mut Output<'_>,
    ) -> bool {
        let must_yield = self.is_over_budget();
        if must_yield {
            self.suspend_task(work(), None, sink);
        }
        must_yield
    }

    /// Suspends a new task if it must follow older work. A cancel also hits the orders of the
    /// waiting room.
    pub(crate) fn suspend_if_blocked(&mut self, work: Work, sink: &mut Output<'_>) {
        if !self.partitions.waiting.waits.is_empty() {
            self.cancel_waiting_orders(&work);
        }
        if self.backlog.is_active {
            let ticket = self.backlog.progress.resumed.map_or(u64::MAX, |origin| origin.ticket);
            let awaits = self.last_queued_order_hit_by(&work, ticket);
            if awaits.is_some() || self.follows_other_job(&work, ticket) {
                self.suspend_task(work, awaits, sink);
            }
        }
    }

    /// After an order with many fills, lets other instruments go first.
    #[cold]
    pub(crate) fn pause_if_over_budget(&mut self, instrument: InstrumentIndex) {
        if self.is_batch_over_budget() {
            self.add_job(Work::Cascade(instrument), None);
        }
    }

    /// Turns the current task into a job. `awaits`: the ticket of a queued request that must run
    /// first.
    #[cold]
    fn suspend_task(&mut self, work: Work, awaits: Option<u64>, sink: &mut Output<'_>) {
        let tasks = &mut self.tasks;
        match work {
            Work::Cascade(_) => tasks.stops = None,
            Work::FollowUps => self.backlog.follow_ups.append(&mut tasks.follow_ups),
            Work::Phases(_) => tasks.changes = None,
            Work::Mass(_) => tasks.mass = None,
            Work::QuoteCancel(_) => tasks.quoting = None,
            Work::DayEnd(_) => tasks.sweep = None,
            Work::Listing(_) => tasks.listing = None,
            Work::Account(_) => tasks.account = None,
            Work::Timers => self.backlog.has_overdue_timers = true,
            Work::Waiters => {}
        }
        let origin = self.add_job(work, awaits);
        if work.has_response() {
            self.backlog.progress.is_span_open = false;
            self.emit_event(CONTROL, &j::Postponed { seq: origin.seq.into() }, sink);
        }
    }

    fn add_job(&mut self, work: Work, awaits: Option<u64>) -> Origin {
        let origin =
            self.backlog.progress.resumed.unwrap_or_else(|| self.new_origin(work.awaits()));
        let is_known = self.backlog.jobs.iter().any(|job| match (&job.work, &work) {
            (Work::Cascade(a), Work::Cascade(b)) => a == b,
            (Work::FollowUps, Work::FollowUps) | (Work::Waiters, Work::Waiters) => true,
            _ => false,
        });
        if !is_known {
            self.backlog.jobs.push_back(Job { work, origin, awaits });
        }
        origin
    }

    /// The current command, with the next ticket.
    fn new_origin(&mut self, awaits: Awaits) -> Origin {
        self.backlog.last_ticket += 1;
        self.backlog.is_active = true;
        Origin {
            ticket: self.backlog.last_ticket,
            seq: self.seq,
            requester: self.context.requester_to_keep(awaits),
            operator_conn: self.context.operator_to_keep(awaits),
        }
    }

    /// Whether another job must finish first.
    fn follows_other_job(&self, work: &Work, ticket: u64) -> bool {
        let has_job = |up_to, test: fn(&Work) -> bool| {
            self.backlog
                .jobs
                .iter()
                .any(|job| job.origin.ticket <= up_to && job.awaits.is_none() && test(&job.work))
        };
        match work {
            Work::Phases(_) => has_job(ticket, |other| matches!(other, Work::Phases(_))),
            Work::Timers => {
                has_job(u64::MAX, |other| matches!(other, Work::Phases(_) | Work::DayEnd(_)))
            }
            Work::FollowUps => has_job(ticket, |other| {
                other.cancels().is_some()
                    || matches!(other, Work::Cascade(_) | Work::Phases(_) | Work::DayEnd(_))
            }),
            _ => false,
        }
    }

    // --- Timers ---------------------------------------------------------------------------------

    pub(crate) fn fire_or_postpone_timer(&mut self, sink: &mut Output<'_>) {
        self.context.begin_timer();
        if self.is_over_budget() || self.follows_other_job(&Work::Timers, u64::MAX) {
            return self.suspend_task(Work::Timers, None, sink);
        }
        self.fire_next_timer(sink);
        self.charge_steps(1);
    }

    /// Fires a session's overdue cancel timers ahead of the others, before its next message can
    /// reset them.
    #[cold]
    pub(crate) fn fire_overdue_timers_of(&mut self, session: SessionIndex, sink: &mut Output<'_>) {
        loop {
            let session_state = &self.sessions[session];
            if session_state.grace_ends.is_some_and(|due| due <= self.now) {
                self.fire_cancel_on_disconnect(session, sink);
            } else if let Some(due) = session_state.dead_man.due.filter(|due| *due <= self.now) {
                self.fire_dead_man(session, due, sink);
            } else {
                return;
            }
            let has_orders = self.orders_of(session).next().is_some();
            if let Some(mass) = self.tasks.mass.take()
                && has_orders
            {
                self.suspend_task(Work::Mass(mass), None, sink);
            }
        }
    }

    // --- Slices ---------------------------------------------------------------------------------

    /// Whether this command changes what jobs and queued requests rely on. If so, it is applied
    /// after all of them have finished, under the same sequence.
    #[cold]
    pub(crate) fn defer_until_backlog_ends(&mut self, command: Inbound<'_>) -> bool {
        let is_barrier = self.backlog.is_active
            && match command.template {
                j::TermStarted::TEMPLATE_ID
                | j::RulesBegin::TEMPLATE_ID
                | j::VenueDefine::TEMPLATE_ID
                | j::LogoutAll::TEMPLATE_ID => true,
                j::InstrumentDefine::TEMPLATE_ID => j::InstrumentDefine::read(command.bytes)
                    .is_ok_and(|d| self.find_instrument(&d.symbol).is_some()),
                j::SessionDefine::TEMPLATE_ID => {
                    self.find_session(&command.read::<j::SessionDefine>().comp_id).is_some()
                }
                j::InstrumentMove::TEMPLATE_ID => true,
                // Work from before an outage ends at its own time, and no order outlasts a
                // recovery.
                j::TimersHold::TEMPLATE_ID => {
                    command.get::<j::TimersHold>().is_held == Boolean::True.into()
                }
                j::RecoverySet::TEMPLATE_ID => command.get::<j::RecoverySet>().ends != 0,
                // Stops and auctions that are due see the prices from before these commands.
                j::AuctionRelease::TEMPLATE_ID
                | j::TradeBust::TEMPLATE_ID
                | j::ReferencePriceSet::TEMPLATE_ID => {
                    self.rules.has_market_price() && self.has_jobs_on_prices()
                }
                // These must not overtake an overdue timer of the same subject.
                j::DayEndSet::TEMPLATE_ID => self.day_ends <= self.now,
                j::SessionWindow::TEMPLATE_ID => self.hours_due <= self.now,
                j::PhaseSet::TEMPLATE_ID
                | j::PhaseUpdate::TEMPLATE_ID
                | j::ScheduleDefine::TEMPLATE_ID
                | j::ExpirySet::TEMPLATE_ID => self.admin.calendar.due <= self.now,
                j::GroupMemberSet::TEMPLATE_ID => {
                    self.admin.calendar.due <= self.now
                        || self.backlog.jobs.iter().any(|job| matches!(job.work, Work::Phases(_)))
                }
                _ => false,
            };
        if is_barrier {
            self.backlog.progress.barrier.extend_from_slice(command.bytes);
            self.begin_slice();
        }
        is_barrier
    }

    /// Whether stops or auctions are due, which must see the current prices.
    pub(crate) fn has_jobs_on_prices(&self) -> bool {
        self.backlog.jobs.iter().any(|job| {
            matches!(job.work, Work::Cascade(_) | Work::Phases(_) | Work::FollowUps | Work::Timers)
        })
    }

    pub(crate) fn begin_slice(&mut self) {
        if self.backlog.is_active {
            self.grant_steps(
                self.venue.work.slice_steps + STEPS_PER_ARRIVAL * self.backlog.arrivals,
            );
            self.backlog.progress.slice = Some(Slice::Jobs(self.backlog.jobs.len()));
            self.has_tasks = true;
        }
    }

    /// Resumes the next job or request, or ends the slice.
    pub(crate) fn continue_slice(&mut self, sink: &mut Output<'_>) {
        match self.backlog.progress.slice.take().expect("a slice is running") {
            Slice::Jobs(left) if left > 0 && !self.is_batch_over_budget() => {
                self.backlog.progress.slice = Some(Slice::Jobs(left - 1));
                self.resume_next_job(sink);
            }
            Slice::Jobs(_) => {
                let left = self.venue.work.slice_steps + std::mem::take(&mut self.backlog.arrivals);
                self.grant_steps(self.venue.work.slice_steps);
                self.backlog.requests.pass += 1;
                self.backlog.progress.slice = Some(Slice::Requests { next: 0, left });
            }
            Slice::Requests { next, left } => {
                self.backlog.progress.slice = self.resume_next_request(next, left, sink);
                if self.backlog.progress.slice.is_none() {
                    self.end_slice(sink);
                }
            }
        }
    }

    fn resume_next_job(&mut self, sink: &mut Output<'_>) {
        let mut job = self.backlog.jobs.pop_front().expect("a job is queued");
        job.awaits = job.awaits.and_then(|ticket| self.last_queued_order_hit_by(&job.work, ticket));
        if job.awaits.is_some() || self.follows_other_job(&job.work, job.origin.ticket) {
            return self.backlog.jobs.push_back(job);
        }
        let tasks = &mut self.tasks;
        match job.work {
            Work::Cascade(at) => tasks.stops = Some(at),
            Work::FollowUps => tasks.follow_ups.append(&mut self.backlog.follow_ups),
            Work::Phases(changes) => tasks.changes = Some(changes),
            Work::Mass(mass) => tasks.mass = Some(mass),
            Work::QuoteCancel(cancel) => tasks.quoting = Some(Quoting::Ending(cancel)),
            Work::DayEnd(from) => tasks.sweep = Some(Sweep::DayEnd(from)),
            Work::Listing(listing) => tasks.listing = Some(listing),
            Work::Account(response) => tasks.account = Some(response),
            Work::Timers => self.backlog.has_overdue_timers = false,
            Work::Waiters => {
                let room = &mut self.partitions.waiting;
                room.turns = room.ready.len();
                room.is_urgent = true;
            }
        }
        self.context.begin_work_of(job.origin.requester);
        self.begin_turn(job.origin, job.work.awaits(), sink);
    }

    /// Makes a request that has waited the current one.
    fn resume_request(&mut self, origin: Origin, command: &Inbound<'_>, sink: &mut Output<'_>) {
        self.begin_request(origin.requester, command.head);
        self.begin_turn(origin, Awaits::Response, sink);
    }

    fn begin_turn(&mut self, origin: Origin, awaits: Awaits, sink: &mut Output<'_>) {
        self.context.begin_operator_command(origin.operator_conn);
        let has_response = awaits == Awaits::Response;
        let progress = &mut self.backlog.progress;
        progress.resumed = Some(origin);
        progress.is_span_open = has_response;
        progress.has_minimum = false;
        if has_response {
            self.emit_event(CONTROL, &j::Resumed { seq: origin.seq.into() }, sink);
        }
    }

    /// Ends the turn of a resumed command, which has finished or is suspended again.
    pub(crate) fn complete_resumed_command(&mut self, origin: Origin, sink: &mut Output<'_>) {
        if std::mem::take(&mut self.backlog.progress.is_span_open) {
            self.emit_event(CONTROL, &j::Completed { seq: origin.seq.into() }, sink);
        }
        self.context.end_command();
    }

    /// Ends a slice. If a command waits for the backlog, runs the next slice or applies that
    /// command.
    fn end_slice(&mut self, sink: &mut Output<'_>) {
        self.backlog.requests.compact();
        if self.backlog.progress.barrier.is_empty() {
            return;
        }
        if !self.backlog.is_empty() {
            return self.begin_slice();
        }
        self.backlog.is_active = false;
        let mut command = [0; COMMAND_BYTES_MAX];
        let barrier = &mut self.backlog.progress.barrier;
        let command = &mut command[..barrier.len()];
        command.copy_from_slice(barrier);
        barrier.clear();
        let inbound = Inbound::stored(command);
        let received = inbound.head.received.get();
        self.context.begin_work_of(Requester { received, ..*self.context.requester() });
        self.on_venue_command(inbound, sink);
        self.backlog.progress.has_minimum = false;
    }
}
