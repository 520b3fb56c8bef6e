//! The steps about the best levels of a book, which are the maker's orders at the venue.

use crate::certify::capability::Capability;
use crate::certify::runner::Runner;
use crate::certify::views::Question;
use crate::driver::fill::ShownSide;
use crate::market::Order;
use crate::values::Decimal;
use anyhow::Context;
use sbe_schemas::types::Side;
use std::collections::BTreeMap;

struct Level {
    price: Decimal,
    size: Decimal,
}

impl Runner<'_, '_> {
    /// Each poll begins with the prices, because a wrong book can have the right ones for a moment.
    pub(super) fn book(&mut self, symbol: &str) -> anyhow::Result<()> {
        let prices =
            |runner: &mut Self| Ok(runner.best_levels(symbol)?.map(|level| Some(level.price)));
        let sizes =
            |runner: &mut Self| Ok(runner.best_levels(symbol)?.map(|level| Some(level.size)));
        self.poll_until_right(|runner| {
            let wrong_prices = runner.ask(Question::book(symbol, ["bid", "ask"]), prices)?;
            if wrong_prices.is_some() || !runner.can_check(Capability::Sizes)? {
                return Ok(wrong_prices);
            }
            runner.ask(Question::book(symbol, ["bid_size", "ask_size"]), sizes)
        })
    }

    /// Both best levels grow by an order, and shrink by a trade. The order stays until the
    /// client has shown that, because a level that is deleted and added again repairs a wrong book.
    pub(super) fn resize(&mut self, symbol: &str) -> anyhow::Result<()> {
        let listed = self.sandbox.market.instrument(symbol)?;
        let [bid, ask] = self.best_levels(symbol)?;
        for (level, side, opposite) in [(bid, Side::Buy, Side::Sell), (ask, Side::Sell, Side::Buy)]
        {
            let quote = Order {
                instrument: listed.number,
                side,
                price: level.price.0,
                quantity: 3 * level.size.0,
            };
            self.sandbox.market.place_quotes(&[quote])?;
            self.sandbox.market.take(Order { side: opposite, quantity: listed.lot, ..quote })?;
        }
        self.book(symbol)?;
        self.sandbox.market.withdraw_quotes()
    }

    /// The bid and the offer.
    fn best_levels(&self, symbol: &str) -> anyhow::Result<[Level; 2]> {
        let mut bids = BTreeMap::new();
        let mut asks = BTreeMap::new();
        for order in
            self.sandbox.open_orders("SANDBOX-MAKER")?.iter().filter(|it| it.symbol == symbol)
        {
            let sizes = match order.side {
                ShownSide::Buy => &mut bids,
                ShownSide::Sell => &mut asks,
            };
            *sizes.entry(order.price.unwrap_or_default()).or_insert(0) +=
                order.quantity.0 - order.filled.0;
        }
        let best = bids.pop_last().zip(asks.pop_first());
        let (bid, ask) =
            best.with_context(|| format!("{symbol} has no quotes; start its market with `price`"))?;
        Ok([bid, ask].map(|(price, size)| Level { price, size: Decimal(size) }))
    }
}
