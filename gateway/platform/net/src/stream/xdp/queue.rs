//! The AF_XDP socket on one queue of an interface: receives and sends Ethernet frames.
//!
//! Zero-copy if the driver supports it, otherwise copy mode. Frames have 4 KiB, the only size that
//! Amazon's ENA driver accepts for zero-copy. Receiving takes no system call.

use std::io;
use std::os::fd::{AsRawFd, BorrowedFd, OwnedFd, RawFd};
use std::time::{Duration, Instant};

use sys::prefetch;
use xdp::nic::NicIndex;
use xdp::slab::{Slab, StackSlab};
use xdp::socket::{SocketError, XdpSocket, XdpSocketBuilder};
use xdp::umem::{FrameSize, UmemCfgBuilder};
use xdp::{CompletionRing, FillRing, RingConfigBuilder, RxRing, TxRing, Umem};

use super::completions::{Completions, Progress};
use crate::socket_option;
use crate::stream::busy_poll;

const RECEIVE_FRAMES: u32 = 2048;
const SEND_FRAMES: u32 = 1024;
/// Frames that are taken together, so that their cache misses overlap.
const BATCH_FRAMES: usize = 16;
/// Larger than the number of frames, so that no ring is ever full.
const RING_ENTRIES: u32 = 4096;
const _: () = assert!(RING_ENTRIES > RECEIVE_FRAMES + SEND_FRAMES);
/// The kernel frees a queue asynchronously after its previous process has exited.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(5);
const RELEASE_RETRY: Duration = Duration::from_millis(20);

/// Whether the gateway's thread runs the driver.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Polling {
    Off,
    /// The first frame will show whether the driver supports it.
    Requested,
    Checked,
}

pub(super) struct Queue {
    // Dropped in this order: the socket, the rings, the memory.
    socket: XdpSocket,
    rx: RxRing,
    tx: TxRing,
    fill: FillRing,
    completed: CompletionRing,
    memory: Umem,
    /// The kernel may not know of all frames in `tx`.
    pub(super) has_unsent: bool,
    pub(super) is_zero_copy: bool,
    pub(super) completions: Completions,
    polling: Polling,
}

impl Queue {
    /// Checks that this process may open AF_XDP sockets.
    pub(super) fn probe() -> io::Result<()> {
        XdpSocketBuilder::new().map(drop).map_err(os_error)
    }

    pub(super) fn open(interface: u32, queue: u32, busy_polls: bool) -> io::Result<Self> {
        let started = Instant::now();
        loop {
            match Self::bind(interface, queue) {
                Err(error)
                    if matches!(error.raw_os_error(), Some(libc::EBUSY | libc::ENOBUFS))
                        && started.elapsed() < RELEASE_TIMEOUT =>
                {
                    std::thread::sleep(RELEASE_RETRY);
                }
                Ok(queue) if busy_polls => {
                    busy_poll::enable(queue.fd())?;
                    return Ok(Self { polling: Polling::Requested, ..queue });
                }
                result => return result,
            }
        }
    }

    fn bind(interface: u32, queue: u32) -> io::Result<Self> {
        let memory = UmemCfgBuilder {
            frame_size: FrameSize::FourK,
            frame_count: RECEIVE_FRAMES + SEND_FRAMES,
            ..Default::default()
        };
        let mut memory = Umem::map(memory.build().expect("the sizes are valid"))?;
        let sizes = RingConfigBuilder {
            rx_count: RING_ENTRIES,
            tx_count: RING_ENTRIES,
            fill_count: RING_ENTRIES,
            completion_count: RING_ENTRIES,
        };
        let sizes = sizes.build().expect("the sizes are valid");
        let mut builder = XdpSocketBuilder::new().map_err(os_error)?;
        let (mut rings, flags) = builder.build_rings(&memory, sizes).map_err(os_error)?;
        // WHY: the kernel writes to these frames from now on.
        // SAFETY: `memory` is that of the socket, and is dropped after it.
        unsafe { rings.fill_ring.enqueue(&mut memory, RECEIVE_FRAMES as usize) };
        // Without a mode in the flags, the kernel tries zero-copy and falls back to copy mode.
        let socket = builder.bind(NicIndex::new(interface), queue, flags).map_err(os_error)?;
        let options = socket_option::get(borrow(&socket), libc::SOL_XDP, libc::XDP_OPTIONS)?;
        Ok(Self {
            is_zero_copy: options.cast_unsigned() & libc::XDP_OPTIONS_ZEROCOPY != 0,
            socket,
            rx: rings.rx_ring.expect("it was requested"),
            tx: rings.tx_ring.expect("it was requested"),
            fill: rings.fill_ring,
            completed: rings.completion_ring,
            memory,
            has_unsent: false,
            completions: Completions::default(),
            polling: Polling::Off,
        })
    }

    pub(super) fn descriptor(&self) -> RawFd {
        self.socket.as_raw_fd()
    }

    fn fd(&self) -> BorrowedFd<'_> {
        borrow(&self.socket)
    }

    pub(super) fn duplicate(&self) -> io::Result<OwnedFd> {
        self.fd().try_clone_to_owned()
    }

    pub(super) fn can_busy_poll(&self) -> bool {
        self.polling != Polling::Off
    }

    /// Runs the driver for this queue on the calling thread.
    pub(super) fn busy_poll(&self) {
        // Its errors are those of a lost link, which `watch.rs` handles.
        let _ = rustix::net::recv(self.fd(), &mut [0; 0], rustix::net::RecvFlags::DONTWAIT);
    }

    /// Calls `on_frame` for each received frame, with this queue for replies. A flood delays the
    /// rest of a turn by at most one ring of frames.
    pub(super) fn receive(&mut self, mut on_frame: impl FnMut(&[u8], &mut Self)) {
        let mut received = StackSlab::<BATCH_FRAMES>::new();
        for _ in 0..RECEIVE_FRAMES as usize / BATCH_FRAMES {
            // WHY: frames live in shared memory, which the crate cannot tie to a lifetime.
            // SAFETY: the frames are returned to `memory` below.
            let count = unsafe { self.rx.recv(&self.memory, &mut received) };
            if count == 0 {
                return;
            }
            if self.polling == Polling::Requested {
                busy_poll::check_queue(self.fd());
                self.polling = Polling::Checked;
            }
            let frames: [_; BATCH_FRAMES] = std::array::from_fn(|_| received.pop_back());
            frames.iter().flatten().for_each(|frame| prefetch::bytes_from(frame, frame.len()));
            frames.iter().flatten().for_each(|frame| on_frame(frame, self));
            frames.into_iter().flatten().for_each(|frame| self.memory.free_packet(frame));
            // WHY: the kernel needs frames in exchange.
            // SAFETY: `memory` is that of the socket, and is dropped after it.
            unsafe { self.fill.enqueue(&mut self.memory, count) };
        }
    }

    /// Whether a frame is free for [`Self::send`].
    pub(super) fn can_send(&mut self) -> bool {
        if self.memory.allocatable() == 0 {
            self.reclaim_sent_frames();
        }
        self.memory.allocatable() > 0
    }

    /// The frames that were sent last are used again first, while they are in the cache.
    pub(super) fn reclaim_sent_frames(&mut self) {
        let frames = self.completed.dequeue(&mut self.memory, SEND_FRAMES as usize);
        self.completions.on_completed(frames);
    }

    /// `None`: no check is due.
    pub(super) fn check_completions(&mut self, now_ns: u64) -> Option<Progress> {
        if now_ns < self.completions.check_due_ns() {
            return None;
        }
        self.reclaim_sent_frames();
        // A driver may report completions only when it is asked to transmit.
        self.has_unsent |= self.completions.in_flight > 0;
        Some(self.completions.check(now_ns))
    }

    /// Queues a frame of `bytes` that `write` fills. Requires [`Self::can_send`].
    pub(super) fn send<R>(&mut self, bytes: usize, write: impl FnOnce(&mut [u8]) -> R) -> R {
        // WHY: as in `receive`.
        // SAFETY: the frame leaves this function only into the ring.
        let mut frame = unsafe { self.memory.alloc() }.expect("can_send was checked");
        frame.adjust_tail(bytes as i32).expect("the MTU fits in a frame");
        let result = write(&mut frame);
        let mut one = StackSlab::<1>::new();
        one.push_front(frame);
        // WHY: the kernel reads the frame from now on.
        // SAFETY: `memory` is that of the socket, and is dropped after it.
        let queued = unsafe { self.tx.send(&mut one) };
        assert_eq!(queued, 1, "the ring holds all frames");
        self.has_unsent = true;
        self.completions.on_queued();
        result
    }

    /// Has the kernel transmit queued frames; in copy mode, one batch of them. Returns whether it
    /// should be called again without delay.
    pub(super) fn transmit(&mut self) -> bool {
        // WHY: the crate makes this call only together with a new frame.
        // SAFETY: the descriptor is open, and no memory is passed.
        let sent =
            unsafe { libc::send(self.descriptor(), std::ptr::null(), 0, libc::MSG_DONTWAIT) };
        self.has_unsent = sent < 0;
        // EBUSY: the driver dropped a frame, which TCP retransmits.
        let errno = io::Error::last_os_error().raw_os_error();
        self.has_unsent && matches!(errno, Some(libc::EAGAIN | libc::EBUSY))
    }
}

fn borrow(socket: &XdpSocket) -> BorrowedFd<'_> {
    // WHY: the crate's socket has only a raw descriptor.
    // SAFETY: it is open for as long as the socket is borrowed.
    unsafe { BorrowedFd::borrow_raw(socket.as_raw_fd()) }
}

fn os_error(error: SocketError) -> io::Error {
    match error {
        SocketError::SocketCreation(inner)
        | SocketError::Bind(inner)
        | SocketError::SetSockOpt { inner, .. }
        | SocketError::GetSockOpt { inner, .. }
        | SocketError::RingMap { inner, .. } => inner,
    }
}
