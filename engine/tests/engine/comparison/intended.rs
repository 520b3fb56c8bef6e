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
    Change {
        rules: 19,
        name: "a call with market orders has the model's price and volume",
        explains: |difference| {
            difference.any_market(Market::has_market_order)
                && difference.has_auction_event()
                && difference.newer.agrees_with_model()
        },
    },
    Change {
        rules: 19,
        name: "a call of limit orders that reach its range has the model's price and volume",
        explains: |difference| {
            difference.any_market(Market::has_limit_at_end_of_range)
                && difference.has_auction_event()
                && difference.newer.agrees_with_model()
        },
    },
    Change {
        rules: 19,
        name: "a market buy need only cover the market price, and reserves up to the collar",
        explains: |Difference { older, newer }| {
            let is_accepted = newer.text.contains("buy M") && newer.has_event("ok");
            let leaves_other_room = newer.before.has_market_order()
                && older.before.credit_in_use() != newer.before.credit_in_use();
            is_accepted && older.has_shortage()
                || leaves_other_room && (older.has_shortage() || newer.has_shortage())
        },
    },
    Change {
        rules: 20,
        name: "a call in which nothing can trade shows the surplus of its market orders",
        explains: |difference| {
            let has_only_surplus = |market: &Market| {
                let indicative = market.call.indicative();
                indicative.price.is_none() && indicative.surplus != 0
            };
            difference.any_market(has_only_surplus) && difference.has_auction_event()
        },
    },
];

impl Difference<'_> {
    fn has_auction_event(&self) -> bool {
        let has_event = |start| self.older.has_event(start) || self.newer.has_event(start);
        ["indicative", "result", "phase"].into_iter().any(has_event)
    }

    /// Whether the market has a property before or after the line, under either version.
    fn any_market(&self, has_property: impl Fn(&Market) -> bool) -> bool {
        let lines = [self.older, self.newer];
        lines.iter().any(|line| has_property(&line.before) || has_property(&line.after))
    }
}
