//! The user data stream: every change of a client's orders, order lists and balances.

use super::names::Stream;
use super::payloads::{Head, messages};
use crate::App;
use crate::accounts::orders::{Fill, List, Order};
use crate::accounts::{AccountNews, Reported};
use crate::json::{Decimal, Time, unpadded};
use crate::market::Exchange;
use crate::rest::private::balances::{self, balance_of, balances_in};
use crate::rest::private::payloads::{ListResponse, OrderStatus, Status, fee_asset};
use crate::rest::private::terms::{OrderType, SelfTradeMode, Side, TimeInForce};
use engine::Event;
use engine::state::indices::SessionIndex;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::RestateCause;
use sha2::{Digest, Sha256};
use std::collections::BTreeSet;

messages! {
    struct ExecutionReport {
        ..head: Head,
        "c" name: String,
        "S" side: Side,
        "o" kind: OrderType,
        "f" time_in_force: TimeInForce,
        "q" qty: Decimal,
        "p" price: Decimal,
        "P" stop_price: Decimal,
        "F" iceberg_qty: Decimal,
        "g" list_id: i64,
        "C" previous_name: String,
        "x" execution: &'static str,
        "X" status: Status,
        "r" reject_reason: &'static str,
        "i" id: u64,
        "l" last_qty: Decimal,
        "z" filled: Decimal,
        "L" last_price: Decimal,
        "n" fee: Decimal,
        "N" fee_asset: Option<String>,
        "T" time: Time,
        "t" trade_id: i64,
        "I" execution_id: u64,
        "w" is_in_book: bool,
        "m" is_maker: bool,
        "M" unused: bool,
        "O" entered: Time,
        "Z" paid: Decimal,
        "Y" last_paid: Decimal,
        "Q" amount: Decimal,
        "W" working_time: Time,
        #[serde(skip_serializing_if = "Option::is_none")]
        "V" self_trade: Option<SelfTradeMode>,
        #[serde(skip_serializing_if = "Option::is_none")]
        "d" trailing_delta: Option<i64>,
        #[serde(skip_serializing_if = "Option::is_none")]
        "eR" expiry_reason: Option<&'static str>,
        #[serde(skip_serializing_if = "Option::is_none")]
        "bustedTradeId" busted: Option<u64>,
    }

    struct ListStatus {
        ..head: Head,
        "g" id: u64,
        "c" contingency: &'static str,
        "l" status: &'static str,
        "L" order_status: &'static str,
        "r" reject_reason: &'static str,
        "C" name: String,
        "T" time: Time,
        "O" orders: Vec<ListOrder>,
    }

    struct ListOrder {
        "s" symbol: String,
        "i" id: u64,
        "c" name: String,
    }

    struct AccountPosition {
        "e" kind: &'static str,
        "E" time: Time,
        "u" updated: Time,
        "B" balances: Vec<Balance>,
    }

    struct Balance {
        "a" asset: String,
        "f" free: Decimal,
        "l" locked: Decimal,
    }

    struct BalanceUpdate {
        "e" kind: &'static str,
        "E" time: Time,
        "a" asset: String,
        "d" delta: Decimal,
        "T" cleared: Time,
    }
}

/// Sends reports, then lists and ledger entries, then the balances that result.
pub(super) fn publish(app: &App, exchange: &Exchange, news: &AccountNews) {
    let audience = |client| app.hub.audience(Stream::User(client));
    publish_accounts(app, exchange, &news.reported);
    for (client, list) in &news.lists {
        audience(*client).inspect(|to| to.send(&ListStatus::of(exchange, list)));
    }
    let time = Time(exchange.time());
    let mut booked = BTreeSet::new();
    for change in &news.balances {
        let Some(to) = audience(change.session) else { continue };
        booked.insert((change.session, change.asset));
        if let Some(balances::Balance { asset, .. }) =
            balance_of(exchange, change.session, change.asset)
            && change.delta != 0
        {
            let delta = change.delta.into();
            to.send(&BalanceUpdate { kind: "balanceUpdate", time, asset, delta, cleared: time });
        }
    }
    let send_balances = |client, own: &dyn Fn() -> Vec<balances::Balance>| match audience(client) {
        None => {}
        Some(_) if app.unconfigured_partition(exchange).is_some() => {}
        Some(to) if app.has_siblings() => {
            let own = own();
            to.send_with_totals(|totals| Some(position(time, totals.set(app.number, &own)?)));
        }
        Some(to) => to.send(&position(time, own())),
    };
    for (client, asset) in booked {
        send_balances(client, &|| balance_of(exchange, client, asset).into_iter().collect());
    }
    for (client, markets) in &news.changed {
        let client = SessionIndex(*client);
        send_balances(client, &|| balances_in(exchange, client, markets.iter().copied()));
    }
}

/// Notifies the owners of orders what a batch has done to them.
pub fn publish_accounts(app: &App, exchange: &Exchange, reported: &[Reported]) {
    for (client, report, order) in reported {
        if let Some(to) = app.hub.audience(Stream::User(*client)) {
            to.send(&ExecutionReport::of(exchange, report, order));
        }
    }
}

pub(crate) fn position(time: Time, balances: Vec<balances::Balance>) -> AccountPosition {
    let balance = |balances::Balance { asset, free, locked }| Balance {
        asset,
        free: free.into(),
        locked: locked.into(),
    };
    let balances = balances.into_iter().map(balance).collect();
    AccountPosition { kind: "outboundAccountPosition", time, updated: time, balances }
}

/// The execution type. Binance has none for a bust, and typed clients fail on one of our own.
fn execution(report: &Event, status: Status) -> &'static str {
    let restated = report.get::<oe::ExecutionReportRestated>().and_then(|it| it.cause.known());
    match (restated, status) {
        _ if report.get::<oe::ExecutionReportTrade>().is_some() => "TRADE",
        _ if report.get::<oe::ExecutionReportNew>().is_some() => "NEW",
        (Some(RestateCause::Triggered | RestateCause::Entered), _) => "NEW",
        (Some(RestateCause::SelfTradeDecrement), _) => "TRADE_PREVENTION",
        (_, Status::Canceled) => "CANCELED",
        (_, Status::Expired | Status::ExpiredInMatch) => "EXPIRED",
        _ => "REPLACED",
    }
}

/// The change of a quote has no ExecID. It gets a number that all instances compute alike, and that is
/// exact in JavaScript.
fn id_of_quote_change(event: &Event) -> u64 {
    let digest = Sha256::new().chain_update(event.head.seq.get().to_le_bytes());
    let digest = digest.chain_update(event.message()).finalize();
    let bits = digest.first_chunk().expect("a digest has 32 bytes");
    u64::from_le_bytes(*bits) >> 12 | 1 << 52
}

fn exec_id(report: &Event) -> u64 {
    if report.is_quote_change() {
        return id_of_quote_change(report);
    }
    macro_rules! first_of {
        ($($message:ident),*) => { None$(.or(report.get::<oe::$message>().map(|it| it.exec_id.get())))* };
    }
    let id = first_of!(
        ExecutionReportNew,
        ExecutionReportTrade,
        ExecutionReportCanceled,
        ExecutionReportExpired,
        ExecutionReportReplaced,
        ExecutionReportRestated,
        ExecutionReportTradeBust
    );
    id.unwrap_or(0)
}

impl ExecutionReport {
    pub(crate) fn of(exchange: &Exchange, report: &Event, order: &Order) -> Self {
        let OrderStatus { ids, state, is_working, .. } = OrderStatus::of(exchange, order);
        // The request's own name, and that of the order before.
        let canceled =
            report.get::<oe::ExecutionReportCanceled>().map(|it| [it.cl_ord_id, it.orig_cl_ord_id]);
        let replaced =
            report.get::<oe::ExecutionReportReplaced>().map(|it| [it.cl_ord_id, it.orig_cl_ord_id]);
        let [name, mut previous_name] =
            canceled.or(replaced).unwrap_or([order.name, [0; 36]]).map(|it| unpadded(&it));
        if state.status == Status::Canceled && previous_name.is_empty() {
            previous_name = ids.client_order_id; // Clients look a cancelled order up by this.
        }
        let fill = Fill::of(report, order.changed);
        let (price, qty, fee) =
            fill.map_or((0, 0, 0), |fill| (fill.price, fill.quantity, fill.fee));
        Self {
            head: Head::new("executionReport", &ids.symbol),
            name,
            side: state.side,
            kind: state.kind,
            time_in_force: state.time_in_force,
            qty: state.orig_qty,
            price: state.price,
            stop_price: state.stop_price.unwrap_or_default(),
            iceberg_qty: order.display.into(),
            list_id: ids.order_list_id,
            previous_name,
            execution: execution(report, state.status),
            status: state.status,
            reject_reason: "NONE",
            id: ids.order_id,
            last_qty: qty.into(),
            filled: state.executed_qty,
            last_price: price.into(),
            fee: fee.into(),
            fee_asset: fill.map(|fill| fee_asset(exchange, &fill)),
            time: Time(order.changed),
            trade_id: fill.map_or(-1, |fill| fill.trade as i64),
            execution_id: exec_id(report),
            is_in_book: order.is_open() && is_working,
            is_maker: fill.is_some_and(|fill| fill.is_maker),
            unused: false,
            entered: Time(order.entered),
            paid: state.cummulative_quote_qty,
            last_paid: Decimal::notional(price, qty),
            amount: state.orig_quote_order_qty,
            working_time: Time(order.entered),
            self_trade: state.self_trade_prevention_mode,
            trailing_delta: state.trailing_delta,
            expiry_reason: state.expiry_reason,
            busted: report.get::<oe::ExecutionReportTradeBust>().map(|bust| bust.trade_id.get()),
        }
    }
}

impl ListStatus {
    fn of(exchange: &Exchange, list: &List) -> Self {
        let shown = ListResponse::of(exchange, list);
        let orders = shown.orders.into_iter();
        Self {
            head: Head::new("listStatus", &shown.symbol),
            id: shown.order_list_id,
            contingency: shown.contingency_type,
            status: shown.list_status_type,
            order_status: shown.list_order_status,
            reject_reason: "NONE",
            name: shown.list_client_order_id,
            time: Time(list.ended.unwrap_or(list.entered)),
            orders: orders
                .map(|it| ListOrder {
                    symbol: it.symbol,
                    id: it.order_id,
                    name: it.client_order_id,
                })
                .collect(),
        }
    }
}
