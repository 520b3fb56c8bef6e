//! FIX sessions: decides what a client's message means, when the command is applied.
//!
//! Checks run in this order: is the connection bound, MsgSeqNum, PossDup, the gateway's verdict,
//! the request itself. Sequence numbers, rejects, heartbeats and test requests come only from here,
//! so they are the same after a crash and on every replica. `Protocol` marks what differs between
//! protocols; `fixp.rs` has the rules of FIXP. The rules follow FIX 4.4 vol. 2, "Session protocol";
//! docs/fix/sessions.md has the venue's choices. Next: `logon.rs`, and `../requests.rs`.

mod logon;
pub mod sequence;

use crate::log::event::Conn;
use crate::log::output::Output;
use crate::rules::session::inbound::Inbound;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::sessions::session::Ending;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    BusinessRejectReason, BusinessRejectReasonCode, CloseWhy, CommandFlags, CommandHead, DueWhat,
    EventFlags, LogoutReason, RefTag, Verdict,
};
use sequence::{Arrival, Decision, Sequencing, is_valid_new_seq_no, last_to_resend};
use zerocopy::little_endian::U16;

/// OnBehalfOfCompID (115).
const TAG_ON_BEHALF_OF: i32 = 115;

/// SessionRejectReason (373): value is incorrect for this tag.
const VALUE_INCORRECT: u8 = 5;

/// SessionRejectReason (373): other.
const OTHER: u8 = 99;

impl Engine {
    /// Applies a command of a session.
    pub(crate) fn on_session_command(&mut self, command: Inbound<'_>, sink: &mut Output<'_>) {
        let Some(session) = self.session_by_number(command.head.session.get()) else { return };
        self.context.begin_message(command.head);
        if self.backlog.has_overdue_timers {
            self.fire_overdue_timers_of(session, sink);
        }
        let bound = self.sessions[session].bound.map(|bound| bound.conn);
        if bound != Some(command.conn()) && self.reject_logon_if_barred(session, command, sink) {
            return;
        }

        if bound.is_none() {
            self.watch_for_confirmation(session, command, sink);
        }

        // Messages that begin a session.
        match command.template {
            j::Logon::TEMPLATE_ID if !self.is_binary(session) => {
                return self.on_logon(session, command, bound == Some(command.conn()), sink);
            }
            j::Negotiate::TEMPLATE_ID
                if self.is_binary(session) && bound != Some(command.conn()) =>
            {
                return self.on_negotiate(session, command, sink);
            }
            j::Establish::TEMPLATE_ID
                if self.is_binary(session) && bound != Some(command.conn()) =>
            {
                return self.on_establish(session, command, sink);
            }
            _ => {}
        }
        if bound != Some(command.conn()) {
            if self.sessions[session].earlier.reader == Some(command.conn()) {
                return self.on_earlier_version_message(session, command, sink);
            }
            // Other commands are ignored: their connection was rejected, or has ended meanwhile.
            if self.rules.answers_invalid_logons()
                && is_rejected_logon(&command)
                && !self.is_binary(session)
            {
                self.on_rejected_logon(session, command, sink);
            }
            return;
        }

        // Messages of the bound connection.
        match command.template {
            j::Disconnected::TEMPLATE_ID => {
                // The client may have closed only its sending half and still read the responses.
                let close = j::ConnectionClose { why: CloseWhy::PeerGone.into() };
                self.send_to_gateway(session, command.conn(), &close, sink);
                let has_logged_out = self.has_queued_logout(session, command.conn());
                self.unbind_connection(
                    session,
                    if has_logged_out { Ending::LoggedOut } else { Ending::Disconnected },
                );
            }
            j::Due::TEMPLATE_ID => {
                self.on_heartbeat_timer(session, command.get::<j::Due>().what.known(), sink)
            }
            _ if self.is_binary(session) => self.on_fixp_message(session, command, sink),
            _ => self.on_fix_message(session, command, sink),
        }
    }

    /// Applies a message with a MsgSeqNum (34): checks that, PossDupFlag (43) and the gateway's
    /// verdict.
    fn on_fix_message(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        let msg_seq_num = command.head.msg_seq_num.get();
        if command.template == j::Heartbeat::TEMPLATE_ID {
            self.note_heartbeat_time(session, &command);
        } else {
            self.sessions[session].last_in = self.now;
        }
        let session_state = &mut self.sessions[session];
        if let Some(bound) = &mut session_state.bound {
            bound.test_request = None;
        }
        let expected = session_state.next_in;

        if command.verdict() == Verdict::OtherVersion {
            // The numbers of another BeginString are not counted.
            return self.log_out(session, LogoutReason::OtherVersion, 0, 0, sink);
        }
        let sequencing = if command.is_hard_reset() {
            Sequencing::Reset
        } else if command.applies_out_of_sequence() {
            Sequencing::AtOnce
        } else {
            Sequencing::InTurn
        };
        let arrival = Arrival {
            number: msg_seq_num,
            sequencing,
            is_poss_dup: command.head.flags.has(CommandFlags::POSS_DUP),
            verdict: command.verdict(),
            wrong_tag: command.ref_tag(),
        };
        match arrival.decide(&mut session_state.next_in) {
            Decision::Admit => self.admit_message(session, command, sink),
            Decision::AdmitAheadOfGap => {
                self.admit_message(session, command, sink);
                if self.sessions[session].bound.is_some() {
                    self.wait_for_gap(session, command, true, sink);
                }
            }
            Decision::AwaitGap => self.wait_for_gap(session, command, false, sink),
            Decision::Ignore => return,
            Decision::RejectDuplicate => return self.reject_inbound(session, command, sink),
            Decision::RejectAndLogOut => {
                self.reject_inbound(session, command, sink);
                return self.log_out(session, LogoutReason::BadMessage, 0, 0, sink);
            }
            Decision::LogOut => {
                let reason = LogoutReason::MsgSeqNumTooLow;
                return self.log_out(session, reason, expected, msg_seq_num, sink);
            }
        }
        self.schedule_parked_commands(session);
    }

    /// Schedules the parked commands, whose gap may now be closed.
    #[inline]
    fn schedule_parked_commands(&mut self, session: SessionIndex) {
        if self.sessions[session].has_gap() {
            self.tasks_mut().drain = Some(session);
        }
    }

    /// Parks a command whose MsgSeqNum is too high, and requests the missing messages once.
    fn wait_for_gap(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        is_applied: bool,
        sink: &mut Output<'_>,
    ) {
        let msg_seq_num = command.head.msg_seq_num.get();
        let session_state = &mut self.sessions[session];
        debug_assert!(msg_seq_num > session_state.next_in, "only a message beyond a gap is parked");
        if !self.reorder_buffer.park(
            &mut session_state.parked,
            msg_seq_num,
            command.bytes,
            is_applied,
        ) {
            session_state.dropped_top = session_state.dropped_top.max(msg_seq_num);
        }
        if session_state.gap_top.is_none() {
            self.request_resend(session, msg_seq_num, sink);
        }
    }

    /// Opens a gap up to the number `top`, and asks the client to fill it.
    fn request_resend(&mut self, session: SessionIndex, top: u64, sink: &mut Output<'_>) {
        self.sessions[session].gap_top = Some(top);
        self.send_resend_request(session, sink);
        self.await_resend(session, false);
    }

    pub(crate) fn send_resend_request(&mut self, session: SessionIndex, sink: &mut Output<'_>) {
        let begin_seq_no = self.sessions[session].next_in.into();
        let request = j::ResendRequestSent { begin_seq_no, end_seq_no: 0.into() };
        self.send_to_session(session, &request, EventFlags::ADMIN, sink);
    }

    /// Applies one parked command if it is next. `false`: none is.
    pub(crate) fn apply_next_parked_command(
        &mut self,
        session: SessionIndex,
        sink: &mut Output<'_>,
    ) -> bool {
        let session_state = &mut self.sessions[session];
        if session_state.bound.is_none() {
            return false;
        }
        let reach = session_state.next_in.max(session_state.fill_to);
        match self.reorder_buffer.first(&session_state.parked) {
            Some(msg_seq_num) if msg_seq_num < session_state.next_in => {
                // Its resent copy has been applied.
                self.reorder_buffer.take(&mut session_state.parked);
                return true;
            }
            Some(msg_seq_num) if msg_seq_num <= reach => {
                let Some(parked) = self.reorder_buffer.take(&mut session_state.parked) else {
                    return false;
                };
                session_state.next_in = msg_seq_num + 1;
                if !parked.acted
                    && let Some(command) = Inbound::of(parked.bytes())
                {
                    self.admit_message(session, command, sink);
                }
                return true;
            }
            _ => {}
        }

        // No parked command is next. Request those again that found no room in the buffer.
        session_state.next_in = reach;
        session_state.fill_to = 0;
        if session_state.gap_top.is_some_and(|top| session_state.next_in > top) {
            session_state.gap_top = None;
            if session_state.dropped_top >= session_state.next_in {
                let top = session_state.dropped_top;
                self.request_resend(session, top, sink);
            }
        }
        false
    }

    pub(super) fn on_test_request(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        let test_req_id = command.get::<j::TestRequest>().test_req_id;
        let heartbeat = j::HeartbeatSent { test_req_id };
        if self.is_in_gather_part(session) {
            self.reply_to_request(session, &heartbeat, EventFlags::ADMIN, sink)
        } else {
            self.send_to_session(session, &heartbeat, EventFlags::ADMIN, sink)
        }
    }

    pub(super) fn execute_other_message(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        match command.template {
            j::Heartbeat::TEMPLATE_ID => self.on_heartbeat(session, &command),
            j::ResendRequest::TEMPLATE_ID => self.on_resend_request(session, command, sink),
            j::SequenceReset::TEMPLATE_ID => self.on_sequence_reset(session, command, sink),
            j::FundsMove::TEMPLATE_ID if self.rules.shares_funds() => {
                self.on_funds_move(session, command, sink)
            }
            // A second Logon on a live connection, without 141=Y.
            j::Logon::TEMPLATE_ID => self.send_session_reject(
                session,
                command.head,
                *b"A\0\0\0\0\0\0\0",
                OTHER,
                None,
                sink,
            ),
            _ => {}
        }
    }

    /// Rejects a request of a session that names too many third parties.
    pub(super) fn reject_route(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        let msg_type = command.msg_type();
        let tag = Some(TAG_ON_BEHALF_OF);
        self.send_session_reject(session, command.head, msg_type, VALUE_INCORRECT, tag, sink);
    }

    /// Rejects a request that a drop copy session may not send.
    pub(super) fn reject_unauthorized(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        let reject = oe::BusinessReject {
            ref_seq_num: command.head.msg_seq_num,
            ref_msg_type: command.msg_type(),
            ref_id: [0; 36],
            reason: BusinessRejectReason::NotAuthorized.code(),
            throttled: 0,
            ref_template: self.wire_template_of(session, &command),
            ref_field: 0.into(),
        };
        self.reply_to_request(session, &reject, EventFlags::EMPTY, sink);
    }

    /// Rejects a request as a whole, with this BusinessRejectReason.
    pub(crate) fn reject_request(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        reason: impl Into<BusinessRejectReasonCode>,
        sink: &mut Output<'_>,
    ) {
        let BusinessRejectReasonCode(reason) = reason.into();
        let reject = oe::BusinessReject { reason, ..self.business_reject_of(session, &command) };
        self.send_business_reject(session, &command, &reject, sink);
    }

    /// Rejects a request for which the backlog has no room.
    pub(crate) fn reject_throttled(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        let reject =
            oe::BusinessReject { throttled: 1, ..self.business_reject_of(session, &command) };
        self.send_business_reject(session, &command, &reject, sink);
    }

    fn send_business_reject(
        &mut self,
        session: SessionIndex,
        command: &Inbound<'_>,
        reject: &oe::BusinessReject,
        sink: &mut Output<'_>,
    ) {
        // A refused replace got its reject on arrival.
        if !command.is_refused_replace() {
            self.reply_to_request(session, reject, EventFlags::EMPTY, sink);
        }
        self.name_order_after_replace(session, command);
    }

    pub(crate) fn business_reject_of(
        &self,
        session: SessionIndex,
        command: &Inbound<'_>,
    ) -> oe::BusinessReject {
        let has_fix_names = self.rules.names_rejected_requests() && !self.is_binary(session);
        let ref_msg_type = if has_fix_names { command.fix_msg_type() } else { command.msg_type() };
        let ref_id = if has_fix_names { command.fix_id() } else { command.cl_ord_id() };
        oe::BusinessReject {
            ref_seq_num: command.head.msg_seq_num,
            ref_msg_type,
            ref_id: ref_id.unwrap_or([0; 36]),
            ref_template: self.wire_template_of(session, command),
            ..oe::BusinessReject::ZERO
        }
    }

    /// Sends the reject that the verdict demands.
    pub(super) fn reject_inbound(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        let rejected = match command.template {
            j::Refused::TEMPLATE_ID => *command.get::<j::Refused>(),
            j::ReplaceOrder::TEMPLATE_ID if self.rules.names_refused_replaces() => j::Refused {
                ref_msg_type: if self.is_binary(session) { [0; 8] } else { command.msg_type() },
                ref_id: command.get::<j::ReplaceOrder>().cl_ord_id,
                ..Message::ZERO
            },
            _ => return,
        };
        let field = if self.is_binary(session) { command.ref_tag() } else { None };
        match command.verdict() {
            _ if self.is_binary(session)
                || matches!(command.verdict(), Verdict::BusinessReject | Verdict::Throttled) =>
            {
                let reject = oe::BusinessReject {
                    ref_seq_num: command.head.msg_seq_num,
                    ref_msg_type: rejected.ref_msg_type,
                    ref_id: rejected.ref_id,
                    reason: command.head.reason,
                    throttled: u8::from(command.verdict() == Verdict::Throttled),
                    ref_template: self.wire_template_of(session, &command),
                    ref_field: field.map_or(0, |id| id as u16).into(),
                };
                self.reply_to_request(session, &reject, EventFlags::EMPTY, sink);
            }
            _ => {
                let reject = j::SessionRejectSent {
                    ref_seq_num: command.head.msg_seq_num,
                    ref_msg_type: rejected.ref_msg_type,
                    ref_tag: rejected.ref_tag,
                    reason: command.head.reason,
                    // Routing is returned with the two sides exchanged.
                    on_behalf_of: rejected.deliver_to,
                    deliver_to: rejected.on_behalf_of,
                };
                self.report_reject(session, &reject, sink);
            }
        }
    }

    /// SBE template that a reject names; 0 for FIX clients.
    fn wire_template_of(&self, session: SessionIndex, command: &Inbound<'_>) -> U16 {
        U16::new(if self.is_binary(session) { command.wire_template() } else { 0 })
    }

    fn send_session_reject(
        &mut self,
        session: SessionIndex,
        head: &CommandHead,
        ref_msg_type: [u8; 8],
        reason: u8,
        ref_tag: Option<i32>,
        sink: &mut Output<'_>,
    ) {
        let reject = j::SessionRejectSent {
            ref_seq_num: head.msg_seq_num,
            ref_msg_type,
            ref_tag: RefTag::new(ref_tag),
            reason,
            ..j::SessionRejectSent::ZERO
        };
        self.report_reject(session, &reject, sink);
    }

    fn report_reject(
        &mut self,
        session: SessionIndex,
        reject: &j::SessionRejectSent,
        sink: &mut Output<'_>,
    ) {
        // FIX 4.4 vol. 2: a Reject is sent again on a resend, unlike other session messages.
        self.send_to_session(session, reject, EventFlags::EMPTY, sink);
    }

    /// Handles a gateway's notice that a heartbeat is due or that the client is silent, if it still
    /// holds.
    fn on_heartbeat_timer(
        &mut self,
        session: SessionIndex,
        subject: Option<DueWhat>,
        sink: &mut Output<'_>,
    ) {
        let now = self.now;
        let is_binary = self.is_binary(session);
        let session_state = &mut self.sessions[session];
        let last_received = session_state.last_received_ns();
        let Some(bound) = &mut session_state.bound else { return };
        // The log's clock may be a batch behind the gateway's: an eighth of the interval is
        // tolerance.
        let has_elapsed = |since: u64, ns: u64| now.saturating_sub(since) >= ns - ns / 8;
        match subject {
            Some(DueWhat::Heartbeat) if has_elapsed(session_state.last_out, bound.heartbeat_ns) => {
                if is_binary {
                    return self.send_sequence(session, false, sink);
                }
                let heartbeat = j::HeartbeatSent { test_req_id: [0; 64] };
                self.send_to_session(session, &heartbeat, EventFlags::ADMIN, sink);
            }
            Some(DueWhat::Silence) if has_elapsed(last_received, bound.heartbeat_ns) => {
                match bound.test_request {
                    None => {
                        bound.test_request = Some(now);
                        self.send_test_request(session, is_binary, sink);
                    }
                    Some(request) if has_elapsed(request, bound.heartbeat_ns) => {
                        self.disconnect_silent_client(session, is_binary, sink);
                    }
                    Some(_) => {}
                }
            }
            _ => {}
        }
    }

    fn on_resend_request(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        let request = command.get::<j::ResendRequest>();
        let begin = request.begin_seq_no.get();
        let end = request.end_seq_no.get();
        let session_state = &mut self.sessions[session];
        let Some(bound) = session_state.bound else { return };
        let last = match last_to_resend(begin, end, session_state.next_out) {
            Ok(last) => last,
            Err(tag) => {
                let msg_type = *b"2\0\0\0\0\0\0\0";
                return self.send_session_reject(
                    session,
                    command.head,
                    msg_type,
                    VALUE_INCORRECT,
                    Some(tag.into()),
                    sink,
                );
            }
        };
        if !self.rules.allows_repeated_resends() && session_state.requests_too_often(begin, end) {
            return self.log_out(session, LogoutReason::ResendRepeated, 0, 0, sink);
        }

        self.note_resend(session, begin..=last);
        let resend = j::Resend { begin_seq_no: begin.into(), end_seq_no: last.into() };
        self.send_to_gateway(session, bound.conn, &resend, sink);
    }

    fn on_sequence_reset(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        self.repeat_probe(session);
        let new_seq_no = command.get::<j::SequenceReset>().new_seq_no.get();
        let session_state = &mut self.sessions[session];
        let gap_fill = command.is_gap_fill();
        if !is_valid_new_seq_no(new_seq_no, session_state.next_in) {
            let msg_type = *b"4\0\0\0\0\0\0\0";
            return self.send_session_reject(
                session,
                command.head,
                msg_type,
                VALUE_INCORRECT,
                None,
                sink,
            );
        }
        if gap_fill {
            // A shorter gap fill may have been parked.
            session_state.fill_to = session_state.fill_to.max(new_seq_no);
        } else {
            session_state.next_in = new_seq_no;
            session_state.gap_top = None;
            session_state.dropped_top = 0;
            session_state.fill_to = 0;
            self.reorder_buffer.clear(&mut session_state.parked);
        }
    }

    pub(crate) fn is_bound_to(&self, session: SessionIndex, conn: Conn) -> bool {
        self.sessions[session].bound.is_some_and(|bound| bound.conn == conn)
    }

    pub(crate) fn session_by_number(&self, session_number: u32) -> Option<SessionIndex> {
        let session = SessionIndex::from_number(session_number)?;
        (session.place() < self.sessions.len()).then_some(session)
    }
}

pub(crate) fn is_rejected_logon(command: &Inbound<'_>) -> bool {
    command.template == j::Refused::TEMPLATE_ID
        && command.get::<j::Refused>().ref_msg_type == *b"A\0\0\0\0\0\0\0"
}
