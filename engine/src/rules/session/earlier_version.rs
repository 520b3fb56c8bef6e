//! FIXP: the reports of the version before the current one.
//!
//! A Negotiate begins new numbers, and a client may learn only afterwards that it has missed a
//! fill. It can then establish the version before once more, on a connection of its own, and
//! request its reports. `nextSeqNo` 0 says that it means to: a client that does not know of its
//! last Negotiate must learn of it instead. Nothing else is possible on that connection, and the
//! session itself goes on. The message store of that version is kept until the next Negotiate. None
//! of this is in rules 1.

use crate::log::event::{Addressed, CONTROL, Conn};
use crate::log::output::Output;
use crate::rules::session::inbound::Inbound;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    Boolean, CloseWhy, DueWhat, EstablishRejectReason, EventHead, TerminateReason,
};

impl Engine {
    /// Whether the client wants the reports of the version before the current one.
    pub(crate) fn reads_earlier_version(
        &self,
        session: SessionIndex,
        request: &j::Establish,
    ) -> bool {
        let version_id = request.version_id.get();
        request.next_seq_no.get() == 0
            && version_id != 0
            && self.sessions[session].earlier.version_id == version_id
    }

    /// Binds a connection to the reports of the version before.
    pub(crate) fn establish_earlier_version(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        let request = *command.get::<j::Establish>();
        let session_state = &mut self.sessions[session];
        let version_id = request.version_id;
        let request_timestamp = request.timestamp;
        let rejected = if session_state.earlier.reader.is_some() {
            Some(EstablishRejectReason::AlreadyEstablished)
        } else {
            (request.timestamp.get() <= session_state.stamp)
                .then_some(EstablishRejectReason::Timestamp)
        };
        if let Some(reason) = rejected {
            let reason = reason.into();
            let reject = oe::EstablishReject { version_id, request_timestamp, reason };
            return self.send_to_gateway(session, command.conn(), &reject, sink);
        }
        session_state.stamp = request.timestamp.get();
        session_state.earlier.reader = Some(command.conn());
        let ack = oe::EstablishAck {
            version_id,
            request_timestamp,
            next_seq_no: session_state.earlier.next_out.into(),
            last_incoming_seq_no: (session_state.earlier.next_in - 1).into(),
            keepalive_ms: request.keepalive_ms,
        };
        self.send_to_earlier_version_reader(session, command.conn(), &ack, sink);
    }

    /// Applies a message of the connection that reads the previous version.
    pub(crate) fn on_earlier_version_message(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        let next = self.sessions[session].earlier.next_out;
        match command.template {
            j::SequenceHeard::TEMPLATE_ID => {}
            j::RetransmitRequest::TEMPLATE_ID => {
                let request = command.get::<j::RetransmitRequest>();
                match Self::check_retransmit_request(request, next) {
                    Ok((response, last)) => {
                        if self.rules.carries_reports() {
                            let state = &mut self.sessions[session];
                            state.undelivered.note_reading(last + 1 == next);
                            state.unconfirmed.reading.note_request(last + 1 == next);
                        }
                        self.send_to_earlier_version_reader(
                            session,
                            command.conn(),
                            &response,
                            sink,
                        )
                    }
                    Err(reject) => {
                        self.send_to_earlier_version_reader(session, command.conn(), &reject, sink)
                    }
                }
            }
            j::Due::TEMPLATE_ID
                if command.get::<j::Due>().what.known() == Some(DueWhat::Heartbeat) =>
            {
                let lapsed = Boolean::False.into();
                let sequence = oe::Sequence { next_seq_no: next.into(), lapsed };
                self.send_to_earlier_version_reader(session, command.conn(), &sequence, sink);
            }
            j::Due::TEMPLATE_ID => {
                self.close_earlier_version_reader(
                    session,
                    Some(TerminateReason::KeepaliveLapsed),
                    sink,
                );
            }
            j::Disconnected::TEMPLATE_ID => self.close_earlier_version_reader(session, None, sink),
            j::Logout::TEMPLATE_ID => {
                self.drop_carry(session);
                self.close_earlier_version_reader(session, Some(TerminateReason::Finished), sink);
            }
            _ => self.close_earlier_version_reader(session, Some(TerminateReason::Violation), sink),
        }
    }

    /// Closes the connection that reads the previous version, if any. `None`: its client has closed
    /// it.
    pub(crate) fn close_earlier_version_reader(
        &mut self,
        session: SessionIndex,
        reason: Option<TerminateReason>,
        sink: &mut Output<'_>,
    ) {
        let Some(conn) = self.sessions[session].earlier.reader.take() else { return };
        if let Some(reason) = reason {
            self.send_to_earlier_version_reader(
                session,
                conn,
                &oe::Terminate { reason: reason.into() },
                sink,
            );
        }
        let why = if reason.is_some() { CloseWhy::LoggedOut } else { CloseWhy::PeerGone };
        self.send_to_earlier_version_reader(
            session,
            conn,
            &j::ConnectionClose { why: why.into() },
            sink,
        );
    }

    /// Sends a control event with the previous generation, whose message store the gateway then
    /// reads.
    fn send_to_earlier_version_reader<M: Message>(
        &mut self,
        session: SessionIndex,
        conn: Conn,
        message: &M,
        sink: &mut Output<'_>,
    ) {
        let generation = (self.sessions[session].generation - 1).into();
        let mut head = EventHead { session: session.number().into(), generation, ..CONTROL };
        head.address(conn);
        self.emit_event(head, message, sink);
    }
}
