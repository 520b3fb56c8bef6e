//! Memory that this process shares with the kernel.

use std::io;
use std::os::fd::AsFd;
use std::ptr::null_mut;

use rustix::mm::{self, MapFlags, ProtFlags};

const ACCESS: ProtFlags = ProtFlags::READ.union(ProtFlags::WRITE);

pub(super) struct Mapping {
    start: *mut u8,
    bytes: usize,
}

// WHY: the halves of a socket go to different threads.
// SAFETY: a mapping belongs to no thread, and only hands out raw pointers.
unsafe impl Send for Mapping {}
// WHY: as above.
// SAFETY: as above.
unsafe impl Sync for Mapping {}

impl Mapping {
    pub(super) fn anonymous(bytes: usize) -> io::Result<Self> {
        // WHY: the kernel requires whole pages.
        // SAFETY: the kernel chooses the address, so no memory is replaced.
        let start = unsafe { mm::mmap_anonymous(null_mut(), bytes, ACCESS, MapFlags::PRIVATE) }?;
        Ok(Self { start: start.cast(), bytes })
    }

    pub(super) fn of(socket: impl AsFd, offset: u64, bytes: usize) -> io::Result<Self> {
        let flags = MapFlags::SHARED | MapFlags::POPULATE;
        // WHY: a ring can only be mapped.
        // SAFETY: as above.
        let start = unsafe { mm::mmap(null_mut(), bytes, ACCESS, flags, socket, offset) }?;
        Ok(Self { start: start.cast(), bytes })
    }

    /// The address of `bytes` at `offset`, which must lie within the mapping.
    #[inline]
    pub(super) fn at(&self, offset: usize, bytes: usize) -> *mut u8 {
        assert!(offset + bytes <= self.bytes, "beyond the mapping");
        self.start.wrapping_add(offset)
    }
}

impl Drop for Mapping {
    fn drop(&mut self) {
        // WHY: as above.
        // SAFETY: the users of its pointers own the mapping, or a share of it.
        let _ = unsafe { mm::munmap(self.start.cast(), self.bytes) };
    }
}
