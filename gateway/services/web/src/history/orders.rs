//! Orders of a client. Memory has all open ones; of an order that both have, its state counts.

use super::{Gap, Page, Unavailable, read};
use crate::App;
use crate::accounts::orders::{Name, Order};
use crate::market::Exchange;
use engine::state::indices::SessionIndex;
use engine::state::inspection::open_order;
use engine::state::orders::table::OrderId;
use sbe_schemas::types::{CancelCause, OrdStatus};
use std::collections::HashSet;

/// How a request names an order. If it has both, both must match.
#[derive(Clone, Copy, Debug)]
pub(crate) struct OrderKey {
    pub(crate) market: usize,
    pub(crate) id: Option<OrderId>,
    pub(crate) name: Option<Name>,
}

impl OrderKey {
    /// The order, if it is in memory.
    pub(crate) fn find<'a>(
        &self,
        exchange: &'a Exchange,
        client: SessionIndex,
    ) -> Option<&'a Order> {
        let history = exchange.history_of(client);
        let found = match self.id {
            Some(id) => history.with_id(id),
            None => history.orders().named(&self.name?),
        };
        found.filter(|order| self.matches(order))
    }

    pub(crate) fn matches(&self, order: &Order) -> bool {
        order.market == self.market && self.name.is_none_or(|name| name == order.name)
    }
}

pub(super) fn gap_of(exchange: &Exchange, client: SessionIndex, market: usize) -> Option<Gap> {
    exchange.gap_of(client, exchange.history_of(client).evicted_orders(market))
}

/// One order; `None`: it never existed.
pub(crate) async fn order(
    app: &App,
    client: SessionIndex,
    key: OrderKey,
) -> Result<Option<Order>, Unavailable> {
    let gap = {
        let exchange = app.exchange();
        if let Some(order) = key.find(&exchange, client) {
            return Ok(Some(order.clone()));
        }
        gap_of(&exchange, client, key.market)
    };
    let Some(gap) = gap else { return Ok(None) };
    let found = read(app, gap, move |records| records.order(client, &key)).await?;
    Ok(found.map(|order| with_end_of_quote(&app.exchange(), order)))
}

/// The records have the trades of a quote, but neither its entry nor its withdrawal.
fn with_end_of_quote(exchange: &Exchange, order: Order) -> Order {
    let is_gone = |engine| open_order(engine, order.id).is_none();
    let is_withdrawn = order.is_open()
        && order.entry_exec_id == 0
        && order.changed_seq <= exchange.seq()
        && exchange.engine().is_some_and(is_gone);
    match is_withdrawn {
        true => Order { status: OrdStatus::Canceled, cause: Some(CancelCause::Client), ..order },
        false => order,
    }
}

/// With `from_id`, orders by `orderId`, which does not rise with time. Otherwise in order of entry.
pub(crate) async fn orders(
    app: &App,
    client: SessionIndex,
    market: usize,
    page: Page,
) -> Result<Vec<Order>, Unavailable> {
    let numbers = app.exchange().numbers();
    let by_id = page.from_id.is_some();
    let key = |order: &Order| match by_id {
        true => (0, numbers.number(order.id)),
        false => (order.entered, order.entry_exec_id),
    };
    let (mut orders, gap) = {
        let exchange = app.exchange();
        let orders = exchange.history_of(client).orders().page(market, &page, numbers);
        (orders, gap_of(&exchange, client, market))
    };
    let reaches = |gap: &Gap| {
        let is_full = !page.is_forward() && orders.len() == page.limit;
        page.start.unwrap_or(0) <= gap.time && !(is_full && orders[0].entered > gap.time)
    };
    let Some(gap) = gap.filter(reaches) else { return Ok(orders) };
    let newer_count = orders.iter().filter(|order| order.entered > gap.time).count();
    let older = Page { end: page.end.min(gap.time), ..page.without_newest(newer_count) };
    let older = read(app, gap, move |records| records.orders(client, market, numbers, &older));
    let known: HashSet<u64> = orders.iter().map(|order| order.id.0).collect();
    let older = older.await?.into_iter().filter(|order| !known.contains(&order.id.0));
    let exchange = app.exchange();
    orders.extend(older.map(|order| with_end_of_quote(&exchange, order)));
    drop(exchange);
    orders.sort_by_key(key);
    Ok(page.cut(orders.into_iter()))
}
