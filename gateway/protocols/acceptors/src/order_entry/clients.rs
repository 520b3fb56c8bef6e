//! The table of clients: accepts, admits, rejects and removes connections.
//!
//! A connection that the log may know keeps its slot until its end is in the command ring
//! (`obligations.rs`).

use crate::order_entry::connection::{Connection, Rejection, WireProtocol};
use crate::order_entry::{Client, Gateway, log_generation};
use codecs::sbe;
use net::{Close, ConnId};
use sbe_schemas::types::{CommandHead, DisconnectReason, Verdict};
use std::iter::repeat_n;
use std::net::IpAddr;

impl Gateway {
    pub(super) fn on_accepted(&mut self, now: u64, conn: ConnId, address: IpAddr, listener: u8) {
        if self.connected.add_connection(conn.slot, address)
            > usize::from(self.settings.per_address_max)
        {
            return self.refuse_connection(conn);
        }
        let mut head = CommandHead::ZERO;
        head.verdict = Verdict::Fine.into();
        head.gateway.set(self.settings.number);
        head.slot.set(conn.slot);
        head.conn_generation.set(log_generation(conn));
        let protocol = self.settings.listeners.get(usize::from(listener)).copied();
        let entry = self.clients.get_mut(usize::from(conn.slot));
        let (Some(entry), Some(protocol)) = (entry, protocol) else {
            return self.refuse_connection(conn);
        };
        self.admission.on_accepted();
        let cursor = self.spare_cursors.pop().unwrap_or_default();
        *entry = Some(Client {
            id: conn,
            address,
            connection: Connection::new(now, protocol, head, &self.settings.limits),
            grant: None,
            cursor,
            close_reason: None,
            pending_disconnect: None,
            is_disconnect_logged: false,
            due: None,
            entering: None,
            closes_when_sent: false,
            held: None,
            held_since: None,
            retransmit: 0.into(),
            renames_sent: 0,
        });
    }

    fn refuse_connection(&mut self, conn: ConnId) {
        self.connected.remove_connection(conn.slot);
        self.transport.close(conn, Close::Now);
    }

    /// Closes connections that have not logged on until the table is within its limits.
    pub(super) fn evict_pending_logons(&mut self) {
        let local_clients = self.clients.iter().flatten().map(Client::as_pending_logon);
        self.admission.review(local_clients.chain(repeat_n(None, self.clients_elsewhere)));
        while let Some(conn) = self.admission.next_to_evict() {
            self.remove_client(conn, Close::Now);
        }
    }

    /// Whether there is no room for a client that logs on now.
    fn is_full(&mut self) -> bool {
        self.count_clients(1);
        let local_clients = self.clients.iter().flatten().map(Client::as_pending_logon);
        self.admission.is_full(local_clients.chain(repeat_n(None, self.clients_elsewhere)))
    }

    /// Tells the other gateways how many clients are logged on here, `more` included.
    pub(super) fn count_clients(&mut self, more: usize) {
        let local_clients = self.clients.iter().flatten().map(Client::as_pending_logon);
        self.clients_elsewhere = self
            .connected
            .exchange_logon_counts(local_clients.filter(Option::is_none).count() + more);
    }

    pub(super) fn client(&mut self, conn: ConnId) -> Option<&mut Client> {
        let entry = self.clients.get_mut(usize::from(conn.slot))?;
        entry.as_mut().filter(|client| client.id == conn)
    }

    /// Sends the rejection and closes a connection that the log does not know.
    pub(super) fn reject_logon(&mut self, conn: ConnId, rejection: &Rejection) {
        let Some(WireProtocol::Sbe(width)) =
            self.client(conn).map(|client| client.connection.protocol())
        else {
            return self.remove_client(conn, Close::Flushed);
        };
        if let Some(room) = self.transport.reserve(conn, sbe::outbound::FRAME_BYTES_MAX) {
            let written = match rejection {
                Rejection::Negotiate(reject) => sbe::outbound::session(reject, width, room),
                Rejection::Establish(reject) => sbe::outbound::session(reject, width, room),
            };
            self.transport.commit(conn, written.unwrap_or(0));
        }
        self.remove_client(conn, Close::Flushed);
    }

    /// Closes a connection. If the log may know it, its end is written to the log.
    pub(super) fn disconnect_client(&mut self, conn: ConnId, reason: DisconnectReason) {
        let Some(client) = self.client(conn) else { return };
        if client.pending_disconnect.is_some() || client.is_disconnect_logged {
            return; // The slot stays in use until the connection's end is in the log.
        }
        if client.connection.is_known_to_log() {
            client.connection.close();
            client.pending_disconnect.get_or_insert(reason);
            self.has_obligations = true;
        } else {
            self.remove_client(conn, Close::Now);
        }
    }

    pub(super) fn remove_client(&mut self, conn: ConnId, how: Close) {
        self.transport.close(conn, how);
        let Some(entry) = self.clients.get_mut(usize::from(conn.slot)) else { return };
        if let Some(mut client) = entry.take_if(|client| client.id == conn) {
            self.connected.remove_connection(conn.slot);
            self.read_queue.remove(conn.slot);
            client.connection.return_shapes(&mut self.spare_shapes);
            client.cursor.reset();
            self.spare_cursors.push(client.cursor);
        }
    }

    /// Admits or rejects the clients whose secrets have been checked. Returns their number.
    pub(super) fn take_check_results(&mut self) -> usize {
        let mut done = 0;
        while let Some((response, grant)) = self.auth.next_result_with_grant() {
            done += 1;
            let known = self.client(response.conn).is_some_and(|c| c.connection.session() != 0);
            let grant = grant.filter(|grant| known && !grant.is_revoked());
            if grant.is_some() && self.is_full() {
                self.remove_client(response.conn, Close::Now);
            } else if let Some(grant) = grant {
                let turns = self.connected.turns_of_others();
                if let Some(client) = self.client(response.conn) {
                    client.connection.on_granted(grant.access());
                    client.grant = Some(grant);
                    client.entering = Some(turns);
                    self.has_obligations = true;
                }
            } else {
                // FIX: closed without a Logout, as FIX 4.4 vol. 2 advises. A Logout would take a
                // sequence number, and engines that count it would stay ahead of the session.
                match self.client(response.conn).and_then(|c| c.connection.rejection()) {
                    Some(rejection) => self.reject_logon(response.conn, &rejection),
                    None => self.remove_client(response.conn, Close::Flushed),
                }
            }
        }
        done
    }
}
