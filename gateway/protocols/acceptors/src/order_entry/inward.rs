//! Takes the transport's events, and reads the clients' bytes in rotation.
//!
//! When the ring is full or a client is above its rate, nothing is read: the bytes stay in the
//! transport's buffer and TCP pushes back. Next: `connection.rs` turns bytes into commands.

use crate::command_ring::RING_COMMANDS_MAX;
use crate::order_entry::Gateway;
use crate::order_entry::connection::{Connection, Outcome, Shared, WireProtocol};
use net::{Close, ConnId, NetEvent};
use sbe_schemas::types::DisconnectReason;

/// Messages read from one connection before the others are served: one batch of the log.
const CONNECTION_MESSAGES_MAX: usize = RING_COMMANDS_MAX;

impl Gateway {
    pub(super) fn take_net_events(&mut self, now: u64) -> usize {
        let done = self.transport.poll(&mut self.net_events);
        for index in 0..self.net_events.len() {
            let Some(event) = self.net_events.get(index).copied() else { break };
            match event {
                NetEvent::Accepted { conn, peer, listener } => {
                    self.on_accepted(now, conn, peer.ip(), listener);
                }
                NetEvent::Readable { conn } => {
                    if let Some(stages) = &self.stages {
                        stages.on_read(|| self.transport.take_arrival_ns(conn));
                    }
                    self.enqueue_for_reading(conn);
                }
                NetEvent::Writable { conn } => self.catch_up_client(now, conn),
                NetEvent::Closed { conn, why } => {
                    if let Some(client) = self.client(conn) {
                        client.close_reason = Some(match why {
                            net::CloseReason::Eof => DisconnectReason::PeerClosed,
                            _ => DisconnectReason::TransportError,
                        });
                    } else if let Some(links) = &mut self.links {
                        links.on_closed(conn);
                    }
                    self.enqueue_for_reading(conn);
                }
            }
        }
        done
    }

    pub(super) fn enqueue_for_reading(&mut self, conn: ConnId) {
        if let Some(client) = self.client(conn)
            && !client.queued
        {
            client.queued = true;
            self.read_queue.push_back(conn);
        }
    }

    /// Reads a few messages from each connection with unread bytes, in rotation. A connection that
    /// found the ring full is first in the next turn, so a client that floods is never served twice
    /// before the others.
    pub(super) fn read_queued(&mut self, now: u64) -> usize {
        if self.health.is_stalled() {
            self.blocked |= !self.read_queue.is_empty();
            return 0;
        }
        let mut done = 0;
        for _ in 0..self.read_queue.len() {
            let Some(conn) = self.read_queue.pop_front() else { break };
            if let Some(client) = self.client(conn) {
                client.queued = false;
            }
            if !self.read_queue.is_empty() {
                self.prefetch_queued();
            }
            let (used, ring_is_full) = self.read_connection(now, conn);
            done += used;
            if ring_is_full {
                break;
            }
        }
        done
    }

    /// Prefetches for the next three connections. Each step reads what the previous call has fetched.
    #[inline(never)]
    fn prefetch_queued(&self) {
        let queued = |place: usize| {
            let slot = self.read_queue.get(place)?.slot;
            Some(&self.clients.get(usize::from(slot))?.as_ref()?.connection)
        };
        queued(2).inspect(|connection| connection.prefetch());
        queued(1).and_then(Connection::shapes).inspect(|shapes| shapes.prefetch_fields());
        queued(0).and_then(Connection::shapes).inspect(|shapes| shapes.prefetch_tables());
    }

    /// Turns one connection's bytes into commands. Returns the bytes consumed, and whether the ring
    /// was full.
    fn read_connection(&mut self, now: u64, conn: ConnId) -> (usize, bool) {
        let entry = self.clients.get_mut(usize::from(conn.slot)).and_then(Option::as_mut);
        let Some(client) = entry.filter(|client| client.id == conn) else { return (0, false) };
        let mut shared = Shared {
            scanner: &mut self.scanner,
            slot: &mut self.slot,
            directory: &self.directory,
            venue: self.settings.venue.as_bytes(),
            limits: &self.settings.limits,
            open: self.open,
            refuses_orders: self.health.disk_is_low(),
            resending: client.cursor.again.is_some(),
            log_ahead_ns: self.log_ahead_ns,
            venue_tags_for: &self.settings.venue_tags_for,
            acting: &self.settings.acting,
        };
        let bytes = self.transport.received(conn);
        let (used, outcome) = client.connection.on_bytes(
            now,
            bytes,
            CONNECTION_MESSAGES_MAX,
            &mut shared,
            &mut self.ring,
        );

        // Statistics and logs. The message log also gets the incomplete end of a connection.
        let [hits, misses] = client.connection.take_shape_counts();
        self.shape_counts = [self.shape_counts[0] + hits, self.shape_counts[1] + misses];
        let credentials = client.connection.take_credentials();
        let close_reason = client.close_reason;
        let address = client.address;
        if let Some(rejected) = client.connection.take_rejected() {
            self.auth.log_rejected(address, rejected);
        }
        let has_rejected = client.connection.take_has_rejected();
        if (has_rejected || self.message_log.is_active())
            && client.connection.protocol() == WireProtocol::Fix
        {
            let is_last = matches!(outcome, Outcome::Close(_))
                || close_reason.is_some()
                    && outcome == Outcome::NeedsBytes
                    && !client.connection.waits_for_response();
            let bytes = if is_last { bytes } else { bytes.get(..used).unwrap_or(bytes) };
            self.message_log.record_received(
                conn,
                client.connection.comp_id(),
                bytes,
                has_rejected,
            );
        }
        self.transport.consume(conn, used);
        match outcome {
            Outcome::RingFull => {
                self.blocked = true;
                if let Some(client) = self.client(conn) {
                    client.queued = true;
                    self.read_queue.push_front(conn);
                }
                return (used, true);
            }
            Outcome::Waits => {
                self.blocked |= used == 0;
                self.enqueue_for_reading(conn);
            }
            Outcome::Close(reason) => self.disconnect_client(conn, reason),
            Outcome::Refuse(rejection) => self.reject_logon(conn, &rejection),
            Outcome::Check => {
                let is_queued =
                    credentials.is_some_and(|secret| self.auth.request(conn, address, secret));
                if !is_queued {
                    // The queue of the password checks is full.
                    self.remove_client(conn, Close::Now);
                }
            }
            Outcome::NeedsBytes => {
                // EOF is reported only after all bytes before it are submitted.
                let waits_for_response =
                    self.client(conn).is_some_and(|client| client.connection.waits_for_response());
                if let Some(reason) = close_reason
                    && !waits_for_response
                {
                    self.disconnect_client(conn, reason);
                }
            }
        }
        (used, false)
    }
}
