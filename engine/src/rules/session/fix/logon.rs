//! Logon and Logout of FIX sessions, and what begins and ends with them: the connection, a new
//! generation of numbers, cancel on disconnect. FIXP (`fixp.rs`) binds and unbinds the same way.

use super::Inbound;
use crate::log::event::Conn;
use crate::log::output::Output;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::partitions::routed::Notice;
use crate::state::sessions::awaited::Awaited;
use crate::state::sessions::session::{Bound, Ending, NS_PER_S, RequestedRange};
use sbe_schemas::journal as j;
use sbe_schemas::types::{
    Boolean, CancelOnDisconnectType, CloseWhy, EventFlags, FixVersion, LogoutReason,
};

impl Engine {
    pub(super) fn on_logon(
        &mut self,
        session: SessionIndex,
        m: Inbound<'_>,
        again: bool,
        sink: &mut Output<'_>,
    ) {
        let logon = *m.get::<j::Logon>();
        let (conn, number) = (m.conn(), m.head.msg_seq_num.get());
        let reset = logon.reset_seq_num.known() == Some(Boolean::True);
        let version = self
            .extension::<j::LogonTerms>(&m)
            .map_or(FixVersion::Fix44.into(), |terms| terms.version);
        let s = &self.sessions[session];
        let (min, max) = (self.venue.heartbeat_min_s, self.venue.heartbeat_max_s);
        let rejection = if s.bound.is_some() && !again {
            Some(LogoutReason::AlreadyLoggedOn)
        } else if !again && !self.is_open(s.hours) {
            Some(LogoutReason::OutsideHours)
        } else if reset && number != 1 {
            Some(LogoutReason::ResetNeedsOne)
        } else if version != s.fix_version && !reset && s.next_in != 1 {
            // A resent message must be what it was.
            Some(LogoutReason::VersionChanged)
        } else if !(min..=max).contains(&logon.heartbeat_s.get()) {
            Some(LogoutReason::HeartBtIntOutOfRange)
        } else if !self.takes_dead_man(logon.dead_man_ms.get()) {
            Some(LogoutReason::DeadManOutOfRange)
        } else {
            None
        };
        if again && !(reset && rejection.is_none()) {
            return self.on_numbered(session, m, sink);
        }
        match rejection {
            // The bound connection keeps the session if its client responds.
            Some(reason @ LogoutReason::AlreadyLoggedOn) => {
                let rejected = j::LogonRefused { reason: reason.into() };
                self.control(session, conn, &rejected, sink);
                return self.await_sign_of_life(session, sink);
            }
            Some(reason) => return self.reject_logon(session, conn, reason, 0, 0, sink),
            None => {}
        }
        if reset {
            self.new_generation(session);
        }
        let expected = self.sessions[session].next_in;
        if number < expected {
            let reason = LogoutReason::MsgSeqNumTooLow;
            return self.reject_logon(session, conn, reason, expected, number, sink);
        }
        let (theirs, ours) = (logon.next_expected.get(), self.sessions[session].next_out);
        if theirs > ours {
            let reason = LogoutReason::NextExpectedTooHigh;
            return self.reject_logon(session, conn, reason, ours, theirs, sink);
        }
        self.bind(session, bound_by(conn, &logon), logon.dead_man_ms.get());
        let next_in = expected + u64::from(number == expected);
        let accepted = j::LogonAccepted {
            heartbeat_s: logon.heartbeat_s,
            reset_seq_num: if reset { Boolean::True.into() } else { Boolean::False.into() },
            next_expected: if theirs == 0 { 0.into() } else { next_in.into() },
            dead_man_ms: logon.dead_man_ms,
        };
        self.report(session, &accepted, EventFlags::ADMIN, sink);
        let s = &mut self.sessions[session];
        (s.next_in, s.fix_version) = (next_in, version);
        if theirs == 0 {
            if number > expected {
                self.wait_for_gap(session, m, true, sink);
            }
            return;
        }
        // FIX 4.4 vol. 2, "NextExpectedMsgSeqNum": each side resends what the other has missed.
        if number > expected && !self.reorder_buffer.park(&mut s.parked, number, m.bytes, true) {
            s.dropped_top = s.dropped_top.max(number);
        }
        if theirs < ours {
            // The client has not counted the Logon, which was ahead: a gap fill takes its number.
            let last = if self.rules.fills_gap_over_logon() { ours } else { ours - 1 };
            let resend = j::Resend { begin_seq_no: theirs.into(), end_seq_no: last.into() };
            self.control(session, conn, &resend, sink);
        }
    }

    /// The secret of this Logon is right, but it has an invalid field.
    pub(super) fn on_rejected_logon(
        &mut self,
        session: SessionIndex,
        m: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        if self.sessions[session].bound.is_some() {
            let rejected = j::LogonRefused { reason: LogoutReason::AlreadyLoggedOn.into() };
            self.control(session, m.conn(), &rejected, sink);
            return self.await_sign_of_life(session, sink);
        }
        let tag = m.ref_tag().map_or(0, |tag| u64::from(tag.unsigned_abs()));
        let reason = LogoutReason::InvalidLogon;
        self.reject_logon(session, m.conn(), reason, tag, m.head.reason.into(), sink);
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
        let out = logout_sent(reason, expected, received);
        self.report_to(session, conn, &out, EventFlags::ADMIN, sink);
        let close = j::ConnectionClose { why: CloseWhy::Refused.into() };
        self.control(session, conn, &close, sink);
    }

    pub(crate) fn bind(&mut self, session: SessionIndex, bound: Bound, dead_man_ms: u32) {
        let now = self.now;
        let s = &mut self.sessions[session];
        s.bound = Some(bound);
        s.grace_ends = None;
        s.arm(dead_man_ms, now);
        (s.last_resend_request, s.awaited) = (RequestedRange::default(), Awaited::default());
        (s.last_in, s.last_out) = (now, now);
        self.schedule_session(session);
        self.notify_partitions(session, Notice::default());
    }

    pub(crate) fn new_generation(&mut self, session: SessionIndex) {
        let s = &mut self.sessions[session];
        s.generation += 1;
        (s.next_in, s.next_out) = (1, 1);
        (s.gap_top, s.dropped_top, s.fill_to) = (None, 0, 0);
        self.reorder_buffer.clear(&mut s.parked);
        self.release_third_parties(session);
    }

    /// No stored report refers to them any more.
    pub(crate) fn release_third_parties(&mut self, session: SessionIndex) {
        if self.rules.routes_third_parties() {
            let (requests, jobs) =
                (self.backlog.requests.up_to(u64::MAX), self.backlog.jobs.iter());
            let origins = requests.map(|queued| queued.origin).chain(jobs.map(|job| job.origin));
            let is_open = |slot| self.books.lives(slot);
            self.third_parties.release_unused(
                session,
                is_open,
                origins.map(|origin| origin.on_behalf_of),
            );
        }
    }

    /// Unbinds the connection and starts the delay of cancel on disconnect, if the session has it.
    pub(crate) fn unbind(&mut self, session: SessionIndex, ending: Ending) {
        let now = self.now;
        let s = &mut self.sessions[session];
        let Some(bound) = s.bound.take() else { return };
        s.awaited = Awaited::default();
        (s.gap_top, s.dropped_top, s.fill_to) = (None, 0, 0);
        self.reorder_buffer.clear(&mut s.parked);
        self.end_subscriptions(session);
        let s = &mut self.sessions[session];
        if let Some(grace_ns) = s.grace_after(&bound, ending) {
            s.grace_ends = Some(now + grace_ns);
        }
        self.schedule_session(session);
        self.notify_partitions(session, Notice { has_ended: true, cancel: None });
    }

    pub(crate) fn end_subscriptions(&mut self, session: SessionIndex) {
        self.trade_subscriptions.remove_all_of(session);
        while let Some((account, part)) = self.subscriptions.any_of(session) {
            self.unsubscribe(session, account, part);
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
            return self.terminate_for(session, reason, sink);
        }
        if !bound.logout_sent {
            self.report(session, &logout_sent(reason, expected, received), EventFlags::ADMIN, sink);
        }
        let close = j::ConnectionClose { why: CloseWhy::LoggedOut.into() };
        self.control(session, bound.conn, &close, sink);
        self.unbind(session, Ending::Disconnected);
    }

    /// The venue stops: sends this session a Logout and waits for its response.
    pub(crate) fn request_logout(&mut self, session: SessionIndex, sink: &mut Output<'_>) {
        let Some(bound) = &mut self.sessions[session].bound else { return };
        if !bound.logout_sent {
            bound.logout_sent = true;
            let conn = bound.conn;
            if self.is_binary(session) {
                return self.request_terminate(session, conn, sink);
            }
            let out = logout_sent(LogoutReason::VenueStops, 0, 0);
            self.report(session, &out, EventFlags::ADMIN, sink);
        }
    }

    pub(super) fn on_logout(&mut self, session: SessionIndex, sink: &mut Output<'_>) {
        let Some(bound) = self.sessions[session].bound else { return };
        if !bound.logout_sent {
            let out = logout_sent(LogoutReason::Answer, 0, 0);
            self.report(session, &out, EventFlags::ADMIN, sink);
        }
        let close = j::ConnectionClose { why: CloseWhy::LoggedOut.into() };
        self.control(session, bound.conn, &close, sink);
        let ending = if bound.logout_sent { Ending::Disconnected } else { Ending::LoggedOut };
        self.unbind(session, ending);
    }
}

/// Options of a Logon.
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
