//! Carries the reports that a client may lack over a scheduled reset of its sequence numbers.
//!
//! A carried report is sent like one of another partition: it keeps its TransactTime, and log
//! consumers skip it. Only sessions with hours pay for this. Next: `state/sessions/undelivered.rs`.

use crate::log::event::{DETAILS, Event, RELAYED};
use crate::log::output::Output;
use crate::rules::emit::Recipient;
use crate::rules::partitions::reports::Relayed;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use sbe_schemas::header::Message;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{EventFlags, EventHead};

/// BusinessRejectReason of the notice that precedes an incomplete carry.
pub const REPORTS_DROPPED: u8 = 109;

/// The reports about the fate of orders. Responses to queries are outdated after a reset.
const CARRIED: [u16; 11] = [
    oe::ExecutionReportNew::TEMPLATE_ID,
    oe::ExecutionReportTrade::TEMPLATE_ID,
    oe::ExecutionReportReplaced::TEMPLATE_ID,
    oe::ExecutionReportCanceled::TEMPLATE_ID,
    oe::ExecutionReportRejected::TEMPLATE_ID,
    oe::ExecutionReportRestated::TEMPLATE_ID,
    oe::ExecutionReportTradeBust::TEMPLATE_ID,
    oe::ExecutionReportExpired::TEMPLATE_ID,
    oe::CancelReject::TEMPLATE_ID,
    oe::MassActionReport::TEMPLATE_ID,
    oe::QuoteAck::TEMPLATE_ID,
];

impl Engine {
    /// Keeps a report of a session with hours. Its details are in `partitions.details`.
    pub(crate) fn keep_undelivered(&mut self, to: Recipient, event: &Event) {
        let session = to.session;
        let (schema, template) = event.template();
        // An SBE client would match a reject with a request of its new version.
        let rejects_order = !self.is_binary(session)
            && event.get::<oe::BusinessReject>().is_some_and(|reject| reject.ref_id[0] != 0);
        let is_carried = schema == oe::SCHEMA_ID && CARRIED.contains(&template) || rejects_order;
        if !is_carried || !self.has_scheduled_resets(session) {
            return;
        }
        let session_state = &mut self.sessions[session];
        let doubt =
            if session_state.bound.is_some() { EventFlags::POSS_RESEND } else { EventFlags::EMPTY };
        let mut report = *event;
        report.head = EventHead {
            kind: event.head.kind,
            generation: event.head.generation,
            length: event.head.length,
            flags: event.head.flags.with(doubt),
            time: self.now.into(),
            received: event.transact_time().into(),
            ..EventHead::ZERO
        };
        report.set_third_party(to.third_party);
        session_state.undelivered.note_client_heard(session_state.last_in);
        session_state
            .undelivered
            .push(&report, event.has_details().then_some(&self.partitions.details));
    }

    fn has_scheduled_resets(&self, session: SessionIndex) -> bool {
        let session_state = &self.sessions[session];
        let Some(hours) = self.hours.get((session_state.hours as usize).wrapping_sub(1)) else {
            return false;
        };
        let resets =
            hours.numbers_from != 0 || hours.next.is_some_and(|window| window.numbers_from != 0);
        resets && session_state.has_message_store() && self.rules.carries_reports()
    }

    /// Follows the acceptance of a Logon or Establish. `has_new_numbers`: the client cannot request
    /// the reports that wait for it.
    pub(crate) fn carry_after_logon(
        &mut self,
        session: SessionIndex,
        has_new_numbers: bool,
        sink: &mut Output<'_>,
    ) {
        if !self.rules.carries_reports() {
            return;
        }
        // A FIX client often needs several attempts. An SBE client can read its earlier version.
        let may_retry = !self.is_binary(session) && !self.sessions[session].undelivered.is_empty();
        let undelivered = &self.sessions[session].undelivered;
        if undelivered.carries_at_logon && (has_new_numbers || undelivered.is_carry_deferred) {
            self.begin_carry(session, sink);
        }
        self.sessions[session].undelivered.carries_at_logon &= may_retry;
        self.sessions[session].undelivered.note_logon(self.now);
    }

    /// An SBE client ends the reading of its previous version. If it has reached the last report,
    /// it needs no second copy.
    pub(crate) fn drop_carry(&mut self, session: SessionIndex) {
        let session_state = &mut self.sessions[session];
        let has_all = session_state.undelivered.has_sent_all_before(session_state.generation);
        if has_all && session_state.undelivered.carries_at_logon && !session_state.finished_sending
        {
            session_state.undelivered.take_reports_before(session_state.generation);
            session_state.undelivered.has_overflowed = false;
            session_state.undelivered.carries_at_logon = false;
        }
    }

    /// Begins to give the undelivered reports new numbers.
    pub(crate) fn begin_carry(&mut self, session: SessionIndex, sink: &mut Output<'_>) {
        if self.sessions[session].undelivered.has_overflowed {
            let notice = oe::BusinessReject {
                ref_msg_type: *b"8\0\0\0\0\0\0\0",
                reason: REPORTS_DROPPED,
                ..Message::ZERO
            };
            self.send_to_session(session, &notice, EventFlags::EMPTY, sink);
        }
        let session_state = &mut self.sessions[session];
        let reports = session_state.undelivered.take_reports_before(session_state.generation);
        self.tasks_mut().carry = Some((session, reports));
    }

    /// Sends the next report. It is kept again, because the client may miss this sequence too.
    pub(crate) fn carry_next_report(&mut self, sink: &mut Output<'_>) {
        let next = self
            .tasks
            .carry
            .as_mut()
            .and_then(|(session, reports)| Some((*session, reports.pop()?)));
        let Some((session, (report, details))) = next else {
            self.tasks.carry = None;
            return;
        };
        let route = self.third_parties.route(report.third_party());
        let mut flags = report.head.flags.without(DETAILS).with(RELAYED);
        if self.is_binary(session) {
            // The client can also read it in its previous version.
            flags = flags.with(EventFlags::POSS_RESEND);
        }
        let relayed = Relayed {
            session,
            partition: self.partitions.number,
            part: 0,
            time: report.head.received.get(),
            flags,
            message: report.message(),
            details: details.as_ref().map_or(&[], Event::message),
            route: route.as_ref(),
        };
        self.deliver_report(&relayed, sink);
    }
}
