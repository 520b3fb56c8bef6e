//! Puts what is older than this process remembers before an answer, if there are records.

use super::market_data::{aggregate, candle_text, trade_text};
use super::parameters::Parameters;
use super::private::payloads::{order, own_trade};
use crate::App;
use crate::accounts::keys::CompId;
use crate::market::Exchange;
use crate::market::candles::{Interval, filled};
use crate::market::past::{ALWAYS, Past, Span};
use crate::market::trades::{Trade, Trades};
use engine::state::indices::SessionIndex;
use engine::state::orders::table::OrderId;
use serde_json::Value;
use std::sync::Arc;

/// Entries of an answer if the client names no number, and at most.
const ENTRIES: (usize, usize) = (500, 1000);

/// What is asked of the records.
#[derive(Clone, Copy)]
enum What {
    Candles(Interval),
    Trades,
    /// Trades of a session, or of one of its orders.
    Fills(SessionIndex, Option<OrderId>),
    Orders(SessionIndex),
    /// From an order on that this process does not remember.
    OrdersFrom(SessionIndex, OrderId),
}

/// Trades that one question about aggregate trades reads at most, and that are read at once.
const READ: (usize, usize) = (50_000, 5000);
/// Longest time of aggregate trades if the client names one end of it.
const HOUR_MS: i64 = 3_600_000;

/// The answer with older entries, if the client wants them.
pub(super) async fn extend(
    app: &App,
    path: &str,
    caller: Option<&CompId>,
    mut parameters: Parameters,
    (mut answer, weight): (Value, u32),
) -> (Value, u32) {
    let Some(past) = app.past.clone() else { return (answer, weight) };
    if path == "aggTrades" {
        return (aggregates(app, past, &mut parameters).await.unwrap_or(answer), weight);
    }
    let question = question(&app.exchange(), path, caller, &mut parameters);
    let (Some((what, span)), Some(newer)) = (question, answer.as_array_mut()) else {
        return (answer, weight);
    };
    let lacks = span.most - newer.len().min(span.most);
    if span.from.map_or(lacks == 0, |from| from >= span.before) {
        return (answer, weight);
    }
    if matches!(what, What::OrdersFrom(..)) {
        // All that this process remembers is newer than the order in question.
        let exchange = app.exchange();
        let own = caller.and_then(|session| exchange.history(session));
        let orders = own.into_iter().flat_map(|(_, own)| own.orders());
        let orders = orders.filter(|one| one.market == span.market).take(span.most);
        newer.extend(orders.map(|one| order(&exchange, one)));
    }
    let found = tokio::task::spawn_blocking(move || found(&past, what, &span)).await;
    let mut all = found.map_or_else(|_| Vec::new(), |found| found.text(&app.exchange()));
    all.append(newer);
    match span.from {
        Some(_) => all.truncate(span.most),
        None => drop(all.drain(..all.len().saturating_sub(span.most))),
    }
    (all.into(), weight)
}

/// Aggregate trades that begin before what this process remembers. `None`: they do not.
async fn aggregates(app: &App, past: Arc<Past>, parameters: &mut Parameters) -> Option<Value> {
    let (market, most, known) = {
        let exchange = app.exchange();
        let market = parameters.symbol(&exchange).ok()?;
        let trades = exchange.markets()[market].trades.from_id(0).take(READ.0);
        (market, parameters.limit(ENTRIES.0, ENTRIES.1).ok()?, trades.copied().collect::<Vec<_>>())
    };
    let [id, start, end] = ["fromId", "startTime", "endTime"].map(|name| parameters.number(name));
    let (id, start, end) = (id.ok()?, start.ok()?, end.ok()?);
    let times = match (start, end) {
        (None, None) => ALWAYS,
        (Some(start), end) => (start, end.unwrap_or(start.saturating_add(HOUR_MS))),
        (None, Some(end)) => (end.saturating_sub(HOUR_MS), end),
    };
    let first = known.first();
    let before = first.map_or(i64::MAX, |trade| trade.id as i64);
    let is_newest = id.is_none() && times == ALWAYS;
    let is_known = match first {
        _ if is_newest => Trades::aggregated(known.iter()).len() >= most,
        Some(first) => id.is_some_and(|id| id >= before) || times.0 >= first.time.max(1),
        None => false,
    };
    if is_known {
        return None;
    }
    let from = if is_newest { None } else { Some(id.unwrap_or(0)) };
    let span = Span { market, from, before, times, most: READ.1 };
    let sums = tokio::task::spawn_blocking(move || {
        let mut trades: Vec<Trade> = past.trades(&span);
        let mut read = trades.len();
        while !is_newest && read == READ.1 && trades.len() < READ.0 {
            if Trades::aggregated(trades.iter()).len() > most {
                break;
            }
            let from = trades.last().map(|last| last.id as i64 + 1);
            let more = past.trades(&Span { from, ..span });
            read = more.len();
            trades.extend(more);
        }
        // What follows is known only if nothing between was left out.
        if is_newest || read < READ.1 {
            let within = |trade: &&Trade| (times.0..=times.1).contains(&trade.time);
            trades.extend(known.iter().filter(within));
        }
        Trades::aggregated(trades.iter())
    });
    let sums = sums.await.ok()?;
    let skipped = if is_newest { sums.len().saturating_sub(most) } else { 0 };
    Some(sums.iter().skip(skipped).take(most).map(aggregate).collect())
}

/// An order that this process has forgotten: of `GET order`.
pub(super) async fn forgotten(
    app: &App,
    session: &CompId,
    parameters: &mut Parameters,
) -> Option<Value> {
    let past = app.past.clone()?;
    let (session, market, id) = {
        let exchange = app.exchange();
        let id = parameters.number("orderId").ok()?.map(|number| exchange.order_id(number));
        (exchange.history(session)?.0, parameters.symbol(&exchange).ok()?, id)
    };
    let name = parameters.text("origClientOrderId").map(str::to_owned);
    let found = tokio::task::spawn_blocking(move || past.one(session, id, name.as_deref()));
    let found = found.await.ok()?.filter(|order| order.market == market)?;
    Some(order(&app.exchange(), &found))
}

fn question(
    exchange: &Exchange,
    path: &str,
    caller: Option<&CompId>,
    parameters: &mut Parameters,
) -> Option<(What, Span)> {
    let market = parameters.symbol(exchange).ok()?;
    let most = parameters.limit(ENTRIES.0, ENTRIES.1).ok()?;
    let known = &exchange.markets()[market];
    let own = caller.and_then(|session| exchange.history(session));
    let ends = parameters.time("endTime").ok()?.unwrap_or(i64::MAX - 1);
    let mut times = ALWAYS;
    let (what, from, first) = match (path, own) {
        ("klines" | "uiKlines", _) => {
            let interval = Interval::named(parameters.text("interval")?)?;
            let first = known.candles.first(interval);
            (What::Candles(interval), "startTime", first.map(|first| first.min(ends + 1)))
        }
        ("historicalTrades", _) => {
            (What::Trades, "fromId", known.trades.from_id(0).next().map(|trade| trade.id as i64))
        }
        ("myTrades", Some((session, history))) => {
            let of = parameters.number("orderId").ok()?.map(|number| exchange.order_id(number));
            let first = history.fills().next();
            if let Some(begins) = parameters.time("startTime").ok()? {
                if first.is_some_and(|first| begins > first.time) {
                    return None;
                }
                times = (begins, ends);
            }
            (What::Fills(session, of), "fromId", first.map(|fill| fill.trade as i64))
        }
        ("allOrders", Some((session, history))) => {
            let from = parameters.number("orderId").ok()?.map(|number| exchange.order_id(number));
            let first = history.orders().next().map(|order| order.entered.min(ends + 1));
            let what = match from {
                Some(known) if history.with_id(known).is_some() => return None,
                Some(from) => What::OrdersFrom(session, from),
                None => What::Orders(session),
            };
            (what, "startTime", first)
        }
        _ => return None,
    };
    let is_from_start = times != ALWAYS || matches!(what, What::OrdersFrom(..));
    let from = parameters.number(from).ok()?.or(is_from_start.then_some(0));
    Some((what, Span { market, from, before: first.unwrap_or(i64::MAX), times, most }))
}

/// What the records have.
enum Found {
    Candles(Vec<crate::market::candles::Candle>, Interval),
    Trades(Vec<crate::market::trades::Trade>),
    Fills(Vec<crate::accounts::orders::Fill>),
    Orders(Vec<crate::accounts::orders::Order>),
}

fn found(past: &Arc<Past>, what: What, span: &Span) -> Found {
    match what {
        What::Candles(interval) => {
            let candles = past.candles(span, interval);
            let last = span.before.min(crate::now_ms()) - 1;
            Found::Candles(filled(&candles.into(), interval, span.from, last, span.most), interval)
        }
        What::Trades => Found::Trades(past.trades(span)),
        What::Fills(session, order) => Found::Fills(past.fills(span, session, order)),
        What::Orders(session) => Found::Orders(past.orders(span, session)),
        What::OrdersFrom(session, id) => {
            let from = past.entered(session, id).unwrap_or(i64::MAX);
            let later = past.orders(&Span { from: Some(from), ..*span }, session);
            Found::Orders(later.into_iter().skip_while(|order| order.id != id).collect())
        }
    }
}

impl Found {
    fn text(&self, exchange: &Exchange) -> Vec<Value> {
        match self {
            Self::Candles(all, interval) => {
                all.iter().map(|one| candle_text(one, *interval)).collect()
            }
            Self::Trades(all) => all.iter().map(trade_text).collect(),
            Self::Fills(all) => all.iter().map(|one| own_trade(exchange, one)).collect(),
            Self::Orders(all) => all.iter().map(|one| order(exchange, one)).collect(),
        }
    }
}
