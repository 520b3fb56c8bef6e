//! Booked ledger entries by the caller's reference.
//!
//! References never expire: "not booked" must stay a safe reason to send an entry again. An old one
//! only becomes smaller: `references.rs`.

use crate::snapshot::{Reader, SnapshotError, Writer};
use sbe_schemas::types::{LedgerKind, LedgerKindCode};
use std::collections::BTreeMap;

/// What an entry books. Accounts and assets are indices, amounts are in 10^-8.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Posting {
    /// Kind of the entry.
    pub kind: LedgerKind,
    /// The asset.
    pub asset: u32,
    /// Above 0.
    pub amount: i128,
    /// The account that is debited, or whose funds are held or released.
    pub from: Option<u32>,
    /// The account that is credited.
    pub to: Option<u32>,
    /// Reference of the hold that it releases or spends; empty: none.
    pub hold: Box<[u8]>,
}

/// A booked entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Booking {
    /// Its content.
    pub posting: Posting,
    /// Of a hold: the amount that is still held.
    pub held: i128,
    /// Sequence of its command.
    pub seq: u64,
    /// Time of its command.
    pub time: u64,
}

/// The bookings of the last 30 days and the open holds. Before rules 15: all bookings.
#[derive(Default)]
pub struct Ledger(pub(crate) BTreeMap<Box<[u8]>, Booking>);

impl Ledger {
    /// The booking with this reference, without padding. `None` does not mean that an older one
    /// was never booked; [`Engine::check_ledger_post`](crate::Engine::check_ledger_post) knows.
    pub fn get(&self, reference: &[u8]) -> Option<&Booking> {
        self.0.get(reference)
    }

    pub(super) fn save(&self, w: &mut Writer<'_>) {
        w.count(self.0.len());
        for (reference, Booking { posting, held, seq, time }) in &self.0 {
            let Posting { kind, asset, amount, from, to, hold } = posting;
            w.blob(reference);
            w.u8(kind.code());
            w.u32(*asset);
            w.i128(*amount);
            [from, to].into_iter().for_each(|at| w.u32(at.map_or(0, |at| at + 1)));
            w.blob(hold);
            w.i128(*held);
            w.u64(*seq);
            w.u64(*time);
        }
    }

    pub(super) fn load(&mut self, r: &mut Reader<'_>) -> Result<(), SnapshotError> {
        for _ in 0..r.u32()? {
            let reference = r.blob()?.into();
            let kind = LedgerKindCode(r.u8()?);
            let posting = Posting {
                kind: r.known(kind.known())?,
                asset: r.u32()?,
                amount: r.i128()?,
                from: r.u32()?.checked_sub(1),
                to: r.u32()?.checked_sub(1),
                hold: r.blob()?.into(),
            };
            self.0.insert(
                reference,
                Booking { posting, held: r.i128()?, seq: r.u64()?, time: r.u64()? },
            );
        }
        Ok(())
    }
}
