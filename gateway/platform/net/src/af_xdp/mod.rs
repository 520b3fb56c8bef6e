//! The AF_XDP socket on one queue of an interface, as two halves that different threads can use.
//!
//! ```text
//! interface ─► receive ring ─► receiver.rs ─► fill ring ─► interface
//! sender.rs ─► send ring ─► interface ─► completion ring ─► sender.rs
//! ```
//! Order entry (`stream/xdp/`) and the feed (`multicast/xdp_sender.rs`) both use it. The rings are
//! mapped here, because the `xdp` crate has one list of frames for both directions, and hides the
//! wake-up flags. Source: Linux, Documentation/networking/af_xdp.rst.

pub(crate) mod completions;
pub(crate) mod lane;
mod mapping;
pub(crate) mod receiver;
mod ring;
pub(crate) mod sender;
pub mod unavailable;

use std::io;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::sync::Arc;
use std::time::{Duration, Instant};

use rustix::net::sockopt;
use rustix::net::xdp::{
    SocketAddrXdp, SocketAddrXdpFlags as BindFlags, XDP_PGOFF_RX_RING, XDP_PGOFF_TX_RING,
    XDP_UMEM_PGOFF_COMPLETION_RING, XDP_UMEM_PGOFF_FILL_RING, XdpOptionsFlags, XdpUmemReg,
    XdpUmemRegFlags,
};
use rustix::net::{AddressFamily, SocketFlags, SocketType};

use crate::multicast::interfaces::Interface;
use mapping::Mapping;
use receiver::Receiver;
use ring::Ring;
use sender::{SEND_BYTES, SEND_FRAMES, Sender};

/// Of a received frame: the only size that Amazon's ENA driver accepts for zero-copy.
const CHUNK_BYTES: usize = 4096;
/// Received frames that can wait for the thread, beyond those in the card's ring.
const WAITING_FRAMES: u32 = 1024;
const RECEIVE_FRAMES_MIN: u32 = 2048;
/// The kernel frees a queue asynchronously after its previous process has exited.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(5);
/// A new leader has just closed its socket for line B. If the queue stays busy, it uses a UDP socket.
const SENDER_RELEASE_TIMEOUT: Duration = Duration::from_millis(250);
const RELEASE_RETRY: Duration = Duration::from_millis(5);

/// What both halves use. The frames for sending come first in `frames`.
pub(crate) struct Socket {
    // Dropped in this order.
    fd: OwnedFd,
    frames: Mapping,
}

/// The locked memory of one queue of a card whose receive ring has this many entries.
pub fn locked_bytes(card_ring: u32) -> u64 {
    SEND_BYTES as u64 + u64::from(receive_frames(card_ring)) * CHUNK_BYTES as u64
}

/// With zero-copy, a driver that cannot fill its ring keeps trying.
fn receive_frames(card_ring: u32) -> u32 {
    RECEIVE_FRAMES_MIN.max(card_ring + WAITING_FRAMES)
}

/// Checks that this process may open AF_XDP sockets.
pub(crate) fn probe() -> io::Result<()> {
    new_descriptor().map(drop)
}

/// Opens both halves, with zero-copy if the driver has it.
pub(crate) fn open(interface: &Interface, queue: u32) -> io::Result<(Receiver, Sender)> {
    let frames = receive_frames(interface.receive_ring()?);
    when_released(RELEASE_TIMEOUT, || {
        let socket = Socket::new(frames)?;
        let receiver = socket.receiver(frames)?;
        let sender = socket.sender(interface)?;
        socket.bind(interface, queue, BindFlags::XDP_USE_NEED_WAKEUP)?;
        Ok((receiver, sender))
    })
}

/// Opens the sending half alone. It copies, because zero-copy would take over the queue's receive
/// buffers.
pub(crate) fn open_sender(interface: &Interface, queue: u32) -> io::Result<Sender> {
    when_released(SENDER_RELEASE_TIMEOUT, || {
        let socket = Socket::new(0)?;
        let sender = socket.sender(interface)?;
        socket.bind(interface, queue, BindFlags::XDP_COPY | BindFlags::XDP_USE_NEED_WAKEUP)?;
        Ok(sender)
    })
}

fn when_released<T>(timeout: Duration, open: impl Fn() -> io::Result<T>) -> io::Result<T> {
    let started = Instant::now();
    loop {
        match open() {
            Err(error)
                if matches!(error.raw_os_error(), Some(libc::EBUSY | libc::ENOBUFS))
                    && started.elapsed() < timeout =>
            {
                std::thread::sleep(RELEASE_RETRY);
            }
            result => return result,
        }
    }
}

fn new_descriptor() -> io::Result<OwnedFd> {
    Ok(rustix::net::socket_with(AddressFamily::XDP, SocketType::RAW, SocketFlags::CLOEXEC, None)?)
}

impl Socket {
    /// Each ring has room for all frames of its direction, so none is ever full.
    fn new(receive_frames: u32) -> io::Result<Arc<Self>> {
        let fd = new_descriptor()?;
        let bytes = SEND_BYTES + receive_frames as usize * CHUNK_BYTES;
        let frames = Mapping::anonymous(bytes)?;
        let memory = XdpUmemReg {
            addr: frames.at(0, bytes).expose_provenance() as u64,
            len: bytes as u64,
            chunk_size: CHUNK_BYTES as u32,
            headroom: 0,
            flags: XdpUmemRegFlags::empty(),
            tx_metadata_len: 0,
        };
        sockopt::set_xdp_umem_reg(&fd, memory)?;
        sockopt::set_xdp_umem_fill_ring_size(&fd, receive_frames.next_power_of_two())?;
        sockopt::set_xdp_umem_completion_ring_size(&fd, SEND_FRAMES)?;
        Ok(Arc::new(Self { fd, frames }))
    }

    fn receiver(self: &Arc<Self>, frames: u32) -> io::Result<Receiver> {
        let entries = frames.next_power_of_two();
        sockopt::set_xdp_rx_ring_size(self, entries)?;
        let offsets = sockopt::xdp_mmap_offsets(self)?;
        let received = Ring::map(self, XDP_PGOFF_RX_RING, offsets.rx, entries)?;
        let mut fill = Ring::map(self, XDP_UMEM_PGOFF_FILL_RING, offsets.fr, entries)?;
        for frame in 0..frames as usize {
            fill.push((SEND_BYTES + frame * CHUNK_BYTES) as u64);
        }
        Ok(Receiver::new(Arc::clone(self), received, fill))
    }

    fn sender(self: &Arc<Self>, interface: &Interface) -> io::Result<Sender> {
        sockopt::set_xdp_tx_ring_size(self, SEND_FRAMES)?;
        let offsets = sockopt::xdp_mmap_offsets(self)?;
        let queued = Ring::map(self, XDP_PGOFF_TX_RING, offsets.tx, SEND_FRAMES)?;
        let completed = Ring::map(self, XDP_UMEM_PGOFF_COMPLETION_RING, offsets.cr, SEND_FRAMES)?;
        Ok(Sender::new(Arc::clone(self), queued, completed, interface.mac))
    }

    fn bind(&self, interface: &Interface, queue: u32, flags: BindFlags) -> io::Result<()> {
        Ok(rustix::net::bind(self, &SocketAddrXdp::new(flags, interface.index, queue))?)
    }

    pub(crate) fn is_zero_copy(&self) -> bool {
        let options = sockopt::xdp_options(self);
        options.is_ok_and(|options| options.contains(XdpOptionsFlags::XDP_OPTIONS_ZEROCOPY))
    }
}

impl AsFd for Socket {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.fd.as_fd()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_queue_has_more_frames_than_the_ring_of_its_card() {
        assert_eq!([0, 1024, 4096].map(receive_frames), [2048, 2048, 5120]);
        assert_eq!(locked_bytes(1024), 12 << 20);
    }
}
