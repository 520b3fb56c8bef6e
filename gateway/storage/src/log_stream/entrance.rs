//! Passes connections of other cluster members from the log stream's listener to the replica.

use crate::membership::members::Hello;
use crate::membership::{Shared, Status};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use sys::Doorbell;
use sys::tcp::encrypted;

/// New connections that may wait for the replica.
const CONNECTIONS_MAX: usize = 64;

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
        if self.status().removed.contains(&hello.id) {
            tracing::warn!(
                "cluster: ignoring host {}: it was removed, or has the log from before a \
                 truncation. Stop it; it can rejoin with an empty data directory",
                hello.name
            );
        }
        self.shared.hello(hello.clone());
        // If too many wait, this one ends, and the host connects again.
        let _ = self.connections.try_send((hello, connection));
        self.bell.ring();
    }
}
