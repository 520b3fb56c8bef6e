//! Settings of a file that are valid, but probably not meant.

use crate::{Config, Instrument};
use admin::reference::Status;
use std::fmt::Display;

/// Names in one message.
const NAMES_MAX: usize = 10;

/// The first names, and the number of the others.
pub fn listed(names: impl ExactSizeIterator<Item = impl Display>) -> String {
    let others = names.len().saturating_sub(NAMES_MAX);
    let first = Vec::from_iter(names.take(NAMES_MAX).map(|name| name.to_string())).join(", ");
    if others == 0 { first } else { format!("{first} and {others} more") }
}

impl Config {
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
