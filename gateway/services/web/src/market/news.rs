//! What a batch has changed, on its way from `mod.rs` to the subscribers in `streams/`.

use super::trades::{Aggregate, Trade};
use crate::accounts::AccountNews;
use sbe_schemas::types::Side;
use std::collections::BTreeSet;
use std::mem::take;

/// Trades and reports from which on they are published before their batch has ended.
const PART_ITEMS: usize = 2048;

/// What a batch has changed that subscribers are notified of at once.
#[derive(Default)]
pub struct News {
    /// Trades with their instruments.
    pub trades: Vec<(usize, Trade)>,
    /// Aggregate trades with their instruments.
    pub aggregates: Vec<(usize, Aggregate)>,
    /// Instruments whose books have changed.
    pub books: Vec<usize>,
    /// Instruments whose name has changed.
    pub renamed: Vec<usize>,
    /// Price levels that were touched, with their instruments.
    pub(crate) levels: Vec<(usize, Side, i64)>,
    /// Whether instruments were listed or renamed.
    pub(crate) has_listings: bool,
    /// Instruments that have moved to another partition.
    pub(crate) departed: Vec<usize>,
    /// Whether an admin request may have changed `exchangeInfo`.
    pub(crate) has_definitions: bool,
    /// Instruments whose phase has changed.
    pub(crate) statuses: BTreeSet<usize>,
    /// Busted trades: the instrument and the id.
    pub(crate) busts: Vec<(usize, u64)>,
    /// What concerns clients with API keys.
    pub accounts: AccountNews,
}

impl News {
    pub(super) fn add_trade(&mut self, at: usize, trade: Trade) {
        self.trades.push((at, trade));
        if !self
            .aggregates
            .last_mut()
            .is_some_and(|(of, sum)| *of == at && sum.absorb(&Aggregate::of(trade)))
        {
            self.aggregates.push((at, Aggregate::of(trade)));
        }
    }

    /// Removes trades and reports if there are many. What describes a state (books, balances,
    /// answers) stays until the batch has ended, and so does the last aggregate, which may grow.
    pub(crate) fn take_part(&mut self) -> Option<Self> {
        if self.trades.len() + self.accounts.reported.len() < PART_ITEMS {
            return None;
        }
        let complete = self.aggregates.len().saturating_sub(1);
        let reported = take(&mut self.accounts.reported);
        Some(Self {
            trades: take(&mut self.trades),
            aggregates: self.aggregates.drain(..complete).collect(),
            has_listings: take(&mut self.has_listings),
            renamed: take(&mut self.renamed),
            accounts: AccountNews { reported, ..AccountNews::default() },
            ..Self::default()
        })
    }
}
