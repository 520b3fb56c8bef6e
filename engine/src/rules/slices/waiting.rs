//! Holds a request that lacks a resource, and its client's later ones, and executes them in order.
//!
//! ```text
//! arrival ─► backlog ─► waiting room ─► execution
//! ```
//! A request never goes back to the backlog. If it conflicts with a job, it gets a turn in each slice.
//! Since rules 17. Only added risk waits: see `waiting_cancels.rs`, `waiting_reductions.rs` and
//! `waiting_quotes.rs`. Next: `rules/partitions/shortages.rs`.

use crate::log::command::COMMAND_BYTES_MAX;
use crate::log::event::CONTROL;
use crate::log::output::Output;
use crate::rules::partitions::routing::Obstacle;
use crate::rules::session::inbound::Inbound;
use crate::state::backlog::{Origin, Work};
use crate::state::book::slot::OrderId;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::orders::quotes::QuoteMarks;
use crate::state::partitions::fetches::Outcome;
use crate::state::partitions::waiting::{Waiter, WaitingRequest};
use crate::state::request_context::Awaits;
use crate::state::request_kind::{Class, Numbering, RequestKind};
use sbe_schemas::journal as j;
use sbe_schemas::types::BusinessRejectReason;
use sbe_schemas::units::NS_PER_S;

/// An order that has been in the waiting room for longer, as after an outage, never enters.
const AGE_MAX_NS: u64 = NS_PER_S;

/// Where a waiter stands after its turn.
enum AfterTurn {
    /// It is done, or awaits a resource.
    Gone,
    Ready,
    /// Nothing may come before its next request.
    Next,
    /// A job holds it up.
    Held,
}

impl Engine {
    pub(crate) fn current_waiter(&self, session: SessionIndex) -> Waiter {
        let customer = if self.sessions[session].serves_customers {
            self.context.customer(session)
        } else {
            None
        };
        Waiter::Client(session, customer)
    }

    /// Puts a request behind those of its client that wait. `false`: the caller executes it.
    #[cold]
    pub(super) fn follow_waiting_requests(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        numbering: Numbering,
        sink: &mut Output<'_>,
    ) -> bool {
        let waiter = self.current_waiter(session);
        let Some(class) = command.class(numbering) else { return false };
        let overtakes = match class {
            Class::MassCancel => true,
            Class::Amendment => {
                command.kind == RequestKind::Cancel
                    && self.amended_order(session, &command).is_some()
            }
            // A blocked order is rejected now, so that a later unblock cannot overtake it.
            Class::Entry => {
                !command.poss_resend()
                    && self
                        .account_of_entry(session, &command)
                        .is_some_and(|account| self.find_block(session, account).is_some())
            }
            Class::Query | Class::LongQuery | Class::SessionMessage => false,
        };
        if overtakes || !self.partitions.waiting.waits.contains_key(&waiter) {
            return false;
        }
        let is_cancel = command.kind == RequestKind::Cancel && numbering == Numbering::New;
        if is_cancel && self.cancel_ahead_of_replace(session, command, sink) {
            return true;
        }
        let may_reduce = command.kind == RequestKind::Replace
            && !command.is_refused_replace()
            && numbering == Numbering::New
            && self.rules.reduces_on_arrival();
        if may_reduce && self.reduce_ahead(session, command, sink) {
            return true;
        }
        let is_quote = self.is_fresh_quote(&command, numbering);
        if is_quote && self.may_quote_overtake(session, &command) {
            return false;
        }
        if self.partitions.waiting.has_room(waiter) {
            self.append_to_waiting(session, command, numbering, sink);
            // Whether a restricted cancel takes effect is known only after its order has entered.
            if is_cancel && self.cancel_terms(&command).is_none() {
                self.cancel_waiting_order(session, command.get());
            } else if may_reduce {
                self.reduce_waiting_order(session, &command);
            } else if is_quote {
                self.supersede_quotes(session, &command);
            }
        } else if class == Class::SessionMessage || self.acts_ahead(&command, numbering) {
            return false;
        } else if numbering == Numbering::Repeated {
            self.reject_repeated(session, command, sink);
        } else {
            self.reject_for_obstacle(session, command, Obstacle::Throttled, sink);
        }
        true
    }

    /// Makes the current request the first of its client that waits. `false`: it is rejected.
    pub(crate) fn hold_request(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) -> bool {
        if self.partitions.waiting.running.take().is_some() {
            self.announce_wait(
                self.backlog.progress.resumed.expect("a running request was resumed"),
                sink,
            );
            return true;
        }
        let waiter = self.current_waiter(session);
        debug_assert!(
            !self.partitions.waiting.waits.contains_key(&waiter),
            "what overtakes needs no resource"
        );
        let request = self.waiting_request(session, command, Numbering::New);
        let obstacle = if request.is_cancelled {
            Obstacle::Rejected(BusinessRejectReason::CancelledWhileWaiting)
        } else if self.partitions.waiting.has_room(waiter) {
            self.add_to_waiting_room(session, request, sink);
            return true;
        } else {
            Obstacle::Throttled
        };
        self.reject_for_obstacle(session, command, obstacle, sink);
        false
    }

    /// Adds the current request behind its client's others.
    pub(super) fn append_to_waiting(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        numbering: Numbering,
        sink: &mut Output<'_>,
    ) {
        let request = self.waiting_request(session, command, numbering);
        self.add_to_waiting_room(session, request, sink);
    }

    fn account_of_entry(&self, session: SessionIndex, command: &Inbound<'_>) -> Option<u32> {
        self.account_of(session, command.subject().account?)
    }

    fn waiting_request(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        numbering: Numbering,
    ) -> WaitingRequest {
        let was_active = self.backlog.is_active;
        let origin =
            self.backlog.progress.resumed.unwrap_or_else(|| self.new_origin(Awaits::Response));
        self.backlog.is_active = was_active;
        let account = if numbering == Numbering::Repeated {
            None
        } else {
            self.account_of_entry(session, &command)
        };
        let mut request = WaitingRequest {
            origin,
            since: self.now,
            numbering,
            account,
            is_cancelled: false,
            precedes_cancel: false,
            quote: QuoteMarks::default(),
            command: command.bytes.into(),
        };
        self.apply_later_cancels(session, &mut request);
        request
    }

    fn add_to_waiting_room(
        &mut self,
        session: SessionIndex,
        request: WaitingRequest,
        sink: &mut Output<'_>,
    ) {
        self.announce_wait(request.origin, sink);
        self.partitions.waiting.push(self.current_waiter(session), request);
        self.sessions[session].has_waiting = true;
        self.backlog.arrivals += u64::from(self.backlog.is_active);
    }

    fn announce_wait(&mut self, origin: Origin, sink: &mut Output<'_>) {
        self.backlog.progress.is_span_open = false;
        self.emit_event(CONTROL, &j::Postponed { seq: origin.seq.into() }, sink);
    }

    /// Gives the next waiter that is ready its turn. Those that remain become a job.
    pub(crate) fn continue_waiters(&mut self, sink: &mut Output<'_>) {
        if !std::mem::take(&mut self.partitions.waiting.is_urgent) && self.is_batch_over_budget() {
            self.partitions.waiting.turns = 0;
            self.add_job(Work::Waiters, None);
            return;
        }
        self.partitions.waiting.turns -= 1;
        let waiter = self.partitions.waiting.ready.pop_front().expect("each turn has its waiter");
        self.charge_steps(1);
        let after = match waiter {
            Waiter::Client(session, customer) => self.run_first_waiting(session, customer, sink),
            Waiter::Rise(order) => {
                self.continue_rise(OrderId(order));
                AfterTurn::Gone
            }
            Waiter::Exit(order) => {
                self.tasks_mut().follow_ups.exits.push_back(OrderId(order));
                AfterTurn::Gone
            }
        };
        let room = &mut self.partitions.waiting;
        match after {
            AfterTurn::Gone => {}
            AfterTurn::Ready => {
                room.ready.insert(room.turns, waiter);
                room.turns += 1;
            }
            AfterTurn::Next => {
                room.ready.push_front(waiter);
                room.turns += 1;
                room.is_urgent = true;
            }
            AfterTurn::Held => {
                room.ready.push_back(waiter);
                self.add_job(Work::Waiters, None);
            }
        }
    }

    /// Rejects a request that a cancel has hit, or a replace that a reduction has superseded.
    fn reject_cancelled(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        self.retire_superseded(session, &command);
        let gets_cancel_reject = command.kind == RequestKind::Replace
            && !command.is_refused_replace()
            && !command.poss_resend()
            && !self.is_binary(session)
            && self.rules.rejects_superseded_first();
        if gets_cancel_reject {
            self.reject_superseded(session, &command, sink);
        } else {
            let obstacle = Obstacle::Rejected(BusinessRejectReason::CancelledWhileWaiting);
            self.reject_for_obstacle(session, command, obstacle, sink);
        }
    }

    fn run_first_waiting(
        &mut self,
        session: SessionIndex,
        customer: Option<u32>,
        sink: &mut Output<'_>,
    ) -> AfterTurn {
        if self.backlog.has_overdue_timers {
            self.fire_overdue_timers_of(session, sink);
        }

        // 1. Make it the current request. It is copied, because executing it changes the room.
        let waiter = Waiter::Client(session, customer);
        let request = &self.partitions.waiting.waits[&waiter].requests[0];
        let WaitingRequest { origin, since, numbering, is_cancelled, precedes_cancel, .. } =
            *request;
        let mut copy = [0; COMMAND_BYTES_MAX];
        let copy = &mut copy[..request.command.len()];
        copy.copy_from_slice(&request.command);
        let is_cancelled = is_cancelled || precedes_cancel && !self.restrain_order(waiter, copy);
        let command = Inbound::stored(copy);
        self.preview_request(origin.requester, command.head);

        // 2. It must not meet unfinished work.
        let is_late = numbering == Numbering::New
            && command.kind.enters_orders()
            && self.now > since + AGE_MAX_NS;
        let has_jobs = self.backlog.jobs.iter().any(|job| !matches!(job.work, Work::Waiters));
        let is_rejected = (is_cancelled || is_late) && !self.cancel_all_sides(waiter);
        if has_jobs && !is_rejected {
            let class = command.class(numbering).expect("a waiting request has a class");
            if self.hold_by_jobs(session, &command, class, u64::MAX).is_some() {
                return AfterTurn::Held;
            }
            if numbering == Numbering::New
                && let Some(pending) = self.pending_cancel_before(session, &command)
            {
                self.complete_pending_cancel(pending, sink);
                return AfterTurn::Ready;
            }
        }

        // 3. Execute it. It may begin to wait again.
        self.resume_request(origin, &command, sink);
        if is_rejected && is_cancelled {
            self.reject_cancelled(session, command, sink);
        } else if is_rejected {
            self.reject_for_obstacle(
                session,
                command,
                Obstacle::Rejected(BusinessRejectReason::Delayed),
                sink,
            );
        } else {
            self.partitions.waiting.running = Some(waiter);
            self.execute_resumed(session, command, numbering, sink);
            if self.partitions.waiting.running.take().is_none() {
                return AfterTurn::Gone;
            }
        }
        let attempts = &mut self.partitions.waiting.wait_mut(waiter, since).attempts;
        let outcome = if is_rejected { Outcome::Rejected } else { attempts.outcome };
        let claims = std::mem::take(&mut attempts.claims);
        self.end_claims(claims, outcome);
        let has_more = self.partitions.waiting.pop(waiter, self.now);
        self.sessions[session].has_waiting =
            self.partitions.waiting.requests_of(session).next().is_some();
        match has_more {
            true if precedes_cancel => AfterTurn::Next,
            true => AfterTurn::Ready,
            false => AfterTurn::Gone,
        }
    }
}
