//! The receiving half of a socket. Receiving takes no system call, unless the driver asks for one.

use std::os::fd::{AsFd, BorrowedFd};
use std::sync::Arc;

use arrayvec::ArrayVec;
use libc::xdp_desc;
use rustix::net::RecvFlags;
use sys::prefetch;

use super::Socket;
use super::ring::Ring;

/// Frames that are taken together, so that their cache misses overlap.
const BATCH_FRAMES: usize = 16;
/// A flood delays the rest of a turn by at most this many batches.
const BATCHES_MAX: usize = 128;

pub(crate) struct Receiver {
    received: Ring<xdp_desc>,
    fill: Ring<u64>,
    pub(crate) socket: Arc<Socket>,
}

impl Receiver {
    pub(super) fn new(socket: Arc<Socket>, received: Ring<xdp_desc>, fill: Ring<u64>) -> Self {
        Self { received, fill, socket }
    }

    /// Whether [`Self::receive`] has anything to do.
    #[inline]
    pub(crate) fn has_work(&self) -> bool {
        !self.received.is_empty() || self.fill.needs_wakeup()
    }

    /// Calls `on_frame` for each received frame. Returns their number.
    pub(crate) fn receive(&mut self, mut on_frame: impl FnMut(&[u8])) -> usize {
        let mut count = 0;
        for _ in 0..BATCHES_MAX {
            let mut batch = ArrayVec::<xdp_desc, BATCH_FRAMES>::new();
            while !batch.is_full()
                && let Some(place) = self.received.pop()
            {
                prefetch::bytes_from(self.frame(&place), place.len as usize);
                batch.push(place);
            }
            for place in &batch {
                on_frame(self.frame(place));
                self.fill.push(place.addr);
            }
            count += batch.len();
            if !batch.is_full() {
                break;
            }
        }
        if self.fill.needs_wakeup() {
            self.run_driver();
        }
        count
    }

    /// Wakes the driver, or with busy polling runs it on the calling thread.
    pub(crate) fn run_driver(&self) {
        // Its errors are those of a lost link, which the owner of the interface handles.
        let _ = rustix::net::recv(self, &mut [0; 0], RecvFlags::DONTWAIT);
    }

    fn frame(&self, place: &xdp_desc) -> &[u8] {
        let bytes = place.len as usize;
        let start = self.socket.frames.at(place.addr as usize, bytes);
        // WHY: frames live in memory that is shared with the kernel.
        // SAFETY: the kernel leaves a received frame alone until it is in the fill ring again,
        // which takes `&mut self`.
        unsafe { std::slice::from_raw_parts(start, bytes) }
    }
}

impl AsFd for Receiver {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }
}
