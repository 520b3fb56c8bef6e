//! Prefetches all cache lines of an object or of a range of memory.

use prefetch_index::prefetch_index;

const LINE_BYTES: usize = 64;

/// Prefetches the whole of `object`, but not what it points to.
#[inline]
pub fn object<T>(object: &T) {
    // WHY: a prefetch needs a byte offset, and `T` may have padding.
    // SAFETY: a slice of no bytes at a valid address reads nothing.
    let start = unsafe { std::slice::from_raw_parts(std::ptr::from_ref(object).cast::<u8>(), 0) };
    bytes_from(start, size_of::<T>());
}

/// Prefetches `count` bytes from the start of `slice`, which may be shorter.
#[inline]
pub fn bytes_from(slice: &[u8], count: usize) {
    let skew = slice.as_ptr().addr() % LINE_BYTES;
    (0..count + skew).step_by(LINE_BYTES).for_each(|offset| prefetch_index(slice, offset));
}
