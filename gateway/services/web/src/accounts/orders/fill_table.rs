//! The fills of one client, oldest first.

use super::Fill;
use super::index::{Indexed, Indexes, Key, Span};
use crate::gap::{Gap, Page};
use engine::state::orders::table::OrderId;
use std::collections::VecDeque;

#[derive(Default)]
pub(crate) struct FillTable {
    rows: VecDeque<Row>,
    /// The id of the oldest row in the indexes. The others follow without a gap.
    first_id: u64,
    indexes: Indexes<Row>,
}

struct Row {
    fill: Fill,
    /// Log sequence of its trade.
    seq: u64,
}

#[derive(Clone, Copy, PartialEq)]
enum By {
    Time,
    Trade,
    Order,
}

impl Indexed for Row {
    type By = By;

    fn key(&self, by: By) -> Option<Key> {
        let Fill { market, order, time, trade, side, .. } = self.fill;
        Some(match by {
            By::Time => [market as u64, time as u64, trade, side as u64],
            By::Trade => [market as u64, trade, side as u64, 0],
            By::Order => [order.0, trade, 0, 0],
        })
    }
}

impl FillTable {
    pub(super) fn len(&self) -> usize {
        self.rows.len()
    }

    pub(super) fn oldest(&self) -> Option<&Fill> {
        self.rows.front().map(|row| &row.fill)
    }

    pub(super) fn add(&mut self, fill: Fill, seq: u64) {
        let row = Row { fill, seq };
        self.indexes.add(self.first_id + self.rows.len() as u64, &row);
        self.rows.push_back(row);
    }

    /// Both fills of a self-trade go together. Returns the instrument, and what it lacks now.
    pub(super) fn remove_oldest_trade(&mut self) -> Option<(usize, Gap)> {
        let &Row { fill: Fill { market, time, trade, .. }, seq } = self.rows.front()?;
        while let Some(row) = self.rows.pop_front_if(|row| row.fill.trade == trade) {
            self.indexes.remove(self.first_id, &row);
            self.first_id += 1;
        }
        Some((market, Gap { seq, time, trade_id: trade }))
    }

    /// For a bust.
    pub(super) fn remove_trade(&mut self, trade: u64) {
        self.rows.retain(|row| row.fill.trade != trade);
        self.indexes.clear();
    }

    /// A page of an instrument's fills, or of one order's, among the trades after `after_trade`.
    /// They are sorted by trade and side.
    pub(crate) fn page(
        &self,
        market: usize,
        order: Option<OrderId>,
        page: &Page,
        after_trade: u64,
    ) -> Vec<Fill> {
        let span = match (order, page.from_id) {
            (Some(order), _) => Span::within(By::Order, order.0, page.ids()),
            (None, Some(_)) => Span::within(By::Trade, market as u64, page.ids()),
            (None, None) => Span::within(By::Time, market as u64, page.times()),
        };
        let is_wanted = |fill: &Fill| {
            fill.market == market
                && fill.trade > after_trade
                && page.contains(fill.trade, fill.time)
        };
        let fill_with = |id: u64| self.rows[(id - self.first_id) as usize].fill;
        let all = (self.first_id..).zip(&self.rows);
        self.indexes.scan(span, all, |ids| page.cut(ids.map(fill_with).filter(is_wanted)))
    }
}
