//! FIX sessions: decides what a client's message means, when the command is applied.
//!
//! Checks run in this order: is the connection bound, MsgSeqNum, PossDup, the gateway's verdict,
//! the request itself. Sequence numbers, rejects, heartbeats and test requests come only from here,
//! so they are the same after a crash and on every replica. `Protocol` marks what differs between
//! protocols; `fixp.rs` has the rules of FIXP. The rules follow FIX 4.4 vol. 2, "Session protocol";
//! docs/fix/sessions.md has the venue's choices. Next: `logon.rs`, and `rules/orders/entry.rs` for
//! orders.

mod logon;

use crate::log::command::{customer_of, sent_for};
use crate::log::event::Conn;
use crate::log::output::Output;
use crate::rules::session::inbound::Inbound;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::sessions::session::Ending;
use crate::state::sessions::third_parties::Route;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    CloseWhy, CommandFlags, CommandHead, DueWhat, EventFlags, LogoutReason, RefTag, Verdict,
};
use zerocopy::little_endian::U16;

/// A SequenceReset further ahead than this is rejected.
pub(crate) const RESET_AHEAD_MAX: u64 = 1_000_000;

/// OrigSendingTime (122). It is checked whatever the MsgSeqNum is.
const TAG_ORIG_SENDING_TIME: i32 = 122;

/// OnBehalfOfCompID (115).
const TAG_ON_BEHALF_OF: i32 = 115;

/// SessionRejectReason (373): value is incorrect for this tag.
const VALUE_INCORRECT: u8 = 5;

/// BusinessRejectReason (380): not authorized.
const NOT_AUTHORIZED: u8 = 6;

/// SessionRejectReason (373): other.
const OTHER: u8 = 99;

impl Engine {
    /// Applies a command of a session.
    pub(crate) fn on_session_command(&mut self, m: Inbound<'_>, sink: &mut Output<'_>) {
        let Some(session) = self.session_numbered(m.head.session.get()) else { return };
        self.on_behalf_of = 0;
        if self.backlog.has_overdue_timers {
            self.fire_overdue_timers_of(session, sink);
        }
        let bound = self.sessions[session].bound.map(|bound| bound.conn);
        if bound != Some(m.conn()) && self.rejects_logon(session, m, sink) {
            return;
        }
        match m.template {
            j::Logon::TEMPLATE_ID if !self.is_binary(session) => {
                return self.on_logon(session, m, bound == Some(m.conn()), sink);
            }
            j::Negotiate::TEMPLATE_ID if self.is_binary(session) && bound != Some(m.conn()) => {
                return self.on_negotiate(session, m, sink);
            }
            j::Establish::TEMPLATE_ID if self.is_binary(session) && bound != Some(m.conn()) => {
                return self.on_establish(session, m, sink);
            }
            _ => {}
        }
        if bound != Some(m.conn()) {
            if self.sessions[session].earlier.reader == Some(m.conn()) {
                return self.on_earlier(session, m, sink);
            }
            // Otherwise of a connection that lost, or died before this came out of the log.
            if self.rules.answers_invalid_logons()
                && is_rejected_logon(&m)
                && !self.is_binary(session)
            {
                self.on_rejected_logon(session, m, sink);
            }
            return;
        }
        match m.template {
            j::Disconnected::TEMPLATE_ID => {
                // The client may have closed only its sending half and still read the responses.
                let close = j::ConnectionClose { why: CloseWhy::PeerGone.into() };
                self.control(session, m.conn(), &close, sink);
                let has_logged_out = self.has_queued_logout(session, m.conn());
                self.unbind(
                    session,
                    if has_logged_out { Ending::LoggedOut } else { Ending::Disconnected },
                );
            }
            j::Due::TEMPLATE_ID => self.on_due(session, m.get::<j::Due>().what.known(), sink),
            _ if self.is_binary(session) => self.on_binary(session, m, sink),
            _ => self.on_numbered(session, m, sink),
        }
    }

    /// A message with a MsgSeqNum: number, PossDup and verdict, in this order.
    fn on_numbered(&mut self, session: SessionIndex, m: Inbound<'_>, sink: &mut Output<'_>) {
        let number = m.head.msg_seq_num.get();
        let now = self.now;
        let s = &mut self.sessions[session];
        s.last_in = now;
        if let Some(bound) = &mut s.bound {
            bound.test_request = None;
        }
        let expected = s.next_in;
        let counts = number == expected;

        if m.verdict() == Verdict::OtherVersion {
            // The numbers of another BeginString are not counted.
            return self.log_out(session, LogoutReason::OtherVersion, 0, 0, sink);
        }
        if m.verdict() == Verdict::Fine && m.is_hard_reset() {
            self.act(session, m, sink); // Neither counted nor compared: FIX 4.4 vol. 2, SequenceReset.
            self.drain(session);
            return;
        }
        if number < expected && m.head.flags.has(CommandFlags::POSS_DUP) {
            if m.ref_tag() != Some(TAG_ORIG_SENDING_TIME) {
                return;
            }
            if m.verdict() != Verdict::Fatal {
                return self.reject_inbound(session, m, sink);
            }
        }
        if m.verdict() == Verdict::Fatal {
            self.sessions[session].next_in += u64::from(counts);
            self.reject_inbound(session, m, sink);
            return self.log_out(session, LogoutReason::BadMessage, 0, 0, sink);
        }
        if m.verdict() == Verdict::Fine && m.acts_whatever_its_number() {
            self.sessions[session].next_in += u64::from(counts);
            self.act(session, m, sink);
            if number > expected && self.sessions[session].bound.is_some() {
                self.wait_for_gap(session, m, true, sink);
            }
        } else if number < expected {
            return self.log_out(session, LogoutReason::MsgSeqNumTooLow, expected, number, sink);
        } else if number > expected {
            self.wait_for_gap(session, m, false, sink);
        } else {
            self.sessions[session].next_in += 1;
            self.act(session, m, sink);
        }
        self.drain(session);
    }

    /// Applies parked commands if the gap in front of them is closed.
    #[inline]
    fn drain(&mut self, session: SessionIndex) {
        if self.sessions[session].has_gap() {
            self.tasks_mut().drain = Some(session);
        }
    }

    /// MsgSeqNum is too high: parks the command and requests the missing messages once.
    fn wait_for_gap(
        &mut self,
        session: SessionIndex,
        m: Inbound<'_>,
        acted: bool,
        sink: &mut Output<'_>,
    ) {
        let number = m.head.msg_seq_num.get();
        let s = &mut self.sessions[session];
        if !self.reorder_buffer.park(&mut s.parked, number, m.bytes, acted) {
            s.dropped_top = s.dropped_top.max(number);
        }
        if s.gap_top.is_none() {
            self.request_resend(session, number, sink);
        }
    }

    fn request_resend(&mut self, session: SessionIndex, top: u64, sink: &mut Output<'_>) {
        self.sessions[session].gap_top = Some(top);
        self.request_missing(session, sink);
        self.await_resend(session, false);
    }

    pub(crate) fn request_missing(&mut self, session: SessionIndex, sink: &mut Output<'_>) {
        let begin_seq_no = self.sessions[session].next_in.into();
        let request = j::ResendRequestSent { begin_seq_no, end_seq_no: 0.into() };
        self.report(session, &request, EventFlags::ADMIN, sink);
    }

    /// Applies one parked command if it is next. `false`: none is.
    pub(crate) fn drain_one(&mut self, session: SessionIndex, sink: &mut Output<'_>) -> bool {
        let s = &mut self.sessions[session];
        if s.bound.is_none() {
            return false;
        }
        let reach = s.next_in.max(s.fill_to);
        match self.reorder_buffer.first(&s.parked) {
            Some(number) if number < s.next_in => {
                self.reorder_buffer.take(&mut s.parked); // Came again, and was applied, in between.
                return true;
            }
            Some(number) if number <= reach => {
                let Some(parked) = self.reorder_buffer.take(&mut s.parked) else { return false };
                s.next_in = number + 1;
                if !parked.acted
                    && let Some(m) = Inbound::of(parked.bytes())
                {
                    self.act(session, m, sink);
                }
                return true;
            }
            _ => {}
        }
        (s.next_in, s.fill_to) = (reach, 0);
        if s.gap_top.is_some_and(|top| s.next_in > top) {
            s.gap_top = None;
            if s.dropped_top >= s.next_in {
                let top = s.dropped_top;
                self.request_resend(session, top, sink);
            }
        }
        false
    }

    /// A message in sequence: its verdict first, then the request.
    pub(crate) fn act(&mut self, session: SessionIndex, m: Inbound<'_>, sink: &mut Output<'_>) {
        (self.on_behalf_of, self.part) = (0, 0);
        if m.is_on_behalf() && !self.on_behalf_of(session, m, sink) {
            return;
        }
        if m.verdict() != Verdict::Fine {
            return self.reject_inbound(session, m, sink);
        }
        self.received = m.head.received.get();
        let mut session = session;
        if self.sessions[session].is_drop_copy && m.is_about_orders() {
            match self.owner_of_request(session, &m) {
                Some(other) => session = other,
                None => return self.reject_business(session, m, sink),
            }
        }
        self.select_customer(session, &m);
        if !self.diverts(session, m, sink) && !self.postpones(session, m, false, sink) {
            self.execute(session, m, sink);
        }
    }

    /// Executes a valid message for this session, on arrival or after it was queued.
    pub(crate) fn execute(&mut self, session: SessionIndex, m: Inbound<'_>, sink: &mut Output<'_>) {
        match m.template {
            j::TestRequest::TEMPLATE_ID => {
                let test_req_id = m.get::<j::TestRequest>().test_req_id;
                let heartbeat = j::HeartbeatSent { test_req_id };
                match self.is_in_part(session) {
                    true => self.reply(session, &heartbeat, EventFlags::ADMIN, sink),
                    false => self.report(session, &heartbeat, EventFlags::ADMIN, sink),
                }
            }
            j::ResendRequest::TEMPLATE_ID => self.on_resend_request(session, m, sink),
            j::SequenceReset::TEMPLATE_ID => self.on_sequence_reset(session, m, sink),
            j::Logout::TEMPLATE_ID => self.on_logout(session, sink),
            j::Heartbeat::TEMPLATE_ID | j::PeerReject::TEMPLATE_ID | j::WebNotice::TEMPLATE_ID => {}
            j::NewOrder::TEMPLATE_ID => self.on_new_order(session, m, sink),
            j::CancelOrder::TEMPLATE_ID => self.on_cancel_order(session, m, sink),
            j::ReplaceOrder::TEMPLATE_ID => self.on_replace_order(session, m, sink),
            j::OrderStatusRequest::TEMPLATE_ID => self.on_order_status(session, m, sink),
            j::MassAction::TEMPLATE_ID => self.on_mass_action(session, m, sink),
            j::OrderMassStatusRequest::TEMPLATE_ID => self.on_mass_status(session, m, sink),
            j::InstrumentListRequest::TEMPLATE_ID => self.on_instrument_list(session, m),
            // Hosts with earlier rules do not know the command.
            j::AccountRequest::TEMPLATE_ID if self.rules.has_account_requests() => {
                self.on_account_request(session, m, sink);
            }
            j::NewOrderList::TEMPLATE_ID if self.rules.has_order_lists() => {
                self.on_new_order_list(session, m, sink);
            }
            j::OrderBatch::TEMPLATE_ID if self.rules.has_extensions() => {
                self.on_order_batch(session, m)
            }
            j::ListRequest::TEMPLATE_ID if self.rules.has_extensions() => {
                self.on_list_request(session, m, sink)
            }
            j::MassQuote::TEMPLATE_ID => self.on_mass_quote(session, m, sink),
            j::QuoteCancel::TEMPLATE_ID => self.on_quote_cancel(session, m, sink),
            // A second Logon on a live connection, without 141=Y.
            j::Logon::TEMPLATE_ID => {
                self.session_reject(session, m.head, *b"A\0\0\0\0\0\0\0", OTHER, None, sink)
            }
            _ => {}
        }
    }

    /// Records for whom a request is. `false`: the session names too many third parties.
    #[cold]
    fn on_behalf_of(
        &mut self,
        session: SessionIndex,
        m: Inbound<'_>,
        sink: &mut Output<'_>,
    ) -> bool {
        let Some(number) = self.third_party_of(session, self.route_of(&m), sink) else {
            let (kind, tag) = (m.msg_type(), Some(TAG_ON_BEHALF_OF));
            self.session_reject(session, m.head, kind, VALUE_INCORRECT, tag, sink);
            return false;
        };
        self.on_behalf_of = number;
        true
    }

    /// The third party of a request that has one.
    pub(crate) fn route_of(&self, m: &Inbound<'_>) -> Route {
        let [sub_id, location_id, comp_id] = match m.template {
            j::Refused::TEMPLATE_ID => {
                let route = m.get::<j::Refused>().on_behalf_of;
                [route.sub_id, route.location_id, route.comp_id]
            }
            _ => [2, 1, 0].map(|back| {
                m.bytes.as_rchunks().1.iter().nth_back(back).copied().unwrap_or_default()
            }),
        };
        match m.head.flags.has(CommandFlags::ON_BEHALF_OF_ROUTE)
            && self.rules.routes_third_parties()
        {
            true => [comp_id, sub_id, location_id],
            false => [comp_id, [0; 24], [0; 24]],
        }
    }

    /// The number of a third party, which is announced if it is new. `None`: there is no room.
    pub(crate) fn third_party_of(
        &mut self,
        session: SessionIndex,
        route: Route,
        sink: &mut Output<'_>,
    ) -> Option<u32> {
        let (number, is_new) = self.third_parties.number(self.rules, session, route)?;
        if is_new {
            self.announce_third_party(number, sink);
        }
        Some(number)
    }

    /// The session for which this one, which enters no orders itself, sends a request. It is
    /// applied as if that session had sent it, and that session is notified. `None`: it may not.
    #[cold]
    fn owner_of_request(&self, session: SessionIndex, m: &Inbound<'_>) -> Option<SessionIndex> {
        let other = match customer_of(m.head) {
            Some(account) => self.session_of_customer(account, m)?,
            None => self
                .session_numbered(sent_for(m.head))
                .filter(|at| !self.sessions[*at].serves_customers)?,
        };
        let is_possible = match m.template {
            j::CancelOrder::TEMPLATE_ID | j::MassAction::TEMPLATE_ID => true,
            j::ListRequest::TEMPLATE_ID => m.cancels_list(),
            j::NewOrder::TEMPLATE_ID
            | j::ReplaceOrder::TEMPLATE_ID
            | j::OrderBatch::TEMPLATE_ID
            | j::NewOrderList::TEMPLATE_ID => self.sessions[session].blocked().is_none(),
            _ => false,
        };
        (self.rules.has_delegated_requests() && is_possible && !self.sessions[other].is_drop_copy)
            .then_some(other)
    }

    /// A request that a drop copy session may not send.
    fn reject_business(&mut self, session: SessionIndex, m: Inbound<'_>, sink: &mut Output<'_>) {
        let reject = oe::BusinessReject {
            ref_seq_num: m.head.msg_seq_num,
            ref_msg_type: m.msg_type(),
            ref_id: [0; 36],
            reason: NOT_AUTHORIZED,
            throttled: 0,
            ref_template: self.wire_template_of(session, &m),
            ref_field: 0.into(),
        };
        self.reply(session, &reject, EventFlags::EMPTY, sink);
    }

    /// Rejects a request as a whole, with this BusinessRejectReason.
    pub(crate) fn reject_request(
        &mut self,
        session: SessionIndex,
        m: Inbound<'_>,
        reason: u8,
        sink: &mut Output<'_>,
    ) {
        let reject = oe::BusinessReject { reason, ..self.reject_of(session, &m) };
        self.reply(session, &reject, EventFlags::EMPTY, sink);
    }

    /// Rejects a request for which the backlog has no room.
    pub(crate) fn throttle(
        &mut self,
        session: SessionIndex,
        m: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        let reject = oe::BusinessReject { throttled: 1, ..self.reject_of(session, &m) };
        self.reply(session, &reject, EventFlags::EMPTY, sink);
    }

    pub(crate) fn reject_of(&self, session: SessionIndex, m: &Inbound<'_>) -> oe::BusinessReject {
        let (ref_msg_type, ref_id) =
            match self.rules.names_rejected_requests() && !self.is_binary(session) {
                true => m.fix_type_and_id(),
                false => (m.msg_type(), m.cl_ord_id()),
            };
        oe::BusinessReject {
            ref_seq_num: m.head.msg_seq_num,
            ref_msg_type,
            ref_id: ref_id.unwrap_or([0; 36]),
            ref_template: self.wire_template_of(session, m),
            ..oe::BusinessReject::ZERO
        }
    }

    /// Sends the reject that the verdict demands.
    fn reject_inbound(&mut self, session: SessionIndex, m: Inbound<'_>, sink: &mut Output<'_>) {
        if m.template != j::Refused::TEMPLATE_ID {
            return;
        }
        let rejected = *m.get::<j::Refused>();
        let field = m.ref_tag().filter(|_| self.is_binary(session));
        match m.verdict() {
            _ if self.is_binary(session)
                || matches!(m.verdict(), Verdict::BusinessReject | Verdict::Throttled) =>
            {
                let reject = oe::BusinessReject {
                    ref_seq_num: m.head.msg_seq_num,
                    ref_msg_type: rejected.ref_msg_type,
                    ref_id: rejected.ref_id,
                    reason: m.head.reason,
                    throttled: u8::from(m.verdict() == Verdict::Throttled),
                    ref_template: self.wire_template_of(session, &m),
                    ref_field: field.map_or(0, |id| id as u16).into(),
                };
                self.reply(session, &reject, EventFlags::EMPTY, sink);
            }
            _ => {
                let reject = j::SessionRejectSent {
                    ref_seq_num: m.head.msg_seq_num,
                    ref_msg_type: rejected.ref_msg_type,
                    ref_tag: rejected.ref_tag,
                    reason: m.head.reason,
                    // Routing is returned with the two sides exchanged.
                    on_behalf_of: rejected.deliver_to,
                    deliver_to: rejected.on_behalf_of,
                };
                self.report_reject(session, &reject, sink);
            }
        }
    }

    /// SBE template that a reject names; 0 for FIX clients.
    fn wire_template_of(&self, session: SessionIndex, m: &Inbound<'_>) -> U16 {
        U16::new(if self.is_binary(session) { m.wire_template() } else { 0 })
    }

    fn session_reject(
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
        self.report(session, reject, EventFlags::EMPTY, sink);
    }

    fn on_due(&mut self, session: SessionIndex, subject: Option<DueWhat>, sink: &mut Output<'_>) {
        let now = self.now;
        let binary = self.is_binary(session);
        let s = &mut self.sessions[session];
        let Some(bound) = &mut s.bound else { return };
        // The log's clock may be a batch behind the gateway's: an eighth of the interval is
        // tolerance.
        let nearly = |since: u64, ns: u64| now.saturating_sub(since) >= ns - ns / 8;
        match subject {
            Some(DueWhat::Heartbeat) if nearly(s.last_out, bound.heartbeat_ns) => {
                if binary {
                    return self.send_sequence(session, false, sink);
                }
                let beat = j::HeartbeatSent { test_req_id: [0; 64] };
                self.report(session, &beat, EventFlags::ADMIN, sink);
            }
            Some(DueWhat::Silence) if nearly(s.last_in, bound.heartbeat_ns) => {
                match bound.test_request {
                    None => {
                        bound.test_request = Some(now);
                        self.send_test_request(session, binary, sink);
                    }
                    Some(request) if nearly(request, bound.heartbeat_ns) => {
                        self.end_silent(session, binary, sink);
                    }
                    Some(_) => {}
                }
            }
            _ => {}
        }
    }

    fn on_resend_request(&mut self, session: SessionIndex, m: Inbound<'_>, sink: &mut Output<'_>) {
        let request = m.get::<j::ResendRequest>();
        let (begin, end) = (request.begin_seq_no.get(), request.end_seq_no.get());
        let s = &mut self.sessions[session];
        let Some(bound) = s.bound else { return };
        let last = s.next_out - 1;
        if begin == 0 || begin > last || (end != 0 && end < begin) {
            let tag = if begin == 0 || begin > last { 7 } else { 16 };
            let kind = *b"2\0\0\0\0\0\0\0";
            return self.session_reject(session, m.head, kind, VALUE_INCORRECT, Some(tag), sink);
        }
        if !self.rules.allows_repeated_resends() && s.requests_too_often(begin, end) {
            return self.log_out(session, LogoutReason::ResendRepeated, 0, 0, sink);
        }
        let end = if end == 0 { last } else { end.min(last) };
        let resend = j::Resend { begin_seq_no: begin.into(), end_seq_no: end.into() };
        self.control(session, bound.conn, &resend, sink);
    }

    fn on_sequence_reset(&mut self, session: SessionIndex, m: Inbound<'_>, sink: &mut Output<'_>) {
        let new = m.get::<j::SequenceReset>().new_seq_no.get();
        let s = &mut self.sessions[session];
        let gap_fill = m.is_gap_fill();
        // A gap fill has been counted already, so NewSeqNo may not be lower.
        let lowest = s.next_in;
        if new < lowest || new > lowest + RESET_AHEAD_MAX || (gap_fill && new == 0) {
            let kind = *b"4\0\0\0\0\0\0\0";
            return self.session_reject(session, m.head, kind, VALUE_INCORRECT, None, sink);
        }
        if gap_fill {
            s.fill_to = s.fill_to.max(new); // A shorter one may have waited below it.
        } else {
            s.next_in = new;
            (s.gap_top, s.dropped_top, s.fill_to) = (None, 0, 0);
            self.reorder_buffer.clear(&mut s.parked);
        }
    }

    pub(crate) fn is_bound_to(&self, session: SessionIndex, conn: Conn) -> bool {
        self.sessions[session].bound.is_some_and(|bound| bound.conn == conn)
    }

    pub(crate) fn session_numbered(&self, number: u32) -> Option<SessionIndex> {
        let session = SessionIndex::from_number(number)?;
        (session.place() < self.sessions.len()).then_some(session)
    }
}

pub(crate) fn is_rejected_logon(m: &Inbound<'_>) -> bool {
    m.template == j::Refused::TEMPLATE_ID
        && m.get::<j::Refused>().ref_msg_type == *b"A\0\0\0\0\0\0\0"
}
