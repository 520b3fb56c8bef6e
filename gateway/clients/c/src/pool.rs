//! Keeps the blocks of up to 256 KiB that a thread has freed, so that books which shrink and grow
//! call `malloc` only when they grow beyond their earlier size.

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;

/// The smallest size class, and the alignment of all. Each further class doubles the size.
const STEP: usize = 16;
const CLASSES: usize = 15;

#[global_allocator]
static ALLOCATOR: Pool = Pool;

struct Pool;

/// For each class a list, linked through the first word of its blocks.
struct FreeLists([Cell<*mut u8>; CLASSES]);

thread_local! {
    static FREE: FreeLists = const { FreeLists([const { Cell::new(std::ptr::null_mut()) }; CLASSES]) };
}

fn class_of(layout: Layout) -> Option<usize> {
    let class = layout.size().div_ceil(STEP).next_power_of_two().ilog2() as usize;
    (class < CLASSES && layout.align() <= STEP).then_some(class)
}

fn layout_of(class: usize) -> Layout {
    Layout::from_size_align(STEP << class, STEP).unwrap_or(Layout::new::<u128>())
}

impl FreeLists {
    fn pop(&self, class: usize) -> Option<*mut u8> {
        let block = Some(self.0[class].get()).filter(|block| !block.is_null())?;
        // WHY: the list needs no memory of its own.
        // SAFETY: `dealloc` has written the link, and nobody else has the block.
        self.0[class].set(unsafe { block.cast::<*mut u8>().read() });
        Some(block)
    }
}

impl Drop for FreeLists {
    fn drop(&mut self) {
        for class in 0..CLASSES {
            while let Some(block) = self.pop(class) {
                // WHY: the thread ends.
                // SAFETY: every block of a class comes from the system with its layout.
                unsafe { System.dealloc(block, layout_of(class)) };
            }
        }
    }
}

// WHY: the standard trees take no allocator of their own.
// SAFETY: a block has the layout of its class, which covers the requested one, and is in a list only
// while it is free.
unsafe impl GlobalAlloc for Pool {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        let class = class_of(layout);
        let kept = class.and_then(|class| FREE.try_with(|lists| lists.pop(class)).ok()?);
        // WHY: as above.
        // SAFETY: neither size is zero.
        kept.unwrap_or_else(|| unsafe { System.alloc(class.map_or(layout, layout_of)) })
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        let class = class_of(layout);
        let keep = |class: usize| {
            // WHY: as above.
            // SAFETY: the block is free, and large and aligned enough for a pointer.
            FREE.try_with(|it| unsafe { block.cast::<*mut u8>().write(it.0[class].replace(block)) })
        };
        if class.is_none_or(|class| keep(class).is_err()) {
            // WHY: as above.
            // SAFETY: `alloc` has taken it from the system with this layout.
            unsafe { System.dealloc(block, class.map_or(layout, layout_of)) };
        }
    }
}
