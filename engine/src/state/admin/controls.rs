//! Controls over money: stopped deposits and withdrawals, and what needs an approval.
//!
//! Empty before rules 15. Next: `approvals.rs`, `daily_sums.rs` and `rules/admin/gate.rs`.

use super::approvals::Approvals;
use super::daily_sums::DailySums;
use crate::log::Rules;
use crate::snapshot::{Counts, Reader, SnapshotError, Writer};
use sbe_schemas::journal as j;
use sbe_schemas::types::Boolean;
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

#[derive(Default)]
pub(crate) struct Controls {
    /// By index.
    pub(crate) assets: BTreeMap<u32, AssetControls>,
    pub(crate) approves_busts: bool,
    pub(crate) approvals: Approvals,
    pub(crate) daily: DailySums,
    /// The log began under rules 16 or later, and has no ledger entry and no approval.
    pub(crate) has_only_first_deposits: bool,
}

impl Controls {
    pub(crate) fn of_asset(&self, asset: u32) -> AssetControls {
        self.assets.get(&asset).copied().unwrap_or_default()
    }

    pub(crate) fn save(&self, rules: Rules, w: &mut Writer<'_>) {
        let Self { assets, approves_busts, approvals, daily, has_only_first_deposits } = self;
        w.count(assets.len());
        for (at, AssetControls { stops_deposits, stops_withdrawals, approval_above }) in assets {
            w.u32(*at);
            w.flag(*stops_deposits);
            w.flag(*stops_withdrawals);
            w.i128(approval_above.unwrap_or(-1));
        }
        w.flag(*approves_busts);
        approvals.save(rules.tracks_approvals(), w);
        if rules.tracks_approvals() {
            daily.save(w);
            w.flag(*has_only_first_deposits);
        }
    }

    pub(crate) fn load(
        r: &mut Reader<'_>,
        rules: Rules,
        counts: &Counts,
    ) -> Result<Self, SnapshotError> {
        let mut controls = Self::default();
        for _ in 0..r.u32()? {
            let at = r.index_below(counts.assets)?;
            let stops_deposits = r.flag()?;
            let stops_withdrawals = r.flag()?;
            let approval_above = Some(r.i128()?).filter(|limit| *limit >= 0);
            controls
                .assets
                .insert(at, AssetControls { stops_deposits, stops_withdrawals, approval_above });
        }
        controls.approves_busts = r.flag()?;
        controls.approvals = Approvals::load(rules.tracks_approvals(), r)?;
        if rules.tracks_approvals() {
            controls.daily = DailySums::load(r, counts)?;
            controls.has_only_first_deposits = r.flag()?;
        }
        Ok(controls)
    }
}
