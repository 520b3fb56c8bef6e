//! One of a socket's four rings. This side either only pushes or only pops.

use std::io;
use std::marker::PhantomData;
use std::os::fd::AsFd;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::{Acquire, Relaxed, Release};

use rustix::net::xdp::XdpRingOffset;

use super::mapping::Mapping;

/// `T` is a frame's address, or a `libc::xdp_desc`.
pub(super) struct Ring<T> {
    mapping: Mapping,
    producer_at: usize,
    consumer_at: usize,
    flags_at: usize,
    entries_at: usize,
    mask: u32,
    /// Entries that this side has pushed or popped.
    count: u32,
    entry: PhantomData<T>,
}

impl<T: Copy> Ring<T> {
    pub(super) fn map(
        socket: impl AsFd,
        page: u64,
        offsets: XdpRingOffset,
        entries: u32,
    ) -> io::Result<Self> {
        let entries_at = offsets.desc as usize;
        Ok(Self {
            mapping: Mapping::of(socket, page, entries_at + entries as usize * size_of::<T>())?,
            producer_at: offsets.producer as usize,
            consumer_at: offsets.consumer as usize,
            flags_at: offsets.flags.ok_or(io::ErrorKind::Unsupported)? as usize,
            entries_at,
            mask: entries - 1,
            count: 0,
            entry: PhantomData,
        })
    }

    /// The caller has fewer entries than the ring has room for.
    #[inline]
    pub(super) fn push(&mut self, entry: T) {
        // WHY: the ring is shared with the kernel.
        // SAFETY: the kernel reads this place only after the store below.
        unsafe { self.place(self.count).write(entry) };
        self.count = self.count.wrapping_add(1);
        self.word(self.producer_at).store(self.count, Release);
    }

    /// Pushed entries that the kernel has not taken.
    #[inline]
    pub(super) fn waiting(&self) -> u32 {
        self.count.wrapping_sub(self.word(self.consumer_at).load(Acquire))
    }

    /// The pushed entry that the kernel has taken last.
    pub(super) fn last_taken(&self) -> T {
        let place = self.place(self.word(self.consumer_at).load(Acquire).wrapping_sub(1));
        // WHY: as above.
        // SAFETY: only this side writes the entries, and any bytes are a `T`.
        unsafe { place.read() }
    }

    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.word(self.producer_at).load(Acquire) == self.count
    }

    #[inline]
    pub(super) fn pop(&mut self) -> Option<T> {
        if self.is_empty() {
            return None;
        }
        // WHY: as above.
        // SAFETY: the kernel has written this place, and leaves it alone until the store below.
        let entry = unsafe { self.place(self.count).read() };
        self.count = self.count.wrapping_add(1);
        self.word(self.consumer_at).store(self.count, Release);
        Some(entry)
    }

    /// Whether the kernel looks at this ring only after a system call.
    #[inline]
    pub(super) fn needs_wakeup(&self) -> bool {
        self.word(self.flags_at).load(Relaxed) & libc::XDP_RING_NEED_WAKEUP != 0
    }

    #[inline]
    fn place(&self, count: u32) -> *mut T {
        let offset = self.entries_at + (count & self.mask) as usize * size_of::<T>();
        self.mapping.at(offset, size_of::<T>()).cast()
    }

    #[inline]
    fn word(&self, offset: usize) -> &AtomicU32 {
        // WHY: as above.
        // SAFETY: the kernel has named this aligned word, and accesses it atomically.
        unsafe { AtomicU32::from_ptr(self.mapping.at(offset, size_of::<u32>()).cast()) }
    }
}
