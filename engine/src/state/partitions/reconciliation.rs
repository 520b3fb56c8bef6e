//! What partition 1 knows of the last link epoch's reconciliation. Since rules 17.
//!
//! It stays until the next epoch, so the operator can read it after `reopen` too. Next:
//! `rules/partitions/epochs.rs`.

use super::funds::{BalanceKey, save_by_balance};
use crate::snapshot::{Reader, SnapshotError, Writer};
use crate::state::engine::Engine;
use crate::state::saved_messages::{load_message, save_message};
use sbe_schemas::journal as j;
use std::collections::BTreeMap;
use zerocopy::IntoBytes;

#[derive(Default)]
pub(crate) struct Reconciliation {
    /// By peer: where this log stood when the epoch began.
    pub(crate) own: BTreeMap<u8, j::LinkEpoch>,
    /// In partition 1: the same of each peer that has restated its moves.
    pub(crate) restated: BTreeMap<u8, j::LinkEpoch>,
    /// In partition 1: what the reconciliation has added to the funds that are placed here.
    pub(crate) corrections: BTreeMap<BalanceKey, i128>,
}

impl Reconciliation {
    pub(crate) fn correct(&mut self, key: BalanceKey, amount: i128) {
        let sum = self.corrections.remove(&key).unwrap_or(0).saturating_add(amount);
        if sum != 0 {
            self.corrections.insert(key, sum);
        }
    }
}

/// What the logs of partition 1 and of a peer had of each other when the epoch began.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkLoss {
    /// The further partition.
    pub peer: u8,
    /// At least so many entries that the peer has applied are missing in the log of partition 1.
    pub lost_by_first: u64,
    /// The same in the other direction.
    pub lost_by_peer: u64,
    /// The last trade in the peer's log before the epoch; 0: none.
    pub last_trade_id: u64,
}

/// Whether this log has had a new epoch under rules 17.
pub fn has_reconciled(engine: &Engine) -> bool {
    !engine.partitions.reconciliation.own.is_empty()
}

/// While the cause `RESTORE` lasts: the peers that it waits for. In partition 1, those whose
/// moves are still unknown.
pub fn unreconciled_peers(engine: &Engine) -> impl Iterator<Item = u8> {
    let Reconciliation { own, restated, .. } = &engine.partitions.reconciliation;
    own.keys().copied().filter(|peer| !restated.contains_key(peer))
}

/// In partition 1: one for each peer that has restated its moves.
pub fn link_losses(engine: &Engine) -> impl Iterator<Item = LinkLoss> {
    let Reconciliation { own, restated, .. } = &engine.partitions.reconciliation;
    restated.iter().filter_map(|(peer, theirs)| {
        let own = own.get(peer)?;
        Some(LinkLoss {
            peer: *peer,
            lost_by_first: theirs.received.get().saturating_sub(own.queued.get()),
            lost_by_peer: own.received.get().saturating_sub(theirs.queued.get()),
            last_trade_id: theirs.last_trade_id.get(),
        })
    })
}

/// The last trade of this partition before the current epoch; 0: none.
pub fn last_trade_before_epoch(engine: &Engine) -> u64 {
    engine.trades.last_before_skip()
}

/// In partition 1: the balances whose moves did not add up, with what it has added to them.
pub fn corrections(engine: &Engine) -> &BTreeMap<BalanceKey, i128> {
    &engine.partitions.reconciliation.corrections
}

impl Engine {
    pub(super) fn save_reconciliation(&self, w: &mut Writer<'_>) {
        let Reconciliation { own, restated, corrections } = &self.partitions.reconciliation;
        for positions in [own, restated] {
            w.count(positions.len());
            for (peer, position) in positions {
                w.u8(*peer);
                save_message(w, position.as_bytes());
            }
        }
        save_by_balance(w, corrections);
    }

    pub(super) fn load_reconciliation(&mut self, r: &mut Reader<'_>) -> Result<(), SnapshotError> {
        let mut loaded = Reconciliation::default();
        for positions in [&mut loaded.own, &mut loaded.restated] {
            for _ in 0..r.u32()? {
                positions.insert(r.u8()?, load_message(r)?);
            }
        }
        for _ in 0..r.u32()? {
            loaded.corrections.insert(self.load_balance_key(r)?, r.i128()?);
        }
        self.partitions.reconciliation = loaded;
        Ok(())
    }
}
