//! Unicast of the feed for networks without multicast: to configured addresses, and to leases.
//!
//! The feed's cold thread sends the lines' packets, joined (`joiner.rs`). It starts each one with
//! another address, so that no subscriber is always first. Nothing is queued: what the kernel does
//! not accept at once is dropped and counted. A client gets a lease only after it has returned a
//! token that was sent to its address, which proves that the address is its own. Leases expire.

use crate::joiner::Joiner;
use net::multicast::udp::UnicastSocket;
use sbe_schemas::market_data as md;
use sbe_schemas::units::NS_PER_S;
use std::hash::{BuildHasher, RandomState};
use std::net::SocketAddr;

/// Longest lease, seconds.
const SECONDS_MAX: u16 = 60;
/// A token is valid for at least this time, and for at most twice as long.
const TOKEN_NS: u64 = 64 * NS_PER_S;

/// Socket for requests and responses.
pub trait Datagrams {
    /// The next datagram; `None`: none has arrived.
    fn receive(&mut self, buffer: &mut [u8]) -> Option<(usize, SocketAddr)>;
    /// Sends the packet at once, or drops it.
    fn send(&mut self, packet: &[u8], to: SocketAddr);
    /// Sends a packet of the live feed, with the next [`Self::flush`] at the latest.
    fn publish(&mut self, packet: &[u8], to: SocketAddr) {
        self.send(packet, to);
    }
    /// Sends what was published.
    fn flush(&mut self) {}
}

impl Datagrams for UnicastSocket {
    fn receive(&mut self, buffer: &mut [u8]) -> Option<(usize, SocketAddr)> {
        Self::receive(self, buffer)
    }

    fn send(&mut self, packet: &[u8], to: SocketAddr) {
        Self::send(self, packet, to);
    }
}

/// What a lease gets.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Channels {
    Lines,
    /// The lines and the snapshots.
    All,
}

struct Leased {
    address: SocketAddr,
    until: u64,
    channels: Channels,
}

/// List of addresses; see the top of this file.
pub struct Fanout {
    fixed: Vec<SocketAddr>,
    leased: Vec<Leased>,
    leases_max: usize,
    /// The address that is served first.
    first: usize,
    key: RandomState,
    joiner: Joiner,
}

impl Fanout {
    /// With these fixed addresses and at most `leases_max` leases.
    pub fn new(fixed: Vec<SocketAddr>, leases_max: usize) -> Self {
        let leased = Vec::with_capacity(leases_max);
        Self {
            fixed,
            leased,
            leases_max,
            first: 0,
            key: RandomState::new(),
            joiner: Joiner::default(),
        }
    }

    /// Number of addresses.
    pub fn subscribers(&self) -> usize {
        self.fixed.len() + self.leased.len()
    }

    /// Number of addresses that get the snapshots.
    pub(crate) fn snapshot_subscribers(&self) -> usize {
        self.fixed.len() + self.leased.iter().filter(|it| it.channels == Channels::All).count()
    }

    /// Publishes a packet to every address, joined with those that follow before [`Self::flush`].
    pub fn send_joined(&mut self, packet: &[u8], datagrams: &mut impl Datagrams) {
        if self.subscribers() == 0 {
            return;
        }
        let mut joiner = std::mem::take(&mut self.joiner);
        joiner.push(packet, |joined| self.send(joined, datagrams));
        self.joiner = joiner;
    }

    /// Sends everything that was published.
    pub fn flush(&mut self, datagrams: &mut impl Datagrams) {
        let mut joiner = std::mem::take(&mut self.joiner);
        joiner.flush(|joined| self.send(joined, datagrams));
        self.joiner = joiner;
        datagrams.flush();
    }

    /// Publishes a packet unchanged to every address. The caller flushes `datagrams`.
    pub fn send(&mut self, packet: &[u8], datagrams: &mut impl Datagrams) {
        self.send_where(packet, datagrams, |_| true);
    }

    /// The same for the addresses that get the snapshots.
    pub(crate) fn send_snapshot(&mut self, packet: &[u8], datagrams: &mut impl Datagrams) {
        self.send_where(packet, datagrams, |lease| lease.channels == Channels::All);
    }

    fn send_where(
        &mut self,
        packet: &[u8],
        datagrams: &mut impl Datagrams,
        is_wanted_by: impl Fn(&Leased) -> bool,
    ) {
        let all = self.subscribers();
        self.first = (self.first + 1) % all.max(1);
        for n in (self.first..all).chain(0..self.first) {
            match n.checked_sub(self.fixed.len()).map(|n| &self.leased[n]) {
                None => datagrams.publish(packet, self.fixed[n]),
                Some(lease) if is_wanted_by(lease) => datagrams.publish(packet, lease.address),
                Some(_) => {}
            }
        }
    }

    /// Removes expired leases.
    pub fn expire(&mut self, now: u64) {
        self.leased.retain(|lease| lease.until > now);
    }

    /// Responds to a lease request of `peer`. `next` is the sequence of the next message. A renewal
    /// may change the channels.
    pub fn lease(
        &mut self,
        request: &md::LeaseRequest,
        peer: SocketAddr,
        next: u64,
        now: u64,
    ) -> md::Lease {
        let channels = if request.lines_only == 1 { Channels::Lines } else { Channels::All };
        let token = self.token(peer, now / TOKEN_NS);
        let before = self.token(peer, (now / TOKEN_NS).wrapping_sub(1));
        let is_his = [token, before].contains(&request.token.get());
        let mut seconds = request.seconds.get().min(SECONDS_MAX);
        let until = now + u64::from(seconds) * NS_PER_S;
        let has_room = self.leased.len() < self.leases_max;
        let wanted = Leased { address: peer, until, channels };
        match self.leased.iter_mut().find(|lease| lease.address == peer) {
            _ if !is_his => seconds = 0,
            Some(lease) => *lease = wanted,
            None if has_room => self.leased.push(wanted),
            None if self.leases_max == 0 => seconds = 0,
            None => {
                problems::on_reader_limit("feed.unicast_leases_max");
                seconds = 0;
            }
        }
        self.expire(now);
        md::Lease {
            request_id: request.request_id,
            seconds: seconds.into(),
            token: token.into(),
            next: next.into(),
        }
    }

    /// The token for an address. Only a host that receives packets there can know it.
    fn token(&self, peer: SocketAddr, period: u64) -> u64 {
        self.key.hash_one((peer, period))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sbe_schemas::header::Message;

    #[derive(Default)]
    struct Sent(Vec<u16>);

    impl Datagrams for Sent {
        fn receive(&mut self, _: &mut [u8]) -> Option<(usize, SocketAddr)> {
            None
        }

        fn send(&mut self, _: &[u8], to: SocketAddr) {
            self.0.push(to.port());
        }
    }

    fn address(port: u16) -> SocketAddr {
        SocketAddr::from(([10, 0, 0, 1], port))
    }

    fn request(fanout: &mut Fanout, port: u16, token: u64, seconds: u16, now: u64) -> (u16, u64) {
        let request = md::LeaseRequest {
            token: token.into(),
            seconds: seconds.into(),
            ..md::LeaseRequest::ZERO
        };
        let lease = fanout.lease(&request, address(port), 9, now);
        (lease.seconds.get(), lease.token.get())
    }

    #[test]
    fn everybody_gets_every_packet_and_nobody_is_always_first() {
        let mut fanout = Fanout::new(vec![address(1), address(2)], 4);
        let (none, token) = request(&mut fanout, 3, 0, 30, 0);
        assert_eq!((none, fanout.subscribers()), (0, 2), "without a token there is no lease");
        assert_eq!(request(&mut fanout, 3, token, 30, 0).0, 30);
        let mut firsts = Vec::new();
        for _ in 0..30 {
            let mut sent = Sent::default();
            fanout.send(&[1], &mut sent);
            firsts.push(sent.0[0]);
            sent.0.sort_unstable();
            assert_eq!(sent.0, [1, 2, 3]);
        }
        assert!((1..=3).all(|port| firsts.iter().filter(|first| **first == port).count() == 10));
    }

    #[test]
    fn a_lease_of_the_lines_gets_no_snapshot_until_a_renewal_asks_for_them() {
        let mut fanout = Fanout::new(vec![address(1)], 1);
        let token = request(&mut fanout, 2, 0, 0, 0).1.into();
        let renewal = md::LeaseRequest { token, seconds: 30.into(), ..Message::ZERO };
        for (lines_only, ports) in [(1, &[1][..]), (0, &[1, 2])] {
            fanout.lease(&md::LeaseRequest { lines_only, ..renewal }, address(2), 9, 0);
            let (mut lines, mut snapshots) = (Sent::default(), Sent::default());
            fanout.send(&[1], &mut lines);
            fanout.send_snapshot(&[2], &mut snapshots);
            snapshots.0.sort_unstable();
            assert_eq!((lines.0.len(), &snapshots.0[..]), (2, ports));
            assert_eq!(fanout.snapshot_subscribers(), ports.len());
        }
    }

    #[test]
    fn leases_end_are_bounded_and_belong_to_an_address() {
        let mut fanout = Fanout::new(Vec::new(), 2);
        let tokens = [5, 6, 7].map(|port| request(&mut fanout, port, 0, 0, 0).1);
        assert_eq!(request(&mut fanout, 5, tokens[1], 30, 0).0, 0, "another's token");
        assert_eq!(request(&mut fanout, 5, tokens[0], 9999, 0).0, SECONDS_MAX);
        assert_eq!(request(&mut fanout, 6, tokens[1], 20, 0).0, 20);
        assert_eq!(request(&mut fanout, 7, tokens[2], 20, 0).0, 0, "no place");
        assert_eq!(request(&mut fanout, 6, tokens[1], 0, NS_PER_S).0, 0, "he ends it");
        assert_eq!(fanout.subscribers(), 1);
        assert_eq!(request(&mut fanout, 7, tokens[2], 20, 100 * NS_PER_S).0, 20, "one period old");
        assert_eq!(fanout.subscribers(), 1, "the first has ended");
        assert_eq!(request(&mut fanout, 6, tokens[1], 20, 200 * NS_PER_S).0, 0, "too old a token");
    }
}
