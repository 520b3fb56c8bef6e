//! Reviews instruments and their fees.

use super::{Doubt, Setup, likewise, listed, shell_word};
use crate::{Config, FeeTier, Instrument};
use admin::entity::fields_of;
use std::collections::BTreeSet;

pub(super) fn uncharged_fees(setup: &Setup<'_>, settings: &Config) -> Option<Doubt> {
    // Fees may be set before the first instrument.
    setup.listed_instruments().next()?;
    let tiers = &settings.fee_tier;
    let with_assets = setup.listed_instruments().filter(|it| it.base.is_some());
    let groups = BTreeSet::from_iter(with_assets.map(|it| &it.fee_group));
    let has_own_tiers = |tier: &FeeTier, group: &Option<String>| {
        tiers.iter().any(|other| other.plan == tier.plan && other.fee_group == *group)
    };
    let applies = |tier: &FeeTier| {
        groups.contains(&tier.fee_group)
            || tier.fee_group.is_none() && groups.iter().any(|group| !has_own_tiers(tier, group))
    };
    let is_idle = |tier: &&FeeTier| (tier.maker_ppm != 0 || tier.taker_ppm != 0) && !applies(tier);
    let idle = BTreeSet::from_iter(tiers.iter().filter(is_idle).map(|tier| &tier.fee_group));
    idle.first()?;
    let name = |group: &&Option<String>| match group {
        Some(group) => format!("the group {group}"),
        None => "the tiers without a group".into(),
    };
    let kept = tiers.iter().filter(|tier| !idle.contains(&tier.fee_group));
    let remove = match super::schedule::inline_tables("tiers", kept.map(fields_of).collect()) {
        Some(tiers) => format!("remove them with `portcullis operate set fees {tiers}`"),
        None => "remove them".into(),
    };
    Some(Doubt {
        count: idle.len(),
        problem: format!(
            "no instrument can charge the fees of {}. Only an instrument with base and quote \
             charges fees, by the tiers of its fee_group",
            listed(idle.iter().map(name))
        ),
        fix: format!("list such an instrument, or {remove}"),
    })
}

pub(super) fn unbounded_reservations(setup: &Setup<'_>) -> Option<Doubt> {
    let is_unbounded = |it: &&Instrument| {
        it.base.is_some()
            && it.protection_bps == 0
            && it.static_band_bps == 0
            && it.price_max.is_none()
            && !setup.states(it, "protection_bps")
            && !setup.states(it, "static_band_bps")
    };
    let unbounded = Vec::from_iter(setup.listed_instruments().filter(is_unbounded));
    let first = unbounded.first()?;
    let highest = crate::default_price_max(first)?;
    Some(Doubt {
        count: unbounded.len(),
        problem: format!(
            "only its default bounds what a buy stop, or a market buy in an auction, reserves in \
             {}. For {} that is {highest} {} a unit",
            listed(unbounded.iter().map(|it| &it.symbol)),
            first.symbol,
            first.quote.as_deref().unwrap_or_default()
        ),
        fix: format!(
            "`portcullis operate set instrument {} protection_bps=500`{}; or state protection_bps, \
             price_max, or static_band_bps with reference_price, in the table or the import",
            shell_word(&first.symbol),
            likewise(unbounded.len())
        ),
    })
}
