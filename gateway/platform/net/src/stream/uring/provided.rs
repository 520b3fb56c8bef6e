//! Receive buffers for the kernel, shared by all connections.
//!
//! Normally a buffer returns in the same turn, after its bytes were copied to the connection's own
//! buffer. If that one is full, buffers wait in the connection's [`Backlog`], a linked list in two
//! arrays, so nothing is lost and nothing is allocated; at the same time the transport stops the
//! receive. A spare buffer replaces each waiting one, so clients that are not read do not take
//! buffers from the others.

use std::io;
use std::ptr::NonNull;
use std::sync::atomic::{AtomicU16, Ordering};

use io_uring::IoUring;
use io_uring::types::BufRingEntry;

/// Size of a buffer. One receive fills at most one, so this is also the unit of fairness between
/// connections.
pub(super) const BUFFER_BYTES: usize = 2048;
/// Buffers offered to the kernel, per connection. More would only use more cache.
const OFFERED_PER_CONNECTION: u32 = 2;
/// All buffers, per connection. In tests no connection received more in one enter than this and its
/// own buffer of the default size hold. Far fewer are enough except in that worst case.
const BUFFERS_PER_CONNECTION: u32 = 32;
/// The only buffer group of the ring.
pub(super) const GROUP: u16 = 0;

/// End of a list.
const NONE: u16 = u16::MAX;

/// Filled buffers of one connection that did not fit its own buffer, oldest first.
#[derive(Clone, Copy)]
pub(super) struct Backlog {
    first: u16,
    last: u16,
}

impl Default for Backlog {
    fn default() -> Self {
        Self { first: NONE, last: NONE }
    }
}

impl Backlog {
    pub(super) fn is_empty(self) -> bool {
        self.first == NONE
    }
}

/// Numbers of buffers; both are powers of two.
#[derive(Clone, Copy, Debug)]
pub(super) struct Counts {
    /// Total.
    pub(super) buffers: u16,
    /// Offered to the kernel, while enough are free. One enter fills at most this many.
    pub(super) offered: u16,
}

impl Counts {
    /// For this number of connections. The kernel allows at most 32768 buffers.
    pub(super) fn for_connections(connections: u16) -> Self {
        let each = |count: u32| (u32::from(connections) * count).next_power_of_two();
        let buffers = each(BUFFERS_PER_CONNECTION).clamp(256, 1 << 15) as u16;
        Self {
            buffers,
            offered: each(OFFERED_PER_CONNECTION).clamp(256, u32::from(buffers)) as u16,
        }
    }
}

/// The buffer ring and its memory.
pub(super) struct Provided {
    ring: Mapping,
    data: Mapping,
    tail: u16,
    /// Per buffer: number of bytes, and the next buffer in its backlog.
    filled: Box<[u16]>,
    next: Box<[u16]>,
    /// Buffers that are neither offered nor in a backlog.
    spare: Vec<u16>,
    /// Offered to the kernel, or just filled by it.
    offered: u16,
    offered_max: u16,
    /// What the kernel writes before the received bytes in each buffer.
    pub(super) header_bytes: usize,
}

impl Provided {
    /// Allocates the buffers and registers them with `ring`. When `self` is dropped, no receive may
    /// be in flight, and the group must be unregistered or the ring dropped.
    pub(super) fn new(ring: &IoUring, counts: Counts) -> io::Result<Self> {
        let Counts { buffers, offered } = counts;
        let count = usize::from(buffers);
        let mut provided = Self {
            ring: Mapping::new(count * size_of::<BufRingEntry>())?,
            data: Mapping::new(count * BUFFER_BYTES)?,
            tail: 0,
            filled: vec![0; count].into(),
            next: vec![NONE; count].into(),
            spare: (0..buffers).rev().collect(),
            offered: 0,
            offered_max: offered,
            header_bytes: 0,
        };
        // The offered buffers are used in rotation, and the others only for backlogs.
        let data = provided.data.start.addr().get();
        sys::populate::request(data..data + usize::from(offered) * BUFFER_BYTES);
        let address = provided.ring.start.as_ptr() as u64;
        // WHY: the kernel offers no safe way to share memory.
        // SAFETY: `address` is a page-aligned mapping of exactly `count` entries, which outlives
        // its use by the ring (the caller's duty), and only `offer_buffer` writes to it from here on.
        unsafe { ring.submitter().register_buf_ring_with_flags(address, buffers, GROUP, 0)? };
        provided.offer_spares();
        Ok(provided)
    }

    /// The first received `bytes` of `buffer`.
    pub(super) fn bytes(&self, buffer: u16, bytes: usize) -> &[u8] {
        &self.prefix(buffer, self.header_bytes + bytes)[self.header_bytes..]
    }

    pub(super) fn header(&self, buffer: u16) -> &[u8] {
        self.prefix(buffer, self.header_bytes)
    }

    /// The first `bytes` of `buffer`, as written by the kernel.
    fn prefix(&self, buffer: u16, bytes: usize) -> &[u8] {
        assert!(usize::from(buffer) < self.filled.len() && bytes <= BUFFER_BYTES);
        // WHY: the kernel wrote here; a slice over the whole mapping would alias what it still
        // writes to other buffers.
        // SAFETY: in range by the assert, initialised (fresh mappings are zeroed), and not written
        // by the kernel until `offer_buffer`, which needs `&mut self`.
        unsafe {
            let start = self.data.start.as_ptr().add(usize::from(buffer) * BUFFER_BYTES);
            std::slice::from_raw_parts(start, bytes)
        }
    }

    /// Offers `buffer` to the kernel again.
    pub(super) fn offer_buffer(&mut self, buffer: u16) {
        let mask = self.filled.len() - 1;
        assert!(usize::from(buffer) <= mask);
        let entries: *mut BufRingEntry = self.ring.start.as_ptr().cast();
        // WHY: the ring is shared memory with a layout of the kernel's making.
        // SAFETY: the index is masked into the mapping. The kernel reads an entry only up to the
        // tail it has seen, and this one lies beyond until the Release store below publishes it;
        // the tail overlays a reserved field of entry 0 that the setters do not touch.
        unsafe {
            let entry = &mut *entries.add(usize::from(self.tail) & mask);
            let start = self.data.start.as_ptr().add(usize::from(buffer) * BUFFER_BYTES);
            entry.set_addr(start as u64);
            entry.set_len(BUFFER_BYTES as u32);
            entry.set_bid(buffer);
            self.tail = self.tail.wrapping_add(1);
            let tail: *const AtomicU16 = BufRingEntry::tail(entries).cast();
            (*tail).store(self.tail, Ordering::Release);
        }
    }

    /// Offers spare buffers to the kernel, up to the limit.
    fn offer_spares(&mut self) {
        while self.offered < self.offered_max {
            let Some(buffer) = self.spare.pop() else { break };
            self.offered += 1;
            self.offer_buffer(buffer);
        }
    }

    /// Adds a filled buffer to the end of `backlog`.
    pub(super) fn add_to_backlog(&mut self, backlog: &mut Backlog, buffer: u16, bytes: usize) {
        self.filled[usize::from(buffer)] = bytes as u16;
        self.next[usize::from(buffer)] = NONE;
        if backlog.is_empty() {
            backlog.first = buffer;
        } else {
            self.next[usize::from(backlog.last)] = buffer;
        }
        backlog.last = buffer;
        self.offered -= 1;
        self.offer_spares();
    }

    /// The oldest bytes in `backlog`.
    pub(super) fn oldest(&self, backlog: Backlog) -> Option<&[u8]> {
        let bytes = *self.filled.get(usize::from(backlog.first))?;
        Some(self.bytes(backlog.first, usize::from(bytes)))
    }

    /// The header of the oldest buffer of `backlog`, which must have one.
    pub(super) fn oldest_header(&self, backlog: Backlog) -> &[u8] {
        self.header(backlog.first)
    }

    /// Removes the oldest buffer of `backlog` and offers it again.
    pub(super) fn release_oldest(&mut self, backlog: &mut Backlog) {
        let buffer = backlog.first;
        if let Some(&next) = self.next.get(usize::from(buffer)) {
            backlog.first = next;
            self.spare.push(buffer);
            self.offer_spares();
        }
    }

    /// Whether the kernel has a free buffer, once all completions are processed. Without one, a
    /// receive would only fail again.
    pub(super) fn has_free_buffer(&self) -> bool {
        self.offered > 0
    }
}

/// A mapping of zeroed pages.
struct Mapping {
    start: NonNull<u8>,
    bytes: usize,
}

// WHY: the raw pointer hides that this is plain owned memory.
// SAFETY: nothing but this value (and the kernel) knows the pages; there is no thread affinity.
unsafe impl Send for Mapping {}

impl Mapping {
    fn new(bytes: usize) -> io::Result<Self> {
        let access = libc::PROT_READ | libc::PROT_WRITE;
        let kind = libc::MAP_PRIVATE | libc::MAP_ANONYMOUS;
        // WHY: the kernel wants a ring to start on a page; the allocator promises none.
        // SAFETY: an anonymous mapping at an address of the kernel's choice touches no memory
        // that exists.
        let start = unsafe { libc::mmap(std::ptr::null_mut(), bytes, access, kind, -1, 0) };
        if start == libc::MAP_FAILED {
            return Err(io::Error::last_os_error());
        }
        let start = NonNull::new(start.cast()).ok_or(io::ErrorKind::OutOfMemory)?;
        Ok(Self { start, bytes })
    }
}

impl Drop for Mapping {
    fn drop(&mut self) {
        // WHY: pages from mmap go back by munmap.
        // SAFETY: exactly what `new` mapped; all slices into it borrow `Provided` and are gone.
        unsafe { libc::munmap(self.start.as_ptr().cast(), self.bytes) };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_backlog_gives_its_buffers_back_oldest_first() {
        let Ok(ring) = IoUring::new(8) else {
            testkit::tier::skip_for_kernel("io_uring is not available here");
            return;
        };
        let mut provided = Provided::new(&ring, Counts { buffers: 4, offered: 2 }).unwrap();
        let mut one = Backlog::default();
        let mut other = Backlog::default();
        provided.add_to_backlog(&mut one, 2, 10);
        provided.add_to_backlog(&mut other, 1, 11);
        provided.add_to_backlog(&mut one, 0, 12);
        assert!(provided.has_free_buffer());
        provided.add_to_backlog(&mut one, 3, 13);
        assert!(!provided.has_free_buffer());
        for bytes in [10, 12, 13] {
            assert_eq!(provided.oldest(one).unwrap().len(), bytes);
            provided.release_oldest(&mut one);
        }
        assert!(one.is_empty() && provided.oldest(one).is_none());
        assert_eq!(provided.oldest(other).unwrap().len(), 11);
        // One buffer is in the backlog, one is spare, and the kernel has its limit.
        assert_eq!((provided.spare.len(), provided.offered), (1, 2));
        drop(ring);
    }
}
