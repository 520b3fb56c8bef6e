//! State of administration: the catalog, recent requests, the ledger and lifecycle states.
//!
//! Orders never read or write it, so it allocates as it grows. Next: `rules/admin/`.

pub mod approvals;
pub mod calendar;
pub mod catalog;
pub mod controls;
mod daily_sums;
pub mod ledger;
mod old_references;
pub mod references;
pub mod requests;
pub mod subject;
pub mod trading;

use crate::log::Rules;
use crate::snapshot::{Counts, Reader, SnapshotError, Writer};
use approvals::{Decision, Pending};
use calendar::Calendar;
use catalog::Catalog;
use controls::{AssetControls, Controls};
use ledger::Ledger;
use old_references::OldReferences;
use references::LedgerIndex;
use requests::Requests;
use sbe_schemas::types::{EntityStatus, EntityStatusCode};
use std::collections::{BTreeMap, BTreeSet};
use trading::{PhaseFacts, Trading};

/// Everything that only admin requests change.
#[derive(Default)]
pub struct Admin {
    /// Reference data and credentials as operators wrote them.
    pub catalog: Catalog,
    pub(crate) calendar: Calendar,
    /// Recent requests with their results.
    pub requests: Requests,
    /// Recent ledger entries, and open holds.
    pub ledger: Ledger,
    /// Status of instruments.
    pub instruments: Statuses,
    /// Instruments that no list has any more, by index.
    pub(crate) archived: BTreeSet<u32>,
    /// Status of assets.
    pub assets: Statuses,
    /// When the credentials of sessions were revoked in this term, by index.
    pub(crate) revoked: BTreeMap<u32, u64>,
    pub(crate) trading: Trading,
    pub(crate) controls: Controls,
    old_references: OldReferences,
    ledger_index: LedgerIndex,
}

/// Lifecycle states by index.
#[derive(Default)]
pub struct Statuses(BTreeMap<u32, EntityStatus>);

impl Statuses {
    /// The status at this index.
    pub fn get(&self, at: u32) -> EntityStatus {
        self.0.get(&at).copied().unwrap_or(EntityStatus::Active)
    }

    pub(crate) fn set(&mut self, at: u32, status: EntityStatus) {
        self.0.insert(at, status);
    }
}

impl Admin {
    /// The commands that wait for an approval, by id.
    pub fn pending_approvals(&self) -> &BTreeMap<u64, Pending> {
        &self.controls.approvals.pending
    }

    /// The commands whose wait for an approval has ended in the last 30 days.
    pub fn decided_approvals(&self) -> &BTreeMap<u64, (Pending, Decision)> {
        &self.controls.approvals.decided
    }

    /// When the first pending command expires.
    pub fn next_approval_expiry(&self) -> u64 {
        self.controls.approvals.next_expiry().map_or(u64::MAX, |(time, _)| time)
    }

    /// What one author may move in an asset, by index, within a day without an approval.
    pub fn daily_limit(&self, asset: u32) -> Option<i128> {
        self.controls.daily.limits.get(&asset).copied()
    }

    /// Whether an instrument, by index, is archived.
    pub fn is_archived(&self, instrument: usize) -> bool {
        self.archived.contains(&(instrument as u32))
    }

    /// When an instrument, by index, closes permanently.
    pub fn expiry_time(&self, instrument: usize) -> Option<u64> {
        self.calendar.expiry_times.get(&(instrument as u32)).copied()
    }

    /// The controls of an asset, by index.
    pub fn asset_controls(&self, asset: u32) -> AssetControls {
        self.controls.of_asset(asset)
    }

    /// Whether the whole venue is blocked.
    pub fn is_venue_blocked(&self) -> bool {
        self.trading.is_blocked
    }

    /// The facts of an instrument, by index, or of the whole market.
    pub fn phase_facts(&self, instrument: Option<usize>) -> PhaseFacts {
        let trading = &self.trading;
        instrument
            .map_or(trading.market, |at| trading.instruments.get(at).copied().unwrap_or_default())
    }

    pub(crate) fn save(&self, rules: Rules, w: &mut Writer<'_>) {
        let Self {
            catalog,
            calendar,
            requests,
            ledger,
            instruments,
            archived,
            assets,
            revoked,
            trading,
            controls,
            old_references,
            ledger_index: _,
        } = self;
        catalog.save(w);
        if rules.schedules_groups() {
            calendar.save(w);
        }
        requests.save(w);
        ledger.save(w);
        for Statuses(statuses) in [instruments, assets] {
            w.count(statuses.len());
            for (at, status) in statuses {
                w.u32(*at);
                w.u8(status.code());
            }
        }
        w.count(revoked.len());
        for (at, time) in revoked {
            w.u32(*at);
            w.u64(*time);
        }
        if rules.derives_trading_state() {
            trading.save(w);
        }
        if rules.controls_money() {
            controls.save(rules, w);
            old_references.save(w);
        }
        if rules.completes_lifecycle() {
            w.count(archived.len());
            archived.iter().for_each(|at| w.u32(*at));
        }
    }

    pub(crate) fn load(
        &mut self,
        r: &mut Reader<'_>,
        rules: Rules,
        counts: &Counts,
    ) -> Result<(), SnapshotError> {
        self.catalog.load(r)?;
        if rules.schedules_groups() {
            self.calendar = Calendar::load(r, counts)?;
        }
        self.requests.load(r)?;
        self.ledger.load(r)?;
        self.ledger.0.iter().for_each(|(name, booking)| self.ledger_index.add(name, booking));
        for statuses in [&mut self.instruments, &mut self.assets] {
            for _ in 0..r.u32()? {
                let at = r.u32()?;
                let status = EntityStatusCode(r.u8()?);
                statuses.set(at, r.known(status.known())?);
            }
        }
        for _ in 0..r.u32()? {
            self.revoked.insert(r.u32()?, r.u64()?);
        }
        if rules.derives_trading_state() {
            self.trading = Trading::load(r, counts)?;
        }
        if rules.controls_money() {
            self.controls = Controls::load(r, rules, counts)?;
            self.old_references = OldReferences::load(r)?;
        }
        if rules.completes_lifecycle() {
            for _ in 0..r.u32()? {
                self.archived.insert(r.index_below(counts.instruments)?);
            }
        }
        Ok(())
    }
}
