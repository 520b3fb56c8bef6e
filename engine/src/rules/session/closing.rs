//! Ends a connection when its session's hours are over.
//!
//! The session is unbound at once. If it matters whether the client is still there, the connection
//! stays open for its confirmation. Without one, it counts as lost.

use crate::log::output::Output;
use crate::rules::session::inbound::Inbound;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::sessions::awaited::AwaitedLogout;
use crate::state::sessions::session::Ending;
use sbe_schemas::header::Message;
use sbe_schemas::types::{CloseWhy, EventFlags, LogoutReason, TerminateReason};
use sbe_schemas::units::NS_PER_S;
use sbe_schemas::{journal as j, order_entry as oe};

/// Time for a client to confirm the venue's Logout.
const CONFIRMATION_NS: u64 = 2 * NS_PER_S;

impl Engine {
    pub(super) fn log_out_after_hours(&mut self, session: SessionIndex, sink: &mut Output<'_>) {
        let Some(bound) = self.sessions[session].bound else { return };
        self.note_client_heard(session);
        self.send_probe(session, sink);
        let session_state = &mut self.sessions[session];
        session_state.unconfirmed.note_last_request(session_state.next_in);
        let grace_if_lost = session_state.grace_after(&bound, Ending::Disconnected);
        let needs_confirmation = session_state.undelivered.has_doubts()
            || session_state.unconfirmed.has_written()
            || grace_if_lost != session_state.grace_after(&bound, Ending::LoggedOut);
        if !needs_confirmation || bound.logout_sent || !self.rules.carries_reports() {
            return self.log_out(session, LogoutReason::HoursOver, 0, 0, sink);
        }
        if self.is_binary(session) {
            let terminate = oe::Terminate { reason: TerminateReason::OutsideHours.into() };
            self.send_to_gateway(session, bound.conn, &terminate, sink);
        } else {
            let logout = j::LogoutSent { reason: LogoutReason::HoursOver.into(), ..Message::ZERO };
            self.send_to_session(session, &logout, EventFlags::ADMIN, sink);
        }
        self.unbind_connection(session, Ending::LoggedOut);
        let awaited =
            AwaitedLogout { conn: bound.conn, due: self.now + CONFIRMATION_NS, grace_if_lost };
        self.sessions[session].awaited.logout = Some(awaited);
        self.schedule_session_timers(session);
    }

    /// Ends the wait for a confirmation, if this command of an unbound session decides it.
    pub(crate) fn watch_for_confirmation(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        let is_binary = self.is_binary(session);
        let session_state = &mut self.sessions[session];
        let Some(awaited) = session_state.awaited.logout else { return };
        let is_own = command.conn() == awaited.conn;
        match command.template {
            j::Logout::TEMPLATE_ID if is_own => {
                if !is_binary && command.head.msg_seq_num.get() == session_state.next_in {
                    session_state.next_in += 1;
                }
                self.close_after_hours(session, Ending::LoggedOut, sink);
            }
            j::Heartbeat::TEMPLATE_ID if is_own && self.rules.confirms_receipt() => {
                if command.head.msg_seq_num.get() == session_state.next_in {
                    session_state.next_in += 1;
                }
                self.on_heartbeat(session, &command);
            }
            j::Disconnected::TEMPLATE_ID if is_own => {
                self.close_after_hours(session, Ending::Disconnected, sink)
            }
            j::Logon::TEMPLATE_ID | j::Negotiate::TEMPLATE_ID | j::Establish::TEMPLATE_ID
                if !is_own =>
            {
                self.close_after_hours(session, Ending::Disconnected, sink);
            }
            _ => {}
        }
    }

    pub(super) fn close_after_hours(
        &mut self,
        session: SessionIndex,
        ending: Ending,
        sink: &mut Output<'_>,
    ) {
        if let Some(awaited) = self.stop_awaiting_logout(session, ending) {
            let close = j::ConnectionClose { why: CloseWhy::LoggedOut.into() };
            self.send_to_gateway(session, awaited.conn, &close, sink);
        }
    }

    /// Applies the outcome of the wait, and leaves the connection to the caller.
    pub(crate) fn stop_awaiting_logout(
        &mut self,
        session: SessionIndex,
        ending: Ending,
    ) -> Option<AwaitedLogout> {
        let session_state = &mut self.sessions[session];
        let awaited = session_state.awaited.logout.take()?;
        if ending == Ending::LoggedOut {
            self.note_orderly_logout(session);
        } else if let Some(grace_ns) = awaited.grace_if_lost {
            session_state.grace_ends.get_or_insert(self.now + grace_ns);
        }
        self.schedule_session_timers(session);
        Some(awaited)
    }

    /// Unbinds a connection after the client's Logout or Terminate. `was_requested`: it confirms
    /// the venue's.
    pub(crate) fn unbind_after_logout(&mut self, session: SessionIndex, was_requested: bool) {
        let is_orderly = !was_requested || self.rules.carries_reports();
        self.note_orderly_logout(session);
        self.unbind_connection(
            session,
            if is_orderly { Ending::LoggedOut } else { Ending::Disconnected },
        );
    }
}
