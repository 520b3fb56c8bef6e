//! A client's orders, order lists and trades.

use super::PrivateRequest;
use super::payloads::{ListResponse, OrderStatus, OwnTrade};
use crate::App;
use crate::history::lists::ListKey;
use crate::history::orders::OrderKey;
use crate::history::{self, Page, Unavailable};
use crate::market::Exchange;
use crate::market::candles::DAY;
use crate::rest::error::ApiError;
use crate::rest::fields::{ClientId, Symbol, requests};
use crate::rest::market_data::Period;
use engine::state::indices::SessionIndex;

requests! {
    struct OrderRequest {
        symbol: Symbol = "symbol",
        /// This or origClientOrderId must be sent
        id: Option<u64> = "orderId",
        name: Option<ClientId> = "origClientOrderId",
    }

    struct AllOrders {
        symbol: Symbol = "symbol",
        /// This id or higher, sorted by id. Ids do not rise with time
        from_id: Option<u64> = "orderId",
        period: Period = "",
    }

    struct MyTrades {
        symbol: Symbol = "symbol",
        order: Option<u64> = "orderId",
        /// This trade id or higher
        from_id: Option<u64> = "fromId",
        period: Period = "",
    }

    struct ListRequest {
        /// This or origClientOrderId must be sent
        id: Option<u64> = "orderListId",
        name: Option<ClientId> = "origClientOrderId",
    }

    struct AllLists {
        /// This id or higher, sorted by id. Ids do not rise with time
        from_id: Option<u64> = "fromId",
        period: Period = "",
    }
}

impl OrderRequest {
    pub(super) fn key(&self, request: &PrivateRequest<'_>) -> Result<OrderKey, ApiError> {
        request.order_key(&self.symbol, self.id, self.name, "orderId")
    }
}

impl MyTrades {
    pub(crate) fn weight(&self) -> u32 {
        if self.order.is_some() { 5 } else { 20 }
    }
}

/// A page of at most a day, if it has both ends.
fn page_of(period: &Period, from_id: Option<u64>) -> Result<Page, ApiError> {
    match period.start.zip(period.end) {
        Some((start, end)) if !(0..=DAY).contains(&(end.0 - start.0)) => {
            Err(ApiError::day_at_most())
        }
        _ => Ok(period.page(from_id)),
    }
}

pub(crate) async fn order(
    requested: &PrivateRequest<'_>,
    request: OrderRequest,
) -> Result<OrderStatus, ApiError> {
    let key = request.key(requested)?;
    let mut found = history::orders::order(requested.app, requested.client, key).await;
    if !matches!(found, Ok(Some(_))) {
        requested.await_order(key).await;
        found = key
            .find(&requested.app.exchange(), requested.client)
            .cloned()
            .map_or(found, |it| Ok(Some(it)));
    }
    if matches!(found, Ok(None)) {
        for (source, client) in history_clients(requested, key.market)? {
            // Each partition has its own order numbers.
            let id = key.id.and(request.id).map(|number| source.exchange().numbers().id(number));
            let key = OrderKey { id, ..key };
            if source.number != requested.app.number
                && let Some(order) = history::orders::order(source, client, key).await?
            {
                return Ok(OrderStatus::of(&source.exchange(), &order));
            }
        }
    }
    Ok(OrderStatus::of(&requested.app.exchange(), &existing(found)?))
}

pub(crate) async fn all_orders(
    requested: &PrivateRequest<'_>,
    request: AllOrders,
) -> Result<Vec<OrderStatus>, ApiError> {
    let market = request.symbol.find(&requested.app.exchange())?;
    let page = page_of(&request.period, request.from_id)?;
    let mut all = Vec::new();
    for (source, client) in history_clients(requested, market)? {
        let orders = history::orders::orders(source, client, market, page).await?;
        let exchange = source.exchange();
        all.extend(orders.iter().map(|order| {
            let place = match page.from_id {
                Some(_) => (0, exchange.numbers().number(order.id)),
                None => (order.entered, order.entry_exec_id),
            };
            (place, OrderStatus::of(&exchange, order))
        }));
    }
    all.sort_by_key(|(place, _)| *place);
    Ok(page.cut(all.into_iter().map(|(_, status)| status)))
}

pub(crate) async fn trades(
    requested: &PrivateRequest<'_>,
    request: MyTrades,
) -> Result<Vec<OwnTrade>, ApiError> {
    let market = request.symbol.find(&requested.app.exchange())?;
    let page = page_of(&request.period, request.from_id)?;
    let clients = history_clients(requested, market)?;
    let sources = Vec::from_iter(clients.iter().map(|(source, _)| *source));
    let fetch = |index: usize, page| own_trades(clients[index], market, request.order, page);
    let rows = history::moved::join(&sources, page, fetch, |row: &PlacedTrade| row.0).await?;
    Ok(rows.into_iter().map(|(_, trade)| trade).collect())
}

/// With its time and id.
type PlacedTrade = ((i64, u64), OwnTrade);

async fn own_trades(
    (app, client): (&App, SessionIndex),
    market: usize,
    order_number: Option<u64>,
    page: Page,
) -> Result<Vec<PlacedTrade>, Unavailable> {
    let order = order_number.map(|number| app.exchange().numbers().id(number));
    let fills = history::trades::fills(app, client, market, order, page).await?;
    let orders = fills.iter().map(|fill| fill.order).collect();
    let lists = history::lists::of_orders(app, client, market, orders).await?;
    let exchange = app.exchange();
    let placed = fills.iter().map(|fill| {
        ((fill.time, fill.trade), OwnTrade::of(&exchange, fill, lists.get(&fill.order.0).copied()))
    });
    Ok(placed.collect())
}

/// The client in each partition that can have history of an instrument.
fn history_clients<'a>(
    requested: &'a PrivateRequest<'_>,
    market: usize,
) -> Result<Vec<(&'a App, SessionIndex)>, ApiError> {
    match history::moved::sources(requested.app, market)?[..] {
        [only] => Ok(vec![(only, requested.client)]),
        _ => requested.all_clients(),
    }
}

pub(super) fn list_key(
    exchange: &Exchange,
    id: Option<u64>,
    name: Option<ClientId>,
) -> Result<ListKey, ApiError> {
    if id.is_none() && name.is_none() {
        return Err(ApiError::missing("orderListId"));
    }
    Ok(ListKey {
        first: id.map(|id| exchange.numbers().id(id)),
        name: name.map(|ClientId(name)| name),
    })
}

pub(crate) async fn list(
    requested: &PrivateRequest<'_>,
    request: ListRequest,
) -> Result<ListResponse, ApiError> {
    let mut newest = None::<(i64, ListResponse)>;
    let mut failure = None;
    for (partition, client) in requested.clients().collect::<Vec<_>>() {
        let key = list_key(&partition.exchange(), request.id, request.name)?;
        match history::lists::list(partition, client, key).await {
            Ok(Some(list)) if newest.as_ref().is_none_or(|(time, _)| *time < list.entered) => {
                newest = Some((list.entered, ListResponse::of(&partition.exchange(), &list)));
            }
            other => failure = failure.or(other.err()),
        }
    }
    match newest {
        Some((_, list)) => Ok(list),
        None => requested.all_clients().and_then(|_| existing(failure.map_or(Ok(None), Err))),
    }
}

fn existing<T>(found: Result<Option<T>, Unavailable>) -> Result<T, ApiError> {
    match found {
        Ok(found) => found.ok_or_else(ApiError::no_such_order),
        Err(Unavailable::NotStored { until }) => Err(ApiError::no_such_order_since(until)),
        Err(why) => Err(why.into()),
    }
}

pub(crate) async fn all_lists(
    requested: &PrivateRequest<'_>,
    request: AllLists,
) -> Result<Vec<ListResponse>, ApiError> {
    let page = request.period.page(request.from_id);
    let mut all = Vec::new();
    for (partition, client) in requested.all_clients()? {
        let lists = history::lists::lists(partition, client, page).await?;
        let exchange = partition.exchange();
        all.extend(lists.iter().map(|list| (list.entered, ListResponse::of(&exchange, list))));
    }
    all.sort_by_key(|(entered, list)| {
        (page.from_id.is_none().then_some(*entered), list.order_list_id)
    });
    Ok(page.cut(all.into_iter().map(|(_, list)| list)))
}
