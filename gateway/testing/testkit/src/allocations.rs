//! Counts the allocations of each thread. A test program that counts installs the allocator:
//!
//! ```
//! #[global_allocator]
//! static COUNTING: testkit::allocations::Counting = testkit::allocations::Counting;
//! ```

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;

thread_local! {
    static ALLOCATIONS: Cell<u64> = const { Cell::new(0) };
    static LIVE_BYTES: Cell<i64> = const { Cell::new(0) };
}

/// The system's allocator, counted.
#[derive(Debug)]
pub struct Counting;

// WHY: only the global allocator sees every allocation, and its trait is unsafe.
// SAFETY: every call goes to `System` unchanged; counting touches a thread-local `Cell` that needs
// no allocation and no destructor.
unsafe impl GlobalAlloc for Counting {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        ALLOCATIONS.set(ALLOCATIONS.get() + 1);
        add_live(footprint(layout.size()));
        // SAFETY: the caller's promise, passed on.
        unsafe { System.alloc(layout) }
    }

    // The default would write the zeros, and so make every preallocated table resident.
    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        ALLOCATIONS.set(ALLOCATIONS.get() + 1);
        add_live(footprint(layout.size()));
        // SAFETY: the caller's promise, passed on.
        unsafe { System.alloc_zeroed(layout) }
    }

    unsafe fn dealloc(&self, pointer: *mut u8, layout: Layout) {
        add_live(-footprint(layout.size()));
        // SAFETY: the caller's promise, passed on.
        unsafe { System.dealloc(pointer, layout) }
    }

    unsafe fn realloc(&self, pointer: *mut u8, layout: Layout, bytes: usize) -> *mut u8 {
        ALLOCATIONS.set(ALLOCATIONS.get() + 1);
        add_live(footprint(bytes) - footprint(layout.size()));
        // SAFETY: the caller's promise, passed on.
        unsafe { System.realloc(pointer, layout, bytes) }
    }
}

/// Allocations of the calling thread so far.
pub fn count() -> u64 {
    ALLOCATIONS.get()
}

/// Allocations of the calling thread during `work`.
pub fn during(work: impl FnOnce()) -> u64 {
    let before = count();
    work();
    count() - before
}

/// Bytes that the calling thread has allocated and not freed, with the allocator's overhead.
pub fn live_bytes() -> i64 {
    LIVE_BYTES.get()
}

fn add_live(bytes: i64) {
    LIVE_BYTES.set(LIVE_BYTES.get() + bytes);
}

/// glibc adds a word to a block, and rounds it up to 16 bytes.
const fn footprint(bytes: usize) -> i64 {
    (bytes + 8).next_multiple_of(16) as i64
}
