//! The end of a gateway: a planned stop, in which clients log out, or the loss of leadership.

use crate::command_ring::Ring;
use crate::order_entry::Gateway;
use codecs::command_slot::Slot;
use net::Close;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::units::NS_PER_S;

/// Progress of a planned stop.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stopping {
    No,
    /// `LogoutAll` is not in the log yet.
    Requesting,
    /// Clients have until this time to respond to the Logout.
    Until(u64),
}

impl Gateway {
    /// Starts the planned stop: no new connections, a Logout to all clients, `grace_ns` for their
    /// answers.
    pub fn begin_stop(&mut self, now: u64, grace_ns: u64) {
        if self.stopping == Stopping::No {
            self.transport.stop_listening();
            self.stopping = Stopping::Requesting;
            self.try_log_out_all(now + grace_ns);
        }
    }

    /// [`Self::begin_stop`] for a gateway that leaves the Logouts to another one.
    pub fn stop_with_others(&mut self, now: u64, grace_ns: u64) {
        if self.stopping == Stopping::No {
            self.transport.stop_listening();
            self.stopping = Stopping::Until(now + grace_ns);
        }
    }

    /// Whether all clients are disconnected, or the grace time is over.
    pub fn has_stopped(&mut self, now: u64) -> bool {
        if self.stopping == Stopping::Requesting {
            self.try_log_out_all(now + NS_PER_S);
        }
        let Stopping::Until(end) = self.stopping else { return false };
        if now >= end {
            self.close_all_clients(); // The grace time is over; nothing more is read.
        }
        self.clients.iter().all(Option::is_none)
    }

    fn try_log_out_all(&mut self, until: u64) {
        if self.ring.offer(Slot::of(&j::LogoutAll::ZERO).bytes()) {
            self.stopping = Stopping::Until(until);
        }
    }

    /// Closes all connections without a message: this process no longer leads.
    pub(super) fn close_all_clients(&mut self) {
        for slot in 0..self.clients.len() {
            if let Some(client) = self.clients.get(slot).and_then(Option::as_ref) {
                let id = client.id;
                self.remove_client(id, Close::Now);
            }
        }
    }
}
