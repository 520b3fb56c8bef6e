//! Datagrams by AF_XDP: writes whole Ethernet frames into memory shared with the kernel, which
//! sends them without its network stack.
//!
//! One socket on one queue of the interface serves all groups, always in copy mode: a zero-copy
//! socket would also take over the queue's receive buffers, and other receivers on that queue would
//! get nothing. The socket receives nothing, so no XDP program is loaded. Its packets reach neither
//! sockets on this host nor its packet filter. Needs CAP_NET_RAW, and the memory below within
//! RLIMIT_MEMLOCK.

use crate::multicast::datagram::{DatagramRoute, DatagramTransport};
use crate::multicast::frame::{HEADERS_BYTES, Headers, sum};
use crate::multicast::interfaces::Interface;
use std::fmt;
use std::io;
use std::net::Ipv4Addr;
use std::os::fd::AsRawFd;
use xdp::nic::NicIndex;
use xdp::slab::{Slab, StackSlab};
use xdp::socket::{XdpSocket, XdpSocketBuilder};
use xdp::umem::{FrameSize, UmemCfgBuilder};
use xdp::{CompletionRing, FillRing, RingConfigBuilder, TxRing, Umem};

/// Frames that may be in flight, of 2 KiB each.
const FRAMES: u32 = 2048;
/// Usable bytes of a frame; the kernel reserves the first 256.
const FRAME_BYTES: usize = 2048 - 256;
/// Largest number of frames that the kernel sends in one call (TX_BATCH_SIZE of net/xdp/xsk.c).
const CALL_FRAMES: usize = 32;
/// Length of the headers that count towards the interface's MTU.
const IP_UDP_BYTES: usize = 28;

/// Why AF_XDP is not available. The caller falls back to sockets.
#[derive(Debug)]
pub enum XdpUnavailable {
    /// No interface of this host has the address.
    NoInterface(Ipv4Addr),
    /// The interface is loopback or not Ethernet, so it cannot send frames.
    NoEthernet(String),
    /// Packets exceed the MTU of the interface.
    Mtu {
        /// Longest IP packet of the interface.
        mtu: usize,
        /// Longest packet of the feed.
        needed: usize,
    },
    /// The kernel rejects a step.
    Kernel {
        /// The step.
        what: &'static str,
        /// The error.
        error: String,
    },
}

impl fmt::Display for XdpUnavailable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoInterface(address) => write!(f, "no interface that is up has {address}"),
            Self::NoEthernet(name) => write!(f, "{name} is not an Ethernet interface"),
            Self::Mtu { mtu, needed } => {
                write!(f, "packets have {needed} bytes, the MTU of the interface is {mtu}")
            }
            Self::Kernel { what: subject, error } => write!(f, "{subject}: {error}"),
        }
    }
}

impl std::error::Error for XdpUnavailable {}

pub(super) fn kernel(subject: &'static str) -> impl Fn(&dyn fmt::Display) -> XdpUnavailable {
    move |error| XdpUnavailable::Kernel { what: subject, error: error.to_string() }
}

/// The sender; see the top of this file.
pub struct XdpSender {
    // The fields are dropped in this order: the socket first, then the rings, then the memory.
    socket: XdpSocket,
    tx: TxRing,
    completed: CompletionRing,
    _fill: FillRing,
    memory: Umem,
    groups: Vec<Headers>,
    /// So many of them get packets.
    used: usize,
    /// Frames in the ring of which the kernel may not know yet.
    waiting: usize,
    dropped: u64,
    name: String,
}

impl XdpSender {
    /// Opens a socket for the groups of `route` on `queue` of its interface.
    ///
    /// # Errors
    /// See [`XdpUnavailable`].
    pub fn open(route: &DatagramRoute, queue: u32) -> Result<Self, XdpUnavailable> {
        let interface = Interface::with(route.interface)?;
        let needed = route.packet_bytes_max + IP_UDP_BYTES;
        let mtu = interface.mtu().map_err(|error| kernel("the interface's MTU")(&error))?;
        if needed > mtu || HEADERS_BYTES + route.packet_bytes_max > FRAME_BYTES {
            return Err(XdpUnavailable::Mtu { mtu: mtu.min(FRAME_BYTES), needed });
        }
        let memory = UmemCfgBuilder {
            frame_size: FrameSize::TwoK,
            frame_count: FRAMES,
            ..Default::default()
        };
        let memory = memory.build().map_err(|error| kernel("memory for frames")(&error))?;
        let memory = Umem::map(memory).map_err(|error| kernel("memory for frames")(&error))?;
        let mut socket = XdpSocketBuilder::new()
            .map_err(|error| kernel("a socket of AF_XDP (CAP_NET_RAW)")(&Displayed(error)))?;
        // As many completions as frames, so the kernel always has room to report a sent one.
        let rings = RingConfigBuilder {
            rx_count: 0,
            tx_count: FRAMES,
            fill_count: 1,
            completion_count: FRAMES,
        };
        let rings = rings.build().map_err(|error| kernel("rings")(&error))?;
        let (rings, mut flags) = socket
            .build_rings(&memory, rings)
            .map_err(|error| kernel("rings (RLIMIT_MEMLOCK)")(&Displayed(error)))?;
        flags.force_copy();
        let tx = rings.tx_ring.ok_or_else(|| kernel("rings")(&"none to send by"))?;
        let socket = socket
            .bind(NicIndex::new(interface.index), queue, flags)
            .map_err(|error| kernel("queue of the interface")(&Displayed(error)))?;
        let headers = |group| Headers::new(interface.mac, route.interface, group, route.ttl);
        Ok(Self {
            socket,
            tx,
            completed: rings.completion_ring,
            _fill: rings.fill_ring,
            memory,
            groups: route.groups.iter().copied().map(headers).collect(),
            used: route.groups.len(),
            waiting: 0,
            dropped: 0,
            name: format!("AF_XDP on {}, queue {queue}", interface.name),
        })
    }

    /// Like `send`, to the destination of `headers` instead of the groups.
    pub(super) fn send_with(&mut self, headers: &Headers, identification: u16, packet: &[u8]) {
        self.enqueue(&headers.of_fragmentable(packet.len(), sum(packet), identification), packet);
    }

    fn enqueue(&mut self, headers: &[u8], packet: &[u8]) {
        if self.memory.allocatable() == 0 {
            self.kick();
            self.completed.dequeue(&mut self.memory, FRAMES as usize);
        }
        match Self::push(&mut self.memory, &mut self.tx, headers, packet) {
            Some(()) => self.waiting += 1,
            None => self.dropped += 1,
        }
        if self.waiting >= CALL_FRAMES {
            self.kick();
        }
    }

    /// Appends a frame. `None`: there is no room.
    fn push(memory: &mut Umem, tx: &mut TxRing, headers: &[u8], packet: &[u8]) -> Option<()> {
        // WHY: frames live in the shared memory, which the crate cannot tie to a lifetime.
        // SAFETY: the frame does not leave this function but into the ring, and memory and ring end
        // together.
        let mut frame = unsafe { memory.alloc() }?;
        if frame.append(headers).and_then(|()| frame.append(packet)).is_err() {
            memory.free_packet(frame);
            return None;
        }
        let mut one = StackSlab::<1>::new();
        one.push_front(frame);
        // WHY: the kernel reads the frame from now on, and the crate cannot see when the memory
        // ends.
        // SAFETY: `memory` is a field of the same struct as the socket, and dropped after it.
        let taken = unsafe { tx.send(&mut one) };
        if let Some(frame) = one.pop_back() {
            memory.free_packet(frame);
        }
        (taken == 1).then_some(())
    }

    /// Lets the kernel send the frames in the ring, [`CALL_FRAMES`] at a time, and takes back
    /// completed ones.
    fn kick(&mut self) {
        let mut calls = self.waiting.div_ceil(CALL_FRAMES) + 1;
        while self.waiting > 0 && calls > 0 {
            // WHY: the crate asks only together with a frame; a ring that is full would never be
            // sent.
            // SAFETY: the descriptor is open as long as `socket`; no memory is given.
            let sent = unsafe {
                libc::send(self.socket.as_raw_fd(), std::ptr::null(), 0, libc::MSG_DONTWAIT)
            };
            let error = (sent < 0).then(io::Error::last_os_error);
            self.completed.dequeue(&mut self.memory, FRAMES as usize);
            match error.and_then(|error| error.raw_os_error()) {
                // More frames wait, or a limit is reached: the next turn continues.
                Some(libc::EAGAIN | libc::EINTR | libc::ENOBUFS) => calls -= 1,
                // The kernel took one frame and dropped it: the interface has no carrier, or no
                // room.
                Some(libc::EBUSY) => {
                    self.dropped += 1;
                    self.waiting -= 1;
                }
                // All frames are sent. Or the interface is gone: then further packets find no room
                // and are counted.
                _ => self.waiting = 0,
            }
        }
    }
}

impl DatagramTransport for XdpSender {
    fn send(&mut self, packet: &[u8]) {
        let payload_sum = sum(packet);
        for n in 0..self.used {
            self.enqueue(&self.groups[n].of(packet.len(), payload_sum), packet);
        }
    }

    fn flush(&mut self) {
        if self.waiting > 0 {
            self.kick();
        }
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

/// Displays an error of the xdp crate.
struct Displayed<E>(E);

impl<E: fmt::Debug> fmt::Display for Displayed<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.0)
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
