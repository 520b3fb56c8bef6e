//! What some commands have done, in the form that their store takes.
//!
//! A database takes its most frequent rows typed: see `plain.rs` and `compact.rs`.

use crate::facts::compact::Compact;
use crate::facts::plain::Plain;
use crate::facts::{Changes, Wants};
use std::borrow::{Borrow, BorrowMut};

/// So many typed rows take the memory of an untyped one.
const TYPED_ROWS_PER_ROW: usize = 3;

/// The rows that are not in [`Changes`], for one layout.
pub(crate) enum TypedRows {
    Plain(Plain),
    Compact(Box<Compact>),
}

/// See the top of this file.
pub(crate) struct Collected {
    pub(crate) changes: Changes,
    pub(crate) typed: Option<TypedRows>,
}

impl Collected {
    pub(crate) fn new(wants: Wants, typed: Option<TypedRows>) -> Self {
        Self { changes: Changes::new(wants), typed }
    }

    pub(crate) fn rows(&self) -> usize {
        let typed = match &self.typed {
            None => 0,
            Some(TypedRows::Plain(plain)) => plain.count,
            Some(TypedRows::Compact(it)) => it.orders.len() + it.fills.len() + it.executions.len(),
        };
        self.changes.count + typed
    }

    /// What counts against the store's pace, which limits memory. The more a write has, the more
    /// changes of one order become one row.
    pub(crate) fn size(&self) -> usize {
        let Some(TypedRows::Plain(plain)) = &self.typed else {
            return self.rows() + self.changes.events.len();
        };
        let untyped: usize = self.changes.rows.iter().map(|rows| rows.all.len()).sum();
        let typed = (plain.orders.len() + plain.executions.len()) / TYPED_ROWS_PER_ROW;
        (untyped + typed).max(self.rows() / TYPED_ROWS_PER_ROW)
    }

    /// Removes rows and events.
    pub(crate) fn clear(&mut self) {
        self.changes.count = 0;
        self.changes.rows.clear();
        self.changes.packed.clear();
        self.changes.events.clear();
        match &mut self.typed {
            None => {}
            Some(TypedRows::Plain(plain)) => *plain = Plain::default(),
            Some(TypedRows::Compact(compact)) => **compact = Compact::default(),
        }
    }
}

impl Borrow<Changes> for Collected {
    fn borrow(&self) -> &Changes {
        &self.changes
    }
}

impl BorrowMut<Changes> for Collected {
    fn borrow_mut(&mut self) -> &mut Changes {
        &mut self.changes
    }
}
