//! Datagrams by UDP sockets, one per group. Packets wait until `flush`, and one system call sends
//! them all to both lines (`sendmmsg`).
//!
//! In bursts, neighbouring packets of equal length also pass the network stack as one (UDP_SEGMENT),
//! and the kernel or the network card cuts them apart. Tools that watch loopback or veth (tcpdump,
//! nft) see the burst before it is cut, so bursts must be configured. If the kernel rejects them,
//! they are switched off, and one warning is logged.

use crate::multicast::datagram::{DatagramRoute, DatagramTransport};
use crate::multicast::udp::{MulticastSender, PACKETS_MAX};
use problems::ProblemKind;
use std::io;

/// The sender; see the top of this file.
pub struct SocketSender {
    groups: Vec<MulticastSender>,
    /// So many of them get packets.
    used: usize,
    burst: Burst,
    /// Bursts are configured, and the kernel has not rejected them.
    cuts: bool,
}

impl SocketSender {
    /// Opens sockets for the groups of `route`.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn open(route: &DatagramRoute) -> io::Result<Self> {
        let open = |group| MulticastSender::open(group, route.interface, route.ttl, true);
        let groups = route.groups.iter().copied().map(open).collect::<io::Result<_>>()?;
        let used = route.groups.len();
        Ok(Self { groups, used, burst: Burst::new(route.packet_bytes_max), cuts: false })
    }

    /// Enables bursts of packets with equal length.
    #[must_use]
    pub fn in_bursts(self) -> Self {
        // Such a stack ignores UDP_SEGMENT, and would send a burst as one datagram.
        if let Some(stack) = sys::preload::network_stack() {
            ProblemKind::SetupIsLimited
                .raise("feed bursts", format!("{stack} is preloaded: packets are sent one by one"));
            return self;
        }
        Self { cuts: true, ..self }
    }

    fn send_each(groups: &[MulticastSender], packet: &[u8]) {
        for group in groups {
            let _ = group.send(packet); // The sender counts errors.
        }
    }

    /// Each packet goes to all groups before the next one, so that no line trails another.
    fn send_together(&self) {
        for groups in self.groups[..self.used].chunks(2) {
            let to_each = |packet| groups.iter().map(move |group| (packet, group));
            groups[0].send_all(self.burst.packets().flat_map(to_each));
        }
    }

    fn send_burst(&mut self) {
        for group in &self.groups[..self.used] {
            if self.cuts {
                match group.send_segments(&self.burst.bytes, self.burst.ends[0]) {
                    Ok(()) => continue,
                    // A link that is down fails like any packet, and comes back.
                    Err(error) if !is_rejection(&error) => {}
                    Err(error) => {
                        self.cuts = false;
                        ProblemKind::SetupIsLimited.raise("feed bursts", format!("UDP_SEGMENT is not available ({error}): packets are sent one by one"));
                    }
                }
            }
            group.send_all(self.burst.packets().map(|packet| (packet, group)));
        }
    }
}

impl DatagramTransport for SocketSender {
    fn send(&mut self, packet: &[u8]) {
        if !self.burst.could_hold(packet) {
            self.flush();
            return Self::send_each(&self.groups[..self.used], packet);
        }
        if self.burst.ends.len() == PACKETS_MAX || self.cuts && !self.burst.is_segment(packet) {
            self.flush();
        }
        self.burst.push(packet);
    }

    fn flush(&mut self) {
        match self.burst.ends.len() {
            0 => return,
            2.. if self.cuts => self.send_burst(),
            _ => self.send_together(),
        }
        self.burst.clear();
    }

    fn send_to_first(&mut self, groups: usize) {
        let groups = groups.min(self.groups.len());
        if groups != self.used {
            self.flush();
            self.used = groups;
        }
    }

    fn dropped(&self) -> u64 {
        self.groups.iter().map(MulticastSender::dropped).sum()
    }

    fn send_buffer_bytes(&self) -> Option<usize> {
        self.groups.iter().filter_map(MulticastSender::send_buffer_bytes).min()
    }

    fn name(&self) -> String {
        if self.cuts { "sockets, in bursts of one length" } else { "sockets" }.to_owned()
    }
}

/// Whether the kernel or the network card cannot cut bursts.
fn is_rejection(error: &io::Error) -> bool {
    let rejections = [libc::EINVAL, libc::EMSGSIZE, libc::EIO, libc::EOPNOTSUPP, libc::ENOPROTOOPT];
    error.raw_os_error().is_some_and(|code| rejections.contains(&code))
}

/// Packets that wait to be sent.
struct Burst {
    bytes: Vec<u8>,
    /// Offset after each packet.
    ends: Vec<usize>,
    packet_bytes_max: usize,
}

impl Burst {
    fn new(packet_bytes_max: usize) -> Self {
        let bytes = Vec::with_capacity(PACKETS_MAX * packet_bytes_max);
        Self { bytes, ends: Vec::with_capacity(PACKETS_MAX), packet_bytes_max }
    }

    /// Whether the packet has an allowed length. An empty one cannot be part of a burst.
    fn could_hold(&self, packet: &[u8]) -> bool {
        (1..=self.packet_bytes_max).contains(&packet.len())
    }

    /// Whether all packets would have one length with this one. Only the last may be shorter.
    fn is_segment(&self, packet: &[u8]) -> bool {
        self.ends.first().is_none_or(|segment| {
            self.bytes.len() == segment * self.ends.len() && packet.len() <= *segment
        })
    }

    fn push(&mut self, packet: &[u8]) {
        self.bytes.extend_from_slice(packet);
        self.ends.push(self.bytes.len());
    }

    fn packets(&self) -> impl ExactSizeIterator<Item = &[u8]> {
        let mut start = 0;
        self.ends.iter().map(move |end| &self.bytes[std::mem::replace(&mut start, *end)..*end])
    }

    fn clear(&mut self) {
        self.bytes.clear();
        self.ends.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::multicast::udp::MulticastReceiver;
    use std::net::{Ipv4Addr, SocketAddrV4};
    use std::time::Duration;
    use sys::tcp::reserved_port::ReservedPort;

    #[test]
    fn a_link_that_is_down_is_no_rejection() {
        let rejects = |code| is_rejection(&io::Error::from_raw_os_error(code));
        assert!(rejects(libc::EINVAL) && rejects(libc::EIO));
        assert!(!rejects(libc::ENETDOWN) && !rejects(libc::ENETUNREACH));
    }

    fn route(last: u8) -> DatagramRoute {
        let port = Box::leak(Box::new(ReservedPort::find().unwrap())).address.port();
        let group = |n| SocketAddrV4::new(Ipv4Addr::new(239, 255, 78, n), port);
        DatagramRoute {
            groups: vec![group(last), group(last + 1)],
            interface: Ipv4Addr::LOCALHOST,
            ttl: 0,
            packet_bytes_max: 1472,
        }
    }

    /// Packets of these lengths with different content.
    fn packets(lengths: &[usize]) -> Vec<Vec<u8>> {
        let packet = |(n, length): (usize, &usize)| (0..*length).map(move |at| (n * 7 + at) as u8);
        lengths.iter().enumerate().map(|each| packet(each).collect()).collect()
    }

    fn come_as_they_are(mut sender: SocketSender, route: &DatagramRoute, lengths: &[usize]) {
        let join = |group: &SocketAddrV4| {
            let receiver = MulticastReceiver::join(*group, route.interface).unwrap();
            receiver.set_read_timeout(Duration::from_secs(5)).unwrap();
            receiver
        };
        let receivers: Vec<_> = route.groups.iter().map(join).collect();
        let sent = packets(lengths);
        // A few at a time, because the receivers' buffers are limited.
        for run in sent.chunks(40) {
            run.iter().for_each(|packet| sender.send(packet));
            sender.flush();
            let mut buffer = [0; 2048];
            for receiver in &receivers {
                for packet in run {
                    let length = receiver.receive(&mut buffer).unwrap().unwrap();
                    assert_eq!(&buffer[..length], packet);
                }
                receiver.set_read_timeout(Duration::from_millis(1)).unwrap();
                assert_eq!(receiver.receive(&mut buffer).unwrap(), None, "one too many");
                receiver.set_read_timeout(Duration::from_secs(5)).unwrap();
            }
        }
        assert_eq!(sender.dropped(), 0);
    }

    /// Packets of equal length, single ones, a shorter last one, full bursts and one more, and a
    /// mix of all.
    fn lengths() -> Vec<usize> {
        let mut lengths = vec![100; 40];
        lengths.extend([1472, 1472, 1472, 60, 61, 61, 60, 60, 1, 1, 1472, 9]);
        lengths.extend((0..200).map(|n| if n % 7 < 4 { 700 } else { 1 + n * 37 % 1472 }));
        lengths
    }

    #[test]
    fn bursts_come_as_the_packets_they_were() {
        let route = route(1);
        let sender = SocketSender::open(&route).unwrap().in_bursts();
        come_as_they_are(sender, &route, &lengths());
    }

    #[test]
    fn one_by_one_the_same_packets_come() {
        let route = route(3);
        let sender = SocketSender::open(&route).unwrap();
        come_as_they_are(sender, &route, &lengths());
    }

    #[test]
    fn a_burst_that_the_kernel_rejects_goes_one_by_one_from_then_on() {
        // Longer than the MTU after cutting. On an interface with MTU 1500 the kernel returns
        // EINVAL for a burst and EMSGSIZE for a single packet. Loopback accepts everything, so this
        // test uses a segment length that no packet can have.
        let route = DatagramRoute { packet_bytes_max: 65_600, ..route(5) };
        let mut sender = SocketSender::open(&route).unwrap().in_bursts();
        let big = vec![1; 40_000];
        sender.send(&big);
        sender.send(&big); // Together more than a datagram can be.
        sender.flush();
        assert!(!sender.cuts);
        assert_eq!(sender.dropped(), 0, "each was sent by itself");
    }

    #[test]
    fn only_the_last_packet_of_a_burst_may_be_shorter() {
        let mut burst = Burst::new(10);
        for _ in 0..3 {
            assert!(burst.is_segment(&[0; 10]));
            burst.push(&[0; 10]);
        }
        burst.clear();
        burst.push(&[0; 10]);
        assert!(!burst.is_segment(&[0; 11]), "longer than the first");
        burst.push(&[0; 9]);
        assert!(!burst.is_segment(&[0; 9]), "only the last may be shorter");
        assert!(!burst.could_hold(&[]) && !burst.could_hold(&[0; 11]));
    }
}
