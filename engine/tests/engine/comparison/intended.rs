//! The changes of an ordinary day that each rules version intends.
//!
//! An entry should recognise little besides its own change. A new rule that needs a wide entry, or
//! one that many days meet, deserves a second look.

use super::record::{Line, Market};
use engine::state::market::instrument::{Bands, is_call};
use sbe_schemas::types::BandAction;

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
    Change {
        rules: 22,
        name: "a call that ends with the day uncrosses before its orders expire",
        explains: |Difference { newer, .. }| {
            is_call(newer.before.phase) && newer.after.now == newer.before.day_ends
        },
    },
    Change {
        rules: 22,
        name: "the first trade gives a static band its reference price",
        explains: |Difference { older, newer }| {
            older.after.reference == 0 && newer.after.reference != 0
        },
    },
    Change {
        rules: 22,
        name: "a market order that a band stops has that as its cause",
        explains: |Difference { older, newer }| {
            let as_before = |word: &String| word.replace(" band", " ioc");
            newer.words.iter().map(as_before).eq(older.words.iter().map(as_before))
        },
    },
    Change {
        rules: 22,
        name: "without protection, a market order or stop goes 10 % far, also beyond a static band",
        explains: |Difference { older, newer }| {
            let Bands { protection_bps, static_bps, .. } = newer.before.bands;
            let stops_earlier =
                newer.has_ending("ioc") && (older.has_event("trade") || older.has_ending("band"));
            let begins_auction =
                static_bps != 0 && older.has_ending("ioc") && newer.has_event("phase volatility");
            protection_bps == 0 && (stops_earlier || begins_auction)
        },
    },
    Change {
        rules: 22,
        name: "without protection, a buy stop reserves for 10 % above its StopPx",
        explains: |Difference { older, newer }| {
            let is_buy_stop = newer.text.contains("buy S");
            let has_more_room = newer.before.credit_in_use() < older.before.credit_in_use();
            newer.before.bands.protection_bps == 0
                && older.has_shortage()
                && (is_buy_stop || has_more_room)
        },
    },
    Change {
        rules: 22,
        name: "no market order trades below half the market price, or above twice",
        explains: |Difference { older, newer }| {
            let price = newer.before.price;
            let has_traded_there = !(price / 2..=2 * price).contains(&older.after.price);
            newer.has_ending("ioc") && (has_traded_there || older.has_shortage())
                || newer.has_ending("band") && older.has_event("phase volatility")
        },
    },
    Change {
        rules: 23,
        name: "a market order that its protection stops has that as its cause",
        explains: |Difference { older, newer }| {
            let as_before = |word: &String| word.replace(" protection", " ioc");
            newer.has_ending("protection")
                && newer.words.iter().map(as_before).eq(older.words.iter().cloned())
        },
    },
    Change {
        rules: 23,
        name: "the rest of a triggered stop stays in the book",
        explains: |difference| {
            let [older, newer] = difference.first_words();
            older.starts_with("cancelled S") && newer.starts_with("rests S")
        },
    },
    Change {
        rules: 23,
        name: "a triggered stop trades as far as a market order, also in an auction",
        explains: |difference| {
            let [older, newer] = difference.first_words();
            let trades_on = older.starts_with("cancelled S") && !newer.starts_with("cancelled");
            let has_stop_in_call = difference.any_market(|market| market.has_triggered_stop)
                || difference.newer.has_event("triggered S") && difference.has_auction_event();
            trades_on || has_stop_in_call && difference.newer.agrees_with_model()
        },
    },
    Change {
        rules: 23,
        name: "a static band that rejects follows the market price at the end of the day",
        explains: |Difference { older, newer }| {
            let has_moved = newer.before.reference != older.before.reference
                || newer.after.day_ends != newer.before.day_ends
                    && newer.after.reference != older.after.reference;
            newer.before.bands.action == BandAction::Reject && has_moved
        },
    },
    Change {
        rules: 23,
        name: "the bound of a market order follows the quotes of its side",
        explains: |difference| {
            let is_market_order = difference.newer.text.contains(" market");
            difference.any_market(Market::is_quoted_away)
                && (is_market_order || difference.any_market(Market::has_market_order))
                && difference.newer.agrees_with_model()
        },
    },
];

impl Difference<'_> {
    /// The first events that differ other than in the cause of a market order; empty: there is none.
    fn first_words(&self) -> [String; 2] {
        let word = |line: &Line, at: usize| line.words.get(at).cloned().unwrap_or_default();
        let count = self.older.words.len().max(self.newer.words.len());
        let mut pairs = (0..count).map(|at| [word(self.older, at), word(self.newer, at)]);
        pairs
            .find(|[older, newer]| *older != newer.replace(" protection", " ioc"))
            .unwrap_or_default()
    }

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
