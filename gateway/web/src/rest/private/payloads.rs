//! Orders and trades of a client as the API writes them.

use super::account::{balance_of, balances_in};
use crate::accounts::funds::BalanceChange;
use crate::accounts::keys::CompId;
use crate::accounts::orders::{Fill, History, List, Order};
use crate::decimal::{product, text as decimal};
use crate::market::{Exchange, assets_of};
use engine::Event;
use engine::state::indices::SessionIndex;
use sbe_schemas::header::text;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::EventFlags;
use sbe_schemas::types::{
    CancelCause, Conditions, ListType, OrdStatus, OrdType, Side, TimeInForce,
};
use serde_json::{Value, json};

fn name(padded: &[u8]) -> String {
    String::from_utf8_lossy(text(padded)).into_owned()
}

const fn side(side: Side) -> &'static str {
    match side {
        Side::Buy => "BUY",
        Side::Sell => "SELL",
    }
}

fn kind(order: &Order) -> &'static str {
    match order.kind {
        OrdType::Limit if order.conditions.has(Conditions::POST_ONLY) => "LIMIT_MAKER",
        OrdType::Limit | OrdType::MarketToLimit => "LIMIT",
        OrdType::Market => "MARKET",
        OrdType::Stop => "STOP_LOSS",
        OrdType::StopLimit => "STOP_LOSS_LIMIT",
        OrdType::MarketIfTouched => "TAKE_PROFIT",
        OrdType::LimitIfTouched => "TAKE_PROFIT_LIMIT",
    }
}

const fn time_in_force(order: &Order) -> &'static str {
    match order.time_in_force {
        // The API shows this for what never rests, too.
        _ if matches!(order.kind, OrdType::Market) => "GTC",
        TimeInForce::GoodTillCancel => "GTC",
        TimeInForce::ImmediateOrCancel => "IOC",
        TimeInForce::FillOrKill => "FOK",
        TimeInForce::Day => "DAY",
        TimeInForce::GoodTillDate => "GTD",
        TimeInForce::AtTheOpening => "OPG",
        TimeInForce::AtTheClose => "CLS",
    }
}

fn status(order: &Order) -> &'static str {
    match (order.status, order.cause) {
        (OrdStatus::New, _) => "NEW",
        (OrdStatus::PartiallyFilled, _) => "PARTIALLY_FILLED",
        (OrdStatus::Filled, _) => "FILLED",
        (OrdStatus::Rejected, _) => "REJECTED",
        (_, Some(CancelCause::SelfTrade)) => "EXPIRED_IN_MATCH",
        (
            OrdStatus::Canceled,
            Some(
                CancelCause::Client
                | CancelCause::MassCancel
                | CancelCause::Operator
                | CancelCause::Disconnect
                | CancelCause::DeadMan,
            ),
        ) => "CANCELED",
        _ => "EXPIRED",
    }
}

fn set(body: &mut Value, more: Value) {
    if let (Some(body), Value::Object(more)) = (body.as_object_mut(), more) {
        body.extend(more);
    }
}

/// What every answer about an order ends with.
pub(super) fn add_result(body: &mut Value, order: &Order) {
    set(
        body,
        json!({
            "price": decimal(order.price),
            "origQty": decimal(order.quantity),
            "executedQty": decimal(order.filled),
            "origQuoteOrderQty": decimal(0),
            "cummulativeQuoteQty": product(order.paid),
            "status": status(order),
            "timeInForce": time_in_force(order),
            "type": kind(order),
            "side": side(order.side),
            "workingTime": if order.is_waiting { -1 } else { order.entered },
        }),
    );
    if order.stop != 0 {
        body["stopPrice"] = decimal(order.stop).into();
    }
    if order.display != 0 {
        body["icebergQty"] = decimal(order.display).into();
    }
}

/// `orderListId`: that of the first order; -1: none.
fn list_number(exchange: &Exchange, order: &Order) -> i64 {
    order.list.map_or(-1, |first| exchange.order_number(first) as i64)
}

/// An order list as it is now.
pub(super) fn list(exchange: &Exchange, history: &History, list: &List) -> Value {
    let orders: Vec<&Order> = list.orders.iter().filter_map(|id| history.with_id(*id)).collect();
    let is_open = orders.iter().any(|order| order.is_open());
    let symbol = orders.first().map(|order| exchange.markets()[order.market].name.clone());
    let orders = orders.into_iter().map(|order| {
        json!({
            "symbol": symbol,
            "orderId": exchange.order_number(order.id),
            "clientOrderId": name(&order.name),
        })
    });
    json!({
        "orderListId": list.orders.first().map(|first| exchange.order_number(*first)),
        "contingencyType": if list.kind == ListType::OneCancelsOther { "OCO" } else { "OTO" },
        "listStatusType": if is_open { "EXEC_STARTED" } else { "ALL_DONE" },
        "listOrderStatus": if is_open { "EXECUTING" } else { "ALL_DONE" },
        "listClientOrderId": name(&list.name),
        "transactionTime": list.entered,
        "symbol": symbol,
        "orders": orders.collect::<Vec<_>>(),
    })
}

/// A new order, shortly.
pub(super) fn acknowledged(exchange: &Exchange, order: &Order) -> Value {
    json!({
        "symbol": exchange.markets()[order.market].name,
        "orderId": exchange.order_number(order.id),
        "orderListId": list_number(exchange, order),
        "clientOrderId": name(&order.name),
        "transactTime": order.changed,
    })
}

/// A trade of a new order; `None`: the report is about something else.
pub(super) fn fill(exchange: &Exchange, order: &Order, report: &Event) -> Option<Value> {
    let trade =
        report.get::<oe::ExecutionReportTrade>().filter(|it| it.order_id.get() == order.id.0)?;
    Some(json!({
        "price": decimal(trade.last_px.get()),
        "qty": decimal(trade.last_qty.get()),
        "commission": decimal(trade.fee.get()),
        "commissionAsset": fee_asset(exchange, order.market, report.head.flags.has(EventFlags::FEE_IN_BASE)),
        "tradeId": trade.trade_id.get(),
    }))
}

/// Trades of an order that was entered before.
pub(super) fn fills_of(exchange: &Exchange, session: &CompId, order: &Order) -> Value {
    let history = exchange.history(session);
    let all = history.into_iter().flat_map(|(_, history)| history.fills());
    let its = all.filter(|fill| fill.order == order.id).map(|fill| {
        json!({
            "price": decimal(fill.price),
            "qty": decimal(fill.quantity),
            "commission": decimal(fill.fee),
            "commissionAsset": fee_asset(exchange, fill.market, fill.is_fee_in_base),
            "tradeId": fill.trade,
        })
    });
    its.collect()
}

fn fee_asset(exchange: &Exchange, at: usize, is_base: bool) -> String {
    let (base, quote) = exchange.engine().map(|engine| assets_of(engine, at)).unwrap_or_default();
    if is_base { base } else { quote }
}

/// A cancelled order.
pub(super) fn canceled(
    exchange: &Exchange,
    report: &oe::ExecutionReportCanceled,
    order: &Order,
) -> Value {
    let mut body = acknowledged(exchange, order);
    body["origClientOrderId"] = name(&order.name).into();
    body["clientOrderId"] = name(&report.cl_ord_id).into();
    add_result(&mut body, order);
    body
}

/// An order that was cancelled before.
pub(super) fn gone(exchange: &Exchange, canceled: &Order) -> Value {
    let mut body = order(exchange, canceled);
    body["origClientOrderId"] = body["clientOrderId"].clone();
    body
}

/// An order as it is now.
pub fn order(exchange: &Exchange, order: &Order) -> Value {
    let mut body = json!({
        "symbol": exchange.markets()[order.market].name,
        "orderId": exchange.order_number(order.id),
        "orderListId": list_number(exchange, order),
        "clientOrderId": name(&order.name),
        "stopPrice": decimal(0),
        "icebergQty": decimal(0),
        "time": order.entered,
        "updateTime": order.changed,
        "isWorking": !order.is_waiting,
    });
    add_result(&mut body, order);
    body
}

/// A trade of the client.
pub fn own_trade(exchange: &Exchange, fill: &Fill) -> Value {
    json!({
        "symbol": exchange.markets()[fill.market].name,
        "id": fill.trade,
        "orderId": exchange.order_number(fill.order),
        "orderListId": -1,
        "price": decimal(fill.price),
        "qty": decimal(fill.quantity),
        "quoteQty": product(i128::from(fill.price) * i128::from(fill.quantity)),
        "commission": decimal(fill.fee),
        "commissionAsset": fee_asset(exchange, fill.market, fill.is_fee_in_base),
        "time": fill.time,
        "isBuyer": fill.side == Side::Buy,
        "isMaker": fill.is_maker,
        "isBestMatch": true,
    })
}

/// `executionReport` of the user data stream. `None`: the stream does not have such a report.
pub fn execution_report(exchange: &Exchange, report: &Event, order: &Order) -> Option<Value> {
    let trade = report.get::<oe::ExecutionReportTrade>();
    let canceled = report.get::<oe::ExecutionReportCanceled>();
    let replaced = report.get::<oe::ExecutionReportReplaced>();
    let kind_of_report = if trade.is_some() {
        "TRADE"
    } else if report.get::<oe::ExecutionReportNew>().is_some() {
        "NEW"
    } else if replaced.is_some() {
        "REPLACED"
    } else if canceled.is_some() || report.get::<oe::ExecutionReportExpired>().is_some() {
        if status(order) == "CANCELED" { "CANCELED" } else { "EXPIRED" }
    } else {
        return None;
    };
    // The request's own name, and that of the order before.
    let (now, before) = match (canceled, replaced) {
        (Some(canceled), _) => (name(&canceled.cl_ord_id), name(&canceled.orig_cl_ord_id)),
        (_, Some(replaced)) => (name(&replaced.cl_ord_id), name(&replaced.orig_cl_ord_id)),
        _ => (name(&order.name), String::new()),
    };
    let (price, quantity) = trade.map_or((0, 0), |t| (t.last_px.get(), t.last_qty.get()));
    let fee = trade
        .map(|_| fee_asset(exchange, order.market, report.head.flags.has(EventFlags::FEE_IN_BASE)));
    let is_resting = order.is_open() && !order.is_waiting;
    Some(json!({
        "e": "executionReport",
        "E": order.changed,
        "s": exchange.markets()[order.market].name,
        "c": now,
        "S": side(order.side),
        "o": kind(order),
        "f": time_in_force(order),
        "q": decimal(order.quantity),
        "p": decimal(order.price),
        "P": decimal(order.stop),
        "F": decimal(order.display),
        "g": list_number(exchange, order),
        "C": before,
        "x": kind_of_report,
        "X": status(order),
        "r": "NONE",
        "i": exchange.order_number(order.id),
        "l": decimal(quantity),
        "z": decimal(order.filled),
        "L": decimal(price),
        "n": decimal(trade.map_or(0, |t| t.fee.get())),
        "N": fee,
        "T": order.changed,
        "t": trade.map_or(-1, |t| t.trade_id.get() as i64),
        "I": report.head.seq.get(),
        "w": is_resting,
        "m": trade.is_some_and(|t| t.aggressor == 0),
        "M": false,
        "O": order.entered,
        "Z": product(order.paid),
        "Y": product(i128::from(price) * i128::from(quantity)),
        "Q": decimal(0),
        "W": order.entered,
    }))
}

/// `outboundAccountPosition`: the balances that an instrument can change.
pub fn position(exchange: &Exchange, session: SessionIndex, markets: &[usize]) -> Value {
    position_of(exchange, balances_in(exchange, session, markets.iter().copied()).into_iter())
}

/// `outboundAccountPosition` with one asset.
pub(crate) fn asset_position(exchange: &Exchange, session: SessionIndex, asset: u32) -> Value {
    position_of(exchange, balance_of(exchange, session, asset).into_iter())
}

/// `balanceUpdate`; `None`: the total has not changed.
pub(crate) fn balance_update(exchange: &Exchange, change: &BalanceChange) -> Option<Value> {
    let asset = name(&exchange.engine()?.risk().money().full_name(change.asset));
    let (time, delta) = (exchange.time(), decimal(change.delta));
    (change.delta != 0)
        .then(|| json!({"e": "balanceUpdate", "E": time, "a": asset, "d": delta, "T": time}))
}

fn position_of(exchange: &Exchange, changed: impl Iterator<Item = (String, i128, i128)>) -> Value {
    let balances = changed
        .map(|(asset, free, locked)| json!({"a": asset, "f": decimal(free), "l": decimal(locked)}));
    json!({
        "e": "outboundAccountPosition",
        "E": exchange.time(),
        "u": exchange.time(),
        "B": balances.collect::<Vec<_>>(),
    })
}
