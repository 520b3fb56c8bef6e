//! Logon and Logout of FIX sessions, and what begins and ends with them: the connection, a new
//! generation of numbers, cancel on disconnect. FIXP (`fixp.rs`) binds and unbinds the same way.

use super::Inbound;
use crate::log::event::Conn;
use crate::log::output::Output;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::partitions::routed::Notice;
use crate::state::sessions::awaited::Awaited;
use crate::state::sessions::session::{Bound, Ending, RequestedRange};
use crate::state::sessions::unconfirmed::Unconfirmed;
use crate::state::sessions::undelivered::Undelivered;
use sbe_schemas::journal as j;
use sbe_schemas::types::{
    Boolean, CancelOnDisconnectType, CloseWhy, EventFlags, FixVersion, LogoutReason,
};
use sbe_schemas::units::NS_PER_S;

impl Engine {
    /// Applies a Logon. On a connection that `is_logged_on`, only a valid sequence reset is
    /// accepted.
    pub(super) fn on_logon(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        is_logged_on: bool,
        sink: &mut Output<'_>,
    ) {
        let logon = *command.get::<j::Logon>();
        let conn = command.conn();
        let msg_seq_num = command.head.msg_seq_num.get();
        let reset = logon.reset_seq_num.known() == Some(Boolean::True);
        let version = self
            .extension::<j::LogonTerms>(&command)
            .map_or(FixVersion::Fix44.into(), |terms| terms.version);

        // 1. Check the Logon's terms.
        let session_state = &self.sessions[session];
        let min = self.venue.heartbeat_min_s;
        let max = self.venue.heartbeat_max_s;
        let rejection = if session_state.bound.is_some() && !is_logged_on {
            Some(LogoutReason::AlreadyLoggedOn)
        } else if !is_logged_on && !self.is_within_hours(session_state.hours) {
            Some(LogoutReason::OutsideHours)
        } else if reset && msg_seq_num != 1 {
            Some(LogoutReason::ResetNeedsOne)
        } else if version != session_state.fix_version && !reset && session_state.next_in != 1 {
            // A resent message must have the FIX version of its original.
            Some(LogoutReason::VersionChanged)
        } else if !(min..=max).contains(&logon.heartbeat_s.get()) {
            Some(LogoutReason::HeartBtIntOutOfRange)
        } else if !self.is_valid_dead_man_timeout(logon.dead_man_ms.get()) {
            Some(LogoutReason::DeadManOutOfRange)
        } else {
            None
        };
        if is_logged_on && !(reset && rejection.is_none()) {
            return self.on_fix_message(session, command, sink);
        }
        match rejection {
            // The bound connection keeps the session if its client responds.
            Some(reason @ LogoutReason::AlreadyLoggedOn) => {
                let rejected = j::LogonRefused { reason: reason.into() };
                self.send_to_gateway(session, conn, &rejected, sink);
                return self.await_sign_of_life(session, sink);
            }
            Some(reason) => return self.reject_logon(session, conn, reason, 0, 0, sink),
            None => {}
        }

        // 2. Compare the sequence numbers of both directions.
        if reset {
            self.begin_generation(session);
        }
        let expected = self.sessions[session].next_in;
        if msg_seq_num < expected {
            let reason = LogoutReason::MsgSeqNumTooLow;
            return self.reject_logon(session, conn, reason, expected, msg_seq_num, sink);
        }
        let client_expects = logon.next_expected.get();
        let next_out = self.sessions[session].next_out;
        if client_expects > next_out {
            let reason = LogoutReason::NextExpectedTooHigh;
            return self.reject_logon(session, conn, reason, next_out, client_expects, sink);
        }

        // 3. Accept, and recover any gaps.
        self.bind_connection(session, bound_by(conn, &logon), logon.dead_man_ms.get());
        let next_in = expected + u64::from(msg_seq_num == expected);
        let accepted = j::LogonAccepted {
            heartbeat_s: logon.heartbeat_s,
            reset_seq_num: if reset { Boolean::True.into() } else { Boolean::False.into() },
            next_expected: if client_expects == 0 { 0.into() } else { next_in.into() },
            dead_man_ms: logon.dead_man_ms,
        };
        self.send_to_session(session, &accepted, EventFlags::ADMIN, sink);
        self.carry_after_logon(session, reset, sink);
        let session_state = &mut self.sessions[session];
        session_state.next_in = next_in;
        session_state.fix_version = version;
        if client_expects == 0 {
            if msg_seq_num > expected {
                self.wait_for_gap(session, command, true, sink);
            }
            return;
        }
        // FIX 4.4 vol. 2, "NextExpectedMsgSeqNum": each side resends what the other has missed.
        if msg_seq_num > expected
            && !self.reorder_buffer.park(
                &mut session_state.parked,
                msg_seq_num,
                command.bytes,
                true,
            )
        {
            session_state.dropped_top = session_state.dropped_top.max(msg_seq_num);
        }
        if client_expects < next_out {
            // The client has not counted the Logon, which was ahead: a gap fill takes its number.
            let last = if self.rules.fills_gap_over_logon() { next_out } else { next_out - 1 };
            self.note_resend(session, client_expects..=last);
            let resend = j::Resend { begin_seq_no: client_expects.into(), end_seq_no: last.into() };
            self.send_to_gateway(session, conn, &resend, sink);
        }
    }

    /// Rejects a Logon whose secret is right, but which has an invalid field.
    pub(super) fn on_rejected_logon(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        if self.sessions[session].bound.is_some() {
            let rejected = j::LogonRefused { reason: LogoutReason::AlreadyLoggedOn.into() };
            self.send_to_gateway(session, command.conn(), &rejected, sink);
            return self.await_sign_of_life(session, sink);
        }
        let tag = command.ref_tag().map_or(0, |tag| u64::from(tag.unsigned_abs()));
        let reason = LogoutReason::InvalidLogon;
        self.reject_logon(session, command.conn(), reason, tag, command.head.reason.into(), sink);
    }

    /// Rejects the Logon of an authenticated client: sends a Logout with the session's next number
    /// to a connection that is not bound.
    fn reject_logon(
        &mut self,
        session: SessionIndex,
        conn: Conn,
        reason: LogoutReason,
        expected: u64,
        received: u64,
        sink: &mut Output<'_>,
    ) {
        let logout = logout_sent(reason, expected, received);
        self.send_to_connection(session, conn, &logout, EventFlags::ADMIN, sink);
        let close = j::ConnectionClose { why: CloseWhy::Refused.into() };
        self.send_to_gateway(session, conn, &close, sink);
    }

    /// Binds a connection to a session, and restarts the session's timers.
    pub(crate) fn bind_connection(
        &mut self,
        session: SessionIndex,
        bound: Bound,
        dead_man_ms: u32,
    ) {
        let now = self.now;
        self.note_client_heard(session);
        let session_state = &mut self.sessions[session];
        session_state.bound = Some(bound);
        session_state.grace_ends = None;
        session_state.arm(dead_man_ms, now);
        session_state.last_resend_request = RequestedRange::default();
        session_state.awaited = Awaited::default();
        session_state.last_in = now;
        session_state.last_out = now;
        self.schedule_session_timers(session);
        self.notify_partitions(session, Notice::default());
    }

    /// Resets both sequence numbers to 1, which begins a new message store.
    pub(crate) fn begin_generation(&mut self, session: SessionIndex) {
        let session_state = &mut self.sessions[session];
        if !session_state.undelivered.carries_at_logon {
            session_state.undelivered = Undelivered::default();
        }
        if !session_state.unconfirmed.is_carry_owed {
            *session_state.unconfirmed = Unconfirmed::default();
        }
        session_state.generation += 1;
        session_state.next_in = 1;
        session_state.next_out = 1;
        session_state.gap_top = None;
        session_state.dropped_top = 0;
        session_state.fill_to = 0;
        self.reorder_buffer.clear(&mut session_state.parked);
        self.release_third_parties(session);
    }

    /// Unbinds the connection and starts the delay of cancel on disconnect, if the session has it.
    pub(crate) fn unbind_connection(&mut self, session: SessionIndex, ending: Ending) {
        let now = self.now;
        let session_state = &mut self.sessions[session];
        let Some(bound) = session_state.bound.take() else { return };
        session_state.awaited = Awaited::default();
        session_state.gap_top = None;
        session_state.dropped_top = 0;
        session_state.fill_to = 0;
        self.reorder_buffer.clear(&mut session_state.parked);
        self.end_subscriptions(session);
        let session_state = &mut self.sessions[session];
        if let Some(grace_ns) = session_state.grace_after(&bound, ending) {
            session_state.grace_ends = Some(now + grace_ns);
        }
        self.schedule_session_timers(session);
        self.notify_partitions(session, Notice { has_ended: true, cancel: None });
    }

    pub(crate) fn end_subscriptions(&mut self, session: SessionIndex) {
        self.trade_subscriptions.remove_all_of(session);
        self.drop_balance_rows(session);
        while let Some((account, part)) = self.subscriptions.any_of(session) {
            self.unsubscribe_from_account(session, account, part);
        }
    }

    /// Sends a Logout and closes the connection.
    pub(crate) fn log_out(
        &mut self,
        session: SessionIndex,
        reason: LogoutReason,
        expected: u64,
        received: u64,
        sink: &mut Output<'_>,
    ) {
        let Some(bound) = self.sessions[session].bound else { return };
        if self.is_binary(session) {
            return self.terminate_for_logout_reason(session, reason, sink);
        }
        if !bound.logout_sent {
            self.send_to_session(
                session,
                &logout_sent(reason, expected, received),
                EventFlags::ADMIN,
                sink,
            );
        }
        let close = j::ConnectionClose { why: CloseWhy::LoggedOut.into() };
        self.send_to_gateway(session, bound.conn, &close, sink);
        self.unbind_connection(session, Ending::Disconnected);
    }

    /// The venue stops: sends this session a Logout and waits for its response.
    pub(crate) fn request_logout(&mut self, session: SessionIndex, sink: &mut Output<'_>) {
        self.send_probe(session, sink);
        let Some(bound) = &mut self.sessions[session].bound else { return };
        if !bound.logout_sent {
            bound.logout_sent = true;
            let conn = bound.conn;
            if self.is_binary(session) {
                return self.request_terminate(session, conn, sink);
            }
            let logout = logout_sent(LogoutReason::VenueStops, 0, 0);
            self.send_to_session(session, &logout, EventFlags::ADMIN, sink);
        }
    }

    pub(crate) fn on_logout(&mut self, session: SessionIndex, sink: &mut Output<'_>) {
        let Some(bound) = self.sessions[session].bound else { return };
        if !bound.logout_sent {
            let logout = logout_sent(LogoutReason::Answer, 0, 0);
            self.send_to_session(session, &logout, EventFlags::ADMIN, sink);
        }
        let close = j::ConnectionClose { why: CloseWhy::LoggedOut.into() };
        self.send_to_gateway(session, bound.conn, &close, sink);
        self.unbind_after_logout(session, bound.logout_sent);
    }
}

/// The state of a connection with the options of this Logon.
fn bound_by(conn: Conn, logon: &j::Logon) -> Bound {
    let cancels = logon.cancel_on_disconnect.known() == Some(Boolean::True);
    let keep_on_logout = logon.keep_on_logout.known() == Some(Boolean::True);
    Bound {
        conn,
        heartbeat_ns: u64::from(logon.heartbeat_s.get()) * NS_PER_S,
        cancels: match (cancels, keep_on_logout) {
            (false, _) => CancelOnDisconnectType::Never,
            (true, false) => CancelOnDisconnectType::Both,
            (true, true) => CancelOnDisconnectType::Disconnect,
        },
        window_ns: None,
        test_request: None,
        logout_sent: false,
    }
}

fn logout_sent(reason: LogoutReason, expected: u64, received: u64) -> j::LogoutSent {
    j::LogoutSent { expected: expected.into(), received: received.into(), reason: reason.into() }
}
