//! The changes of an ordinary day that each rules version intends.
//!
//! An entry should recognise little besides its own change. A new rule that needs a wide entry, or
//! one that many days meet, deserves a second look.

use super::record::{Line, Market};
use engine::state::market::instrument::is_call;
use sbe_schemas::types::Phase;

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
        rules: 18,
        name: "a request that would exceed a limit is rejected",
        explains: |Difference { older, newer }| {
            // A bid that ends at once has exceeded it only for a moment.
            let has_ended = older.has_event("trade") || older.has_event("cancelled");
            let is_brief = has_ended && newer.has_event("quoted") && newer.has_shortage();
            older.after.exceeds_credit() || is_brief
        },
    },
    Change {
        rules: 18,
        name: "the end of a halt publishes no empty result",
        explains: |Difference { older, newer }| {
            let others = older.words.iter().filter(|word| !word.starts_with("result none"));
            older.before.phase == Phase::Halted && others.eq(&newer.words)
        },
    },
    Change {
        rules: 18,
        name: "an auction outside its range ends by itself",
        explains: |Difference { older, .. }| {
            let extends = older.words.iter().any(|word| word.ends_with("by band"));
            older.before.is_extended || older.text.starts_with("wait") && extends
        },
    },
    Change {
        rules: 18,
        name: "an auction that the static band starts is one step wider",
        explains: |Difference { older, newer }| {
            older.before.range != newer.before.range
                || newer.after.phase == Phase::VolatilityAuction
                    && older.after.range != newer.after.range
        },
    },
    Change {
        rules: 18,
        name: "a market order does not trade beyond its edge or its protection",
        explains: |Difference { older, newer }| {
            let markets = [&newer.before, &newer.after];
            older
                .auction_prices()
                .any(|price| markets.iter().any(|it| !it.market_orders_reach(price)))
        },
    },
    Change {
        rules: 18,
        name: "a market order that could trade only beyond its edge extends the call",
        explains: |Difference { older, newer }| {
            let meets_edge = |market: &Market| market.has_order_beyond_market_order();
            let may_uncross = older.text.starts_with("wait") || newer.has_event("indicative");
            may_uncross && (meets_edge(&newer.before) || meets_edge(&newer.after))
        },
    },
    Change {
        rules: 18,
        name: "an order that cannot trade does not pull the price to the end of the range",
        explains: |Difference { older, newer }| {
            let is_at_end = |price| older.before.range.is_some_and(|ends| ends.contains(&price));
            older.auction_prices().any(is_at_end) && !newer.auction_prices().any(is_at_end)
        },
    },
    Change {
        rules: 18,
        name: "after a gap, market orders trade towards the limit that meets them",
        explains: |difference| {
            let Difference { older, newer } = difference;
            let has_moved = older.auction_prices().ne(newer.auction_prices());
            difference.any_market(Market::has_gap_against_market_order)
                && (has_moved || newer.after.is_extended)
        },
    },
    Change {
        rules: 18,
        name: "market orders trade in the order of their new limits",
        explains: |difference| {
            let result =
                |line: &Line| line.words.iter().find(|it| it.starts_with("result")).cloned();
            difference.any_market(Market::has_unequal_market_orders)
                && difference.newer.has_event("uncross")
                && result(difference.older) == result(difference.newer)
        },
    },
    Change {
        rules: 18,
        name: "a market buy leaves the rest of a limit or balance to other orders",
        explains: |Difference { older, newer }| {
            older.before.credit_in_use() > newer.before.credit_in_use() && older.has_shortage()
        },
    },
    Change {
        rules: 18,
        name: "a client that answers no TestRequest and no Logout has confirmed no report",
        explains: |Difference { older, newer }| {
            let others = |line: &Line| {
                Vec::from_iter(line.words.iter().filter(|word| *word != "carried").cloned())
            };
            newer.words.len() > older.words.len() && others(older) == others(newer)
        },
    },
];

impl Difference<'_> {
    /// Whether the market has a property before or after the line, under either version.
    fn any_market(&self, has_property: impl Fn(&Market) -> bool) -> bool {
        let lines = [self.older, self.newer];
        lines.iter().any(|line| has_property(&line.before) || has_property(&line.after))
    }
}
