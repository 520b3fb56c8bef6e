//! Requests that a client must respond to in time. A gap that it does not fill is requested once
//! more, then the session ends with a Logout that names the missing messages. A client that has
//! vanished loses its session soon after it tries to log on again, not only when its heartbeats are
//! missed. Called by `fix/mod.rs`, `fixp.rs` and `rules/timers.rs`.

use crate::log::output::Output;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::sessions::awaited::AwaitedResend;
use crate::state::sessions::session::{Ending, NS_PER_S};
use sbe_schemas::journal as j;
use sbe_schemas::types::{CloseWhy, EventFlags, LogoutReason, TerminateReason};

/// Time for a client to begin a resend, or to continue it.
const RESEND_NS: u64 = 10 * NS_PER_S;

/// Time for a client to respond when another connection wants its session.
const SIGN_OF_LIFE_NS: u64 = 2 * NS_PER_S;

impl Engine {
    /// The venue has sent a ResendRequest.
    pub(crate) fn await_resend(&mut self, session: SessionIndex, is_requested_again: bool) {
        if self.rules.has_session_timeouts() {
            let due = self.now + RESEND_NS;
            let s = &mut self.sessions[session];
            s.awaited.resend = Some(AwaitedResend { due, next_in: s.next_in, is_requested_again });
            self.schedule_session(session);
        }
    }

    /// Another connection wants to log on: asks the client of this session whether it is still
    /// there.
    pub(crate) fn await_sign_of_life(&mut self, session: SessionIndex, sink: &mut Output<'_>) {
        let (now, is_binary) = (self.now, self.is_binary(session));
        let s = &mut self.sessions[session];
        let Some(bound) = &mut s.bound else { return };
        if !self.rules.has_session_timeouts() || s.awaited.sign_of_life.is_some() {
            return;
        }
        bound.test_request = Some(now);
        s.awaited.sign_of_life = Some(now + SIGN_OF_LIFE_NS);
        self.schedule_session(session);
        self.send_test_request(session, is_binary, sink);
    }

    /// Sends a TestRequest, or its counterpart in FIXP.
    pub(crate) fn send_test_request(
        &mut self,
        session: SessionIndex,
        is_binary: bool,
        sink: &mut Output<'_>,
    ) {
        if is_binary {
            return self.send_sequence(session, true, sink);
        }
        let request = j::TestRequestSent { test_req_id: self.seq.into() };
        self.report(session, &request, EventFlags::ADMIN, sink);
    }

    /// Ends the connection of a client that has not responded.
    pub(crate) fn end_silent(
        &mut self,
        session: SessionIndex,
        is_binary: bool,
        sink: &mut Output<'_>,
    ) {
        let Some(bound) = self.sessions[session].bound else { return };
        if is_binary {
            return self.terminate(session, TerminateReason::KeepaliveLapsed, sink);
        }
        // A Logout would use a number and reach nobody.
        let close = j::ConnectionClose { why: CloseWhy::NoAnswer.into() };
        self.control(session, bound.conn, &close, sink);
        self.unbind(session, Ending::Disconnected);
    }

    /// A deadline is over.
    pub(crate) fn fire_awaited(&mut self, session: SessionIndex, due: u64, sink: &mut Output<'_>) {
        let s = &mut self.sessions[session];
        if s.awaited.sign_of_life == Some(due) {
            s.awaited.sign_of_life = None;
            if s.bound.is_some_and(|bound| bound.test_request.is_some()) {
                self.end_silent(session, self.is_binary(session), sink);
            }
        } else if let Some(resend) = s.awaited.resend.take()
            && s.gap_top.is_some()
        {
            if s.next_in > resend.next_in {
                self.await_resend(session, false); // It is under way.
            } else if !resend.is_requested_again {
                self.request_missing(session, sink);
                self.await_resend(session, true);
            } else {
                let (first, last) = (s.next_in, self.last_missing(session));
                self.log_out(session, LogoutReason::MessagesMissing, first, last, sink);
            }
        }
        self.schedule_session(session);
    }

    /// The last number of the first gap.
    fn last_missing(&self, session: SessionIndex) -> u64 {
        let s = &self.sessions[session];
        let above = self.reorder_buffer.first(&s.parked).or(s.gap_top);
        above.map_or(s.next_in, |above| (above - 1).max(s.next_in))
    }
}
