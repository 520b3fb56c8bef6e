//! Reviews instruments and their fees.

use super::{Doubt, Setup, likewise, listed, shell_word};
use crate::planning::phases::concerns;
use crate::{Config, FeeTier, Instrument};
use admin::Kind;
use admin::entity::fields_of;
use admin::reference::BandAction;
use engine::state::market::instrument::is_call;
use std::collections::BTreeSet;

pub(super) fn uncharged_fees(setup: &Setup<'_>, settings: &Config) -> Option<Doubt> {
    // Fees may be set before the first instrument.
    setup.listed_instruments().next()?;
    let tiers = &settings.fee_tier;
    let with_assets = setup.listed_instruments().filter(|it| it.base.is_some());
    let groups = BTreeSet::from_iter(with_assets.map(|it| &it.fee_group));
    let applies = |tier: &FeeTier| groups.iter().any(|group| is_for_group(tier, group, tiers));
    let is_idle = |tier: &&FeeTier| (tier.maker_ppm != 0 || tier.taker_ppm != 0) && !applies(tier);
    let idle = BTreeSet::from_iter(tiers.iter().filter(is_idle).map(|tier| &tier.fee_group));
    idle.first()?;
    let name = |group: &&Option<String>| match group {
        Some(group) => format!("the group {group}"),
        None => "the tiers without a group".into(),
    };
    let (removed, kept): (Vec<_>, Vec<_>) =
        tiers.iter().partition(|tier| idle.contains(&tier.fee_group));
    let kept = kept.into_iter().map(fields_of).collect();
    let remove = match super::schedule::inline_tables("tiers", kept) {
        _ if setup.has_any_in_file(Kind::Fees, &removed) => {
            "remove their [[fee_tier]] tables from the file, and restart".into()
        }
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

/// Whether some account pays the rates of a tier in the instruments of a fee group.
fn is_for_group(tier: &FeeTier, group: &Option<String>, tiers: &[FeeTier]) -> bool {
    let is_own = |other: &FeeTier| other.plan == tier.plan && other.fee_group == *group;
    tier.fee_group == *group || tier.fee_group.is_none() && !tiers.iter().any(is_own)
}

pub(super) fn auction_rebates(setup: &Setup<'_>, settings: &Config) -> Option<Doubt> {
    if settings.venue.auction_rebates.is_some() {
        return None;
    }
    let tiers = &settings.fee_tier;
    let rebates = Vec::from_iter(tiers.iter().filter(|tier| tier.maker_ppm < 0));
    rebates.first()?;
    let has_rebate = |it: &&Instrument| {
        it.base.is_some() && rebates.iter().any(|tier| is_for_group(tier, &it.fee_group, tiers))
    };
    let with_rebate = setup.listed_instruments().filter(has_rebate);
    let exposed = Vec::from_iter(with_rebate.filter(|it| has_auctions(setup, settings, it)));
    exposed.first()?;
    Some(Doubt {
        count: exposed.len(),
        problem: format!(
            "an auction of {} pays the rebate of a negative maker_ppm to both sides, also to a \
             member that trades with itself",
            listed(exposed.iter().map(|it| &it.symbol))
        ),
        fix: "`portcullis operate set venue auction_rebates=false`, or state it as true".into(),
    })
}

/// Whether an instrument is in a call, or its schedule, its price bands or its listing begin one.
fn has_auctions(setup: &Setup<'_>, settings: &Config, instrument: &Instrument) -> bool {
    let number = setup.store.names.instruments.get(&instrument.symbol);
    let known = number.and_then(|number| setup.engine.instruments().get(*number as usize - 1));
    let mut lines = settings.schedule.iter().filter(|line| concerns(line, instrument));
    instrument.band_action == BandAction::Auction
        || lines.any(|line| is_call(line.phase.known()))
        || is_call(instrument.phase.known())
        || known.is_some_and(|known| is_call(known.phase))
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
