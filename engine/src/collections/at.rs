//! Indexing for the order path: `levels[At(level)]`.
//!
//! It is bounds-checked like any other, but its panic names neither index nor length. So the length
//! needs no register, and each of the dozens of lookups of an order is one instruction shorter.

use std::ops::{Index, IndexMut};

/// An index that only a bug can put out of range.
#[derive(Clone, Copy)]
pub(crate) struct At<I>(pub(crate) I);

macro_rules! index_by {
    ($($integer:ty)*) => { $(
        impl<T> Index<At<$integer>> for Vec<T> {
            type Output = T;

            #[inline(always)]
            fn index(&self, At(at): At<$integer>) -> &T {
                let Some(item) = self.get(at as usize) else { out_of_range() };
                item
            }
        }

        impl<T> IndexMut<At<$integer>> for Vec<T> {
            #[inline(always)]
            fn index_mut(&mut self, At(at): At<$integer>) -> &mut T {
                let Some(item) = self.get_mut(at as usize) else { out_of_range() };
                item
            }
        }
    )* };
}

index_by!(u32 usize);

#[cold]
#[inline(never)]
#[track_caller]
pub(crate) fn out_of_range() -> ! {
    panic!("index out of range")
}
