//! A global allocator that uses another allocator for small blocks only.
//!
//! The engine reserves its tables for the venue's limits, and touches only the part that is in use.
//! The system allocator grows such a block by remapping it. An allocator that copies it makes all
//! of it resident.

use crate::huge::LARGE_BYTES;
use std::alloc::{GlobalAlloc, Layout, System};

/// Takes blocks below 1 MiB from the given allocator, and all others from the system allocator.
/// The process calls [`crate::huge::map_large_blocks`] first.
pub struct SmallBlocks<A>(pub A);

const fn is_large(bytes: usize) -> bool {
    bytes >= LARGE_BYTES
}

// WHY: the trait is how Rust programs choose their allocator.
// SAFETY: the size of a block decides which allocator owns it, by the same rule in every call. A
// block whose size crosses the limit is copied to its new owner, and freed by its old one.
unsafe impl<A: GlobalAlloc> GlobalAlloc for SmallBlocks<A> {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        if is_large(layout.size()) {
            // WHY/SAFETY: the caller's promises, passed on.
            return unsafe { System.alloc(layout) };
        }
        // WHY/SAFETY: the caller's promises, passed on.
        unsafe { self.0.alloc(layout) }
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        if is_large(layout.size()) {
            // WHY/SAFETY: the caller's promises, passed on.
            return unsafe { System.alloc_zeroed(layout) };
        }
        // WHY/SAFETY: the caller's promises, passed on.
        unsafe { self.0.alloc_zeroed(layout) }
    }

    unsafe fn dealloc(&self, memory: *mut u8, layout: Layout) {
        if is_large(layout.size()) {
            // WHY/SAFETY: the caller's promises, passed on to the block's owner.
            return unsafe { System.dealloc(memory, layout) };
        }
        // WHY/SAFETY: the caller's promises, passed on to the block's owner.
        unsafe { self.0.dealloc(memory, layout) }
    }

    unsafe fn realloc(&self, memory: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        // WHY: a block that keeps its owner may grow where it is.
        // SAFETY: the caller promises that `size`, rounded up to the alignment, fits an `isize`;
        // the regions are distinct, and no more is copied than both have.
        unsafe {
            if is_large(layout.size()) && is_large(size) {
                return System.realloc(memory, layout, size);
            }
            if !is_large(layout.size()) && !is_large(size) {
                return self.0.realloc(memory, layout, size);
            }
            let moved = self.alloc(Layout::from_size_align_unchecked(size, layout.align()));
            if !moved.is_null() {
                moved.copy_from_nonoverlapping(memory, size.min(layout.size()));
                self.dealloc(memory, layout);
            }
            moved
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::cell::Cell;

    /// Knows how many bytes it has handed out.
    #[derive(Default)]
    struct Metered(Cell<usize>);

    // SAFETY: every call is passed on unchanged.
    unsafe impl GlobalAlloc for Metered {
        unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
            self.0.set(self.0.get() + layout.size());
            // SAFETY: the caller's promises, passed on.
            unsafe { System.alloc(layout) }
        }

        unsafe fn dealloc(&self, memory: *mut u8, layout: Layout) {
            self.0.set(self.0.get() - layout.size());
            // SAFETY: the caller's promises, passed on.
            unsafe { System.dealloc(memory, layout) }
        }
    }

    #[test]
    fn a_block_keeps_its_contents_and_has_the_given_allocator_only_while_it_is_small() {
        let allocator = SmallBlocks(Metered::default());
        let metered = || allocator.0.0.get();
        let layout_of = |size| Layout::from_size_align(size, 8).unwrap();
        let mut size = 4096;
        // SAFETY: every layout is the one that the block has; written and read within it.
        unsafe {
            let mut memory = allocator.alloc_zeroed(layout_of(size));
            memory.add(99).write(7);
            for next in [LARGE_BYTES - 1, LARGE_BYTES, 8 * LARGE_BYTES, LARGE_BYTES, 100] {
                memory = allocator.realloc(memory, layout_of(size), next);
                size = next;
                assert_eq!((memory.read(), memory.add(99).read()), (0, 7));
                assert_eq!(metered(), if size < LARGE_BYTES { size } else { 0 });
            }
            allocator.dealloc(memory, layout_of(size));
            assert_eq!(metered(), 0);

            let large = layout_of(LARGE_BYTES);
            for memory in [allocator.alloc(large), allocator.alloc_zeroed(large)] {
                assert_eq!(metered(), 0);
                allocator.dealloc(memory, large);
            }
        }
    }
}
