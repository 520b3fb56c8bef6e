//! What a client can read of its own: orders, trades, balances, fees.

use super::super::error::ApiError;
use super::super::parameters::Parameters;
use super::super::{Answer, ORDERS_MAX};
use super::orders::{client_name, padded};
use super::{Caller, payloads};
use crate::accounts::orders::{History, Order};
use crate::decimal::text as decimal;
use crate::market::{Exchange, assets_of};
use engine::state::indices::SessionIndex;
use sbe_schemas::header::text;
use sbe_schemas::types::EntityStatus;
use serde_json::{Value, json};
use std::collections::HashSet;

/// Longest time between `startTime` and `endTime`.
const DAY_MS: i64 = 86_400_000;
/// Most entries of an answer.
const MOST: usize = 1000;

fn history<'a>(exchange: &'a Exchange, caller: &Caller) -> Result<&'a History, ApiError> {
    exchange.history(&caller.session).map(|(_, history)| history).ok_or_else(ApiError::not_ready)
}

/// The order with the id or the client order id in these parameters, if it is of this instrument.
pub(super) fn named(
    exchange: &Exchange,
    caller: &Caller,
    parameters: &mut Parameters,
    id: &str,
    name: &str,
) -> Result<Option<Order>, ApiError> {
    let at = parameters.symbol(exchange)?;
    let (number, name) = (parameters.number(id)?, client_name(parameters, name)?);
    let history = history(exchange, caller)?;
    let found = match (number, name) {
        (None, None) => return Err(ApiError::missing(id)),
        (Some(number), None) => history.with_id(exchange.order_id(number)),
        (None, Some(name)) => history.named(&padded(&name)),
        (Some(number), Some(name)) => {
            let order = history.with_id(exchange.order_id(number));
            order.filter(|order| order.name == padded(&name))
        }
    };
    Ok(found.filter(|order| order.market == at).cloned())
}

/// `GET order`.
pub(crate) fn order(exchange: &Exchange, caller: &Caller, parameters: &mut Parameters) -> Answer {
    let order = named(exchange, caller, parameters, "orderId", "origClientOrderId")?;
    let order = order.ok_or_else(ApiError::no_such_order)?;
    Ok((payloads::order(exchange, &order), 4))
}

/// `GET openOrders`.
pub(crate) fn open_orders(
    exchange: &Exchange,
    caller: &Caller,
    parameters: &mut Parameters,
) -> Answer {
    let markets = match parameters.text("symbol") {
        Some(_) => parameters.symbol(exchange).map(|at| at..at + 1)?,
        None => 0..exchange.markets().len(),
    };
    let orders = history(exchange, caller)?.orders();
    let open = orders.filter(|order| order.is_open() && markets.contains(&order.market));
    let all = open.map(|order| payloads::order(exchange, order)).collect();
    Ok((all, (6 * markets.len() as u32).min(80)))
}

/// `startTime` and `endTime`.
fn times(parameters: &mut Parameters) -> Result<(i64, i64), ApiError> {
    let (begin, end) = (parameters.time("startTime")?, parameters.time("endTime")?);
    match (begin, end) {
        (Some(begin), Some(end)) if end < begin || end - begin > DAY_MS => {
            Err(ApiError::day_at_most())
        }
        _ => Ok((begin.unwrap_or(0), end.unwrap_or(i64::MAX))),
    }
}

/// The newest `limit` entries; from a beginning that the client names, the first ones.
fn some<T>(all: Vec<T>, limit: usize, from_start: bool) -> Vec<T> {
    let skip = if from_start { 0 } else { all.len().saturating_sub(limit) };
    all.into_iter().skip(skip).take(limit).collect()
}

/// `GET allOrders`.
pub(crate) fn all_orders(
    exchange: &Exchange,
    caller: &Caller,
    parameters: &mut Parameters,
) -> Answer {
    let at = parameters.symbol(exchange)?;
    let (from, (begin, end)) = (parameters.number("orderId")?, times(parameters)?);
    let limit = parameters.limit(500, MOST)?;
    let orders = history(exchange, caller)?.orders().filter(|order| order.market == at);
    let from_id = from.map(|number| exchange.order_id(number));
    let later = orders.skip_while(|order| from_id.is_some_and(|id| id != order.id));
    let within = later.filter(|order| (begin..=end).contains(&order.entered)).collect();
    let orders = some(within, limit, from.is_some() || begin != 0);
    Ok((orders.into_iter().map(|order| payloads::order(exchange, order)).collect(), 20))
}

/// `GET myTrades`.
pub(crate) fn trades(exchange: &Exchange, caller: &Caller, parameters: &mut Parameters) -> Answer {
    let at = parameters.symbol(exchange)?;
    let (order, from) = (parameters.number("orderId")?, parameters.number("fromId")?);
    let ((begin, end), limit) = (times(parameters)?, parameters.limit(500, MOST)?);
    let order = order.map(|number| exchange.order_id(number));
    let fills = history(exchange, caller)?.fills();
    let its = fills.filter(|fill| {
        fill.market == at
            && order.is_none_or(|id| id == fill.order)
            && from.is_none_or(|id| id as u64 <= fill.trade)
            && (begin..=end).contains(&fill.time)
    });
    let fills = some(its.collect(), limit, from.is_some() || begin != 0);
    let weight = if order.is_some() { 5 } else { 20 };
    Ok((fills.into_iter().map(|fill| payloads::own_trade(exchange, fill)).collect(), weight))
}

/// Balances of the account of a session: asset, free, locked. An instrument without assets stands
/// for its position.
pub fn balances(exchange: &Exchange, session: SessionIndex) -> Vec<(String, i128, i128)> {
    let mut all = balances_in(exchange, session, 0..exchange.markets().len());
    // Assets can exist without an instrument.
    let listed: HashSet<String> = all.iter().map(|(name, ..)| name.clone()).collect();
    let assets = 0..exchange.engine().map_or(0, |engine| engine.risk().money().assets_len());
    let balances = assets.filter_map(|asset| balance_of(exchange, session, asset));
    all.extend(balances.filter(|(name, ..)| !listed.contains(name)));
    all
}

/// The balance of the asset with this index.
pub(super) fn balance_of(
    exchange: &Exchange,
    session: SessionIndex,
    asset: u32,
) -> Option<(String, i128, i128)> {
    let (engine, account) = exchange.account(session)?;
    let money = engine.risk().money();
    let name = String::from_utf8_lossy(text(&money.full_name(asset))).into_owned();
    let balance = money.balance(account, asset);
    Some((name, balance.available(), balance.reserved))
}

/// The balances that these instruments can change.
pub(super) fn balances_in(
    exchange: &Exchange,
    session: SessionIndex,
    markets: impl Iterator<Item = usize>,
) -> Vec<(String, i128, i128)> {
    let Some((engine, account)) = exchange.account(session) else { return Vec::new() };
    let mut all: Vec<(String, i128, i128)> = Vec::new();
    let mut listed = HashSet::new();
    for at in markets {
        let instrument = &engine.instruments()[at];
        let money = engine.risk().instrument(at as u32);
        let (base, quote) = assets_of(engine, at);
        if quote.is_empty() {
            let lots = engine.risk().position(account, at as u32);
            listed.insert(base.clone());
            all.push((base, i128::from(lots) * i128::from(instrument.lot_size), 0));
            continue;
        }
        for (name, asset) in [(base, money.base), (quote, money.quote)] {
            let balance = engine.risk().balance(account, &asset);
            if let Some(balance) = balance.filter(|_| listed.insert(name.clone())) {
                all.push((name, balance.available(), balance.reserved));
            }
        }
    }
    all
}

/// Maker and taker fee of an account, as parts of 1.
fn rates(exchange: &Exchange, session: SessionIndex, market: Option<usize>) -> (String, String) {
    let instrument = market.map(|at| at as u32);
    let rates = exchange.account(session).map(|(engine, of)| engine.risk().rates(of, instrument));
    let part = |ppm: i32| decimal(i64::from(ppm) * 100);
    rates.map_or((part(0), part(0)), |rates| (part(rates.maker_ppm), part(rates.taker_ppm)))
}

/// `GET account`.
pub(crate) fn account(exchange: &Exchange, caller: &Caller, parameters: &mut Parameters) -> Answer {
    let leaves_out = parameters.text("omitZeroBalances").is_some_and(|text| text == "true");
    let (session, _) = exchange.history(&caller.session).ok_or_else(ApiError::not_ready)?;
    let (maker, taker) = rates(exchange, session, None);
    let status = exchange.account(session).map(|(engine, at)| engine.risk().status(at));
    let balances = balances(exchange, session).into_iter();
    let shown = balances.filter(|(_, free, locked)| !leaves_out || *free != 0 || *locked != 0);
    let shown = shown.map(|(asset, free, locked)| {
        json!({"asset": asset, "free": decimal(free), "locked": decimal(locked)})
    });
    let answer = json!({
        "makerCommission": 0,
        "takerCommission": 0,
        "buyerCommission": 0,
        "sellerCommission": 0,
        "commissionRates": {"maker": maker, "taker": taker, "buyer": decimal(0), "seller": decimal(0)},
        "canTrade": !caller.read_only && status.is_none_or(|status| status == EntityStatus::Active),
        "canWithdraw": false,
        "canDeposit": false,
        "brokered": false,
        "requireSelfTradePrevention": false,
        "preventSor": false,
        "updateTime": exchange.time(),
        "accountType": "SPOT",
        "balances": shown.collect::<Vec<_>>(),
        "permissions": ["SPOT"],
        "uid": session.number(),
    });
    Ok((answer, 20))
}

/// `GET account/commission`.
pub(crate) fn commission(
    exchange: &Exchange,
    caller: &Caller,
    parameters: &mut Parameters,
) -> Answer {
    let at = parameters.symbol(exchange)?;
    let (session, _) = exchange.history(&caller.session).ok_or_else(ApiError::not_ready)?;
    let (maker, taker) = rates(exchange, session, Some(at));
    let none = json!({"maker": decimal(0), "taker": decimal(0), "buyer": decimal(0), "seller": decimal(0)});
    let answer = json!({
        "symbol": exchange.markets()[at].name,
        "standardCommission": {"maker": maker, "taker": taker, "buyer": decimal(0), "seller": decimal(0)},
        "taxCommission": none,
        "discount": {"enabledForAccount": false, "enabledForSymbol": false, "discountAsset": "", "discount": decimal(0)},
    });
    Ok((answer, 20))
}

/// `GET asset/tradeFee`.
pub(crate) fn trade_fees(
    exchange: &Exchange,
    caller: &Caller,
    parameters: &mut Parameters,
) -> Answer {
    let (markets, _) = parameters.symbols(exchange)?;
    let (session, _) = exchange.history(&caller.session).ok_or_else(ApiError::not_ready)?;
    let all = markets.into_iter().map(|at| {
        let (maker, taker) = rates(exchange, session, Some(at));
        let symbol = &exchange.markets()[at].name;
        json!({"symbol": symbol, "makerCommission": maker, "takerCommission": taker})
    });
    Ok((all.collect(), 1))
}

/// What the venue does not list: prevented matches.
pub(crate) fn no_lists(_: &Exchange, _: &Caller, parameters: &mut Parameters) -> Answer {
    parameters.read_all();
    Ok((json!([]), 6))
}

/// `GET rateLimit/order`.
pub(super) fn order_count(used: u32) -> Value {
    json!([{
        "rateLimitType": "ORDERS",
        "interval": "SECOND",
        "intervalNum": 10,
        "limit": ORDERS_MAX,
        "count": used,
    }])
}
