//! Books and finds ledger references, recent and old, and keeps the indexes of recent ones.
//!
//! An entry is whole for 30 days, and a hold also while it is open. Then `old_references.rs` has it.

use super::Admin;
use super::ledger::{Booking, Posting};
use super::old_references::{Record, entry_key, reversal_key};
use super::requests::RETENTION_NS;
use std::collections::{BTreeMap, BTreeSet};

/// Old entries that each request compacts. A log of earlier rules can have millions.
const COMPACTIONS_MAX: usize = 16;

/// They follow from the ledger, so snapshots do not include them.
#[derive(Default)]
pub(crate) struct LedgerIndex {
    /// References of all but the open holds, by sequence.
    settled: BTreeMap<u64, Box<[u8]>>,
    /// References of the open holds, by sequence.
    holds: BTreeMap<u64, Box<[u8]>>,
    /// Account and sequence of the open holds.
    holders: BTreeSet<(Option<u32>, u64)>,
}

impl LedgerIndex {
    pub(super) fn add(&mut self, reference: &[u8], booking: &Booking) {
        if booking.held == 0 {
            self.settled.insert(booking.seq, reference.into());
        } else {
            self.holds.insert(booking.seq, reference.into());
            self.holders.insert((booking.posting.from, booking.seq));
        }
    }
}

impl Admin {
    /// Whether a reference was booked with this content; `None`: it was never booked.
    pub(crate) fn was_booked_as(&self, reference: &[u8], posting: &Posting) -> Option<bool> {
        match self.ledger.get(reference) {
            Some(booked) => Some(booked.posting == *posting),
            None => self.old_references.get(&entry_key(reference)).map(|old| old.is_of(posting)),
        }
    }

    pub(crate) fn book(&mut self, reference: &[u8], booking: Booking) {
        self.ledger_index.add(reference, &booking);
        if let Some(replaced) = self.ledger.0.insert(reference.into(), booking) {
            self.ledger_index.settled.remove(&replaced.seq);
        }
    }

    /// Takes an amount from a hold, and returns what is left; `None`: there is no such hold.
    pub(crate) fn draw_on_hold(&mut self, reference: &[u8], amount: i128) -> Option<i128> {
        let hold = self.ledger.0.get_mut(reference)?;
        hold.held -= amount;
        if hold.held == 0 {
            self.ledger_index.holds.remove(&hold.seq);
            self.ledger_index.holders.remove(&(hold.posting.from, hold.seq));
            self.ledger_index.add(reference, hold);
        }
        Some(hold.held)
    }

    pub(crate) fn note_reversal(&mut self, reference: &[u8], posting: &Posting, seq: u64) {
        self.old_references.insert(Record::new(reversal_key(reference), posting, seq));
    }

    pub(crate) fn compact_ledger(&mut self, now: u64) {
        for _ in 0..COMPACTIONS_MAX {
            let Some(oldest) = self.ledger_index.settled.first_entry() else { return };
            if now - self.ledger.0[oldest.get()].time <= RETENTION_NS {
                return;
            }
            let reference = oldest.remove();
            let Booking { posting, seq, .. } = self.ledger.0.remove(&reference).expect("indexed");
            self.old_references.insert(Record::new(entry_key(&reference), &posting, seq));
        }
    }
}

/// The sequence of an entry that is no longer whole.
pub fn old_booking(admin: &Admin, reference: &[u8]) -> Option<u64> {
    admin.old_references.get(&entry_key(reference)).map(Record::seq)
}

/// The sequence of the reversal of an entry.
pub fn reversal(admin: &Admin, reference: &[u8]) -> Option<u64> {
    admin.old_references.get(&reversal_key(reference)).map(Record::seq)
}

/// The open holds after a sequence, of one account or of all, with their references. Oldest first.
pub fn open_holds(
    admin: &Admin,
    account: Option<u32>,
    after: u64,
) -> impl Iterator<Item = (&[u8], &Booking)> {
    let index = &admin.ledger_index;
    let next = move |after: u64| {
        let first = after.checked_add(1)?;
        match account {
            None => index.holds.range(first..).next().map(|(seq, _)| *seq),
            _ => index.holders.range((account, first)..=(account, u64::MAX)).next().map(|it| it.1),
        }
    };
    std::iter::successors(next(after), move |seq| next(*seq)).map(|seq| {
        let reference = &index.holds[&seq];
        (&reference[..], &admin.ledger.0[reference])
    })
}
