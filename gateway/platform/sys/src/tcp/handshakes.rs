//! Holds the connections of an [`EncryptedListener`] until their peers begin the handshake.
//!
//! Anybody can connect, so such a connection has no thread, and their number is bounded. Next:
//! `Unproven::prove_any` in `encrypted.rs`, which does not wait for a connection from here.

use super::encrypted::{EncryptedListener, HANDSHAKE_TIMEOUT, Unproven};
use crate::threads::poll;
use crate::timeouts::with_slack;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

/// Connections that wait. A further one closes the oldest of the address with the most.
pub const WAITING_MAX: usize = 64;

/// See the top of this file.
pub struct Handshakes {
    listener: EncryptedListener,
    /// The oldest first.
    waiting: Vec<Waiting>,
}

struct Waiting {
    peer: Unproven,
    address: SocketAddr,
    deadline: Instant,
}

impl Handshakes {
    /// Takes over the connections that `listener` accepts.
    pub const fn of(listener: EncryptedListener) -> Self {
        Self { listener, waiting: Vec::new() }
    }

    /// Waits up to `timeout` for anything to happen. Returns the connections whose first message is
    /// complete.
    pub fn poll(&mut self, timeout: Duration) -> Vec<(Unproven, SocketAddr)> {
        let mut entries = Vec::from_iter(self.waiting.iter().map(|it| it.peer.readable()));
        entries.push(self.listener.readable());
        let _ = poll::wait(&mut entries, Some(timeout)); // After an error, no entry is ready.

        // Reading comes first, so that a peer that has sent its message is never the one to go.
        let now = Instant::now();
        let mut begun = Vec::new();
        for (mut waiting, entry) in std::mem::take(&mut self.waiting).into_iter().zip(&entries) {
            let has_begun = if entry.revents == 0 { Ok(false) } else { waiting.peer.read_some() };
            match has_begun {
                Ok(true) => begun.push((waiting.peer, waiting.address)),
                Ok(false) if now < waiting.deadline => self.waiting.push(waiting),
                _ => {} // Dropping it closes it.
            }
        }
        if entries.last().is_some_and(|listener| listener.revents != 0) {
            self.accept(now);
        }
        begun
    }

    fn accept(&mut self, now: Instant) {
        let Some((peer, address)) = self.listener.accept(Duration::ZERO) else { return };
        self.waiting.push(Waiting { peer, address, deadline: now + with_slack(HANDSHAKE_TIMEOUT) });
        if self.waiting.len() <= WAITING_MAX {
            return;
        }
        let ip_of = |at: usize| self.waiting[at].address.ip();
        let places = 0..self.waiting.len();
        let count_of = |at: &usize| places.clone().filter(|it| ip_of(*it) == ip_of(*at)).count();
        // Among equals, `max_by_key` returns the last.
        let oldest = places.clone().rev().max_by_key(count_of).expect("some connections wait");
        self.waiting.remove(oldest);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tcp::encrypted::{SharedKey, connect};
    use socket2::{Domain, Socket, Type};
    use std::io::{Read, Write};
    use std::net::TcpStream;

    const LONG: Duration = Duration::from_secs(60);

    fn handshakes() -> (Handshakes, SocketAddr) {
        let (listener, address) = EncryptedListener::open("127.0.0.1:0".parse().unwrap()).unwrap();
        (Handshakes::of(listener), address)
    }

    #[test]
    fn idle_connections_displace_only_their_own_and_keep_no_peer_out() {
        let (mut handshakes, address) = handshakes();
        let other = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
        other.bind(&"127.0.0.2:0".parse::<SocketAddr>().unwrap().into()).unwrap();
        other.connect(&address.into()).unwrap();
        assert!(handshakes.poll(LONG).is_empty());
        let mut idle = Vec::new();
        for _ in 0..2 * WAITING_MAX {
            idle.push(TcpStream::connect(address).unwrap());
            assert!(handshakes.poll(LONG).is_empty());
            assert!(handshakes.waiting.len() <= WAITING_MAX);
        }
        assert_eq!(handshakes.waiting[0].address.ip().to_string(), "127.0.0.2");
        assert_eq!(idle[0].read(&mut [0]).unwrap(), 0);

        let key = SharedKey::new(b"a key");
        std::thread::scope(|scope| {
            let peer = scope.spawn(|| connect(&address.to_string(), &key, LONG));
            let (unproven, _) = loop {
                if let Some(begun) = handshakes.poll(LONG).pop() {
                    break begun;
                }
            };
            let _ends = unproven.prove(&key).unwrap();
            assert!(peer.join().unwrap().is_ok());
        });
    }

    #[test]
    fn a_connection_waits_until_its_first_message_is_complete() {
        let (mut handshakes, address) = handshakes();
        let mut peer = TcpStream::connect(address).unwrap();
        assert!(handshakes.poll(LONG).is_empty());
        for byte in [2, 7] {
            peer.write_all(&[byte]).unwrap();
            assert!(handshakes.poll(LONG).is_empty());
        }
        peer.write_all(&[7]).unwrap();
        assert_eq!(handshakes.poll(LONG).len(), 1);
    }
}
