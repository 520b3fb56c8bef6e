//! Reviews instruments and their fees.

use super::{Doubt, Setup, likewise, listed, shell_word};
use crate::planning::phases::concerns;
use crate::{Config, FeeTier, Instrument};
use admin::reference::BandAction;
use engine::state::market::instrument::is_call;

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
    let with_rebate = setup.store.listed_instruments().filter(has_rebate);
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
    let unbounded = Vec::from_iter(setup.store.listed_instruments().filter(is_unbounded));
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
