//! The controls about one order of a member: `fill` and `venue-cancel`.
//!
//! A fill trades an exact quantity through the real book. The makers withdraw the quotes that are
//! ahead of it. Other orders ahead of it trade first, as they would on any venue.

use crate::controls::Access;
use crate::driver::Sandbox;
use crate::market::{Instrument, Order, Trade};
use crate::values::Decimal;
use admin::reference::Phase;
use admin::request::Operation;
use admin::{Key, Kind, Query};
use anyhow::{Context, bail, ensure};
use sbe_schemas::types::Side;
use serde::Deserialize;
use serde_json::{Value, json};

/// Opposite orders for one fill. More than one is needed only for hidden quantity ahead.
const ATTEMPTS_MAX: usize = 100;
const NOT_IN_BOOK: &str = "the order is not in the book; trigger a stop order with `price`";

/// A row of `show orders`.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct OpenOrder {
    pub(crate) order_id: u64,
    pub(crate) cl_ord_id: String,
    web_order_id: u64,
    account: String,
    pub(crate) symbol: String,
    pub(crate) side: ShownSide,
    pub(crate) price: Option<Decimal>,
    stop_px: Option<Decimal>,
    pub(crate) quantity: Decimal,
    pub(crate) filled: Decimal,
}

impl Sandbox {
    pub(super) fn cancel(
        &mut self,
        session: Option<&str>,
        name: Option<&str>,
    ) -> anyhow::Result<Value> {
        let (_, order) = self.open_order(session, name)?;
        self.venue.admin(Operation::Words(format!("cancel order {}", order.order_id)))?;
        Ok(
            json!({"order_id": order.order_id, "web_order_id": order.web_order_id, "cl_ord_id": order.cl_ord_id}),
        )
    }

    pub(super) fn fill(
        &mut self,
        session: Option<&str>,
        name: Option<&str>,
        quantity: Option<Decimal>,
    ) -> anyhow::Result<Value> {
        let (comp_id, order) = self.open_order(session, name)?;
        let instrument = self.market.instrument(&order.symbol)?;
        let open = Decimal(order.quantity.0 - order.filled.0);
        let quantity = quantity.unwrap_or(open);
        let lot = Decimal(instrument.lot);
        ensure!(
            (lot..=open).contains(&quantity) && quantity.0 % lot.0 == 0,
            "the quantity must be a multiple of {lot}, up to the open {open}"
        );
        let phase = instrument.phase.map(|phase| json!(phase));
        ensure!(
            instrument.phase == Some(Phase::Continuous),
            "`fill` needs continuous trading, and the phase of {} is {}; `resume` or `advance` first",
            order.symbol,
            phase.unwrap_or_default()
        );
        let price = order.price.context(NOT_IN_BOOK)?;
        let (side, sign) = match order.side {
            ShownSide::Buy => (Side::Buy, 1),
            ShownSide::Sell => (Side::Sell, -1),
        };
        self.market.cancel(|_, quote| {
            (quote.instrument, quote.side) == (instrument.number, side)
                && sign * quote.price >= sign * price.0
        })?;
        let target =
            Order { instrument: instrument.number, side, price: price.0, quantity: quantity.0 };
        let traded = self.trade_with(&comp_id, &order, &instrument, target);
        self.market.step(self.venue.now_ns())?;
        let (trades, filled) = traded?;
        let trade_id = trades.last().map(|trade| trade.id);
        self.members.find(session)?.note_trade(trade_id);
        let ahead = trades.iter().map(|trade| trade.quantity).sum::<i64>() - quantity.0;
        Ok(json!({
            "order_id": order.order_id, "cl_ord_id": order.cl_ord_id, "trade_id": trade_id,
            "price": price, "quantity": Decimal(filled), "open": Decimal(open.0 - filled),
            "web_order_id": order.web_order_id, "traded_ahead": Decimal(ahead.max(0)),
        }))
    }

    /// Sends opposite orders until `order` has traded the quantity of `target`. Returns their
    /// trades, and what the order has traded meanwhile: more, if that has triggered stop orders.
    fn trade_with(
        &mut self,
        comp_id: &str,
        order: &OpenOrder,
        instrument: &Instrument,
        target: Order,
    ) -> anyhow::Result<(Vec<Trade>, i64)> {
        let query = Query::Get(Key::new(Kind::Instrument, &order.symbol));
        let terms = self.venue.admin(Operation::Query(query))?.data.unwrap_or_default();
        let has_queue = terms["allocation"] != "pro-rata";
        let notional_min: Option<Decimal> = serde_json::from_value(terms["notional_min"].clone())?;
        let quantity_min =
            notional_min.unwrap_or_default().to_f64() / Decimal(target.price).to_f64();
        let quantity_min = ((quantity_min * 1e8) as i64 / instrument.lot + 1) * instrument.lot;
        let (side, sign) = if target.side == Side::Buy { (Side::Sell, 1) } else { (Side::Buy, -1) };
        if notional_min.is_some() && target.quantity < quantity_min {
            // The opposite order would be too small, so it gets something to trade with first.
            let price = target.price + sign * instrument.tick;
            self.market.quote(Order { price, quantity: 2 * quantity_min, ..target })?;
        }
        let mut all = Vec::new();
        let mut filled = 0;
        for _ in 0..ATTEMPTS_MAX {
            let queue = self.venue.queue_ahead_of(order.order_id)?;
            let ahead = queue.at_better_prices.saturating_add(if has_queue {
                queue.at_its_price
            } else {
                0
            });
            let quantity =
                ahead.saturating_add(target.quantity - filled).min(instrument.quantity_max);
            let trades = self.market.take(Order { side, quantity, ..target })?;
            if trades.is_empty() {
                bail!(if order.stop_px.is_some() {
                    NOT_IN_BOOK
                } else {
                    "the order does not trade"
                });
            }
            all.extend(trades);
            let now =
                self.open_orders(comp_id)?.into_iter().find(|it| it.order_id == order.order_id);
            filled = now.map_or(order.quantity, |now| now.filled).0 - order.filled.0;
            if filled >= target.quantity {
                return Ok((all, filled));
            }
        }
        bail!("only {} was filled: too much hidden quantity is ahead of it", Decimal(filled))
    }

    /// The order of a member, with the CompID that has it.
    fn open_order(
        &mut self,
        session: Option<&str>,
        name: Option<&str>,
    ) -> anyhow::Result<(String, OpenOrder)> {
        let owner = self.members.name(session)?;
        let member = self.members.find(session)?;
        let comp_id = member.comp_id.clone();
        let is_web = member.access == Access::Web;
        let account =
            member.account.split_once('/').filter(|_| member.is_customer).map(|it| it.1.to_owned());
        let mut orders = self.open_orders(&comp_id)?;
        orders.retain(|order| account.as_ref().is_none_or(|own| *own == order.account));
        Ok((comp_id, choose(orders, name, &owner, is_web)?))
    }

    pub(crate) fn open_orders(&self, comp_id: &str) -> anyhow::Result<Vec<OpenOrder>> {
        let rows = self.venue.show(&format!("orders {comp_id}"))?;
        Ok(serde_json::from_value(json!(rows))?)
    }
}

/// The order with this ClOrdID or OrderID, or else the only one.
fn choose(
    mut orders: Vec<OpenOrder>,
    name: Option<&str>,
    owner: &str,
    is_web: bool,
) -> anyhow::Result<OpenOrder> {
    let names =
        orders.iter().take(20).map(|order| &order.cl_ord_id[..]).collect::<Vec<_>>().join(", ");
    ensure!(!orders.is_empty(), "{owner} has no open order");
    let at = match name {
        None if orders.len() == 1 => 0,
        None => bail!("name one of the open orders: {names}"),
        Some(name) => (orders.iter().position(|order| order.cl_ord_id == name))
            .or_else(|| orders.iter().position(|it| is_web && it.web_order_id.to_string() == name))
            .or_else(|| orders.iter().position(|order| order.order_id.to_string() == name))
            .with_context(|| format!("{owner} has no open order `{name}`, only {names}"))?,
    };
    Ok(orders.swap_remove(at))
}

/// As `show orders` has it.
#[derive(Clone, Copy, Deserialize)]
pub(crate) enum ShownSide {
    Buy,
    Sell,
}
