//! Trades of one instrument, and the same ones added up by incoming order and price.

use engine::state::orders::table::OrderId;
use std::collections::VecDeque;

/// Trades that are kept of an instrument.
const KEPT: usize = 100_000;

/// A trade. Price and quantity are mantissas of 10⁻⁸.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Trade {
    /// TrdMatchID of the execution reports. Rises, but not always by one.
    pub id: u64,
    /// Log sequence of the command that has caused it.
    pub seq: u64,
    /// Milliseconds since 1970.
    pub time: i64,
    /// Price.
    pub price: i64,
    /// Quantity.
    pub qty: i64,
    /// The resting order was the buyer's.
    pub is_buyer_maker: bool,
    /// The incoming order, of which one command may execute several; `None` in an auction.
    pub taker: Option<OrderId>,
}

/// Trades of one incoming order at one price.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Aggregate {
    /// The first one.
    pub first: Trade,
    /// Id of the last one.
    pub last_id: u64,
    /// Sum of quantities.
    pub qty: i128,
}

impl Aggregate {
    pub(super) fn of(first: Trade) -> Self {
        Self { first, last_id: first.id, qty: first.qty.into() }
    }

    /// Adds the next trade. `false`: it does not belong to this aggregate.
    pub(super) fn absorb(&mut self, trade: &Trade) -> bool {
        let key = |trade: &Trade| (trade.seq, trade.taker, trade.price, trade.is_buyer_maker);
        let belongs = key(&self.first) == key(trade);
        if belongs {
            self.qty += i128::from(trade.qty);
            self.last_id = trade.id;
        }
        belongs
    }
}

/// The newest trades, oldest first.
#[derive(Debug, Default)]
pub struct Trades(VecDeque<Trade>);

impl Trades {
    /// Adds a trade. `false`: it is known, because an auction names trades of two shown orders twice.
    pub fn take(&mut self, trade: Trade) -> bool {
        if self.0.back().is_some_and(|last| last.id >= trade.id) {
            return false;
        }
        self.0.push_back(trade);
        if self.0.len() > KEPT {
            self.0.pop_front();
        }
        true
    }

    /// Removes a busted trade.
    pub fn take_back(&mut self, id: u64) -> Option<Trade> {
        let at = self.0.partition_point(|trade| trade.id < id);
        self.0.get(at).filter(|trade| trade.id == id)?;
        self.0.remove(at)
    }

    /// The last trade.
    pub fn last(&self) -> Option<&Trade> {
        self.0.back()
    }

    /// The newest `most` trades.
    pub fn newest(&self, most: usize) -> impl Iterator<Item = &Trade> {
        self.0.range(self.0.len().saturating_sub(most)..)
    }

    /// Trades from this id on.
    pub fn from_id(&self, id: u64) -> impl Iterator<Item = &Trade> {
        self.0.range(self.0.partition_point(|trade| trade.id < id)..)
    }

    /// Trades from this time on.
    pub fn from_time(&self, time: i64) -> impl Iterator<Item = &Trade> {
        self.0.range(self.0.partition_point(|trade| trade.time < time)..)
    }

    /// Adds up what belongs together.
    pub fn aggregated<'a>(trades: impl Iterator<Item = &'a Trade>) -> Vec<Aggregate> {
        let mut sums: Vec<Aggregate> = Vec::new();
        for trade in trades {
            if !sums.last_mut().is_some_and(|sum| sum.absorb(trade)) {
                sums.push(Aggregate::of(*trade));
            }
        }
        sums
    }
}
