//! Collects datagrams to single peers, so that one system call sends them (`sendmmsg`).

use crate::multicast::udp::{MESSAGES_MAX, UnicastSocket};
use socket2::SockAddr;
use std::net::SocketAddr;
use std::ops::Range;

/// The batch; see the top of this file.
#[derive(Default)]
pub struct UnicastBatch {
    bytes: Vec<u8>,
    datagrams: Vec<Datagram>,
    dropped: u64,
}

struct Datagram {
    bytes: Range<usize>,
    to: SockAddr,
}

impl UnicastBatch {
    /// Adds a datagram, and sends the batch if it is full.
    pub fn push(&mut self, packet: &[u8], to: SocketAddr, socket: &UnicastSocket) {
        // The subscribers of a feed share one copy of a packet.
        if !self.bytes.ends_with(packet) {
            self.bytes.extend_from_slice(packet);
        }
        let end = self.bytes.len();
        self.datagrams.push(Datagram { bytes: end - packet.len()..end, to: to.into() });
        if self.datagrams.len() == MESSAGES_MAX {
            self.flush(socket);
        }
    }

    /// Sends the datagrams in their order.
    pub fn flush(&mut self, socket: &UnicastSocket) {
        if self.datagrams.is_empty() {
            return;
        }
        let packets = self.datagrams.iter().map(|it| (&self.bytes[it.bytes.clone()], &it.to));
        self.dropped += socket.send_all(packets);
        self.bytes.clear();
        self.datagrams.clear();
    }

    /// Number of datagrams that the kernel did not accept.
    pub fn dropped(&self) -> u64 {
        self.dropped
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[test]
    fn an_address_that_fails_costs_the_others_no_datagram() {
        let any_port = SocketAddr::from(([127, 0, 0, 1], 0));
        let [sender, first, last] = [(); 3].map(|()| UnicastSocket::bind(any_port).unwrap());
        let packets = Vec::from_iter((1..=50).map(|n| vec![n / 2; usize::from(60 - n)]));
        let mut batch = UnicastBatch::default();
        for packet in &packets {
            for to in [first.address().unwrap(), any_port, last.address().unwrap()] {
                batch.push(packet, to, &sender);
            }
        }
        batch.flush(&sender);
        assert_eq!(batch.dropped(), 50);
        let mut buffer = [0; 100];
        for receiver in [first, last] {
            for packet in &packets {
                receiver.wait(Duration::from_secs(5)).unwrap();
                let (length, _) = receiver.receive(&mut buffer).unwrap();
                assert_eq!(&buffer[..length], packet);
            }
        }
    }

    #[test]
    fn a_subscriber_that_is_gone_costs_the_others_no_datagram_and_leaves_no_error() {
        let any_port = SocketAddr::from(([127, 0, 0, 1], 0));
        let [sender, live] = [(); 2].map(|()| UnicastSocket::bind(any_port).unwrap());
        let gone = sys::tcp::reserved_port::ReservedPort::find().unwrap();
        let mut batch = UnicastBatch::default();
        for number in 0..50 {
            for to in [gone.address, live.address().unwrap()] {
                batch.push(&[number], to, &sender);
            }
            sender.send(&[number], gone.address);
        }
        batch.flush(&sender);
        assert_eq!(sender.dropped(), 0);
        let mut buffer = [0; 1];
        for number in 0..50 {
            live.wait(Duration::from_secs(5)).unwrap();
            live.receive(&mut buffer).unwrap();
            assert_eq!(buffer, [number]);
        }
        assert_eq!(sender.receive(&mut buffer), None);
        let begun = std::time::Instant::now();
        sender.wait(Duration::from_millis(20)).unwrap();
        assert!(begun.elapsed() >= Duration::from_millis(20), "an error keeps it ready");
    }
}
