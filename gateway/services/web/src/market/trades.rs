//! Trades of one instrument, and the same ones added up by incoming order and price.

use crate::gap::{Gap, Page};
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
    pub(crate) fn of(first: Trade) -> Self {
        Self { first, last_id: first.id, qty: first.qty.into() }
    }

    /// Appends later trades to a sequence of aggregates.
    pub(crate) fn append(sums: &mut Vec<Self>, later: Self) {
        if !sums.last_mut().is_some_and(|sum| sum.absorb(&later)) {
            sums.push(later);
        }
    }

    /// Adds the next trades. `false`: they do not belong to this aggregate.
    pub(super) fn absorb(&mut self, later: &Self) -> bool {
        let belongs = self.first.is_aggregated_with(&later.first);
        if belongs {
            self.qty += later.qty;
            self.last_id = later.last_id;
        }
        belongs
    }
}

impl Trade {
    /// A trade up to this log sequence, of which only the price is known.
    pub(super) fn of_price(price: i64, seq: u64) -> Self {
        Self { id: 0, seq, time: 0, price, qty: 0, is_buyer_maker: false, taker: None }
    }

    fn is_aggregated_with(&self, other: &Self) -> bool {
        let key = |trade: &Self| (trade.seq, trade.taker, trade.price, trade.is_buyer_maker);
        key(self) == key(other)
    }
}

/// The newest trades, oldest first.
#[derive(Debug, Default)]
pub struct Trades {
    kept: VecDeque<Trade>,
    /// Trade id, and the accounts of buyer and seller by their indices.
    parties: VecDeque<(u64, [Option<u32>; 2])>,
    pub(crate) gap: Option<Gap>,
}

impl Trades {
    /// Adds a trade. `false`: it is known, because an auction names trades of two shown orders twice.
    pub fn take(&mut self, trade: Trade) -> bool {
        if self.kept.back().is_some_and(|last| last.id >= trade.id) {
            return false;
        }
        self.kept.push_back(trade);
        if self.kept.len() > KEPT {
            self.evict_aggregate();
        }
        true
    }

    /// Notes the accounts of the trade that was added last.
    pub(super) fn add_parties(&mut self, id: u64, accounts: [Option<u32>; 2]) {
        self.parties.push_back((id, accounts));
        let oldest = self.kept.front().map_or(id, |trade| trade.id);
        self.parties.drain(..self.parties.partition_point(|(id, _)| *id < oldest));
    }

    /// The accounts of buyer and seller.
    pub(crate) fn parties(&self, id: u64) -> [Option<u32>; 2] {
        let at = self.parties.binary_search_by_key(&id, |(id, _)| *id);
        at.map_or([None; 2], |at| self.parties[at].1)
    }

    /// Evicts the oldest aggregate as a whole, unless it may still grow.
    fn evict_aggregate(&mut self) {
        let oldest = self.kept[0];
        if self.kept.back().is_some_and(|newest| newest.is_aggregated_with(&oldest)) {
            return;
        }
        while let Some(&Trade { seq, time, id, .. }) =
            self.kept.front().filter(|trade| trade.is_aggregated_with(&oldest))
        {
            self.gap = Some(Gap { seq, time, trade_id: id }.with(self.gap));
            self.kept.pop_front();
        }
    }

    /// The part of a page that is in memory.
    pub(crate) fn page(&self, page: &Page) -> Vec<Trade> {
        let from_id = page.from_id.unwrap_or(0);
        let start = page.start.unwrap_or(0);
        let first = self.kept.partition_point(|trade| trade.id < from_id || trade.time < start);
        let end =
            self.kept.partition_point(|trade| trade.id <= page.to_id && trade.time <= page.end);
        page.cut(self.kept.range(first..end.max(first)).copied())
    }

    /// Removes a busted trade.
    pub fn take_back(&mut self, id: u64) -> Option<Trade> {
        let at = self.kept.partition_point(|trade| trade.id < id);
        self.kept.get(at).filter(|trade| trade.id == id)?;
        self.kept.remove(at)
    }

    /// The last trade.
    pub fn last(&self) -> Option<&Trade> {
        self.kept.back()
    }

    /// The newest `most` trades.
    pub fn newest(&self, most: usize) -> impl Iterator<Item = &Trade> {
        self.kept.range(self.kept.len().saturating_sub(most)..)
    }

    /// Trades before this id, newest first.
    pub(crate) fn before_id(&self, id: u64) -> impl Iterator<Item = &Trade> {
        self.kept.range(..self.kept.partition_point(|trade| trade.id < id)).rev()
    }

    /// Trades from this id on.
    pub fn from_id(&self, id: u64) -> impl Iterator<Item = &Trade> {
        self.kept.range(self.kept.partition_point(|trade| trade.id < id)..)
    }

    /// Trades from this time on.
    pub fn from_time(&self, time: i64) -> impl Iterator<Item = &Trade> {
        self.kept.range(self.kept.partition_point(|trade| trade.time < time)..)
    }

    /// Adds up what belongs together.
    pub fn aggregated<'a>(trades: impl Iterator<Item = &'a Trade>) -> Vec<Aggregate> {
        let mut sums: Vec<Aggregate> = Vec::new();
        trades.for_each(|trade| Aggregate::append(&mut sums, Aggregate::of(*trade)));
        sums
    }
}
