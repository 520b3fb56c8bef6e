//! What the reader of any format returns for one record. Next: `ladder.rs`, for price levels.

use crate::record::{Action, Detail, Omission, Price, Print, Side, rank, row};
use anyhow::ensure;
use rustc_hash::FxHashSet;

/// One record of a file.
pub(super) struct Row {
    /// As in [`crate::record::Record`].
    pub(super) time_ns: u64,
    pub(super) event_ns: u64,
    pub(super) ends_event: bool,
    /// `None`: the record is only counted.
    pub(super) instrument: Option<usize>,
    pub(super) content: Content,
}

pub(super) enum Content {
    /// Order-by-order data, or what is only counted.
    Order(Action, Option<Detail>),
    /// A LOBSTER message, and the best levels after it.
    OrderAndDepth(Action, Option<Detail>, Depth),
    /// The best levels.
    Depth(Depth),
    /// The new quantity of one price. With `snapshot`, all levels outside that have ended.
    Level { side: Side, price: Price, qty: u64, snapshot: Option<Snapshot> },
    /// A trade in price-level data, and the best levels before it.
    Trade(Print, Option<Depth>),
    /// A trade with the id and the terms of an earlier one. It is only counted.
    RepeatedTrade,
}

/// The prices of the bids and of the offers in a snapshot.
#[derive(Default)]
pub(super) struct Snapshot([FxHashSet<Price>; 2]);

impl Snapshot {
    pub(super) fn insert(&mut self, side: Side, price: Price) {
        self.0[row(side)].insert(price);
    }

    pub(super) fn has(&self, side: Side, price: Price) -> bool {
        self.0[row(side)].contains(&price)
    }
}

impl Row {
    pub(super) const fn is_trade(&self) -> bool {
        matches!(self.content, Content::Trade(..))
    }

    pub(super) const fn omitted(omission: Omission) -> Self {
        let content = Content::Order(Action::Omit(omission), None);
        Self { time_ns: 0, event_ns: 0, ends_event: false, instrument: None, content }
    }

    /// A row whose time is all that is known of its matching event.
    pub(super) const fn at(time_ns: u64, instrument: usize, content: Content) -> Self {
        let ends_event = !matches!(
            content,
            Content::Order(Action::Execute { .. }, _)
                | Content::OrderAndDepth(Action::Execute { .. }, ..)
        );
        Self { time_ns, event_ns: time_ns, ends_event, instrument: Some(instrument), content }
    }
}

/// The best price levels of a book.
pub(super) struct Depth {
    /// Price and quantity of the bids and of the offers, best first.
    sides: [Vec<(Price, u64)>; 2],
    /// A side with fewer levels has no others.
    levels_max: usize,
}

impl Depth {
    pub(super) fn new(levels_max: usize) -> Self {
        Self { sides: Default::default(), levels_max }
    }

    /// Adds the next level of a side. One without a quantity is a placeholder.
    pub(super) fn push(&mut self, side: Side, price: Price, qty: u64) -> anyhow::Result<()> {
        let levels = &mut self.sides[row(side)];
        if qty > 0 {
            ensure!(
                levels.last().is_none_or(|(better, _)| rank(side, *better) < rank(side, price)),
                "the price levels are not in order, best first"
            );
            levels.push((price, qty));
        }
        Ok(())
    }

    pub(super) fn levels(&self, side: Side) -> &[(Price, u64)] {
        &self.sides[row(side)]
    }

    pub(super) fn is_crossed(&self) -> bool {
        let [bid, ask] = [Side::Buy, Side::Sell].map(|side| self.levels(side).first());
        bid.zip(ask).is_some_and(|(bid, ask)| bid.0 > ask.0)
    }

    /// The rank of the worst price of a side about which it says something.
    pub(super) fn horizon(&self, side: Side) -> Price {
        let last = self.levels(side).get(self.levels_max.saturating_sub(1));
        last.map_or(Price::MAX, |(price, _)| rank(side, *price))
    }
}
