//! Queues the requests that must wait, and executes them in a later slice.
//!
//! A request is queued if it conflicts with a job (`admission.rs`), or if its session or instrument
//! has queued requests. Each slice then makes one pass over the queue, oldest first.

use super::admission::Hold;
use crate::log::command::COMMAND_BYTES_MAX;
use crate::log::event::{CONTROL, Conn};
use crate::log::output::Output;
use crate::rules::session::inbound::Inbound;
use crate::state::backlog::queue::Queued;
use crate::state::backlog::{JOBS_MAX, Job, Slice};
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::request_context::Awaits;
use crate::state::request_kind::{Class, Numbering, RequestKind};
use sbe_schemas::journal as j;

impl Engine {
    /// Queues or rejects a request that cannot be executed now. `false`: the caller executes it.
    #[inline]
    pub(crate) fn postpone_if_needed(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        numbering: Numbering,
        sink: &mut Output<'_>,
    ) -> bool {
        debug_assert_eq!(self.context.requester().session, session.number());
        if self.acts_ahead(&command, numbering) && !self.cancel_list_ahead(session, command.get()) {
            return false;
        }
        self.backlog.is_active && self.queue_if_needed(session, command, numbering, sink)
            || self.sessions[session].has_waiting
                && self.follow_waiting_requests(session, command, numbering, sink)
    }

    #[cold]
    fn queue_if_needed(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        numbering: Numbering,
        sink: &mut Output<'_>,
    ) -> bool {
        let Some(class) = command.class(numbering) else { return false };
        // The request may come from another session, so this one's timers have not fired yet.
        self.fire_overdue_timers_of(session, sink);
        if !self.must_request_wait(session, &command, class) {
            let is_excess = class == Class::MassCancel && self.has_too_many_cancels(session);
            if is_excess {
                self.reject_throttled(session, command, sink);
            }
            return is_excess;
        }
        if self.backlog.requests.has_room(&self.limits, session, command.bytes.len()) {
            let origin = self.new_origin(Awaits::Response);
            self.backlog.requests.push(origin, command.bytes, numbering);
            self.backlog.arrivals += 1;
            self.emit_event(CONTROL, &j::Postponed { seq: origin.seq.into() }, sink);
        } else if class == Class::SessionMessage || self.acts_ahead(&command, numbering) {
            return false;
        } else if numbering == Numbering::Repeated && self.rules.repeats_only_queries() {
            // A throttle reject would invite the client to send it again under a new number.
            self.reject_repeated(session, command, sink);
        } else {
            self.reject_throttled(session, command, sink);
        }
        true
    }

    fn must_request_wait(
        &mut self,
        session: SessionIndex,
        command: &Inbound<'_>,
        class: Class,
    ) -> bool {
        // A blocked order is rejected now, so that a later unblock cannot overtake it.
        let account = command.subject().account.and_then(|name| self.account_of(session, name));
        if class == Class::Entry
            && account.is_some_and(|account| self.find_block(session, account).is_some())
        {
            return false;
        }
        let queue = &self.backlog.requests;
        let has_predecessor = queue.has_any_of(session)
            || self.books_changed_by(command).any(|at| queue.has_any_in(at));
        class != Class::MassCancel && has_predecessor
            || self.hold_by_jobs(session, command, class, u64::MAX).is_some()
            || class != Class::Query && self.pending_cancel_before(session, command).is_some()
    }

    /// A cancel in all instruments cannot wait without stopping them all. So a session may always
    /// have one running, and more only while there are few jobs.
    fn has_too_many_cancels(&self, session: SessionIndex) -> bool {
        let is_own_cancel = |job: &Job| {
            job.origin.is_of(session)
                && job.work.cancels().is_some_and(|filter| filter.instrument.is_none())
        };
        self.backlog.jobs.len() >= JOBS_MAX && self.backlog.jobs.iter().any(is_own_cancel)
    }

    /// Whether the client of this connection has sent a Logout that is still queued.
    pub(crate) fn has_queued_logout(&self, session: SessionIndex, conn: Conn) -> bool {
        let queue = &self.backlog.requests;
        let is_logout = |command: &[u8]| {
            Inbound::of(command).is_some_and(|command| {
                command.kind == RequestKind::Logout && command.conn() == conn
            })
        };
        queue.has_any_of(session)
            && queue.up_to(u64::MAX).any(|queued| is_logout(queue.command(queued)))
            || self
                .partitions
                .waiting
                .requests_of(session)
                .any(|request| is_logout(&request.command))
            || self.has_gathered_logout(session, conn)
    }

    /// Executes the next request that can run, or removes a pending cancel before it. Returns where the
    /// pass goes on; `None`: it is over.
    pub(super) fn resume_next_request(
        &mut self,
        mut next: usize,
        left: u64,
        sink: &mut Output<'_>,
    ) -> Option<Slice> {
        let mut copy = [0; COMMAND_BYTES_MAX];
        loop {
            let (position, queued) = self.backlog.requests.first_from(next)?;
            if left == 0 {
                return None;
            }
            next = position + 1;
            let session = queued.session();
            let head = *Inbound::stored(self.backlog.requests.command(&queued)).head;
            self.preview_request(queued.origin.requester, &head);
            if let Some(hold) = self.hold_of_queued(&queued) {
                self.skip_queued_request(&queued, hold);
                continue;
            }

            // The command is copied, because executing it changes the queue.
            let command = self.backlog.requests.command(&queued);
            let copy = &mut copy[..command.len()];
            copy.copy_from_slice(command);
            let inbound = Inbound::stored(copy);
            let pending = if queued.numbering == Numbering::Repeated {
                None
            } else {
                self.pending_cancel_before(session, &inbound)
            };
            let Some(pending) = pending else {
                self.backlog.requests.remove(position);
                self.execute_queued(&queued, inbound, sink);
                return Some(Slice::Requests { next, left: left - 1 });
            };
            if !self.is_over_budget() {
                self.complete_pending_cancel(pending, sink);
                self.charge_steps(1);
                return Some(Slice::Requests { next: position, left });
            }
            self.skip_queued_request(
                &queued,
                Hold::Instrument(self.orders.get(pending.slot).instrument),
            );
            self.backlog.progress.has_minimum = false; // The next request gets its own minimum.
        }
    }

    /// Whether a request waits for a job, or for a request that this pass has skipped.
    fn hold_of_queued(&self, queued: &Queued) -> Option<Hold> {
        let queue = &self.backlog.requests;
        let session = queued.session();
        let command = Inbound::of(queue.command(queued))?;
        let class = command.class(queued.numbering)?;
        let lane = queue.sessions[session.place()];
        let is_held = lane.held_in == queue.pass;
        let mut instruments = self.books_changed_by(&command);
        let by_request = match class {
            Class::Query | Class::LongQuery | Class::SessionMessage => {
                (lane.skipped_in == queue.pass).then_some(Hold::Queries)
            }
            Class::Entry if is_held => Some(Hold::Session),
            // The order that it amends may be among those that wait.
            Class::Amendment if is_held && self.amended_order(session, &command).is_none() => {
                Some(Hold::Session)
            }
            _ => instruments
                .find(|at| queue.instruments[at.place()].held_in == queue.pass)
                .map(Hold::Instrument),
        };
        by_request.or_else(|| self.hold_by_jobs(session, &command, class, queued.origin.ticket))
    }

    /// Leaves a request in the queue, and holds up those that must not overtake it in this pass.
    fn skip_queued_request(&mut self, queued: &Queued, hold: Hold) {
        let queue = &mut self.backlog.requests;
        // A later quote must not overtake this one in any of its instruments.
        let is_quote = RequestKind::of(queue.command(queued)) == RequestKind::Quote;
        let lane = &mut queue.sessions[queued.session().place()];
        lane.skipped_in = queue.pass;
        if is_quote || matches!(hold, Hold::Session) {
            lane.held_in = queue.pass;
        }
        if let Hold::Instrument(at) = hold {
            queue.instruments[at.place()].held_in = queue.pass;
        }
    }

    fn execute_queued(&mut self, queued: &Queued, command: Inbound<'_>, sink: &mut Output<'_>) {
        let session = queued.session();
        self.resume_request(queued.origin, &command, sink);
        let follows = self.sessions[session].has_waiting
            && self.follow_waiting_requests(session, command, queued.numbering, sink);
        if !follows {
            self.execute_resumed(session, command, queued.numbering, sink);
        }
        if queued.is_list_cancelled {
            self.cancel_list_of(session, &command, queued.origin.ticket);
        }
    }

    pub(super) fn execute_resumed(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        numbering: Numbering,
        sink: &mut Output<'_>,
    ) {
        if numbering == Numbering::Repeated {
            self.respond_to_repeated(session, command, sink);
        } else if !command.kind.is(Class::SessionMessage) {
            self.execute_message(session, command, sink);
        } else if command.is_from_link() || self.is_bound_to(session, command.conn()) {
            if self.is_binary(session) {
                self.end_binary_flow(session, command, sink)
            } else {
                self.execute_message(session, command, sink)
            }
        }
    }
}
