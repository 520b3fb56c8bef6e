//! All that the order client needs of its host. `system.rs` is the real one: `names.rs`, `tcp.rs`
//! and `tls.rs`.

pub(crate) mod names;
pub(crate) mod system;
pub(crate) mod tcp;
pub(crate) mod tls;

use std::io::{self, Read, Write};
use std::net::SocketAddr;
use std::time::Duration;

/// One address of one of the venue's hosts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Endpoint {
    /// The position of the host in the options.
    pub host: usize,
    /// To what its name resolves.
    pub address: SocketAddr,
}

/// Names, connections and clocks. Only `wait` blocks.
pub trait Network {
    /// Its calls fail with `WouldBlock` until it is connected. Dropping it closes it.
    type Stream: Read + Write;

    /// Nanoseconds of a clock that never jumps.
    fn steady_ns(&self) -> u64;

    /// Nanoseconds since 1970 UTC.
    fn utc_ns(&self) -> u64;

    /// The known addresses. While it is being called, names are resolved again and again.
    fn endpoints(&mut self) -> Vec<Endpoint>;

    /// Each host without an address, with the cause.
    fn unresolved(&self) -> Vec<String>;

    /// Begins a connection.
    ///
    /// # Errors
    /// The attempt has failed at once.
    fn connect(&mut self, endpoint: Endpoint) -> io::Result<Self::Stream>;

    /// Whether the peer has closed a connection. It reads nothing.
    fn has_closed_connection(&self) -> bool {
        false
    }

    /// Whether a client that is dropped may still use its connections, and wait for them.
    fn may_wait(&self) -> bool {
        false
    }

    /// Waits until a connection is ready, for at most `timeout`.
    ///
    /// # Errors
    /// An error of the operating system, or this network cannot wait.
    fn wait(&self, _timeout: Duration) -> Result<(), crate::Error> {
        Err(crate::Error::invalid("this network cannot wait"))
    }
}
