//! Settings that are valid, but probably not meant.

use crate::{Account, Config, Instrument};
use admin::tables::Status;
use std::collections::{BTreeSet, HashSet};

/// Names in one warning.
const NAMES_MAX: usize = 10;

impl crate::ConfigFile {
    /// Advice for partition 1 of a venue with a web gateway, until its file has made the choice.
    pub fn isolation_warning(&self) -> Option<String> {
        let Config { venue, session, .. } = &self.config;
        let is_undecided = venue.partitions.is_some()
            && venue.partition == 1
            && self.options.halt_without_first_partition.is_none();
        let of_web_gateway = session.iter().find(|session| session.acts_for_others)?;
        is_undecided.then(|| {
            format!(
                "the web gateway's session {} is direct: while partition 1 is down, its clients \
                 trade against orders that routed members cannot cancel; set \
                 venue.halt_without_first_partition to true, or to false to accept that",
                of_web_gateway.comp_id
            )
        })
    }
}

impl Config {
    /// What `portcullis check` warns of.
    pub fn warnings(&self) -> Vec<String> {
        let quotes = self.instrument.iter().filter_map(|i| i.quote.as_deref());
        let rated = self.asset.iter().filter(|asset| asset.rate.is_some()).map(|a| a.name.as_str());
        let needs_rates = self.fee_tier.iter().any(|tier| tier.volume_min.is_some())
            || self.account.iter().any(|account| account.open_notional_max.is_some())
            || self.firm.iter().any(|firm| firm.open_notional_max.is_some());
        let unrated = missing_rates(quotes.collect(), rated.collect()).filter(|_| needs_rates);
        self.unfunded_beside_funded()
            .into_iter()
            .chain(unrated)
            .chain(self.fixed_epoch_warning())
            .collect()
    }

    /// A warning if the feed's epoch cannot rise by itself.
    pub fn fixed_epoch_warning(&self) -> Option<String> {
        (self.feed.epoch != 0).then(|| {
            "feed.epoch is fixed: after a power loss or a restore, sequence numbers of the feed \
             can repeat, and subscribers keep wrong books; remove the key, or raise it then"
                .into()
        })
    }

    /// A warning if an instrument that is not closed has expired by this time.
    pub fn passed_expiries(&self, now_ns: u64) -> Option<String> {
        let has_passed = |i: &&Instrument| {
            i.status != Some(Status::Closed)
                && self.expiry_of(&*i.symbol, i).is_ok_and(|time| (1..=now_ns).contains(&time))
        };
        let symbols =
            Vec::from_iter(self.instrument.iter().filter(has_passed).map(|i| i.symbol.clone()));
        (!symbols.is_empty()).then(|| {
            format!(
                "expires_at has passed: {}. A venue rejects such an edit, and a first start ends the \
                 instrument for good; correct the time, or set status = \"closed\"",
                listed(&symbols)
            )
        })
    }

    fn unfunded_beside_funded(&self) -> Option<String> {
        let is_funded = |account: &&Account| account.funded.unwrap_or(!account.deposit.is_empty());
        let (funded, unfunded): (Vec<_>, Vec<_>) = self.account.iter().partition(is_funded);
        let defined: HashSet<_> = self.account.iter().map(|a| (a.firm, a.name.as_str())).collect();
        let implicit = self.session.iter().filter(|s| {
            let account = (s.firm, s.account.as_deref().unwrap_or_default());
            !s.drop_copy && !s.acts_for_others && !defined.contains(&account)
        });
        let names: Vec<String> = unfunded
            .iter()
            .map(|account| format!("account {}/{}", account.firm, account.name))
            .chain(implicit.map(|session| format!("session {}", session.comp_id)))
            .collect();
        (!funded.is_empty() && !names.is_empty()).then(|| {
            format!(
                "unfunded beside funded accounts: {}. They can sell what they do not have, and the \
                 buyer can withdraw it; give each an account with funded = true",
                listed(&names)
            )
        })
    }
}

/// A warning if there are several quote assets, and some have no rate.
pub(crate) fn missing_rates(quotes: BTreeSet<&str>, rated: BTreeSet<&str>) -> Option<String> {
    let unrated: Vec<String> = quotes.difference(&rated).map(|name| (*name).into()).collect();
    (quotes.len() > 1 && !unrated.is_empty()).then(|| {
        format!(
            "quote assets without a rate: {}. Fee tiers and notional limits cannot value trades in \
             them; set `rate` of each asset",
            listed(&unrated)
        )
    })
}

fn listed(names: &[String]) -> String {
    match names.split_at_checked(NAMES_MAX) {
        Some((first, rest @ [_, ..])) => format!("{} and {} more", first.join(", "), rest.len()),
        _ => names.join(", "),
    }
}
