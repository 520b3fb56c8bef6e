//! A client's open orders and lists, which have no limit.
//!
//! They are copied at one moment, so that a replaced order is there exactly once. The rest is done
//! without the state's lock (`long.rs`).

use super::PrivateRequest;
use super::payloads::{ListResponse, OrderStatus};
use crate::market::Exchange;
use crate::rest::body::MaybeKept;
use crate::rest::error::ApiError;
use crate::rest::fields::{Symbol, requests};
use crate::rest::long::ROWS_MAX;
use foldhash::HashMap;

requests! {
    struct OpenOrders {
        symbol: Option<Symbol> = "symbol",
    }
}

impl OpenOrders {
    pub(crate) fn weight(&self) -> u32 {
        if self.symbol.is_some() { 6 } else { 80 }
    }
}

/// The names of the instruments that copied rows have.
#[derive(Default)]
struct Symbols(HashMap<usize, String>);

impl Symbols {
    fn add(&mut self, exchange: &Exchange, at: usize) {
        self.0.entry(at).or_insert_with(|| exchange.markets()[at].name.clone());
    }
}

impl PrivateRequest<'_> {
    pub(in crate::rest) fn has_many_open_orders(&self, symbol: Option<&str>) -> bool {
        let Some(symbol) = symbol else {
            return self.clients().any(|(partition, client)| {
                partition.exchange().history_of(client).orders().has_more_open(None, ROWS_MAX)
            });
        };
        let exchange = self.app.exchange();
        let orders = exchange.history_of(self.client).orders();
        exchange.find(symbol).is_some_and(|at| orders.has_more_open(Some(at), ROWS_MAX))
    }

    pub(in crate::rest) fn has_many_open_lists(&self) -> bool {
        self.clients().any(|(partition, client)| {
            partition.exchange().history_of(client).lists().has_more_open(ROWS_MAX)
        })
    }
}

pub(crate) async fn orders(
    requested: &PrivateRequest<'_>,
    request: OpenOrders,
) -> Result<MaybeKept<Vec<OrderStatus>>, ApiError> {
    let clients = match request.symbol {
        Some(_) => vec![(requested.app, requested.client)],
        None => requested.all_clients()?,
    };
    let mut count = 0;
    let mut copies = Vec::new();
    for (partition, client) in clients {
        let exchange = partition.exchange();
        let market = request.symbol.as_ref().map(|symbol| symbol.find(&exchange)).transpose()?;
        let mut symbols = Symbols::default();
        let orders = exchange.history_of(client).orders().open(market, |order| {
            symbols.add(&exchange, order.market);
            order.copy_at(exchange.engine())
        });
        count += orders.len();
        copies.push((orders, symbols, exchange.numbers()));
    }
    Ok(MaybeKept::of_rows(count, move || {
        let mut all = Vec::with_capacity(count);
        for (orders, Symbols(symbols), numbers) in copies {
            let orders = orders.in_order_of_entry();
            all.extend(orders.map(|it| OrderStatus::of_copy(&symbols[&it.market], numbers, &it)));
        }
        all
    }))
}

pub(crate) async fn lists(
    request: &PrivateRequest<'_>,
    (): (),
) -> Result<MaybeKept<Vec<ListResponse>>, ApiError> {
    let mut count = 0;
    let mut copies = Vec::new();
    for (partition, client) in request.all_clients()? {
        let exchange = partition.exchange();
        let lists = Vec::from_iter(exchange.history_of(client).lists().open().into_iter().cloned());
        let mut symbols = Symbols::default();
        lists.iter().for_each(|list| symbols.add(&exchange, list.market));
        count += lists.len();
        copies.push((lists, symbols, exchange.numbers()));
    }
    Ok(MaybeKept::of_rows(count, move || {
        let mut all = Vec::with_capacity(count);
        for (lists, Symbols(symbols), numbers) in copies {
            let lists = lists.iter();
            all.extend(lists.map(|it| ListResponse::of_copy(&symbols[&it.market], numbers, it)));
        }
        all.sort_by_key(|list| list.transaction_time.0);
        all
    }))
}
