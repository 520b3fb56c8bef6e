//! What makes an account's balances in several partitions one balance. Since rules 17.
//!
//! A *move* changes where funds are, and not whose they are. The *booked* balance leaves moves out,
//! so its sum over the partitions is the venue's at any positions of their logs. Next:
//! `rules/partitions/funds.rs`.

use super::resources::{FUNDS, Resource};
use super::transfers::net_received;
use crate::log::Rules;
use crate::snapshot::{Reader, SnapshotError, Writer};
use crate::state::admin::approvals::Approvable;
use crate::state::engine::Engine;
use crate::state::risk::balances::Balance;
use sbe_schemas::header::text;
use sbe_schemas::types::BalanceName;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

/// One balance of this partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct BalanceKey {
    /// The index of its account.
    pub account: u32,
    /// The index of its asset.
    pub asset: u32,
}

impl BalanceKey {
    pub(crate) const fn all_of(account: u32) -> RangeInclusive<Self> {
        Self { account, asset: 0 }..=Self { account, asset: u32::MAX }
    }

    /// Its name for other partitions.
    pub fn name(self, engine: &Engine) -> BalanceName {
        let accounts = engine.risk.accounts();
        BalanceName {
            firm: accounts.firm_of(self.account).number.into(),
            account: accounts.get(self.account).name,
            asset: engine.risk.money().asset_name(self.asset),
            asset_name: engine.risk.money().full_name(self.asset),
            kind: FUNDS,
        }
    }

    pub(super) fn save(self, w: &mut Writer<'_>) {
        w.u32(self.account);
        w.u32(self.asset);
    }

    /// What orders and withdrawals can use in this partition.
    pub fn available(self, engine: &Engine) -> i128 {
        engine.risk.money().balance(self.account, self.asset).available()
    }
}

#[derive(Default)]
pub(crate) struct SharedFunds {
    /// What has moved here, less what has moved away.
    moved: BTreeMap<BalanceKey, i128>,
    /// The sums of `moved` by asset.
    moved_by_asset: BTreeMap<u32, i128>,
    /// In partition 1 what funded accounts owe, and elsewhere what is still to be sent there.
    pub(crate) debts: BTreeMap<BalanceKey, i128>,

    /// In partition 1: the ledger references that are left to another one.
    pub(crate) claims: BTreeMap<Box<[u8]>, u8>,
}

impl SharedFunds {
    pub(crate) fn count_move(&mut self, key: BalanceKey, amount: i128) {
        let by_asset = self.moved_by_asset.entry(key.asset).or_default();
        *by_asset = by_asset.saturating_add(amount);
        let moved = self.moved.remove(&key).unwrap_or(0).saturating_add(amount);
        if moved != 0 {
            self.moved.insert(key, moved);
        }
    }

    /// The first asset from this one on of which the account has had a move.
    pub(crate) fn first_moved_from(&self, first: BalanceKey) -> Option<u32> {
        self.moved
            .range(first..=BalanceKey { asset: u32::MAX, ..first })
            .next()
            .map(|(key, _)| key.asset)
    }

    pub(crate) fn is_in_debt(&self, account: u32) -> bool {
        self.debts.range(BalanceKey::all_of(account)).next().is_some()
    }

    /// Each balance that has had moves, with their sum.
    pub(crate) fn moves(&self) -> impl Iterator<Item = (BalanceKey, i128)> {
        self.moved.iter().map(|(key, amount)| (*key, *amount))
    }
}

/// This partition's part of a balance in the venue. It can be negative.
pub fn booked(engine: &Engine, account: u32, asset: u32) -> Balance {
    let balance = engine.risk.money().balance(account, asset);
    let moved = engine.partitions.funds.moved.get(&BalanceKey { account, asset });
    Balance { total: balance.total - moved.unwrap_or(&0), ..balance }
}

/// The same for each asset that an account has had here.
pub fn booked_balances(engine: &Engine, account: u32) -> BTreeMap<u32, Balance> {
    let held = engine.risk.money().balances_of(account).map(|(asset, _)| asset);
    let moved =
        engine.partitions.funds.moved.range(BalanceKey::all_of(account)).map(|(key, _)| key.asset);
    held.chain(moved).map(|asset| (asset, booked(engine, account, asset))).collect()
}

/// What has entered the venue in this partition, less what has left it here.
pub fn net_deposits(engine: &Engine, asset: u32) -> i128 {
    let moved = engine.partitions.funds.moved_by_asset.get(&asset).unwrap_or(&0);
    engine.risk.money().deposited(asset) - net_received(engine, asset) - moved
}

/// The peers that were linked with rules 17 or later on both sides.
pub fn sharing_peers(engine: &Engine) -> impl Iterator<Item = u8> {
    let links = engine.partitions.links.iter();
    links
        .filter(|link| Rules::new(link.last_peer.rules.get().max(1)).shares_funds())
        .map(|link| link.peer)
}

/// A peer that is down, and has only been linked under earlier rules. Its references and debts are
/// unknown.
pub fn unheard_peer(engine: &Engine) -> Option<u8> {
    let down =
        engine.partitions.links.iter().filter(|link| !link.is_up && link.defined.sessions != 0);
    down.map(|link| link.peer).find(|peer| {
        engine.rules.shares_funds() && sharing_peers(engine).all(|sharing| sharing != *peer)
    })
}

/// Whether the last recall for a balance is still on its way.
pub fn is_recalling(engine: &Engine, key: BalanceKey) -> bool {
    engine.partitions.asks.open.contains_key(&Resource::Funds(key))
}

/// In partition 1: the other partition that alone may book this reference.
pub fn claimant(engine: &Engine, reference: &[u8]) -> Option<u8> {
    engine.partitions.funds.claims.get(reference).copied()
}

/// Whether a ledger entry with this reference waits for its approval.
pub fn awaits_approval(engine: &Engine, reference: &[u8]) -> bool {
    let mut all = engine.admin.pending_approvals().values();
    all.any(|pending| matches!(&pending.command, Approvable::Post(post) if text(&post.reference) == reference))
}

impl Engine {
    pub(crate) fn save_shared_funds(&self, w: &mut Writer<'_>) {
        let SharedFunds { moved, moved_by_asset: _, debts, claims } = &self.partitions.funds;
        save_by_balance(w, moved);
        save_by_balance(w, debts);

        w.count(claims.len());
        for (reference, partition) in claims {
            w.blob(reference);
            w.u8(*partition);
        }
        self.save_reconciliation(w);
        self.save_handovers(w);
        self.save_asks(w);
        self.save_waiting_room(w);
        self.save_shared_volumes(w);
        self.save_balance_rows(w);
    }

    pub(crate) fn load_shared_funds(&mut self, r: &mut Reader<'_>) -> Result<(), SnapshotError> {
        let mut funds = SharedFunds::default();
        for _ in 0..r.u32()? {
            funds.count_move(self.load_balance_key(r)?, r.i128()?);
        }
        for _ in 0..r.u32()? {
            let key = self.load_balance_key(r)?;
            funds.debts.insert(key, r.i128()?);
            self.risk.set_watched(key.account, true);
        }

        for _ in 0..r.u32()? {
            funds.claims.insert(r.blob()?.into(), r.u8()?);
        }
        self.partitions.funds = funds;
        self.load_reconciliation(r)?;
        self.load_handovers(r)?;
        self.load_asks(r)?;
        self.load_waiting_room(r)?;
        self.load_shared_volumes(r)?;
        self.load_balance_rows(r)?;
        self.partitions.find_due();
        Ok(())
    }

    pub(super) fn load_balance_key(&self, r: &mut Reader<'_>) -> Result<BalanceKey, SnapshotError> {
        let key = BalanceKey { account: r.u32()?, asset: r.u32()? };
        let is_known = key.account < self.risk.accounts().count()
            && key.asset < self.risk.money().assets_len();
        r.check(is_known, "funds of an unknown account or asset")?;
        Ok(key)
    }
}

pub(super) fn save_by_balance(w: &mut Writer<'_>, map: &BTreeMap<BalanceKey, i128>) {
    w.count(map.len());
    for (key, value) in map {
        key.save(w);
        w.i128(*value);
    }
}
