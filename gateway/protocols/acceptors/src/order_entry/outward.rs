//! Writes the engine's events to clients.
//!
//! A live client gets its message at once. A client that is behind, because it has requested a
//! resend or reads too slowly, is served from the message store (`resend_cursor.rs` has its
//! cursor). FIX and SBE differ only in the encoding and in how a resent range is announced.

use crate::operator_responses::{OPERATOR, OperatorResponse};
use crate::order_entry::connection::WireProtocol;
use crate::order_entry::resend_cursor::{Next, ResendRange};
use crate::order_entry::{Client, Gateway, TURN_EVENTS_MAX, log_generation};
use codecs::fix::outbound::description::ENTRY_BYTES_MAX;
use codecs::fix::outbound::{self, Envelope, MESSAGE_BYTES_MAX};
use codecs::fix::versions::from_fix44;
use codecs::sbe;
use codecs::sbe::frame::Width;
use codecs::sbe::peer::Peer;
use engine::Event;
use net::{Close, ConnId};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::market_data;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{Boolean, CommandHead, DisconnectReason, EventFlags, EventKind};
use sbe_schemas::units::NS_PER_S;
use storage::derived::message_store::MessageStoreId;
use storage::derived::shadow_engine::{Piece, PieceRequest};

/// A report with its details.
type Report<'a> = (&'a Event, Option<&'a Event>);

impl Gateway {
    /// Handles the next events of the ring. Returns their number.
    pub(super) fn write_events(&mut self, now: u64) -> usize {
        for done in 0..TURN_EVENTS_MAX {
            let Some(event) = self.events.peek() else { return done };
            let own_kind = match event.kind() {
                Some(EventKind::Market) => {
                    self.directory.learn(event);
                    None
                }
                // A client of another gateway, or one that is not connected.
                Some(EventKind::Report) if event.head.gateway.get() != self.settings.number => {
                    if event.conn().is_none() {
                        let details =
                            if event.has_details() { self.details.as_ref() } else { None };
                        self.message_store.offer_missed(event, details);
                        // Web and routed orders have no connection here. One gateway times them.
                        if self.open
                            && self.settings.number == 1
                            && let Some(stages) = &mut self.stages
                        {
                            stages.on_report(event);
                        }
                    }
                    None
                }
                // Only the publisher needs the end of a batch.
                Some(EventKind::Control) if event.get::<j::BatchEnd>().is_some() => None,
                kind => kind,
            };
            let Some(kind) = own_kind else {
                self.events.release();
                continue;
            };
            let event = *event;
            self.events.release();
            match kind {
                EventKind::Report if event.has_details() => {
                    let details = self.details.take();
                    self.on_report(now, &event, details.as_ref());
                }
                EventKind::Report => self.on_report(now, &event, None),
                _ if event.is_details() => self.details = Some(event),
                _ => self.on_control(now, &event),
            }
        }
        TURN_EVENTS_MAX
    }

    /// The client of an event; `None`: it is not connected here, or no longer.
    fn client_of_event(&mut self, event: &Event) -> Option<&mut Client> {
        if !self.open {
            // Events caused by timers before the current term can name connections of an earlier
            // process. A client that has the same slot now must not get them.
            return None;
        }
        let conn = event.conn().filter(|conn| conn.gateway == self.settings.number)?;
        let entry = self.clients.get_mut(usize::from(conn.slot))?;
        entry.as_mut().filter(|client| log_generation(client.id) == conn.generation)
    }

    /// Sends a report at once if its client is live, and otherwise keeps it for later.
    fn on_report(&mut self, now: u64, event: &Event, details: Option<&Event>) {
        let Some(client) = self.client_of_event(event) else {
            if event.get::<j::LogonAccepted>().is_some() {
                self.on_orphaned_logon(event);
            } else if let Some(stages) = self.stages.as_mut().filter(|_| self.open) {
                stages.on_report(event);
            }
            return self.message_store.offer_missed(event, details);
        };
        let id = client.id;
        if let Some(accepted) = event.get::<j::LogonAccepted>() {
            let heartbeat_ns = u64::from(accepted.heartbeat_s.get()) * NS_PER_S;
            // The client is looked up again, so that only the table is borrowed.
            let entry = self.clients.get_mut(usize::from(id.slot));
            let Some(client) = entry.and_then(Option::as_mut) else { return };
            client.connection.borrow_shapes(&mut self.spare_shapes);
            client.connection.on_logon_accepted(now, heartbeat_ns);
            let store = MessageStoreId {
                session: event.head.session.get(),
                generation: event.head.generation.get(),
            };
            client.cursor.begin(store, event.head.number.get());
            self.begin_reading(id);
        } else if client.cursor.tail == 0 {
            // Rejected at logon with a sequence number: the only message of this connection.
            client
                .cursor
                .begin(MessageStoreId { session: 0, generation: 0 }, event.head.number.get());
            self.log_rejected(id, event);
        } else if let Some(stages) = &mut self.stages {
            // The time of a logon is that of its password's hash, and is in no stage.
            stages.on_report(event);
        }
        let Some(client) = self.client(id) else { return };
        let is_live = client.cursor.on_report(event);
        if is_live && self.send_report(now, id, (event, details), None) {
            if let Some(client) = self.client(id) {
                client.cursor.sent();
            }
            // The range that a client requests after a reconnect includes the Logon.
            if event.head.flags.has(EventFlags::ADMIN) {
                self.message_store.offer_missed(event, details);
            }
        } else if let Some(client) = self.client(id) {
            client.cursor.keep(event, now);
            if let Some(details) = details {
                client.cursor.keep_details(details);
            }
            self.message_store.offer_missed(event, details);
        }
    }

    /// Reads the messages after an accepted logon, unless the access was revoked meanwhile: the
    /// engine may have applied the revocation before the logon.
    fn begin_reading(&mut self, conn: ConnId) {
        if self.client(conn).is_some_and(|client| client.is_revoked()) {
            self.disconnect_client(conn, DisconnectReason::Closed);
        } else {
            self.enqueue_for_reading(conn);
        }
    }

    /// Logs the end of a connection whose logon was accepted after it had ended, or after this
    /// process lost the lead. Otherwise the session would stay bound to it.
    fn on_orphaned_logon(&mut self, event: &Event) {
        let own_conn = event.conn().filter(|conn| conn.gateway == self.settings.number);
        if own_conn.is_some() {
            let mut head = CommandHead::ZERO;
            head.session = event.head.session;
            head.gateway = event.head.gateway;
            head.slot = event.head.slot;
            head.conn_generation = event.head.conn_generation;
            self.orphans.push(head);
            self.has_obligations = true;
        }
    }

    fn on_control(&mut self, now: u64, event: &Event) {
        // Events for the gateway itself.
        if event.get::<j::SessionDefined>().is_some()
            || event.get::<j::ThirdPartyDefined>().is_some()
            || event.get::<j::ThirdPartyRouted>().is_some()
            || event.get::<j::FormerSymbol>().is_some()
            || event.get::<j::RulesActive>().is_some()
            || event.template().0 == market_data::SCHEMA_ID
        {
            return self.directory.learn(event);
        }
        if let Some(&j::AdminAnswer { result, affected }) = event.get() {
            let seq = event.head.seq;
            return self.on_admin_result(
                event,
                &j::AdminFinished { seq, result, affected, ..Message::ZERO },
            );
        }
        if let Some(finished) = event.get() {
            return self.on_admin_result(event, finished);
        }
        if event.get::<j::Opened>().is_some() {
            self.open = true;
            return;
        }
        if event.get::<j::LeadLost>().is_some() {
            self.open = false;
            return self.close_all_clients();
        }

        // Events for one connection.
        let schema = event.template().0;
        let Some(client) = self.client_of_event(event) else {
            if event.get::<oe::EstablishAck>().is_some() {
                self.on_orphaned_logon(event);
            }
            return;
        };
        let id = client.id;
        if schema == oe::SCHEMA_ID {
            return self.on_session_message(now, id, event);
        }
        if let Some(resend) = event.get::<j::Resend>() {
            if client.cursor.request_resend(resend.begin_seq_no.get(), resend.end_seq_no.get()) {
                client.cursor.behind_since.get_or_insert(now);
                self.catch_up_client(now, id);
            }
        } else if event.get::<j::ConnectionClose>().is_some() {
            // The engine has unbound the session already, so no Disconnected is needed.
            client.connection.close();
            client.pending_disconnect = None;
            client.due = None;
            client.closes_when_sent = true;
            self.close_if_done(id);
        } else if event.get::<j::LogonRefused>().is_some() {
            self.log_rejected(id, event);
            self.remove_client(id, Close::Flushed);
        }
    }

    /// Passes a result to the admin service, which never has more requests in flight than the queue
    /// holds.
    fn on_admin_result(&mut self, event: &Event, finished: &j::AdminFinished) {
        let request = event.conn().filter(|conn| conn.gateway == OPERATOR);
        if let (Some(request), Some(result), Some(operator)) =
            (request, finished.result.known(), &mut self.operator)
        {
            let ticket = request.admin_ticket();
            let affected = finished.affected.get();
            let seq = finished.seq.get();
            let repeated = finished.repeated.known() == Some(Boolean::True);
            let _ = operator.push(OperatorResponse { ticket, result, affected, seq, repeated });
            self.operator_bell.iter().for_each(sys::Doorbell::ring);
        }
    }

    /// Passes a message of the FIXP session to the client unchanged.
    fn on_session_message(&mut self, now: u64, conn: ConnId, event: &Event) {
        let limits = self.settings.limits;
        let Some(client) = self.client(conn) else { return };
        match event.template().1 {
            oe::NegotiateResponse::TEMPLATE_ID => {
                client.connection.on_negotiated(now, &limits);
                self.send_control(now, conn, event);
                self.enqueue_for_reading(conn);
            }
            oe::NegotiateReject::TEMPLATE_ID | oe::EstablishReject::TEMPLATE_ID => {
                self.log_rejected(conn, event);
                self.send_control(now, conn, event);
                self.remove_client(conn, Close::Flushed);
            }
            oe::EstablishAck::TEMPLATE_ID => {
                let Some(ack) = event.get::<oe::EstablishAck>() else { return };
                let keepalive_ns = u64::from(ack.keepalive_ms.get()) * 1_000_000;
                client.connection.on_logon_accepted(now, keepalive_ns);
                let store = MessageStoreId {
                    session: event.head.session.get(),
                    generation: event.head.generation.get(),
                };
                client.cursor.begin(store, ack.next_seq_no.get());
                client.cursor.interleaves = true;
                self.send_control(now, conn, event);
                self.begin_reading(conn);
            }
            // Omitted for a client that is behind: the number in it would be ahead of the messages
            // still to come.
            oe::Sequence::TEMPLATE_ID if !client.cursor.is_live() => {}
            oe::Sequence::TEMPLATE_ID => {
                self.send_control(now, conn, event);
            }
            oe::Retransmission::TEMPLATE_ID => {
                let Some(request) = event.get::<oe::Retransmission>() else { return };
                let from = request.next_seq_no.get();
                client.retransmit = request.request_timestamp;
                if client.cursor.request_resend(from, from + u64::from(request.count.get()) - 1) {
                    client.cursor.behind_since.get_or_insert(now);
                    self.catch_up_client(now, conn);
                }
            }
            // The client keeps sending requests but does not read the responses.
            _ if client.held.is_some() => {
                self.disconnect_client(conn, DisconnectReason::SlowReader)
            }
            _ => {
                client.held = Some(*event);
                self.send_held(now, conn);
            }
        }
    }

    /// Sends the message that had to wait until the client had everything before it.
    fn send_held(&mut self, now: u64, conn: ConnId) {
        let Some(client) = self.client(conn) else { return };
        let Some(event) = client.held else { return };
        if !client.cursor.is_live() {
            return;
        }
        let sent = self.send_control(now, conn, &event);
        let Some(client) = self.client(conn) else { return };
        if sent {
            client.held = None;
            client.held_since = None;
        } else {
            client.held_since.get_or_insert(now);
        }
    }

    /// Sends a FIXP session message. `false`: there is no room.
    fn send_control(&mut self, now: u64, conn: ConnId, event: &Event) -> bool {
        let Some(client) = self.client(conn) else { return true };
        let WireProtocol::Sbe(width) = client.connection.protocol() else { return true };
        let peer = client.connection.peer(width);
        client.connection.on_sent(now);
        let Some(room) = self.transport.reserve(conn, sbe::outbound::FRAME_BYTES_MAX) else {
            return false;
        };
        let written = peer.control(event, room);
        self.transport.commit(conn, written.expect("FRAME_BYTES_MAX fits every event"));
        true
    }

    fn close_if_done(&mut self, conn: ConnId) {
        if self.client(conn).is_some_and(|client| client.held.is_some()) {
            return;
        }
        if self
            .client(conn)
            .is_some_and(|client| client.closes_when_sent && client.cursor.is_live())
        {
            self.remove_client(conn, Close::Flushed);
        }
    }

    /// Writes one message to the send buffer. `false`: there is no room.
    fn send_report(
        &mut self,
        now: u64,
        conn: ConnId,
        (event, details): Report<'_>,
        resent_at: Option<u64>,
    ) -> bool {
        let entry = self.clients.get_mut(usize::from(conn.slot)).and_then(Option::as_mut);
        let Some(client) = entry.filter(|client| client.id == conn) else { return true };
        if let WireProtocol::Sbe(width) = client.connection.protocol() {
            while let Some(instrument) = self.directory.renamed().get(client.renames_sent) {
                let Some(room) = self.transport.reserve(conn, sbe::outbound::FRAME_BYTES_MAX)
                else {
                    return false;
                };
                let length =
                    client.connection.peer(width).renamed(*instrument, &self.directory, room);
                self.transport.commit(conn, length.expect("FRAME_BYTES_MAX fits every event"));
                client.renames_sent += 1;
            }
            let Some(room) = self.transport.reserve(conn, Peer::bytes_max(event)) else {
                return false;
            };
            let length = client.connection.peer(width).report(event, &self.directory, room);
            self.transport.commit(conn, length.expect("FRAME_BYTES_MAX fits every report"));
            client.connection.on_sent(now);
            client.cursor.progressed(now);
            return true;
        }
        let envelope = Envelope {
            venue: self.settings.venue.as_bytes(),
            client: client.connection.comp_id(),
            resent_at,
            log_ahead_ns: self.log_ahead_ns,
            venue_tags: client.connection.venue_tags(),
            garbled: client.connection.garbled(),
        };
        let is_instrument = event.template().1 == oe::InstrumentInfo::TEMPLATE_ID;
        let bytes_max = MESSAGE_BYTES_MAX + if is_instrument { ENTRY_BYTES_MAX } else { 0 };
        let Some(room) = self.transport.reserve(conn, bytes_max) else { return false };
        let message = outbound::message_in(
            client.connection.version(),
            (event, details),
            &envelope,
            &self.directory,
            room,
        );
        let message = message.expect("MESSAGE_BYTES_MAX fits every message");
        if let Some(message) = message {
            self.message_log.record_sent(client.connection.comp_id(), message);
            let length = message.len();
            self.transport.commit(conn, length);
            client.connection.on_sent(now);
            client.cursor.progressed(now);
        }
        true
    }

    /// Sends a gap fill for the numbers from `from` to `next` - 1. `false`: there is no room.
    fn send_gap_fill(
        &mut self,
        now: u64,
        conn: ConnId,
        from: u64,
        first_sent: u64,
        next: u64,
    ) -> bool {
        let entry = self.clients.get_mut(usize::from(conn.slot)).and_then(Option::as_mut);
        let Some(client) = entry.filter(|client| client.id == conn) else { return true };
        let envelope = Envelope {
            venue: self.settings.venue.as_bytes(),
            client: client.connection.comp_id(),
            resent_at: Some(now),
            log_ahead_ns: self.log_ahead_ns,
            venue_tags: client.connection.venue_tags(),
            garbled: client.connection.garbled(),
        };
        let Some(room) = self.transport.reserve(conn, MESSAGE_BYTES_MAX) else { return false };
        let message =
            outbound::gap_fill(from, next, first_sent, &envelope, &mut [0; MESSAGE_BYTES_MAX])
                .and_then(|message| from_fix44(client.connection.version(), message, room))
                .expect("MESSAGE_BYTES_MAX fits a gap fill");
        self.message_log.record_sent(client.connection.comp_id(), message);
        let length = message.len();
        self.transport.commit(conn, length);
        client.connection.on_sent(now);
        true
    }

    /// Sends further messages to a client that is behind.
    pub(super) fn catch_up_client(&mut self, now: u64, conn: ConnId) {
        loop {
            let Some(client) = self.client(conn) else { return };
            match client.cursor.next_step() {
                Next::Live => {
                    client.cursor.caught_up();
                    self.send_held(now, conn);
                    return self.close_if_done(conn);
                }
                Next::Bridged => {
                    let Some(event) = client.cursor.bridged().copied() else { return };
                    let details = client.cursor.details_of(&event).copied();
                    if !self.send_report(now, conn, (&event, details.as_ref()), None) {
                        return;
                    }
                    if let Some(client) = self.client(conn) {
                        client.cursor.sent();
                    }
                }
                Next::Fetch { from, to } => {
                    // The tick retries a piece that must wait.
                    if client.cursor.ticket.is_none() && client.cursor.may_fetch(now) {
                        self.fetch_piece(conn, from, to);
                    }
                    return;
                }
            }
        }
    }

    /// Requests the next piece of a range from the message store.
    fn fetch_piece(&mut self, conn: ConnId, from: u64, to: u64) {
        let ticket = PieceRequest::ticket(self.tickets, conn.slot);
        let Some(client) = self.client(conn) else { return };
        let request = PieceRequest { ticket, id: client.cursor.id, from, to };
        client.cursor.ticket = Some(ticket);
        if self.message_store.request(request) {
            self.tickets += 1;
        } else if let Some(client) = self.client(conn) {
            client.cursor.ticket = None; // The tick tries again.
        }
    }

    /// Sends the pieces that the message store has read. Returns their number.
    pub(super) fn write_pieces(&mut self, now: u64) -> usize {
        let mut done = 0;
        while let Ok(piece) = self.message_store.pieces.pop() {
            done += 1;
            let slot = (piece.ticket & 0xFFFF) as usize;
            let Some(client) = self.clients.get_mut(slot).and_then(Option::as_mut) else {
                continue;
            };
            if client.cursor.ticket != Some(piece.ticket) {
                continue; // An outdated piece, or one of another client.
            }
            client.cursor.ticket = None;
            let conn = client.id;
            self.write_piece(now, conn, &piece);
        }
        done
    }

    fn write_piece(&mut self, now: u64, conn: ConnId, piece: &Piece) {
        // Over FIX, only a resend can skip messages. The client requests one after its next logon.
        let skips_unsent =
            piece.messages[0].get::<sbe_schemas::journal::SequenceSkipped>().is_some()
                && self.client(conn).is_some_and(|client| {
                    client.cursor.again.is_none()
                        && !matches!(client.connection.protocol(), WireProtocol::Sbe(_))
                });
        if piece.count == 0 || skips_unsent {
            return self.disconnect_client(conn, DisconnectReason::TransportError);
        }
        if let Some(client) = self.client(conn)
            && let (WireProtocol::Sbe(width), Some(range)) =
                (client.connection.protocol(), client.cursor.again)
        {
            if self.send_retransmission(now, conn, width, piece, range) {
                self.catch_up_client(now, conn);
            }
            return;
        }
        for report @ (event, _) in piece.reports() {
            let Some(client) = self.client(conn) else { return };
            let wrote = match client.cursor.again {
                Some(range) => self.resend_report(now, conn, report, range),
                None if event.head.number.get() == client.cursor.next => {
                    let sent = self.send_report(now, conn, report, None);
                    if sent && let Some(client) = self.client(conn) {
                        client.cursor.sent();
                    }
                    sent
                }
                None => return,
            };
            if !wrote {
                return; // The next Writable event continues here.
            }
        }
        self.catch_up_client(now, conn);
    }

    /// Resends one message of a requested range. Consecutive administrative messages become one gap
    /// fill.
    fn resend_report(
        &mut self,
        now: u64,
        conn: ConnId,
        report @ (event, _): Report<'_>,
        mut range: ResendRange,
    ) -> bool {
        // The report of skipped numbers has the last of them, which can be beyond the range.
        let number = event.head.number.get().min(range.to);
        let is_last = number == range.to;
        if event.head.flags.has(EventFlags::ADMIN) {
            range.gap.get_or_insert((range.from, event.head.time.get()));
        } else {
            if let Some((from, first_sent)) = range.gap {
                if !self.send_gap_fill(now, conn, from, first_sent, number) {
                    return false;
                }
                range.gap = None;
                self.set_resend_range(now, conn, Some(range));
            }
            if !self.send_report(now, conn, report, Some(now)) {
                return false;
            }
        }
        if is_last
            && let Some((from, first_sent)) = range.gap
            && !self.send_gap_fill(now, conn, from, first_sent, number + 1)
        {
            return false;
        }
        range.from = number + 1;
        self.set_resend_range(now, conn, (!is_last).then_some(range));
        true
    }

    /// Resends reports of a requested range: the announcement, the reports, and the number of the
    /// next new one, all or none. `false`: there is no room; they are fetched again after the next
    /// Writable event.
    fn send_retransmission(
        &mut self,
        now: u64,
        conn: ConnId,
        width: Width,
        piece: &Piece,
        mut range: ResendRange,
    ) -> bool {
        let is_in_range =
            |event: &&Event| (range.from..=range.to).contains(&event.head.number.get());
        let count = piece.messages.iter().take(piece.count).filter(is_in_range).count();
        let Some(client) = self.client(conn) else { return true };
        let request_timestamp = client.retransmit;
        let next = client.cursor.next;
        let peer = client.connection.peer(width);
        let reports =
            piece.messages.iter().take(piece.count).filter(is_in_range).map(Peer::bytes_max);
        let bytes_max = 2 * sbe::outbound::FRAME_BYTES_MAX + reports.sum::<usize>();
        let Some(room) = self.transport.reserve(conn, bytes_max) else { return false };
        let announced = oe::Retransmission {
            request_timestamp,
            next_seq_no: range.from.into(),
            count: (count as u32).into(),
        };
        let mut written = sbe::outbound::session(&announced, width, room);
        for event in piece.messages.iter().take(piece.count).filter(is_in_range) {
            written = written.and_then(|offset| {
                Some(offset + peer.report(event, &self.directory, room.get_mut(offset..)?)?)
            });
        }
        range.from += count as u64;
        let sequence = oe::Sequence { next_seq_no: next.into(), ..oe::Sequence::ZERO };
        let written = written.and_then(|offset| {
            Some(offset + sbe::outbound::session(&sequence, width, room.get_mut(offset..)?)?)
        });
        let is_over = range.from > range.to;
        self.transport.commit(conn, written.expect("room for all of them was reserved"));
        if let Some(client) = self.client(conn) {
            client.connection.on_sent(now);
            client.cursor.progressed(now);
            client.cursor.again = (!is_over).then_some(range);
        }
        true
    }

    fn set_resend_range(&mut self, now: u64, conn: ConnId, range: Option<ResendRange>) {
        if let Some(client) = self.client(conn) {
            client.cursor.progressed(now);
            client.cursor.again = range;
        }
    }
}
