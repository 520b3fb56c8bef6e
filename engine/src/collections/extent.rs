//! Reports where the tables are in memory and how much of each is in use.
//!
//! `partition/residency.rs` has the memory after that populated before the engine reaches it. A new
//! table belongs in the [`Tables`] implementation of its owner. No state depends on an address.

use std::collections::VecDeque;

/// The memory of one table.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Extent {
    pub(crate) address: usize,
    pub(crate) used_bytes: usize,
    pub(crate) capacity_bytes: usize,
}

impl Extent {
    /// A table of which only the first `used` entries are accessed so far.
    pub(crate) fn prefix<T>(table: &Vec<T>, used: usize) -> Self {
        Self {
            address: table.as_ptr().addr(),
            used_bytes: used * size_of::<T>(),
            capacity_bytes: table.capacity() * size_of::<T>(),
        }
    }
}

/// Something that owns tables.
pub(crate) trait Tables {
    /// Calls `visit` with each table, always in the same order.
    fn visit_tables(&self, visit: &mut impl FnMut(Extent));
}

impl<T> Tables for Vec<T> {
    fn visit_tables(&self, visit: &mut impl FnMut(Extent)) {
        visit(Extent::prefix(self, self.len()));
    }
}

impl<T> Tables for VecDeque<T> {
    fn visit_tables(&self, visit: &mut impl FnMut(Extent)) {
        // The second slice lies at the start of the buffer, also when it is empty.
        let (front, wrapped) = self.as_slices();
        let address = wrapped.as_ptr().addr();
        let used_bytes = front.as_ptr_range().end.addr().saturating_sub(address);
        visit(Extent { address, used_bytes, capacity_bytes: self.capacity() * size_of::<T>() });
    }
}

/// Implements [`Tables`] by the listed fields.
macro_rules! tables {
    ($owner:ident$(<$($parameter:ident),+>)?: $($field:ident),+) => {
        impl$(<$($parameter),+>)? $crate::collections::extent::Tables
            for $owner$(<$($parameter),+>)?
        {
            fn visit_tables(&self, visit: &mut impl FnMut($crate::collections::extent::Extent)) {
                $($crate::collections::extent::Tables::visit_tables(&self.$field, visit);)+
            }
        }
    };
}

pub(crate) use tables;
