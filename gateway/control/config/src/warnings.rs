//! Settings of a file that are valid, but probably not meant. `review/` has those that commands can
//! cause too.

use crate::review::listed;
use crate::{Config, Instrument};
use admin::reference::Status;

impl Config {
    /// The review of this file, and the warning about its feed.
    pub fn warnings(&self, now_ns: u64, is_first_start: bool) -> Vec<String> {
        let review = self.review(now_ns, is_first_start).into_iter().map(|finding| finding.text);
        review.chain(self.fixed_epoch_warning()).collect()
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
