//! Trades and fills from the table `fills`, without those that were busted.

use super::{Cells, NOT_BUSTED, Reader, orders_of, within};
use crate::accounts::customers::account_of;
use crate::accounts::orders::Fill;
use crate::history::Page;
use crate::market::trades::Trade;
use engine::state::indices::SessionIndex;
use engine::state::orders::table::OrderId;
use records::facts::tables::FILLS;
use sbe_schemas::types::Side;

/// One fill of each trade: the taker's, or in an auction the buyer's.
pub(super) const ONE_SIDE: &str =
    "(is_auction = 0 AND is_taker = 1 OR is_auction = 1 AND side = 'Buy')";

impl Reader {
    /// Oldest first.
    pub(crate) fn trades(&mut self, market: usize, page: &Page) -> anyhow::Result<Vec<Trade>> {
        self.page_of_fills(ONE_SIDE, market, page)?.iter().map(trade).collect()
    }

    /// Fills of a client, or of one of its orders. `base` is the instrument's base asset.
    pub(crate) fn fills(
        &mut self,
        client: SessionIndex,
        (market, base): (usize, &str),
        order: Option<OrderId>,
        page: &Page,
    ) -> anyhow::Result<Vec<Fill>> {
        // SQL has no unsigned numbers, and no order has such an id.
        let one = order.map_or(String::new(), |id| format!(" AND order_id = {}", id.0 as i64));
        // It lets the index of a customer's account do the work.
        let account = account_of(client).map(|at| format!(" AND account = {}", at + 1));
        let (own, account) = (orders_of(client), account.unwrap_or_default());
        let own = format!(
            "EXISTS (SELECT 1 FROM orders WHERE order_id = fills.order_id AND {own}){one}{account}"
        );
        let own_fill = |row: &Cells| {
            Ok(Fill {
                is_fee_in_base: !base.is_empty() && row.text("fee_asset") == base,
                ..fill(row)?
            })
        };
        self.page_of_fills(&own, market, page)?.iter().map(own_fill).collect()
    }

    fn page_of_fills(
        &mut self,
        which: &str,
        market: usize,
        page: &Page,
    ) -> anyhow::Result<Vec<Cells>> {
        let (from, to, limit) = (page.from_id.unwrap_or(0), page.to_id, page.limit);
        let times = within("time_ns", page.start.unwrap_or(0), page.end);
        let (instrument, order) = (market + 1, if page.is_forward() { "ASC" } else { "DESC" });
        let rest = format!(
            "WHERE instrument = {instrument} AND trade_id >= {from} AND trade_id <= {to} AND {times} \
             AND {which} AND {NOT_BUSTED} ORDER BY trade_id {order} LIMIT {limit}"
        );
        let mut rows = self.select(&FILLS, &rest)?;
        if !page.is_forward() {
            rows.reverse();
        }
        Ok(rows)
    }
}

pub(super) fn trade(row: &Cells) -> anyhow::Result<Trade> {
    let Fill { trade: id, price, quantity: qty, time, is_maker, side, order, .. } = fill(row)?;
    let taker = (row.get::<u8>("is_auction")? == 0).then_some(order);
    let is_buyer_maker = is_maker == (side == Side::Buy);
    Ok(Trade { id, seq: row.get("seq")?, time, price, qty, is_buyer_maker, taker })
}

pub(super) fn fill(row: &Cells) -> anyhow::Result<Fill> {
    Ok(Fill {
        order: OrderId(row.get("order_id")?),
        trade: row.get("trade_id")?,
        market: row.market()?,
        price: row.get("price_e8")?,
        quantity: row.get("quantity_e8")?,
        fee: row.get("fee_e8")?,
        is_fee_in_base: false,
        time: row.ms("time_ns")?,
        side: row.variant("side", &Side::ALL)?,
        is_maker: row.get::<u8>("is_taker")? == 0,
    })
}
