//! Finds each trade once, with its aggressor.
//!
//! The feed sends a trade as an OrderExecute or as a Trade, and in an auction as an OrderExecute
//! for each displayed side. Only trades with an aggressor follow a TradeSummary.

use crate::FeedEvent;
use sbe_schemas::header::Message;
use sbe_schemas::market_data as md;
use sbe_schemas::types::{Decimal8, Side, SideCode};

/// A trade.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PublicTrade {
    /// The number of its instrument.
    pub instrument: u32,
    /// The same as in the reports of both sides.
    pub trade_id: u64,
    /// Its price.
    pub price: Decimal8,
    /// Its quantity.
    pub qty: Decimal8,
    /// The side that has taken liquidity. `None`: an auction, or a gap has the trade's summary.
    pub aggressor: Option<Side>,
}

/// Reads the events of one [`Subscriber`](crate::Subscriber).
#[derive(Debug, Default)]
pub struct TradeReader {
    summary: Option<md::TradeSummary>,
    last_trade_id: Option<u64>,
}

impl TradeReader {
    /// Returns a trade with the first of its messages.
    pub fn on_event(&mut self, event: &FeedEvent<'_>) -> Option<PublicTrade> {
        let trade = match *event {
            FeedEvent::Reset { .. } => {
                *self = Self::default();
                return None;
            }
            FeedEvent::Summary { summary } => {
                self.summary = Some(*summary);
                return None;
            }
            FeedEvent::Trade { trade } => PublicTrade {
                instrument: trade.instrument.get(),
                trade_id: trade.trade_id.get(),
                price: trade.price,
                qty: trade.qty,
                aggressor: SideCode(trade.aggressor).known(),
            },
            FeedEvent::Message { bytes, .. } => {
                let (execute, ..) = md::OrderExecute::decode(bytes).ok()?;
                let trade_id = execute.trade_id.get();
                let summary = self.summary.filter(|summary| {
                    trade_id.wrapping_sub(summary.trade_id.get()) < summary.trades.get().into()
                });
                let aggressor = summary.and_then(|summary| summary.aggressor.known());
                PublicTrade {
                    instrument: execute.instrument.get(),
                    trade_id,
                    price: execute.price,
                    qty: execute.qty,
                    aggressor,
                }
            }
            _ => return None,
        };
        (self.last_trade_id.replace(trade.trade_id) != Some(trade.trade_id)).then_some(trade)
    }
}
