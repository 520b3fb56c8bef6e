//! Carries the reports that a client may lack over a scheduled reset of its sequence numbers.
//!
//! A carried report is sent like one of another partition: it keeps its TransactTime, and log
//! consumers skip it. Only sessions with hours pay for this. Next: `receipts.rs`.

use crate::log::event::{DETAILS, Event, RELAYED};
use crate::log::output::Output;
use crate::rules::emit::Recipient;
use crate::rules::partitions::reports::Relayed;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::sessions::unconfirmed::{KeptReport, pop_report};
use crate::state::tasks::Carry;
use sbe_schemas::header::Message;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{BusinessRejectReason, EventFlags, EventHead};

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
        if !self.is_carried(session, event) || !self.has_scheduled_resets(session) {
            return;
        }
        let session_state = &self.sessions[session];
        let may_have_arrived = session_state.bound.is_some();
        let doubt = if may_have_arrived { EventFlags::POSS_RESEND } else { EventFlags::EMPTY };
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
        let details = event.has_details().then_some(self.partitions.details);
        self.note_client_heard(session);
        let session_state = &mut self.sessions[session];
        if !self.rules.confirms_receipt() {
            return session_state.undelivered.push(&report, details.as_ref());
        }
        report.head.number = event.head.number;
        if may_have_arrived {
            session_state.unconfirmed.keep_written(&KeptReport { report, details });
            self.schedule_probe(session);
        } else {
            session_state.unconfirmed.keep_unwritten(&KeptReport { report, details });
        }
    }

    fn is_carried(&self, session: SessionIndex, event: &Event) -> bool {
        let (schema, template) = event.template();
        match event.get::<oe::BusinessReject>() {
            Some(notice) if notice.reason == BusinessRejectReason::ReportsDropped.code() => {
                self.rules.confirms_receipt()
            }
            // An SBE client would match a reject with a request of its new version.
            Some(reject) => reject.ref_id[0] != 0 && !self.is_binary(session),
            None => schema == oe::SCHEMA_ID && CARRIED.contains(&template),
        }
    }

    fn has_scheduled_resets(&self, session: SessionIndex) -> bool {
        let session_state = &self.sessions[session];
        // The hours count from 1, and 0 means none.
        let place = (session_state.hours as usize).checked_sub(1);
        let Some(hours) = place.and_then(|place| self.hours.get(place)) else {
            return false;
        };
        let resets =
            hours.numbers_from != 0 || hours.next.is_some_and(|window| window.numbers_from != 0);
        resets && session_state.has_message_store() && self.rules.carries_reports()
    }

    /// Follows the acceptance of a Logon or Establish. Only rules 17 read `has_new_numbers`.
    pub(crate) fn carry_after_logon(
        &mut self,
        session: SessionIndex,
        has_new_numbers: bool,
        sink: &mut Output<'_>,
    ) {
        if !self.rules.carries_reports() {
            return;
        }
        if !self.rules.confirms_receipt() {
            return self.carry_guessed_after_logon(session, has_new_numbers, sink);
        }
        // A FIX client often needs several attempts. An SBE client can read its earlier version.
        let is_fix = !self.is_binary(session);
        let state = &mut self.sessions[session];
        state.unconfirmed.is_carry_owed &= is_fix && !state.unconfirmed.is_empty();
        // A FIX Logon has a number, which is not counted yet.
        state.unconfirmed.note_logon(state.next_in + u64::from(is_fix), self.now);
        self.begin_carry(session, sink);
        self.sessions[session].unconfirmed.doubt_unwritten();
        self.schedule_probe(session);
    }

    /// An SBE client ends the reading of its previous version. If it has reached the last report,
    /// it needs no second copy.
    pub(crate) fn drop_carry(&mut self, session: SessionIndex) {
        if !self.rules.confirms_receipt() {
            return self.drop_guessed_carry(session);
        }
        let state = &mut self.sessions[session];
        let has_all = state.unconfirmed.has_written_all_before(state.generation);
        if has_all && state.unconfirmed.is_carry_owed && !state.finished_sending {
            state.unconfirmed.take_reports_before(state.generation);
            state.unconfirmed.is_carry_owed = false;
        }
    }

    /// Begins to give the reports of earlier sequences new numbers.
    pub(crate) fn begin_carry(&mut self, session: SessionIndex, sink: &mut Output<'_>) {
        if !self.rules.confirms_receipt() {
            return self.begin_guessed_carry(session, sink);
        }
        let state = &mut self.sessions[session];
        if !state.unconfirmed.has_any_before(state.generation) {
            return;
        }
        let is_incomplete = state.unconfirmed.has_dropped();
        let reports = state.unconfirmed.take_reports_before(state.generation);
        self.tasks_mut().carry = Some(Carry { session, reports });
        if is_incomplete {
            self.report_dropped_reports(session, sink);
        }
    }

    pub(crate) fn report_dropped_reports(&mut self, session: SessionIndex, sink: &mut Output<'_>) {
        let notice = oe::BusinessReject {
            ref_msg_type: *b"8\0\0\0\0\0\0\0",
            reason: BusinessRejectReason::ReportsDropped.code(),
            ..Message::ZERO
        };
        self.send_to_session(session, &notice, EventFlags::EMPTY, sink);
    }

    /// Sends the next report. It is kept again, because the client may miss this sequence too.
    pub(crate) fn carry_next_report(&mut self, sink: &mut Output<'_>) {
        let carry = self.tasks.carry.as_mut().expect("a carry is running");
        let session = carry.session;
        let Some(KeptReport { report, details }) = pop_report(&mut carry.reports) else {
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
