//! Datagrams by AF_XDP: writes whole Ethernet frames into memory shared with the kernel, which
//! sends them without its network stack.
//!
//! One queue of the interface serves all groups. If order entry bypasses the kernel there, this
//! uses the socket that it has on that queue. The packets reach neither sockets on this host nor
//! its packet filter.

use crate::af_xdp::lane::Lane;
use crate::af_xdp::sender::{FRAME_BYTES_MAX, Sender};
use crate::af_xdp::unavailable::{XdpUnavailable, kernel};
use crate::checksum::sum;
use crate::multicast::datagram::{DatagramRoute, DatagramTransport};
use crate::multicast::frame::{HEADERS_BYTES, Headers};
use crate::multicast::interfaces::Interface;
use crate::multicast::overflow::Overflow;
use crate::multicast::udp::SEND_BUFFER_BYTES;
use crate::stream::xdp::sharing;
use std::time::{Duration, Instant};

/// A burst is transmitted in parts of this size, the most that the kernel copies in one call.
const CALL_FRAMES: u32 = 32;
/// Frames that only order entry may use, in the send ring that it shares.
const RESERVED_FRAMES: usize = 128;
/// How long dropping the sender waits for a slow card.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(2);
const DRAIN_RETRY: Duration = Duration::from_millis(1);
/// Length of the headers that count towards the interface's MTU.
const IP_UDP_BYTES: usize = 28;

/// The sender; see the top of this file.
pub struct XdpSender {
    lane: Lane,
    reserved: usize,
    overflow: Overflow,
    groups: Vec<Headers>,
    /// So many of them get packets.
    used: usize,
    /// Frames since the last transmission.
    queued: u32,
    has_waiting: bool,
    dropped: u64,
    name: String,
}

impl XdpSender {
    /// Sends to the groups of `route` on `queue` of its interface. One thread must be the only user
    /// of that queue; on queue 0 of the order interface, that is the gateway's.
    ///
    /// # Errors
    /// See [`XdpUnavailable`].
    pub fn open(route: &DatagramRoute, queue: u32) -> Result<Self, XdpUnavailable> {
        let interface = Interface::with(route.interface)?;
        let needed = route.packet_bytes_max + IP_UDP_BYTES;
        let mtu = interface.mtu().map_err(|error| kernel("the interface's MTU")(&error))?;
        if needed > mtu || HEADERS_BYTES + route.packet_bytes_max > FRAME_BYTES_MAX {
            return Err(XdpUnavailable::Mtu { mtu: mtu.min(FRAME_BYTES_MAX), needed });
        }
        let shared = sharing::lane(&interface, queue);
        let shared = shared.map_err(|error| kernel("queue of the interface")(&error))?;
        let reserved = if shared.is_some() && queue == 0 { RESERVED_FRAMES } else { 0 };
        let headers = |group| Headers::new(interface.mac, route.interface, group, route.ttl);
        Ok(Self {
            lane: shared.map_or_else(|| own_lane(&interface, queue), Ok)?,
            reserved,
            overflow: Overflow::new(SEND_BUFFER_BYTES),
            groups: route.groups.iter().copied().map(headers).collect(),
            used: route.groups.len(),
            queued: 0,
            has_waiting: false,
            dropped: 0,
            name: format!("AF_XDP on {}, queue {queue}", interface.name),
        })
    }

    /// Like `send`, to the destination of `headers` instead of the groups.
    pub(super) fn send_with(&mut self, headers: &Headers, identification: u16, packet: &[u8]) {
        self.enqueue(&headers.of_fragmentable(packet.len(), sum(packet), identification), packet);
    }

    fn enqueue(&mut self, headers: &[u8; HEADERS_BYTES], packet: &[u8]) {
        let is_taken = self.lane.with(|sender| {
            let Some(sender) = sender else { return false };
            if !(self.overflow.is_empty() && sender.has_room(self.reserved)) {
                return self.overflow.push(headers, packet);
            }
            send_frame(sender, HEADERS_BYTES + packet.len(), |frame| {
                frame[..HEADERS_BYTES].copy_from_slice(headers);
                frame[HEADERS_BYTES..].copy_from_slice(packet);
            });
            true
        });
        self.dropped += u64::from(!is_taken);
        self.has_waiting = true;
        self.queued += 1;
        if self.queued == CALL_FRAMES {
            self.flush();
        }
    }
}

fn send_frame(sender: &mut Sender, bytes: usize, write: impl FnOnce(&mut [u8])) {
    let source = sender.mac; // The interface may have been replaced.
    sender.send(bytes, |frame| {
        write(frame);
        frame[6..12].copy_from_slice(&source);
    });
}

fn own_lane(interface: &Interface, queue: u32) -> Result<Lane, XdpUnavailable> {
    let sender = crate::af_xdp::open_sender(interface, queue).map_err(|error| {
        let subject = match error.raw_os_error() {
            Some(libc::EPERM | libc::EAFNOSUPPORT) => "a socket of AF_XDP (CAP_NET_RAW)",
            Some(libc::ENOBUFS) => "memory for frames (RLIMIT_MEMLOCK)",
            _ => "queue of the interface",
        };
        kernel(subject)(&error)
    })?;
    let lane = Lane::default();
    lane.replace(Some(sender));
    Ok(lane)
}

impl DatagramTransport for XdpSender {
    fn send(&mut self, packet: &[u8]) {
        let payload_sum = sum(packet);
        for n in 0..self.used {
            self.enqueue(&self.groups[n].of(packet.len(), payload_sum), packet);
        }
    }

    fn flush(&mut self) {
        if !std::mem::take(&mut self.has_waiting) {
            return;
        }
        self.queued = 0;
        self.lane.with(|sender| {
            let Some(sender) = sender else { return };
            while let Some(bytes) = self.overflow.next_bytes()
                && sender.has_room(self.reserved)
            {
                send_frame(sender, bytes, |frame| self.overflow.pop_into(frame));
            }
            sender.transmit();
            self.dropped += std::mem::take(&mut sender.dropped_datagrams);
            self.has_waiting = sender.has_unsent() || !self.overflow.is_empty();
        });
    }

    fn has_waiting(&self) -> bool {
        self.has_waiting
    }

    fn send_to_first(&mut self, groups: usize) {
        self.used = groups.min(self.groups.len());
    }

    fn dropped(&self) -> u64 {
        self.dropped
    }

    fn name(&self) -> String {
        self.name.clone()
    }
}

impl Drop for XdpSender {
    /// Sends the last packets, as the kernel does for a closed socket.
    fn drop(&mut self) {
        let started = Instant::now();
        self.flush();
        while self.has_waiting && started.elapsed() < DRAIN_TIMEOUT {
            std::thread::sleep(DRAIN_RETRY);
            self.flush();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::multicast::datagram::{DatagramKind, open_datagrams};

    fn route(interface: [u8; 4]) -> DatagramRoute {
        DatagramRoute {
            groups: vec!["239.255.79.1:9101".parse().unwrap()],
            interface: interface.into(),
            ttl: 0,
            packet_bytes_max: 1472,
        }
    }

    #[test]
    fn on_loopback_sockets_send_and_it_is_said_why() {
        let route = route([127, 0, 0, 1]);
        let (mut sender, why) = open_datagrams(DatagramKind::Xdp { queue: 0 }, &route).unwrap();
        assert_eq!(why.as_deref(), Some("lo is not an Ethernet interface"));
        assert_eq!(sender.name(), "sockets");
        sender.send(b"all the same");
        sender.flush();
        assert_eq!(sender.dropped(), 0);
    }

    #[test]
    fn an_address_of_another_host_is_rejected() {
        let rejected = XdpSender::open(&route([192, 0, 2, 77]), 0).err().unwrap();
        assert_eq!(rejected.to_string(), "no interface that is up has 192.0.2.77");
    }
}
