//! Multicast over IPv4/UDP: a sender per line of a feed, and a receiver per joined group. Also a
//! socket for datagrams to and from single peers.
//!
//! Sending never blocks: if the kernel has no room, the packet is dropped and counted, as on the
//! network, and receivers recover it. Multicast packets have the "don't fragment" flag, so packets
//! that are too large for the path fail visibly. Unicast crosses VPNs and clouds, so it allows
//! fragments.

use std::io::{self, IoSlice};
use std::mem::MaybeUninit;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::os::fd::{AsFd, AsRawFd, BorrowedFd};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use sys::interrupts::uninterrupted;

use crate::socket_option;
use arrayvec::ArrayVec;
use socket2::{Domain, MsgHdr, Protocol, SockAddr, SockRef, Socket, Type};
use sys::threads::poll;

/// Default timeout of [`MulticastReceiver::receive`].
const READ_TIMEOUT: Duration = Duration::from_millis(100);

/// Packets in one system call. With UDP_SEGMENT the kernel allows 64 packets and 64 KiB.
pub(super) const PACKETS_MAX: usize = 32;
/// Those of two lines.
pub(super) const MESSAGES_MAX: usize = 2 * PACKETS_MAX;

/// Room for a burst of the feed while the card sends it. Lines A and B can share one socket.
pub const SEND_BUFFER_BYTES: usize = 16 << 20;

/// Sends packets to one multicast group.
pub struct MulticastSender {
    socket: Socket,
    group: SockAddr,
    interface: Ipv4Addr,
    dropped: AtomicU64,
}

impl MulticastSender {
    /// Opens a sender to `group` on the interface with the address `interface`.
    ///
    /// `ttl` is the number of routers that packets may cross; 0: they stay on this host.
    /// `loopback`: receivers on this host get them as well.
    ///
    /// # Errors
    /// `InvalidInput`: not a multicast group. Others: an error of the kernel.
    pub fn open(
        group: SocketAddrV4,
        interface: Ipv4Addr,
        ttl: u8,
        loopback: bool,
    ) -> io::Result<Self> {
        must_be_multicast(group)?;
        let socket = Socket::new(Domain::IPV4, Type::DGRAM, Some(Protocol::UDP))?;
        socket.set_nonblocking(true)?;
        // Always set. Otherwise the routing table selects the interface, and may select another one
        // after a change.
        socket.set_multicast_if_v4(&interface)?;
        socket.set_multicast_ttl_v4(u32::from(ttl))?;
        socket.set_multicast_loop_v4(loopback)?;
        // Linux keeps a packet with TTL 0 on its host only if the group has a member there.
        if ttl == 0 && !interface.is_loopback() {
            socket.join_multicast_v4(group.ip(), &interface)?;
        }
        forbid_fragments(&socket)?;
        enlarge_send_buffer(&socket)?;
        // Otherwise a packet that the interface's queue drops counts as sent.
        socket_option::set(&socket, libc::IPPROTO_IP, libc::IP_RECVERR, 1)?;
        // Packets can then be sent without an address. The route is still looked up for each,
        // because Linux does not cache it for connected multicast sockets.
        socket.connect(&group.into())?;
        Ok(Self { socket, group: group.into(), interface, dropped: AtomicU64::new(0) })
    }

    /// What the kernel has granted of [`SEND_BUFFER_BYTES`].
    pub(super) fn send_buffer_bytes(&self) -> Option<usize> {
        granted_send_buffer_bytes(&self.socket)
    }

    /// Sends one packet. If the kernel has no room, the packet is dropped and counted.
    ///
    /// # Errors
    /// `EMSGSIZE`: the packet exceeds the MTU. Others: an error of the kernel (interface gone, …);
    /// the packet is dropped and counted as well.
    pub fn send(&self, packet: &[u8]) -> io::Result<()> {
        let Err(error) = self.socket.send(packet) else { return Ok(()) };
        self.dropped.fetch_add(1, Ordering::Relaxed);
        self.find_interface_after(&error);
        if is_no_room(&error) { Ok(()) } else { Err(error) }
    }

    /// The socket holds the interface's index, which changes if the interface is created again.
    #[cold]
    fn find_interface_after(&self, error: &io::Error) {
        if error.raw_os_error() == Some(libc::ENODEV) {
            // While the interface is missing, packets go on being counted as dropped.
            let _ = self.socket.set_multicast_if_v4(&self.interface);
        }
    }

    /// Sends up to [`MESSAGES_MAX`] packets with one call, each to the group of a sender with the same
    /// settings. A packet that cannot be sent is dropped and counted.
    pub(super) fn send_all<'a>(&self, packets: impl Iterator<Item = (&'a [u8], &'a Self)>) {
        let address = |sender: &'a Self| (!std::ptr::eq(sender, self)).then_some(&sender.group);
        send_many(&self.socket, packets.map(|(packet, to)| (packet, address(to))), |error| {
            self.find_interface_after(error);
            self.dropped.fetch_add(1, Ordering::Relaxed);
            Failed::Skip
        });
    }

    /// Sends several packets of `segment` bytes with one call; the last may be shorter. The kernel
    /// or the network card cuts `bytes` apart. If there is no room, all are dropped and counted.
    ///
    /// # Errors
    /// `EINVAL`, `EIO`, `EMSGSIZE`: not supported, or too many bytes. Nothing was sent or counted.
    pub(crate) fn send_segments(&self, bytes: &[u8], segment: usize) -> io::Result<()> {
        let control = segment_control(segment);
        let buffers = [IoSlice::new(bytes)];
        let message = MsgHdr::new().with_buffers(&buffers).with_control(&control);
        let Err(error) = self.socket.sendmsg(&message, 0) else { return Ok(()) };
        if !is_no_room(&error) {
            self.find_interface_after(&error);
            return Err(error);
        }
        self.dropped.fetch_add(bytes.len().div_ceil(segment) as u64, Ordering::Relaxed);
        Ok(())
    }

    /// Number of packets that were not sent.
    pub fn dropped(&self) -> u64 {
        self.dropped.load(Ordering::Relaxed)
    }
}

/// What to do with a packet whose call has failed.
#[derive(PartialEq, Eq)]
enum Failed {
    Skip,
    SendAgain,
}

/// Sends up to [`MESSAGES_MAX`] packets with one call. A packet without an address goes to the
/// socket's peer. A packet that fails does not hold back the others. Returns the number of calls.
fn send_many<'a>(
    socket: &impl AsRawFd,
    packets: impl Iterator<Item = (&'a [u8], Option<&'a SockAddr>)>,
    mut on_failure: impl FnMut(&io::Error) -> Failed,
) -> usize {
    let mut messages = ArrayVec::<_, MESSAGES_MAX>::new();
    messages.extend(packets.map(|(packet, address)| (IoSlice::new(packet), address)));
    let mut headers = ArrayVec::<_, MESSAGES_MAX>::new();
    headers.extend(messages.iter().map(|(buffer, address)| message_header(buffer, *address)));
    let mut done = 0;
    let mut calls = 0;
    while done < headers.len() {
        calls += 1;
        let rest = &mut headers[done..];
        // WHY: socket2 has no sendmmsg, and a preloaded stack sees only calls of libc.
        // SAFETY: each header points to one `IoSlice`, which has the layout of an `iovec`.
        // They, their bytes and the addresses outlive the call.
        let sent =
            unsafe { libc::sendmmsg(socket.as_raw_fd(), rest.as_mut_ptr(), rest.len() as u32, 0) };
        if sent > 0 {
            done += sent as usize;
        } else if on_failure(&io::Error::last_os_error()) == Failed::Skip {
            done += 1;
        }
    }
    calls
}

/// The result points to both arguments.
fn message_header(buffer: &IoSlice<'_>, address: Option<&SockAddr>) -> libc::mmsghdr {
    // WHY: the struct has private padding on some targets.
    // SAFETY: all zeros are a valid header: no address, no buffers, no control data.
    let mut header: libc::mmsghdr = unsafe { std::mem::zeroed() };
    header.msg_hdr.msg_iov = std::ptr::from_ref(buffer).cast_mut().cast();
    header.msg_hdr.msg_iovlen = 1;
    if let Some(address) = address {
        header.msg_hdr.msg_name = address.as_ptr().cast_mut().cast();
        header.msg_hdr.msg_namelen = address.len();
    }
    header
}

fn is_no_room(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::WouldBlock || error.raw_os_error() == Some(libc::ENOBUFS)
}

const CONTROL_BYTES: usize = 24;
/// `UDP_SEGMENT` of linux/udp.h.
const UDP_SEGMENT: libc::c_int = 103;
// Layout: a length of eight bytes, level, type, and the value, padded to a multiple of eight.
const _: () = assert!(size_of::<libc::cmsghdr>() == 16);

/// Control message that tells the kernel the segment length. Source: udp(7), cmsg(3).
fn segment_control(segment: usize) -> [u8; CONTROL_BYTES] {
    let mut control = [0; CONTROL_BYTES];
    let length = size_of::<libc::cmsghdr>() + size_of::<u16>();
    let segment = segment as u16;
    control[..8].copy_from_slice(&length.to_ne_bytes());
    control[8..12].copy_from_slice(&libc::SOL_UDP.to_ne_bytes());
    control[12..16].copy_from_slice(&UDP_SEGMENT.to_ne_bytes());
    control[16..18].copy_from_slice(&segment.to_ne_bytes());
    control
}

/// Receives the packets of one multicast group.
pub struct MulticastReceiver {
    socket: Socket,
}

impl MulticastReceiver {
    /// Joins `group` on the interface with the address `interface`. Several receivers on one host
    /// may join the same group.
    ///
    /// # Errors
    /// `InvalidInput`: not a multicast group. Others: an error of the kernel.
    pub fn join(group: SocketAddrV4, interface: Ipv4Addr) -> io::Result<Self> {
        Self::join_from(group, interface, None)
    }

    /// As [`Self::join`], but receives only from `source`, if one is given (source-specific
    /// multicast).
    ///
    /// # Errors
    /// As [`Self::join`].
    pub(crate) fn join_from(
        group: SocketAddrV4,
        interface: Ipv4Addr,
        source: Option<Ipv4Addr>,
    ) -> io::Result<Self> {
        must_be_multicast(group)?;
        let socket = Socket::new(Domain::IPV4, Type::DGRAM, Some(Protocol::UDP))?;
        socket.set_reuse_address(true)?;
        // Bound to the group, not to 0.0.0.0. Otherwise the socket would also get packets to the
        // port for this host, and for other groups that any process has joined.
        socket.bind(&group.into())?;
        // Otherwise it also gets the group from each interface on which another socket has joined it.
        socket.set_multicast_all_v4(false)?;
        match source {
            None => socket.join_multicast_v4(group.ip(), &interface)?,
            Some(source) => socket.join_ssm_v4(&source, group.ip(), &interface)?,
        }
        socket.set_read_timeout(Some(READ_TIMEOUT))?;
        Ok(Self { socket })
    }

    /// Sets the timeout of `receive`. Zero becomes the shortest possible timeout.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn set_read_timeout(&self, timeout: Duration) -> io::Result<()> {
        self.socket.set_read_timeout(Some(timeout.max(Duration::from_micros(1))))
    }

    /// Sets the size of the receive buffer. Each packet also takes overhead in it (2304 bytes for a
    /// packet of 1472). Without CAP_NET_ADMIN the limit is `net.core.rmem_max`.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn set_receive_buffer(&self, bytes: usize) -> io::Result<()> {
        let forced = i32::try_from(bytes).unwrap_or(i32::MAX);
        match socket_option::set(&self.socket, libc::SOL_SOCKET, libc::SO_RCVBUFFORCE, forced) {
            Ok(()) => Ok(()),
            Err(_) => self.socket.set_recv_buffer_size(bytes),
        }
    }

    /// Waits for a packet and writes it to the start of `buffer`. Returns its length, or `None`
    /// after the timeout. A packet longer than `buffer` is truncated; 65 536 bytes are always
    /// enough.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn receive(&self, buffer: &mut [u8]) -> io::Result<Option<usize>> {
        // WHY: the call takes uninitialised memory, ours is initialised.
        // SAFETY: `u8` and `MaybeUninit<u8>` have one layout, and `recv` writes only
        // initialised bytes, so `buffer` stays initialised.
        let room = unsafe { &mut *(std::ptr::from_mut(buffer) as *mut [MaybeUninit<u8>]) };
        match uninterrupted(|| self.socket.recv(room)) {
            Ok(bytes) => Ok(Some(bytes)),
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => Ok(None),
            Err(error) => Err(error),
        }
    }
}

/// Socket for datagrams to and from single peers. Never blocks.
pub struct UnicastSocket {
    socket: std::net::UdpSocket,
    dropped: AtomicU64,
}

impl AsFd for UnicastSocket {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }
}

impl UnicastSocket {
    /// Binds to `address`; port 0 selects a free port.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn bind(address: SocketAddr) -> io::Result<Self> {
        let socket = std::net::UdpSocket::bind(address)?;
        socket.set_nonblocking(true)?;
        enlarge_send_buffer(&SockRef::from(&socket))?;
        allow_fragments(&socket)?;
        // Otherwise a packet that the interface's queue drops counts as sent.
        socket_option::set(&socket, libc::IPPROTO_IP, libc::IP_RECVERR, 1)?;
        if address.is_ipv6() {
            socket_option::set(&socket, libc::IPPROTO_IPV6, libc::IPV6_RECVERR, 1)?;
        }
        Ok(Self { socket, dropped: AtomicU64::new(0) })
    }

    /// What the kernel has granted of [`SEND_BUFFER_BYTES`].
    pub fn send_buffer_bytes(&self) -> Option<usize> {
        granted_send_buffer_bytes(&SockRef::from(&self.socket))
    }

    /// The address to which it is bound.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn address(&self) -> io::Result<SocketAddr> {
        self.socket.local_addr()
    }

    /// Writes the next datagram to the start of `buffer`, truncated if it is longer, and returns
    /// its sender. `None`: none has arrived. ICMP errors of earlier datagrams are ignored.
    pub fn receive(&self, buffer: &mut [u8]) -> Option<(usize, SocketAddr)> {
        loop {
            match self.socket.recv_from(buffer) {
                Ok(received) => return Some(received),
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => return None,
                Err(_) if self.discard_errors() => {}
                Err(_) => return None,
            }
        }
    }

    /// Waits up to `timeout` for the next datagram.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn wait(&self, timeout: Duration) -> io::Result<()> {
        poll::wait(&mut [poll::readable(&self.socket)], Some(timeout)).map(drop)
    }

    /// Sends up to [`MESSAGES_MAX`] packets with one call. Returns how many were dropped.
    pub(super) fn send_all<'a>(
        &self,
        packets: impl Iterator<Item = (&'a [u8], &'a SockAddr)>,
    ) -> u64 {
        let before = self.dropped();
        let mut repeats = 0;
        let calls =
            send_many(&self.socket, packets.map(|(packet, to)| (packet, Some(to))), |error| {
                // The error may be that of an earlier packet, to another peer.
                if !is_no_room(error) && self.discard_errors() && repeats < MESSAGES_MAX {
                    repeats += 1;
                    return Failed::SendAgain;
                }
                self.dropped.fetch_add(1, Ordering::Relaxed);
                Failed::Skip
            });
        // A call that ends early does not return its error.
        if calls > 1 {
            self.discard_errors();
        }
        self.dropped() - before
    }

    /// Sends one packet, or drops and counts it.
    pub fn send(&self, packet: &[u8], to: SocketAddr) {
        self.send_all([(packet, &to.into())].into_iter());
    }

    /// Empties the queue of ICMP errors, which would keep the socket ready and fill its receive
    /// buffer. Returns whether there was any.
    #[cold]
    fn discard_errors(&self) -> bool {
        let socket = SockRef::from(&self.socket);
        let next = || socket.recv_with_flags(&mut [], libc::MSG_ERRQUEUE).ok();
        std::iter::from_fn(next).count() > 0
    }

    /// Number of packets that were not sent.
    pub fn dropped(&self) -> u64 {
        self.dropped.load(Ordering::Relaxed)
    }
}

fn must_be_multicast(group: SocketAddrV4) -> io::Result<()> {
    if group.ip().is_multicast() {
        return Ok(());
    }
    let text = format!("{} is not a multicast group (224.0.0.0 to 239.255.255.255)", group.ip());
    Err(io::Error::new(io::ErrorKind::InvalidInput, text))
}

/// Without CAP_NET_ADMIN the limit is `net.core.wmem_max`.
fn enlarge_send_buffer(socket: &Socket) -> io::Result<()> {
    if socket.send_buffer_size()? >= 2 * SEND_BUFFER_BYTES {
        return Ok(());
    }
    socket_option::set(socket, libc::SOL_SOCKET, libc::SO_SNDBUFFORCE, SEND_BUFFER_BYTES as i32)
        .or_else(|_| socket.set_send_buffer_size(SEND_BUFFER_BYTES))
}

fn granted_send_buffer_bytes(socket: &Socket) -> Option<usize> {
    // Linux reports twice the size, for its overhead.
    socket.send_buffer_size().ok().map(|bytes| bytes / 2)
}

/// Routers may fragment too. The default relies on their ICMP messages, which firewalls drop.
fn allow_fragments(socket: impl AsFd) -> io::Result<()> {
    socket_option::set(socket, libc::IPPROTO_IP, libc::IP_MTU_DISCOVER, libc::IP_PMTUDISC_DONT)
}

fn forbid_fragments(socket: impl AsFd) -> io::Result<()> {
    socket_option::set(socket, libc::IPPROTO_IP, libc::IP_MTU_DISCOVER, libc::IP_PMTUDISC_DO)
}

#[cfg(test)]
mod tests {
    use super::*;
    use sys::tcp::reserved_port::ReservedPort;

    /// A free port. Parallel tests must not share a port, but may share groups.
    fn free_port() -> u16 {
        Box::leak(Box::new(ReservedPort::find().unwrap())).address.port()
    }

    fn group(last: u8, port: u16) -> SocketAddrV4 {
        SocketAddrV4::new(Ipv4Addr::new(239, 255, 77, last), port)
    }

    fn sender(group: SocketAddrV4) -> MulticastSender {
        MulticastSender::open(group, Ipv4Addr::LOCALHOST, 0, true).unwrap()
    }

    fn receiver(group: SocketAddrV4) -> MulticastReceiver {
        MulticastReceiver::join(group, Ipv4Addr::LOCALHOST).unwrap()
    }

    #[test]
    fn every_receiver_of_a_group_gets_its_packets_and_no_other_groups() {
        let port = free_port();
        let a = group(1, port);
        let b = group(2, port);
        let first = receiver(a);
        let second = receiver(a);
        let other = receiver(b);
        sender(a).send(b"line A").unwrap();
        sender(b).send(b"line B!").unwrap();
        let mut buffer = [0; 100];
        for (receiver, expected) in
            [(&first, &b"line A"[..]), (&second, b"line A"), (&other, b"line B!")]
        {
            receiver.set_read_timeout(Duration::from_secs(5)).unwrap();
            let bytes = receiver.receive(&mut buffer).unwrap().unwrap();
            assert_eq!(&buffer[..bytes], expected);
            receiver.set_read_timeout(Duration::from_millis(20)).unwrap();
            assert_eq!(receiver.receive(&mut buffer).unwrap(), None);
        }
    }

    #[test]
    fn with_a_source_only_its_packets_come() {
        let group = group(4, free_port());
        let join = |source| {
            MulticastReceiver::join_from(group, Ipv4Addr::LOCALHOST, Some(source)).unwrap()
        };
        let ours = join(Ipv4Addr::LOCALHOST);
        let others = join(Ipv4Addr::new(127, 0, 0, 9));
        sender(group).send(b"from 127.0.0.1").unwrap();
        let mut buffer = [0; 100];
        ours.set_read_timeout(Duration::from_secs(5)).unwrap();
        assert_eq!(ours.receive(&mut buffer).unwrap(), Some(14));
        others.set_read_timeout(Duration::from_millis(20)).unwrap();
        assert_eq!(others.receive(&mut buffer).unwrap(), None);
    }

    #[test]
    fn a_packet_too_big_for_udp_is_an_error_and_counted() {
        let sender = sender(group(3, free_port()));
        assert!(sender.send(&vec![0; 70_000]).is_err());
        assert_eq!(sender.dropped(), 1);
        sender.send(&[0; 1472]).unwrap();
        assert_eq!(sender.dropped(), 1);
    }

    #[test]
    fn a_sender_has_the_largest_buffer_that_the_host_allows() {
        // Some kernels show the limit only in the first network namespace.
        let limit = std::fs::read_to_string("/proc/sys/net/core/wmem_max");
        let limit = limit.map_or(212_992, |text| text.trim().parse().unwrap());
        let granted = sender(group(5, free_port())).send_buffer_bytes().unwrap();
        assert!(granted >= SEND_BUFFER_BYTES.min(limit), "{granted}");
    }

    #[test]
    fn a_unicast_address_is_rejected_as_a_group() {
        let unicast = SocketAddrV4::new(Ipv4Addr::LOCALHOST, 9000);
        assert!(MulticastSender::open(unicast, Ipv4Addr::LOCALHOST, 0, true).is_err());
        assert!(MulticastReceiver::join(unicast, Ipv4Addr::LOCALHOST).is_err());
    }
}
