//! Emits events. Reports have a sequence number of their session, control events tell a gateway
//! what to do with a connection, and market events have a feed sequence.
//!
//! Each message is written in place, by code of its own: first the head, then the message, so that
//! no call stands between making a field and writing it.

use crate::collections::hash::mix;
use crate::log::event::{Addressed, CONTROL, Conn, DETAILS, Event, RELAYED, UNSTORED};
use crate::log::output::Output;
use crate::state::engine::Engine;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::sessions::session::Session;
use sbe_schemas::header::Message;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{EventFlags, EventHead, EventKind};
use std::mem::offset_of;

/// Versions of the order entry schema that added account reports, `priceMin` and wide amounts.
const ACCOUNTS_VERSION: u16 = 2;
const PRICE_MIN_VERSION: u16 = 4;
const WIDE_VERSION: u16 = 8;

impl Engine {
    /// Sends a numbered message to the connection to which the session is bound.
    pub(crate) fn send_to_session<M: Message>(
        &mut self,
        session: SessionIndex,
        message: &M,
        flags: EventFlags,
        sink: &mut Output<'_>,
    ) {
        let event = sink.slot();
        self.begin_report(event, session, flags);
        event.set_message(message);
        self.finish_event(event);
        sink.publish();
    }

    /// Sends the details of a session's next report, if it is a FIX session. Returns that report's
    /// flags.
    #[inline(never)]
    pub(crate) fn attach_details<M: Message>(
        &mut self,
        session: SessionIndex,
        details: &M,
        sink: &mut Output<'_>,
    ) -> EventFlags {
        if !self.gets_details(session) {
            return EventFlags::EMPTY;
        }
        if self.sessions[session].is_remote || self.sessions[session].has_hours() {
            self.partitions.details.set_message(details);
        }
        self.emit_event(self.details_head(session), details, sink);
        DETAILS
    }

    /// [`Self::attach_details`] for a report that is sent with one of the `reply` functions.
    pub(crate) fn attach_to_reply<M: Message>(
        &mut self,
        session: SessionIndex,
        details: &M,
        sink: &mut Output<'_>,
    ) -> EventFlags {
        if self.is_in_gather_part(session) && self.gets_details(session) {
            self.partitions.details.set_message(details);
            return DETAILS;
        }
        self.attach_details(session, details, sink)
    }

    /// The head of the details that precede a session's next report.
    pub(crate) fn details_head(&self, session: SessionIndex) -> EventHead {
        let session_state = &self.sessions[session];
        EventHead {
            kind: CONTROL.kind,
            flags: if session_state.has_message_store() { DETAILS } else { DETAILS.with(UNSTORED) },
            session: session.number().into(),
            number: session_state.next_out.into(),
            generation: session_state.generation.into(),
            ..self.head_of_command()
        }
    }

    pub(crate) fn gets_details(&self, session: SessionIndex) -> bool {
        self.rules.has_extensions() && !self.is_binary(session)
    }

    /// As [`Engine::send_to_session`], to a connection that is not bound.
    pub(crate) fn send_to_connection<M: Message>(
        &mut self,
        session: SessionIndex,
        conn: Conn,
        message: &M,
        flags: EventFlags,
        sink: &mut Output<'_>,
    ) {
        let event = sink.slot();
        self.begin_report(event, session, flags);
        event.head.address(conn);
        event.set_message(message);
        self.finish_event(event);
        sink.publish();
    }

    /// As [`Engine::send_to_session`], in response to the current command: for the third party that
    /// it names.
    pub(crate) fn reply_to_request<M: Message>(
        &mut self,
        session: SessionIndex,
        message: &M,
        flags: EventFlags,
        sink: &mut Output<'_>,
    ) {
        self.third_party = self.context.third_party();
        if self.is_in_gather_part(session) {
            return self.respond_in_part(session, &Event::of(message), flags, sink);
        }
        self.send_to_session(session, message, flags, sink);
    }

    /// Responds with the state of an order. Under earlier rules the report ends before the order's
    /// terms.
    pub(crate) fn reply_status(
        &mut self,
        session: SessionIndex,
        report: &oe::ExecutionReportStatus,
        flags: EventFlags,
        sink: &mut Output<'_>,
    ) {
        self.third_party = self.context.third_party();
        if self.is_in_gather_part(session) {
            return self.respond_in_part(session, &Event::of(report), flags, sink);
        }
        let event = sink.slot();
        self.begin_report(event, session, flags);
        event.set_message(report);
        if !self.rules.reports_terms_in_status() {
            event.shorten(offset_of!(oe::ExecutionReportStatus, stop_px) as u16, oe::VERSION);
        }
        self.finish_event(event);
        sink.publish();
    }

    /// Reports an instrument. Under earlier rules the message ends before a later field.
    pub(crate) fn report_instrument(
        &mut self,
        session: SessionIndex,
        info: &oe::InstrumentInfo,
        flags: EventFlags,
        sink: &mut Output<'_>,
    ) {
        if self.is_in_gather_part(session) {
            return self.respond_in_part(session, &Event::of(info), flags, sink);
        }
        let event = sink.slot();
        self.begin_report(event, session, flags);
        event.set_message(info);
        if !self.rules.reports_price_min() {
            event.shorten(offset_of!(oe::InstrumentInfo, price_min) as u16, oe::VERSION);
        } else if !self.rules.has_wide_amounts() {
            event.shorten(offset_of!(oe::InstrumentInfo, base_name) as u16, PRICE_MIN_VERSION);
        } else if !self.rules.completes_lifecycle() {
            event.shorten(offset_of!(oe::InstrumentInfo, expires_at) as u16, WIDE_VERSION);
        }
        self.finish_event(event);
        sink.publish();
    }

    /// Responds with a report of an account. Under earlier rules it ends at `wide_at`.
    pub(crate) fn reply_amounts(
        &mut self,
        session: SessionIndex,
        report: Event,
        wide_at: Option<usize>,
        flags: EventFlags,
        sink: &mut Output<'_>,
    ) {
        self.third_party = self.context.third_party();
        if self.is_in_gather_part(session) {
            return self.respond_in_part(session, &report, flags, sink);
        }
        let event = sink.slot();
        self.begin_report(event, session, flags);
        event.set_encoded(report.message());
        if let Some(wide_at) = wide_at
            && !self.rules.has_wide_amounts()
        {
            event.shorten(wide_at as u16, ACCOUNTS_VERSION);
        } else if !self.rules.has_partitions() && report.get::<oe::BalanceReport>().is_some() {
            event.shorten(offset_of!(oe::BalanceReport, partition) as u16, WIDE_VERSION);
        }
        self.finish_event(event);
        sink.publish();
    }

    /// Sends an event to the gateway of a connection.
    pub(crate) fn send_to_gateway<M: Message>(
        &mut self,
        session: SessionIndex,
        conn: Conn,
        message: &M,
        sink: &mut Output<'_>,
    ) {
        let generation = self.sessions[session].generation.into();
        let mut head = EventHead { session: session.number().into(), generation, ..CONTROL };
        head.address(conn);
        self.emit_event(head, message, sink);
    }

    /// Publishes one message on the feed.
    #[inline(always)]
    pub(crate) fn publish_on_feed<M: Message>(
        &mut self,
        instrument: InstrumentIndex,
        message: &M,
        sink: &mut Output<'_>,
    ) {
        let event = sink.slot();
        event.head = self.counters.market_head(instrument.number(), self.head_of_command());
        event.set_message(message);
        self.finish_event(event);
        sink.publish();
    }

    /// Sends an event with this head.
    pub(crate) fn emit_event<M: Message>(
        &mut self,
        head: EventHead,
        message: &M,
        sink: &mut Output<'_>,
    ) {
        self.write_event(sink.slot(), head, message);
        sink.publish();
    }

    pub(crate) fn write_event<M: Message>(
        &mut self,
        event: &mut Event,
        head: EventHead,
        message: &M,
    ) {
        let EventHead { seq, time, received, .. } = self.head_of_command();
        event.head = EventHead { seq, time, received, ..head };
        event.set_message(message);
        self.finish_event(event);
    }

    /// The head of a report, with the next number of its session.
    #[inline(always)]
    fn begin_report(&mut self, event: &mut Event, session: SessionIndex, flags: EventFlags) {
        let cause = self.head_of_command();
        event.head = next_head(&mut self.sessions[session], session, flags, cause);
    }

    /// A head that has only the current command and its times.
    #[inline(always)]
    pub(crate) fn head_of_command(&self) -> EventHead {
        EventHead {
            seq: self.seq.into(),
            time: self.now.into(),
            received: self.context.received().into(),
            ..EventHead::ZERO
        }
    }

    /// Finishes an event.
    #[inline(always)]
    pub(crate) fn finish_event(&mut self, event: &mut Event) {
        if event.head.flags.has(RELAYED) {
            self.copy_marked_report(event);
        }
        self.hash_event(event);
    }

    /// Queues a remote session's report for partition 1, or keeps one for a scheduled reset.
    #[cold]
    #[inline(never)]
    fn copy_marked_report(&mut self, event: &mut Event) {
        event.head.flags = event.head.flags.without(RELAYED);
        let session = SessionIndex(event.head.session.get() - 1);
        if self.sessions[session].is_remote {
            self.queue_remote_report(event);
        } else {
            self.keep_undelivered(session, event);
        }
    }

    /// Sets the third party, and mixes the event into the running hash.
    #[inline(always)]
    pub(crate) fn hash_event(&mut self, event: &mut Event) {
        if self.third_party != 0 {
            let third_party = std::mem::take(&mut self.third_party);
            event.set_third_party(third_party);
            self.counters.event_hash = mix(self.counters.event_hash, third_party.into());
        }
        self.counters.hash(event);
    }
}

/// The head of a session's next report.
#[inline(always)]
pub(crate) fn next_head(
    session: &mut Session,
    session_index: SessionIndex,
    flags: EventFlags,
    cause: EventHead,
) -> EventHead {
    let mut head = EventHead {
        kind: EventKind::Report.into(),
        flags: flags.with(session.report_marker),
        session: session_index.number().into(),
        number: session.next_out.into(),
        generation: session.generation.into(),
        ..cause
    };
    if let Some(bound) = &session.bound {
        head.address(bound.conn);
    } else if session.serves_customers {
        head.flags = flags.with(UNSTORED);
    } else if session.is_remote {
        head.flags = flags.with(UNSTORED).with(RELAYED); // `finish_event` clears RELAYED.
    }
    session.next_out += 1;
    session.last_out = cause.time.get();
    head
}
