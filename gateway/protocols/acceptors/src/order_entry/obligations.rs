//! Timers, and the commands that must not be lost: a Logon, a silence, the end of a connection.
//!
//! Each is a flag of its client, and is offered again in every turn until the ring has room.

use crate::command_ring::Ring;
use crate::order_entry::connection::Tick;
use crate::order_entry::{Client, Gateway};
use codecs::command_slot::Slot;
use net::Close;
use sbe_schemas::journal as j;
use sbe_schemas::types::DisconnectReason;

impl Gateway {
    /// Checks deadlines, heartbeats, silence, and clients that are behind.
    pub(super) fn check_timers(&mut self, now: u64) {
        self.count_clients(0);
        for slot in 0..self.clients.len() {
            let Some(client) = self.clients.get_mut(slot).and_then(Option::as_mut) else {
                continue;
            };
            let id = client.id;
            match client.connection.on_tick(now) {
                Tick::Nothing => {}
                Tick::Due(subject) => {
                    client.due = Some(subject);
                    self.has_obligations = true;
                }
                Tick::Close => {
                    self.remove_client(id, Close::Now);
                    continue;
                }
            }
            let slow_ns = self.settings.slow_ns;
            let Some(client) = self.client(id) else { continue };
            let Some(since) = client.cursor.behind_since.or(client.held_since) else { continue };
            let waits_for_message_store = client.cursor.ticket.is_some();
            if now.saturating_sub(since) > slow_ns && !waits_for_message_store {
                if client.closes_when_sent {
                    self.remove_client(id, Close::Now);
                } else {
                    self.disconnect_client(id, DisconnectReason::SlowReader);
                }
            } else {
                self.catch_up_client(now, id);
            }
        }
    }

    /// Offers what must not be lost. What finds no room is offered again in the next turn.
    pub(super) fn offer_obligations(&mut self) -> usize {
        if !std::mem::take(&mut self.has_obligations) {
            return 0;
        }
        let mut done = 0;
        let ring = &mut self.ring;

        // First the ends of connections that are gone, then each client's Logon, timer and end.
        self.orphans.retain(|head| {
            let reason = DisconnectReason::Closed.into();
            !ring.offer(Slot::of(&j::Disconnected { head: *head, reason }).bytes())
        });
        self.has_obligations = !self.orphans.is_empty();
        for slot in 0..self.clients.len() {
            let Some(client) = self.clients.get_mut(slot).and_then(Option::as_mut) else {
                continue;
            };
            let id = client.id;
            if let Some(turns) = &client.entering
                && self.connected.ends_are_known(turns)
                && client.connection.enter(&mut self.ring)
            {
                client.entering = None;
                done += 1;
            }
            if let Some(subject) = client.due {
                let due = j::Due { head: client.connection.head(), what: subject.into() };
                if self.ring.offer(Slot::of(&due).bytes()) {
                    client.due = None;
                    done += 1;
                }
            }
            let is_unfinished = client.entering.is_some() || client.due.is_some();
            if let Some(reason) = client.pending_disconnect {
                let head = client.connection.head();
                let command = j::Disconnected { head, reason: reason.into() };
                if self.ring.offer(Slot::of(&command).bytes()) {
                    client.pending_disconnect = None;
                    client.is_disconnect_logged = true;
                    if reason != DisconnectReason::PeerClosed {
                        self.remove_client(id, Close::Now);
                    }
                    done += 1;
                    continue;
                }
            }
            if is_unfinished || client_has_ended(&self.clients, slot) {
                self.has_obligations = true;
                self.blocked = true;
            }
        }
        done
    }
}

/// Whether the end of the client must still be reported.
fn client_has_ended(clients: &[Option<Client>], slot: usize) -> bool {
    clients
        .get(slot)
        .and_then(Option::as_ref)
        .is_some_and(|client| client.pending_disconnect.is_some())
}
