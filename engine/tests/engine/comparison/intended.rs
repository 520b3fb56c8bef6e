//! The changes of an ordinary day that each rules version intends.
//!
//! An entry should recognise little besides its own change. A new rule that needs a wide entry, or
//! one that many days meet, deserves a second look.

use super::record::{Line, Market};
use engine::state::market::instrument::is_call;

/// The first line of a day whose events differ.
pub(super) struct Difference<'a> {
    pub(super) older: &'a Line,
    pub(super) newer: &'a Line,
}

pub(super) struct Change {
    pub(super) rules: u16,
    pub(super) name: &'static str,
    pub(super) explains: fn(&Difference<'_>) -> bool,
}

pub(super) const CHANGES: &[Change] = &[
    Change {
        rules: 17,
        name: "market orders join a call, and are not displayed",
        explains: |difference| {
            difference.any_market(|market| is_call(market.phase) && market.has_market_order())
        },
    },
    Change {
        rules: 17,
        name: "an auction outside its range is extended",
        explains: |difference| difference.newer.after.is_extended,
    },
    Change {
        rules: 17,
        name: "reports are carried over a reset",
        explains: |difference| difference.newer.has_event("carried"),
    },
    Change {
        rules: 17,
        name: "an outage ends with a recovery",
        explains: |difference| difference.newer.text == "operator: recover",
    },
];

impl Difference<'_> {
    /// Whether the market has a property before or after the line, under either version.
    fn any_market(&self, has_property: impl Fn(&Market) -> bool) -> bool {
        let lines = [self.older, self.newer];
        lines.iter().any(|line| has_property(&line.before) || has_property(&line.after))
    }
}
