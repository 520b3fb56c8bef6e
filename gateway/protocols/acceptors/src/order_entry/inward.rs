//! Takes the transport's events and reads, and decodes the clients' bytes in order of arrival.
//!
//! When the ring is full or a client is above its rate, nothing is decoded: the bytes stay in the
//! transport's buffer and TCP pushes back. Next: `priority/` decides the order, and `connection/`
//! turns bytes into commands.

use crate::intake::Intake;
use crate::order_entry::Gateway;
use crate::order_entry::connection::{Connection, Outcome, Shared, WireProtocol};
use crate::order_entry::priority::arrivals::Arrival;
use crate::order_entry::priority::read_queue::{Progress, Scope, Stop, Visit};
use engine::CommandBuffer;
use net::stream::reads::Read;
use net::{Close, ConnId, NetEvent};
use sbe_schemas::types::DisconnectReason;

/// An idle gateway notices a step of the timestamps' clock within this time.
const CLOCK_CHECK_NS: u64 = 100_000;

/// The result of a visit to a connection.
struct Decoded {
    conn: ConnId,
    progress: Progress,
    outcome: Outcome,
    /// The peer has closed the connection, and the visit has reached its last byte.
    end: Option<DisconnectReason>,
}

impl Gateway {
    pub(super) fn take_net_events(&mut self, now: u64) -> usize {
        self.arrivals.begin_poll(self.transport.begin_poll(now));
        let events = self.transport.poll(&mut self.net_events);
        self.reads.clear();
        self.transport.take_reads(&mut self.reads);
        let is_idle = events == 0 && self.reads.is_empty() && self.read_queue.is_empty();
        if is_idle && now < self.clock_check_due {
            return 0;
        }
        self.clock_check_due = now + CLOCK_CHECK_NS;
        let utc_ns = self.transport.read_utc_ns();
        let monotonic_ns = self.transport.read_monotonic_ns();
        self.arrivals.end_poll(utc_ns, monotonic_ns, || self.transport.read_clock());
        if !self.reads.is_empty() {
            self.queue_reads();
        } else if self.read_queue.is_empty() {
            self.arrivals.on_idle_poll();
        }
        for index in 0..self.net_events.len() {
            let Some(event) = self.net_events.get(index).copied() else { break };
            match event {
                NetEvent::Accepted { conn, peer, listener } => {
                    self.on_accepted(now, conn, peer.ip(), listener);
                }
                NetEvent::Readable { conn } => self.on_readable(now, conn),
                NetEvent::Writable { conn } => self.catch_up_client(now, conn),
                NetEvent::Closed { conn, why } => self.on_closed(conn, why),
            }
        }
        events + self.reads.len()
    }

    fn queue_reads(&mut self) {
        if let [read] = self.reads[..]
            && self.read_queue.is_empty()
        {
            let arrival = self.arrivals.of_lone_read(&read);
            return self.queue_read(read, arrival);
        }
        self.arrivals.rank(&self.reads, &mut self.ranked_reads);
        self.read_queue.keep_cancels_ahead_of(&self.ranked_reads);
        for index in 0..self.reads.len() {
            self.queue_read(self.reads[index], self.ranked_reads[index]);
        }
    }

    #[inline(always)]
    fn queue_read(&mut self, read: Read, arrival: Arrival) {
        if let Some(unqueued) = self.unqueued_bytes(read.conn) {
            self.read_queue.add(read.conn.slot, read.bytes.min(unqueued), arrival);
        }
    }

    /// The received bytes that the queue does not know. `None`: the connection is no client's.
    fn unqueued_bytes(&self, conn: ConnId) -> Option<usize> {
        let client = self.clients.get(usize::from(conn.slot))?.as_ref()?;
        if client.id != conn {
            return None;
        }
        Some(self.transport.received(conn).len() - self.read_queue.known_bytes(conn.slot))
    }

    fn on_readable(&mut self, now: u64, conn: ConnId) {
        // A client whose bytes wait for their turn is not silent.
        if let Some(client) = self.client(conn) {
            client.connection.on_stall(now);
        }
        if let Some(stages) = &mut self.stages {
            stages.on_read(|| self.transport.take_arrival_ns(conn));
        }
        // The first bytes of a connection, or those of a read that was not recorded.
        if let Some(bytes @ 1..) = self.unqueued_bytes(conn) {
            self.read_queue.add(conn.slot, bytes, self.arrivals.last());
        }
    }

    fn on_closed(&mut self, conn: ConnId, why: net::CloseReason) {
        if let Some(client) = self.client(conn) {
            client.close_reason = Some(match why {
                net::CloseReason::Eof => DisconnectReason::PeerClosed,
                _ => DisconnectReason::TransportError,
            });
            // The end waits only for the client's own requests: its next Logon must not pass it.
            if !self.read_queue.has(conn.slot) {
                self.read_queue.add(conn.slot, 0, self.arrivals.first());
            }
        } else if let Some(links) = &mut self.links {
            links.on_closed(conn);
        }
    }

    /// Has the bytes decoded that a client sent before the response to its logon.
    pub(super) fn enqueue_for_reading(&mut self, conn: ConnId) {
        if self.client(conn).is_some() && !self.read_queue.has(conn.slot) {
            self.read_queue.add(conn.slot, 0, self.arrivals.last());
        }
    }

    /// Decodes the reads that are due, until the turn's budget is spent or the ring is full. What
    /// is left comes first in the next turn. Returns the bytes consumed.
    pub(super) fn read_queued(&mut self, now: u64, mut batch: Option<&mut CommandBuffer>) -> usize {
        self.budget.begin_turn();
        if self.health.is_stalled() {
            self.blocked |= !self.read_queue.is_empty();
            return 0;
        }
        let mut done = 0;
        while let Some(slot) = self.read_queue.next_slot(&self.arrivals) {
            if !self.budget.admit(slot) {
                return done;
            }
            let visit = self.read_queue.begin_visit(&self.arrivals);
            if !self.read_queue.is_empty() {
                self.prefetch_queued();
            }
            let decoded = self.read_connection(now, &visit, batch.as_deref_mut());
            let progress = decoded.progress;
            self.read_queue.end_visit(&visit, progress, &mut self.arrivals);
            if progress.messages > 0 {
                self.budget.spend(slot, progress.messages);
                self.record_wait(&visit, progress.messages);
            }
            self.act_on_outcome(decoded);
            done += progress.bytes;
            if progress.stop == Stop::RingFull {
                return done;
            }
        }
        done
    }

    fn record_wait(&mut self, visit: &Visit, messages: usize) {
        self.queue_watch.on_wait(self.arrivals.now_ns(), visit.queue_ns);
        if let Some(stages) = &mut self.stages {
            stages.on_decoded(visit.wait_ns, messages);
        }
    }

    /// Prefetches for the next connections. The tables are found through the fields that the
    /// previous call has fetched.
    #[inline(never)]
    fn prefetch_queued(&self) {
        let mut upcoming = self
            .read_queue
            .upcoming_slots()
            .filter_map(|slot| Some(&self.clients.get(usize::from(slot))?.as_ref()?.connection));
        upcoming.next().and_then(Connection::shapes).inspect(|shapes| shapes.prefetch_tables());
        for connection in upcoming {
            connection.prefetch();
            connection.shapes().inspect(|shapes| shapes.prefetch_fields());
        }
    }

    /// Turns the bytes of one visit into commands.
    fn read_connection(
        &mut self,
        now: u64,
        visit: &Visit,
        batch: Option<&mut CommandBuffer>,
    ) -> Decoded {
        let entry = self.clients[usize::from(visit.slot)].as_mut();
        let client = entry.expect("a client leaves the queue when it is removed");
        let conn = client.id;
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
        let received = self.transport.received(conn);
        let mut bytes = &received[..visit.bytes];
        if visit.scope == Scope::LeadingCancels {
            bytes = client.connection.leading_cancels(now, bytes, visit.messages_max, &mut shared);
        }
        let mut messages_left = visit.messages_max;
        let mut intake = Intake { batch, ring: &mut self.ring };
        let (mut used, outcome) =
            client.connection.decode(now, bytes, &mut messages_left, &mut shared, &mut intake);
        if let Outcome::Close(_) = outcome {
            used = bytes.len(); // The rest is only logged.
        }
        let stop = match outcome {
            Outcome::RingFull => Stop::RingFull,
            Outcome::Waits if messages_left == 0 => Stop::ShareUsed,
            Outcome::Waits => Stop::Throttled,
            _ if bytes.len() < visit.bytes => Stop::CancelsFinished,
            _ => Stop::Finished,
        };
        // EOF is reported only after all bytes before it are submitted.
        let is_drained = outcome == Outcome::NeedsBytes
            && bytes.len() == received.len()
            && !client.connection.waits_for_response();
        let end = if is_drained { client.close_reason } else { None };

        // Statistics and logs. The message log also gets the incomplete end of a connection.
        let [hits, misses] = client.connection.take_shape_counts();
        self.shape_counts = [self.shape_counts[0] + hits, self.shape_counts[1] + misses];
        if let Some(complaint) = client.connection.take_complaint() {
            self.auth.log(client.address, complaint);
        }
        let has_rejected = client.connection.take_has_rejected();
        if (has_rejected || self.message_log.is_active())
            && client.connection.protocol() == WireProtocol::Fix
        {
            let bytes = if end.is_some() { bytes } else { &bytes[..used] };
            self.message_log.record_received(
                conn,
                client.connection.comp_id(),
                bytes,
                has_rejected,
            );
        }
        self.transport.consume(conn, used);
        let progress = Progress { bytes: used, messages: visit.messages_max - messages_left, stop };
        Decoded { conn, progress, outcome, end }
    }

    fn act_on_outcome(&mut self, Decoded { conn, progress, outcome, end }: Decoded) {
        match outcome {
            Outcome::RingFull => self.blocked = true,
            Outcome::Waits => self.blocked |= progress.bytes == 0,
            Outcome::Close(reason) => self.disconnect_client(conn, reason),
            Outcome::Refuse(rejection) => self.reject_logon(conn, &rejection),
            Outcome::Check => self.request_check(conn),
            Outcome::NeedsBytes => {
                if let Some(reason) = end {
                    self.disconnect_client(conn, reason);
                }
            }
        }
    }

    /// Has the secret of a client's logon checked.
    fn request_check(&mut self, conn: ConnId) {
        let Some(client) = self.client(conn) else { return };
        let address = client.address;
        let credentials = client.connection.take_credentials();
        let is_queued = credentials.is_some_and(|secret| self.auth.request(conn, address, secret));
        if !is_queued {
            // The queue of the password checks is full.
            self.remove_client(conn, Close::Now);
        }
    }
}
