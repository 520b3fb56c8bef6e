//! Lists: which open orders depend on each other, and how (docs/rulebook.md §1.5).
//!
//! The two or three orders of a list form a ring. `rules/orders/lists.rs` decides what follows when
//! one of them trades or ends.

use crate::snapshot::{Reader, SnapshotError, Writer};
use crate::state::book::Books;
use crate::state::book::slot::Slot;
use crate::state::orders::table::Orders;

/// Part of an order in its list.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[repr(u8)]
pub enum ListRole {
    /// It depends on no other order.
    #[default]
    Single = 0,
    /// The others wait until it has traded.
    Entry = 1,
    /// It waits for the entry, outside of the book, and reserves nothing.
    Exit = 2,
    /// One of two of which only one can trade: the one that reserves for both.
    Covering = 3,
    /// The other one of these two.
    Covered = 4,
}

impl ListRole {
    /// Whether it is one of two orders of which only one can trade.
    #[inline]
    pub const fn has_other(self) -> bool {
        matches!(self, Self::Covering | Self::Covered)
    }

    /// Whether the order needs a share of its account's limits and balances.
    #[inline]
    pub const fn reserves(self) -> bool {
        !matches!(self, Self::Exit | Self::Covered)
    }

    const fn of(code: u8) -> Option<Self> {
        match code {
            1 => Some(Self::Entry),
            2 => Some(Self::Exit),
            3 => Some(Self::Covering),
            4 => Some(Self::Covered),
            _ => None,
        }
    }
}

impl Orders {
    /// Makes a ring of these orders.
    pub(crate) fn link(&mut self, slots: &[Slot]) {
        let after = slots.iter().cycle().skip(1);
        slots.iter().zip(after).for_each(|(slot, next)| self.get_mut(*slot).next_in_list = *next);
    }

    /// The other orders of its list, at most two.
    pub(crate) fn others(&self, slot: Slot) -> [Option<Slot>; 2] {
        let next = self.get(slot).next_in_list.some();
        let after = next.and_then(|next| self.get(next).next_in_list.some());
        [next, after.filter(|after| *after != slot)]
    }

    /// Takes an order out of its ring.
    pub(crate) fn unlink(&mut self, slot: Slot) {
        let others = self.others(slot);
        self.get_mut(slot).next_in_list = Slot::NONE;
        match others {
            [Some(only), None] => self.get_mut(only).next_in_list = Slot::NONE,
            [Some(a), Some(b)] => self.link(&[a, b]),
            _ => {}
        }
    }

    /// Saves the orders that are in a list, by slot.
    pub(crate) fn save_lists(&self, books: &Books, w: &mut Writer<'_>) {
        let live = (0..books.used_slots()).map(Slot).filter(|slot| books.lives(*slot));
        let listed = live.filter(|slot| self.get(*slot).role != ListRole::Single);
        w.count(listed.clone().count());
        for slot in listed {
            let order = self.get(slot);
            w.u32(slot.0);
            w.u32(order.next_in_list.0);
            w.u8(order.role as u8);
        }
    }

    /// Loads them after the orders.
    pub(crate) fn load_lists(
        &mut self,
        r: &mut Reader<'_>,
        books: &Books,
    ) -> Result<(), SnapshotError> {
        let count = r.u32()?;
        let mut listed = Vec::new();
        for _ in 0..count {
            let slot = Slot(r.u32()?);
            let next = Slot(r.u32()?);
            let role = ListRole::of(r.u8()?);
            let lives = |slot: Slot| slot.0 < books.used_slots() && books.lives(slot);
            let fine = lives(slot) && (next == Slot::NONE || lives(next) && next != slot);
            r.check(fine && self.get(slot).role == ListRole::Single, "an impossible list")?;
            let role = r.known(role)?;
            let order = self.get_mut(slot);
            order.role = role;
            order.next_in_list = next;
            listed.push(slot);
        }
        for slot in listed {
            r.check(self.is_ring(slot), "an impossible list")?;
        }
        Ok(())
    }

    /// Whether two or three orders with fitting roles lead back to this one.
    fn is_ring(&self, slot: Slot) -> bool {
        let role = self.get(slot).role;
        let fits = |other: Slot| match role {
            ListRole::Single => false,
            ListRole::Entry => self.get(other).role == ListRole::Exit,
            ListRole::Exit => matches!(self.get(other).role, ListRole::Entry | ListRole::Exit),
            ListRole::Covering => self.get(other).role == ListRole::Covered,
            ListRole::Covered => self.get(other).role == ListRole::Covering,
        };
        let next_of = |slot: Slot| self.get(slot).next_in_list;
        match self.others(slot) {
            [Some(a), None] => next_of(a) == slot && fits(a),
            [Some(a), Some(b)] => !role.has_other() && next_of(b) == slot && fits(a) && fits(b),
            // Its entry has ended, and it enters in a later slice.
            _ => role == ListRole::Exit,
        }
    }
}
