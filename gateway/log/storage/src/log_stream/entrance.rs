//! Passes connections of other cluster members from the log stream's listener to the replica.

use crate::membership::clocks::Offset;
use crate::membership::members::Hello;
use crate::membership::{Shared, Status};
use problems::ProblemKind;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::time::Duration;
use sys::Doorbell;
use sys::tcp::encrypted;
use sys::threads::clock::utc_now_ns;

/// New connections that may wait for the replica.
const CONNECTIONS_MAX: usize = 64;

const REJECTION_PAUSE: Duration = Duration::from_secs(2);

/// Time that a `Hello` may have been under way.
const HELLO_DELAY_NS: u64 = 500_000_000;

/// Both directions of a connection.
pub type Connection = (encrypted::Sender, encrypted::Receiver);

/// The listener's end of the queue.
#[derive(Clone)]
pub struct Entrance {
    connections: SyncSender<(Hello, Connection)>,
    bell: Doorbell,
    shared: Arc<Shared>,
}

impl Entrance {
    /// Both ends of the queue. `bell` wakes the replica's thread.
    pub fn new(bell: Doorbell, shared: Arc<Shared>) -> (Self, Receiver<(Hello, Connection)>) {
        let (connections, accepted) = sync_channel(CONNECTIONS_MAX);
        (Self { connections, bell, shared }, accepted)
    }

    /// The cluster as this host sees it.
    pub fn status(&self) -> Status {
        self.shared.status()
    }

    /// Passes the connection of a host to the replica.
    pub fn enter(&self, hello: Hello, connection: Connection) {
        let status = self.status();
        // A replacement reaches itself at the address of the member that it replaces.
        if status.hello.as_ref().is_some_and(|own| (own.id, own.starts) == (hello.id, hello.starts))
        {
            return std::thread::sleep(REJECTION_PAUSE);
        }
        if let Some(objection) = status.objection_to(&hello) {
            ProblemKind::HostCannotServe.raise_briefly(
                &hello.name,
                format!("cluster: ignoring host {} at {}: {objection}", hello.name, hello.address),
            );
            // It connects again as soon as this connection ends.
            return std::thread::sleep(REJECTION_PAUSE);
        }
        if hello.time != 0 {
            // No vote is cast or counted before the voter's clock is known.
            let ns = hello.time.wrapping_sub(utc_now_ns()).cast_signed();
            self.shared.clocks().insert(hello.id, Offset { ns, error_ns: HELLO_DELAY_NS });
        }
        self.shared.hello(hello.clone());
        // If too many wait, this one ends, and the host connects again.
        let _ = self.connections.try_send((hello, connection));
        self.bell.ring();
    }
}
