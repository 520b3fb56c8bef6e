//! Trades, so that an operator can check one before a bust: from memory, or else the records.

use super::input::Input;
use super::recorded::{LIMIT_DEFAULT, Names, account_name, number, read, respond};
use super::reply::Reply;
use crate::App;
use crate::decimal::{product, text};
use crate::history::past::Cells;
use crate::json::unpadded;
use crate::market::trades::Trade;
use crate::market::{Exchange, assets_of};
use admin::Response;
use admin::audit::timestamp;
use admin::response::Page;
use anyhow::Context;
use engine::Engine;
use sbe_schemas::types::AdminResult;
use schemars::JsonSchema;
use serde::Serialize;

/// A trade that has not been busted.
#[derive(Serialize, JsonSchema)]
pub(super) struct RecentTrade {
    /// Its id (FIX tag 527).
    trade_id: u64,
    /// RFC 3339.
    time: String,
    /// The instrument.
    symbol: String,
    /// A decimal.
    price: String,
    /// A decimal.
    quantity: String,
    /// Price × quantity, a decimal.
    notional: String,
    /// The asset of `notional`; empty if the instrument has no assets.
    quote: String,
    /// The buyer's account, `FIRM/NAME`.
    buyer: Option<String>,
    /// The seller's account.
    seller: Option<String>,
}

/// `GET trades`: the trades of all instruments, or of the one in `filter`, newest first.
pub(super) async fn newest(app: &App, input: &Input) -> Result<Reply, Reply> {
    let limit = input.paging.limit.unwrap_or(LIMIT_DEFAULT);
    let before =
        input.paging.after.as_deref().map_or(Ok(i64::MAX), |after| number("after", after))? as u64;
    let only =
        input.filter.as_deref().map(|name| market_named(&app.exchange(), name)).transpose()?;
    let page = |mut items: Vec<RecentTrade>| {
        let has_more = items.len() > limit;
        items.truncate(limit);
        let next = items.last().filter(|_| has_more).map(|last| last.trade_id.to_string());
        Page { items, next }
    };
    let (mut items, forgotten) = from_memory(&app.exchange(), only, before, limit + 1);
    if app.past.is_none() || forgotten == 0 {
        return Ok(Response::data(page(items)).into());
    }
    items.retain(|trade| trade.trade_id > forgotten);
    if items.len() > limit {
        return Ok(Response::data(page(items)).into());
    } else if let Some(last) = items.last() {
        // This page needs no records, so a recorder that lags does not hide it.
        let next = Some(last.trade_id.to_string());
        return Ok(Response::data(Page { items, next }).into());
    }
    let instrument = only.map(|at| at + 1);
    let fills =
        read(app, move |records| records.fills_before(before, instrument, limit + 1)).await?;
    respond(app, |names| {
        let trades = fills.chunks_exact(2).map(|sides| recorded(names, sides));
        Ok(page(trades.collect::<Result<_, _>>()?))
    })
}

/// The instrument with this symbol, or with this name in any case, here or in the web API.
fn market_named(exchange: &Exchange, name: &str) -> Result<usize, Reply> {
    let symbols = || (0..exchange.markets().len()).map(|at| symbol(engine_of(exchange), at));
    let found = symbols().position(|symbol| symbol == name);
    let found = found.or_else(|| exchange.find(&name.to_uppercase()));
    let found = found.or_else(|| symbols().position(|symbol| symbol.eq_ignore_ascii_case(name)));
    found.ok_or_else(|| Response::of(AdminResult::UnknownInstrument).into())
}

/// The newest trades before an id, and the highest id of one that memory no longer has, or 0.
fn from_memory(
    exchange: &Exchange,
    only: Option<usize>,
    before: u64,
    limit: usize,
) -> (Vec<RecentTrade>, u64) {
    let markets = only.map_or(0..exchange.markets().len(), |at| at..at + 1);
    let trades = |at: usize| &exchange.markets()[at].trades;
    let forgotten = markets.clone().filter_map(|at| Some(trades(at).gap?.trade_id)).max();
    // Only the instruments that traded last can have one of the newest trades.
    let last = |at| Some((trades(at).before_id(before).next()?.id, at));
    let mut active = Vec::from_iter(markets.filter_map(last));
    active.sort_unstable_by(|a, b| b.cmp(a));
    let mut found: Vec<(usize, Trade)> = Vec::new();
    for (last_id, at) in active {
        if found.len() == limit && found[limit - 1].1.id > last_id {
            break;
        }
        found.extend(trades(at).before_id(before).take(limit).map(|trade| (at, *trade)));
        found.sort_by_key(|(_, trade)| std::cmp::Reverse(trade.id));
        found.truncate(limit);
    }
    let engine = engine_of(exchange);
    let items = found.iter().map(|(at, trade)| describe(exchange, engine, *at, trade)).collect();
    (items, forgotten.unwrap_or(0))
}

/// `GET trades/{id}`
pub(super) async fn one(app: &App, input: &Input) -> Result<Reply, Reply> {
    let missing = |why: &str| Response::rejected(AdminResult::NotFound, format!("the trade {why}"));
    let id: i64 =
        input.id.parse().ok().filter(|id| *id > 0).ok_or_else(|| missing("does not exist"))?;
    if let Some(trade) = in_memory(&app.exchange(), id as u64) {
        return Ok(Response::data(trade).into());
    } else if app.past.is_none() {
        return Err(
            missing("does not exist, was busted, or is older than this instance's memory").into()
        );
    }
    let fills = read(app, move |records| records.fills_of_trade(id)).await?;
    if fills.len() != 2 {
        return Err(missing("does not exist, or was busted").into());
    }
    respond(app, |names| recorded(names, &fills))
}

/// The trade with these two fills.
fn recorded(names: &Names<'_>, fills: &[Cells]) -> anyhow::Result<RecentTrade> {
    let side = |side| fills.iter().find(|it| it.text("side") == side).context("a fill is missing");
    let (buy, sell) = (side("Buy")?, side("Sell")?);
    let price: i64 = buy.get("price_e8")?;
    let qty: i64 = buy.get("quantity_e8")?;
    Ok(RecentTrade {
        trade_id: buy.get("trade_id")?,
        time: timestamp(buy.get::<u64>("time_ns")? / 1_000_000 * 1_000_000),
        symbol: names.symbol(buy).context("they are ahead of this instance")?,
        price: text(price),
        quantity: text(qty),
        notional: product(i128::from(price) * i128::from(qty)),
        quote: assets_of(names.0, buy.get::<usize>("instrument")? - 1).1,
        buyer: names.account(buy),
        seller: names.account(sell),
    })
}

fn in_memory(exchange: &Exchange, id: u64) -> Option<RecentTrade> {
    exchange.markets().iter().enumerate().find_map(|(at, market)| {
        let trade = market.trades.from_id(id).next().filter(|trade| trade.id == id)?;
        Some(describe(exchange, engine_of(exchange), at, trade))
    })
}

pub(super) fn engine_of(exchange: &Exchange) -> &Engine {
    exchange.engine().expect("the instance follows the log")
}

fn symbol(engine: &Engine, at: usize) -> String {
    unpadded(&engine.instruments()[at].symbol)
}

fn describe(exchange: &Exchange, engine: &Engine, at: usize, trade: &Trade) -> RecentTrade {
    let name = |account| account_name(engine, account);
    let [buyer, seller] = exchange.markets()[at].trades.parties(trade.id).map(|it| it.map(name));
    RecentTrade {
        trade_id: trade.id,
        time: timestamp(trade.time as u64 * 1_000_000),
        symbol: symbol(engine, at),
        price: text(trade.price),
        quantity: text(trade.qty),
        notional: product(i128::from(trade.price) * i128::from(trade.qty)),
        quote: assets_of(engine, at).1,
        buyer,
        seller,
    }
}
