//! Emits events. Reports have a sequence number of their session, control events tell a gateway
//! what to do with a connection, and market events have a feed sequence.
//!
//! Each message is written in place, by code of its own: first the head, then the message, so that
//! no call stands between making a field and writing it. Next: `reply.rs`.

use crate::collections::hash::mix;
use crate::log::event::{Addressed, CONTROL, Conn, DETAILS, Event, RELAYED, UNSTORED};
use crate::log::output::Output;
use crate::state::engine::Engine;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::sessions::session::Session;
use sbe_schemas::header::Message;
use sbe_schemas::types::{EventFlags, EventHead, EventKind};

/// The session that gets a report, and the third party to which it is routed (0: none).
#[derive(Clone, Copy)]
pub(crate) struct Recipient {
    pub(crate) session: SessionIndex,
    pub(crate) third_party: u32,
}

impl Engine {
    /// Sends a numbered message to the connection to which the session is bound.
    pub(crate) fn send_to_session<M: Message>(
        &mut self,
        session: SessionIndex,
        message: &M,
        flags: EventFlags,
        sink: &mut Output<'_>,
    ) {
        self.send_routed(Recipient { session, third_party: 0 }, message, flags, sink);
    }

    /// As [`Engine::send_to_session`], for a third party.
    pub(crate) fn send_routed<M: Message>(
        &mut self,
        to: Recipient,
        message: &M,
        flags: EventFlags,
        sink: &mut Output<'_>,
    ) {
        let event = sink.slot();
        self.begin_report(event, to.session, flags);
        event.set_message(message);
        self.finish_report(event, to.third_party);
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
        self.finish_report(event, 0);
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
        self.counters.hash(event);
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
        self.counters.hash(event);
    }

    /// The head of a report, with the next number of its session.
    #[inline(always)]
    pub(super) fn begin_report(
        &mut self,
        event: &mut Event,
        session: SessionIndex,
        flags: EventFlags,
    ) {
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

    /// Finishes a report for this third party; 0: for its session.
    #[inline(always)]
    pub(crate) fn finish_report(&mut self, event: &mut Event, third_party: u32) {
        if event.head.flags.has(RELAYED) {
            self.copy_marked_report(event, third_party);
        }
        self.hash_report(event, third_party);
    }

    /// Queues a remote session's report for partition 1, or keeps one for a scheduled reset.
    #[cold]
    #[inline(never)]
    fn copy_marked_report(&mut self, event: &mut Event, third_party: u32) {
        event.head.flags = event.head.flags.without(RELAYED);
        let session = SessionIndex(event.head.session.get() - 1);
        if self.sessions[session].is_remote {
            self.queue_remote_report(event, third_party);
        } else {
            self.keep_undelivered(Recipient { session, third_party }, event);
        }
    }

    /// Sets the third party, and mixes the event into the running hash.
    #[inline(always)]
    pub(crate) fn hash_report(&mut self, event: &mut Event, third_party: u32) {
        if third_party != 0 {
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
        head.flags = flags.with(UNSTORED).with(RELAYED); // `finish_report` clears RELAYED.
    }
    session.next_out += 1;
    session.last_out = cause.time.get();
    head
}
