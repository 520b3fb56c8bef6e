//! Requests that a client must respond to in time. A gap that it does not fill is requested once
//! more, then the session ends with a Logout that names the missing messages. A client that has
//! vanished loses its session soon after it tries to log on again, not only when its heartbeats are
//! missed. Called by `fix/mod.rs`, `fixp.rs` and `rules/timers.rs`.

use crate::log::output::Output;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::sessions::awaited::AwaitedResend;
use crate::state::sessions::session::Ending;
use sbe_schemas::journal as j;
use sbe_schemas::types::{CloseWhy, EventFlags, LogoutReason, TerminateReason};
use sbe_schemas::units::NS_PER_S;

/// Time for a client to begin a resend, or to continue it.
const RESEND_NS: u64 = 10 * NS_PER_S;

/// Time for a client to respond when another connection wants its session.
const SIGN_OF_LIFE_NS: u64 = 2 * NS_PER_S;

impl Engine {
    /// Starts the deadline of a ResendRequest that the venue has sent.
    pub(crate) fn await_resend(&mut self, session: SessionIndex, is_requested_again: bool) {
        if self.rules.has_session_timeouts() {
            let due = self.now + RESEND_NS;
            let session_state = &mut self.sessions[session];
            session_state.awaited.resend =
                Some(AwaitedResend { due, next_in: session_state.next_in, is_requested_again });
            self.schedule_session_timers(session);
        }
    }

    /// Another connection wants to log on: asks the client of this session whether it is still
    /// there.
    pub(crate) fn await_sign_of_life(&mut self, session: SessionIndex, sink: &mut Output<'_>) {
        let now = self.now;
        let is_binary = self.is_binary(session);
        let session_state = &mut self.sessions[session];
        let Some(bound) = &mut session_state.bound else { return };
        if !self.rules.has_session_timeouts() || session_state.awaited.sign_of_life.is_some() {
            return;
        }
        bound.test_request = Some(now);
        session_state.awaited.sign_of_life = Some(now + SIGN_OF_LIFE_NS);
        self.schedule_session_timers(session);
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
        if self.rules.separates_all_responses() {
            self.sessions[session].open_test_req_id = self.seq;
        }
        let request = j::TestRequestSent { test_req_id: self.seq.into() };
        self.send_to_session(session, &request, EventFlags::ADMIN, sink);
    }

    /// Ends the connection of a client that has not responded.
    pub(crate) fn disconnect_silent_client(
        &mut self,
        session: SessionIndex,
        is_binary: bool,
        sink: &mut Output<'_>,
    ) {
        let Some(bound) = self.sessions[session].bound else { return };
        if is_binary {
            return self.terminate_session(session, TerminateReason::KeepaliveLapsed, sink);
        }
        // A Logout would use a number and reach nobody.
        let close = j::ConnectionClose { why: CloseWhy::NoAnswer.into() };
        self.send_to_gateway(session, bound.conn, &close, sink);
        self.unbind_connection(session, Ending::Disconnected);
    }

    /// Handles an expired deadline: that of a Logout, a probe, a liveness check or a resend.
    pub(crate) fn fire_response_deadline(
        &mut self,
        session: SessionIndex,
        due: u64,
        sink: &mut Output<'_>,
    ) {
        let session_state = &mut self.sessions[session];
        if session_state.awaited.logout.is_some() {
            self.close_after_hours(session, Ending::Disconnected, sink);
        } else if session_state.awaited.probe == Some(due) {
            session_state.awaited.probe = None;
            self.send_probe(session, sink);
        } else if session_state.awaited.sign_of_life == Some(due) {
            session_state.awaited.sign_of_life = None;
            if session_state.bound.is_some_and(|bound| bound.test_request.is_some()) {
                self.disconnect_silent_client(session, self.is_binary(session), sink);
            }
        } else if let Some(resend) = session_state.awaited.resend.take()
            && session_state.gap_top.is_some()
        {
            if session_state.next_in > resend.next_in {
                self.await_resend(session, false); // The resend makes progress.
            } else if !resend.is_requested_again {
                self.send_resend_request(session, sink);
                self.await_resend(session, true);
            } else {
                let first = session_state.next_in;
                let last = self.last_missing_seq_num(session);
                self.log_out(session, LogoutReason::MessagesMissing, first, last, sink);
            }
        }
        self.schedule_session_timers(session);
    }

    /// The last number of the first gap.
    fn last_missing_seq_num(&self, session: SessionIndex) -> u64 {
        let session_state = &self.sessions[session];
        let above = self.reorder_buffer.first(&session_state.parked).or(session_state.gap_top);
        above.map_or(session_state.next_in, |above| (above - 1).max(session_state.next_in))
    }
}
