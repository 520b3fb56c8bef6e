//! The sending half of a socket: queues Ethernet frames, and has the kernel transmit them.

use std::sync::Arc;

use libc::xdp_desc;
use rustix::io::Errno;
use rustix::net::SendFlags;

use super::Socket;
use super::completions::{Completions, Progress};
use super::ring::Ring;
use crate::multicast::frame::Mac;

pub(crate) const SEND_FRAMES: u32 = 2048;
/// The room for one frame.
const PLACE_BYTES: usize = 2048;
pub(super) const SEND_BYTES: usize = SEND_FRAMES as usize * PLACE_BYTES;
/// Before each frame. virtio-net writes its own header there.
const HEADROOM_BYTES: usize = 256;
pub(crate) const FRAME_BYTES_MAX: usize = PLACE_BYTES - HEADROOM_BYTES;
/// In one call of [`Sender::transmit`]. In copy mode, each sends at most 32 frames.
const SYSTEM_CALLS_MAX: u64 = 64;
/// In a frame with IPv4.
const PROTOCOL_AT: usize = 23;

pub(crate) struct Sender {
    queued: Ring<xdp_desc>,
    completed: Ring<u64>,
    socket: Arc<Socket>,
    /// Frames that were sent last are used again first, while they are in the cache.
    free: Vec<u64>,
    /// Of the interface.
    pub(crate) mac: Mac,
    pub(crate) completions: Completions,
    /// UDP frames that the driver has not taken, since the caller has last reset this count.
    pub(crate) dropped_datagrams: u64,
    /// The kernel may not have taken all queued frames.
    has_unsent: bool,
}

impl Sender {
    pub(super) fn new(
        socket: Arc<Socket>,
        queued: Ring<xdp_desc>,
        completed: Ring<u64>,
        mac: Mac,
    ) -> Self {
        let places = (0..SEND_BYTES).step_by(PLACE_BYTES).rev();
        Self {
            queued,
            completed,
            socket,
            free: places.map(|place| (place + HEADROOM_BYTES) as u64).collect(),
            mac,
            completions: Completions::default(),
            dropped_datagrams: 0,
            has_unsent: false,
        }
    }

    /// Whether a frame is free for [`Self::send`], beside `reserved` ones.
    #[inline]
    pub(crate) fn has_room(&mut self, reserved: usize) -> bool {
        if self.free.len() <= reserved {
            self.reclaim();
        }
        self.free.len() > reserved
    }

    /// Queues a frame of `bytes` that `write` fills. Requires [`Self::has_room`].
    #[inline]
    pub(crate) fn send<R>(&mut self, bytes: usize, write: impl FnOnce(&mut [u8]) -> R) -> R {
        assert!(bytes <= FRAME_BYTES_MAX, "the MTU fits in a frame");
        let addr = self.free.pop().expect("the room was checked");
        let start = self.socket.frames.at(addr as usize, bytes);
        // WHY: frames live in memory that is shared with the kernel.
        // SAFETY: nothing else uses a free frame, and the slice ends before the kernel gets it.
        let result = write(unsafe { std::slice::from_raw_parts_mut(start, bytes) });
        self.queued.push(xdp_desc { addr, len: bytes as u32, options: 0 });
        self.has_unsent = true;
        self.completions.on_queued();
        result
    }

    /// Whether [`Self::transmit`] must be called again soon: a card that is slower than a burst
    /// takes the rest only then.
    #[inline]
    pub(crate) fn has_unsent(&self) -> bool {
        self.has_unsent
    }

    /// Queued frames that the kernel has not taken.
    fn waiting(&self) -> u32 {
        self.queued.waiting()
    }

    /// Has the kernel transmit the queued frames. Returns the number of system calls.
    #[inline]
    pub(crate) fn transmit(&mut self) -> u64 {
        if self.has_unsent { self.call_kernel() } else { 0 }
    }

    fn call_kernel(&mut self) -> u64 {
        let mut calls = 0;
        while self.queued.needs_wakeup() && calls < SYSTEM_CALLS_MAX {
            calls += 1;
            let before = self.waiting();
            match rustix::net::send(&*self.socket, &[], SendFlags::DONTWAIT) {
                Err(Errno::AGAIN) if self.waiting() < before => {}
                Err(Errno::BUSY) if self.waiting() < before => self.count_dropped(),
                _ => break,
            }
        }
        self.has_unsent = self.waiting() > 0;
        self.reclaim();
        calls
    }

    /// `None`: no check is due.
    pub(crate) fn check_completions(&mut self, now_ns: u64) -> Option<Progress> {
        if now_ns < self.completions.check_due_ns() {
            return None;
        }
        self.reclaim();
        // A driver may report completions only when it is asked to transmit.
        self.has_unsent |= self.completions.in_flight > 0;
        Some(self.completions.check(now_ns))
    }

    fn reclaim(&mut self) {
        let before = self.free.len();
        self.free.extend(std::iter::from_fn(|| self.completed.pop()));
        self.completions.on_completed(self.free.len() - before);
    }

    /// The interface has no carrier, or no room. TCP retransmits its own frames.
    #[cold]
    fn count_dropped(&mut self) {
        let place = self.queued.last_taken().addr as usize;
        // WHY: as in `send`.
        // SAFETY: the kernel only reads this frame, and this half is not writing it.
        let protocol = unsafe { self.socket.frames.at(place + PROTOCOL_AT, 1).read() };
        self.dropped_datagrams += u64::from(i32::from(protocol) == libc::IPPROTO_UDP);
    }
}
