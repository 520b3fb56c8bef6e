//! Indices of sessions and instruments in their tables. Separate types prevent mixing them up. In
//! commands, events and messages both are numbers from 1 (`number`).

macro_rules! index_type {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[repr(transparent)]
        pub struct $name(pub u32);

        impl $name {
            /// From a number, which begins at 1; `None`: 0, which means none.
            #[inline]
            pub const fn from_number(number: u32) -> Option<Self> {
                match number {
                    0 => None,
                    number => Some(Self(number - 1)),
                }
            }

            /// The number in commands, events and messages: from 1.
            #[inline]
            pub const fn number(self) -> u32 {
                self.0 + 1
            }

            /// Index in the table.
            #[inline]
            pub const fn place(self) -> usize {
                self.0 as usize
            }
        }
    };
}

index_type! {
    /// A session of the partition.
    SessionIndex
}

index_type! {
    /// An instrument of the partition.
    InstrumentIndex
}

/// Lets a table of `$item` be indexed by `$index`.
macro_rules! indexed_by {
    ($index:ident, $item:ty) => {
        impl std::ops::Index<$index> for Vec<$item> {
            type Output = $item;

            #[inline]
            fn index(&self, index: $index) -> &$item {
                &self[$crate::collections::at::At(index.0)]
            }
        }

        impl std::ops::IndexMut<$index> for Vec<$item> {
            #[inline]
            fn index_mut(&mut self, index: $index) -> &mut $item {
                &mut self[$crate::collections::at::At(index.0)]
            }
        }
    };
}
pub(crate) use indexed_by;
