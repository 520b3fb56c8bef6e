//! Prefetches memory by reference.

use prefetch_index::prefetch_index;

const LINE_BYTES: usize = 64;

/// Prefetches the cache lines of `values`.
#[inline(always)]
pub fn prefetch_all<T>(values: &[T]) {
    let per_line = (LINE_BYTES / size_of::<T>()).max(1);
    (0..values.len()).step_by(per_line).for_each(|index| prefetch_index(values, index));
}

/// Prefetches the cache line in which `value` begins.
#[inline(always)]
pub fn prefetch<T>(value: &T) {
    prefetch_index(std::slice::from_ref(value), 0);
}
