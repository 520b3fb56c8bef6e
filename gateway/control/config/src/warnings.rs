//! Settings of a file that are valid, but probably not meant. `review/` has those that commands can
//! cause too.

use crate::review::listed;
use crate::{Config, Instrument};
use admin::reference::Status;
use std::collections::BTreeSet;

impl Config {
    /// The review of this file, and the warnings about its rates and its feed.
    pub fn warnings(&self, now_ns: u64, is_first_start: bool) -> Vec<String> {
        let review = self.review(now_ns, is_first_start).into_iter().map(|finding| finding.text);
        review.chain(self.rates_warning()).chain(self.fixed_epoch_warning()).collect()
    }

    /// Advice for partition 1 of a venue with a web gateway, until its file has made the choice.
    pub fn isolation_warning(&self) -> Option<String> {
        let Config { venue, session, .. } = self;
        let is_undecided = venue.partitions.is_some()
            && venue.partition == 1
            && venue.halt_without_first_partition.is_none();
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

    fn rates_warning(&self) -> Option<String> {
        let quotes = self.instrument.iter().filter_map(|i| i.quote.as_deref());
        let rated = self.asset.iter().filter(|asset| asset.rate.is_some()).map(|a| a.name.as_str());
        let needs_rates = self.fee_tier.iter().any(|tier| tier.volume_min.is_some())
            || self.account.iter().any(|account| account.open_notional_max.is_some())
            || self.firm.iter().any(|firm| firm.open_notional_max.is_some());
        missing_rates(quotes.collect(), rated.collect()).filter(|_| needs_rates)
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
                listed(symbols.iter())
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
            listed(unrated.iter())
        )
    })
}
