//! Controls over money: stopped deposits and withdrawals, and commands that wait for an approval.
//!
//! Empty before rules 15. Next: `rules/admin/gate.rs` and `rules/admin/approvals.rs`.

use crate::log::command::append_slot;
use crate::snapshot::{Counts, Reader, SnapshotError, Writer};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{Boolean, CommandHead};
use std::collections::BTreeMap;

/// The controls of one asset.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct AssetControls {
    /// Nothing enters the venue.
    pub stops_deposits: bool,
    /// Nothing leaves it, except for what is held already.
    pub stops_withdrawals: bool,
    /// Larger amounts need an approval; `None`: none does.
    pub approval_above: Option<i128>,
}

impl AssetControls {
    /// As this command sets them.
    pub fn of(m: &j::AssetControls) -> Self {
        let is_set = |flag| flag == Boolean::True.into();
        Self {
            stops_deposits: is_set(m.stops_deposits),
            stops_withdrawals: is_set(m.stops_withdrawals),
            approval_above: is_set(m.needs_approval)
                .then(|| sbe_schemas::Amount::from(m.approval_above).mantissa()),
        }
    }

    /// Whether this amount needs an approval.
    pub fn is_above_limit(self, amount: i128) -> bool {
        self.approval_above.is_some_and(|limit| amount.saturating_abs() > limit)
    }
}

/// A command that can need an approval.
#[derive(Clone, Copy, Debug)]
pub enum Approvable {
    /// A ledger entry.
    Post(j::LedgerPost),
    /// The reversal of one.
    Reverse(j::LedgerReverse),
    /// A first deposit, or a deposit or withdrawal without a reference.
    Transfer(j::Transfer),
    /// A trade bust.
    Bust(j::TradeBust),
}

impl Approvable {
    fn read(slot: &[u8]) -> Option<Self> {
        let post = j::LedgerPost::read(slot).map(Self::Post);
        post.or_else(|_| j::LedgerReverse::read(slot).map(Self::Reverse))
            .or_else(|_| j::Transfer::read(slot).map(Self::Transfer))
            .or_else(|_| j::TradeBust::read(slot).map(Self::Bust))
            .ok()
    }

    /// Without its head, so that a repeat has the same bytes.
    pub(crate) fn slot(&self) -> Vec<u8> {
        let (head, mut slot) = (CommandHead::ZERO, Vec::new());
        match *self {
            Self::Post(m) => append_slot(&j::LedgerPost { head, ..m }, &mut slot),
            Self::Reverse(m) => append_slot(&j::LedgerReverse { head, ..m }, &mut slot),
            Self::Transfer(m) => append_slot(&j::Transfer { head, ..m }, &mut slot),
            Self::Bust(m) => append_slot(&j::TradeBust { head, ..m }, &mut slot),
        }
        slot
    }

    /// Two equal deposits without a reference are two payments.
    fn happens_once(&self) -> bool {
        !matches!(self, Self::Transfer(m) if m.initial != Boolean::True.into())
    }
}

/// A command that waits for an approval. Its sequence is its id.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Pending {
    /// The command.
    pub command: Approvable,
    /// When it was logged.
    pub time: u64,
    /// The id of its request.
    pub request_id: Box<[u8]>,
    /// Who sent it.
    pub author: Box<[u8]>,
}

#[derive(Default)]
pub(crate) struct Controls {
    /// By index.
    pub(crate) assets: BTreeMap<u32, AssetControls>,
    pub(crate) approves_busts: bool,
    pub(crate) pending: BTreeMap<u64, Pending>,
    /// Ids by slot, of the pending commands that happen at most once.
    ids: BTreeMap<Vec<u8>, u64>,
    /// The sequence of the last request that approved a command, and that command's id.
    pub(crate) granted: (u64, u64),
}

impl Controls {
    pub(crate) fn of_asset(&self, asset: u32) -> AssetControls {
        self.assets.get(&asset).copied().unwrap_or_default()
    }

    /// The id under which the same command waits already.
    pub(crate) fn find(&self, command: &Approvable) -> Option<u64> {
        if self.ids.is_empty() { None } else { self.ids.get(&command.slot()).copied() }
    }

    pub(crate) fn add(&mut self, id: u64, pending: Pending) {
        if pending.command.happens_once() {
            self.ids.insert(pending.command.slot(), id);
        }
        self.pending.insert(id, pending);
    }

    pub(crate) fn remove(&mut self, id: u64) {
        if let Some(pending) = self.pending.remove(&id) {
            self.ids.remove(&pending.command.slot());
        }
    }

    pub(crate) fn save(&self, w: &mut Writer<'_>) {
        let Self { assets, approves_busts, pending, ids: _, granted } = self;
        w.count(assets.len());
        for (at, AssetControls { stops_deposits, stops_withdrawals, approval_above }) in assets {
            w.u32(*at);
            w.flag(*stops_deposits);
            w.flag(*stops_withdrawals);
            w.i128(approval_above.unwrap_or(-1));
        }
        w.flag(*approves_busts);
        w.u64(granted.0);
        w.u64(granted.1);
        w.count(pending.len());
        for (id, Pending { command, time, request_id, author }) in pending {
            w.u64(*id);
            w.blob(&command.slot());
            w.u64(*time);
            w.blob(request_id);
            w.blob(author);
        }
    }

    pub(crate) fn load(r: &mut Reader<'_>, counts: &Counts) -> Result<Self, SnapshotError> {
        let mut controls = Self::default();
        for _ in 0..r.u32()? {
            let at = r.index_below(counts.assets)?;
            let (stops_deposits, stops_withdrawals) = (r.flag()?, r.flag()?);
            let approval_above = Some(r.i128()?).filter(|limit| *limit >= 0);
            controls
                .assets
                .insert(at, AssetControls { stops_deposits, stops_withdrawals, approval_above });
        }
        (controls.approves_busts, controls.granted) = (r.flag()?, (r.u64()?, r.u64()?));
        for _ in 0..r.u32()? {
            let (id, command) = (r.u64()?, Approvable::read(r.blob()?));
            let (command, time) = (r.known(command)?, r.u64()?);
            controls.add(
                id,
                Pending { command, time, request_id: r.blob()?.into(), author: r.blob()?.into() },
            );
        }
        Ok(controls)
    }
}
