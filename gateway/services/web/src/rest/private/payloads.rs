//! Orders, order lists and trades of a client, as responses have them.

use super::terms::{OrderType, SelfTradeMode, Side, TimeInForce};
use crate::accounts::orders::{Fill, History, List, Order, is_requested};
use crate::json::{Decimal, Time, responses, unpadded};
use crate::market::{Exchange, assets_of};
use admin::order_numbers::OrderNumbers;
use engine::state::orders::table::OrderId;
use sbe_schemas::types::{self as venue, CancelCause, ListType, OrdStatus, OrdType};
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub(crate) enum Status {
    New,
    PendingNew,
    PartiallyFilled,
    Filled,
    Canceled,
    Rejected,
    Expired,
    ExpiredInMatch,
}

responses! {
    struct OrderIds {
        symbol: String,
        order_id: u64,
        /// -1: none
        order_list_id: i64,
        client_order_id: String,
    }

    struct OrderState {
        price: Decimal,
        orig_qty: Decimal,
        executed_qty: Decimal,
        /// Always 0
        orig_quote_order_qty: Decimal,
        cummulative_quote_qty: Decimal,
        status: Status,
        time_in_force: TimeInForce,
        /// Of an order entered over FIX or SBE that is shown as GTC: DAY, GTD, OPG or CLS
        #[serde(skip_serializing_if = "Option::is_none")]
        venue_time_in_force: Option<&'static str>,
        #[serde(rename = "type")]
        kind: OrderType,
        side: Side,
        working_time: Time,
        #[serde(skip_serializing_if = "Option::is_none")]
        stop_price: Option<Decimal>,
        #[serde(skip_serializing_if = "Option::is_none")]
        iceberg_qty: Option<Decimal>,
        #[serde(skip_serializing_if = "Option::is_none")]
        trailing_delta: Option<i64>,
        #[serde(skip_serializing_if = "Option::is_none")]
        self_trade_prevention_mode: Option<SelfTradeMode>,
        /// If its status is EXPIRED
        #[serde(skip_serializing_if = "Option::is_none")]
        expiry_reason: Option<&'static str>,
    }

    /// An order right after a request. An ACK has only its ids
    struct OrderResponse {
        #[serde(flatten)]
        ids: OrderIds,
        /// After a cancel, whose own id is in clientOrderId
        #[serde(skip_serializing_if = "Option::is_none")]
        orig_client_order_id: Option<String>,
        transact_time: Time,
        #[serde(flatten)]
        state: Option<OrderState>,
        #[serde(skip_serializing_if = "Option::is_none")]
        fills: Option<Vec<OrderFill>>,
    }

    struct OrderFill {
        price: Decimal,
        qty: Decimal,
        commission: Decimal,
        commission_asset: String,
        trade_id: u64,
    }

    /// An order as it is now
    struct OrderStatus {
        #[serde(flatten)]
        ids: OrderIds,
        #[serde(flatten)]
        state: OrderState,
        time: Time,
        update_time: Time,
        is_working: bool,
    }

    struct OwnTrade {
        symbol: String,
        id: u64,
        order_id: u64,
        order_list_id: i64,
        price: Decimal,
        qty: Decimal,
        quote_qty: Decimal,
        commission: Decimal,
        commission_asset: String,
        time: Time,
        is_buyer: bool,
        is_maker: bool,
        is_best_match: bool,
    }

    struct ListResponse {
        /// The orderId of its first order
        order_list_id: u64,
        contingency_type: &'static str,
        list_status_type: &'static str,
        list_order_status: &'static str,
        list_client_order_id: String,
        transaction_time: Time,
        symbol: String,
        orders: Vec<ListMember>,
        /// After a request that has changed it
        #[serde(skip_serializing_if = "Option::is_none")]
        order_reports: Option<Vec<OrderResponse>>,
    }

    struct ListMember {
        symbol: String,
        order_id: u64,
        client_order_id: String,
    }
}

impl Status {
    fn of(order: &Order) -> Self {
        match (order.status, order.cause) {
            (OrdStatus::New, _) if order.is_pending => Self::PendingNew,
            (OrdStatus::New, _) => Self::New,
            (OrdStatus::PartiallyFilled, _) => Self::PartiallyFilled,
            (OrdStatus::Filled, _) => Self::Filled,
            (OrdStatus::Rejected, _) => Self::Rejected,
            (_, Some(CancelCause::SelfTrade)) => Self::ExpiredInMatch,
            (OrdStatus::Canceled, Some(cause)) if is_requested(cause) => Self::Canceled,
            _ => Self::Expired,
        }
    }
}

fn expiry_reason(order: &Order) -> Option<&'static str> {
    Some(match order.cause.filter(|_| Status::of(order) == Status::Expired)? {
        CancelCause::ImmediateOrCancel if OrderType::of(order).has_price() => {
            "UNFILLED_IOC_QUANTITY_EXPIRED"
        }
        CancelCause::ImmediateOrCancel | CancelCause::MinQty => "INSUFFICIENT_LIQUIDITY",
        CancelCause::FillOrKill => "UNFILLED_FOK_ORDER_EXPIRED",
        CancelCause::PriceBand | CancelCause::PriceProtection => {
            "EXECUTION_RULE_PRICE_RANGE_EXCEEDED"
        }
        CancelCause::OtherOrder if order.is_pending => "OTO_PHASE_ONE_EXPIRED",
        CancelCause::OtherOrder => "OCO_TRIGGER",
        CancelCause::NotCovered => "REJECTED",
        _ => "EXCHANGE_CANCELED",
    })
}

fn list_number(numbers: OrderNumbers, list: Option<OrderId>) -> i64 {
    list.map_or(-1, |first| numbers.number(first) as i64)
}

fn is_working(order: &Order) -> bool {
    !order.is_waiting && Status::of(order) != Status::PendingNew
}

pub(crate) fn fee_asset(exchange: &Exchange, fill: &Fill) -> String {
    let (base, quote) =
        exchange.engine().map(|engine| assets_of(engine, fill.market)).unwrap_or_default();
    if fill.is_fee_in_base { base } else { quote }
}

impl OrderIds {
    fn of(symbol: &str, numbers: OrderNumbers, order: &Order) -> Self {
        Self {
            symbol: symbol.into(),
            order_id: numbers.number(order.id),
            order_list_id: list_number(numbers, order.list),
            client_order_id: unpadded(&order.name),
        }
    }
}

impl OrderState {
    fn of(order: &Order) -> Self {
        // Typed clients fail on a value that Binance does not have.
        let (time_in_force, venue_time_in_force) = match order.time_in_force {
            _ if order.kind == OrdType::Market => (TimeInForce::Gtc, None),
            venue::TimeInForce::GoodTillCancel => (TimeInForce::Gtc, None),
            venue::TimeInForce::ImmediateOrCancel => (TimeInForce::Ioc, None),
            venue::TimeInForce::FillOrKill => (TimeInForce::Fok, None),
            venue::TimeInForce::Day => (TimeInForce::Gtc, Some("DAY")),
            venue::TimeInForce::GoodTillDate => (TimeInForce::Gtc, Some("GTD")),
            venue::TimeInForce::AtTheOpening => (TimeInForce::Gtc, Some("OPG")),
            venue::TimeInForce::AtTheClose => (TimeInForce::Gtc, Some("CLS")),
        };
        Self {
            price: order.price.into(),
            orig_qty: order.quantity.into(),
            executed_qty: order.filled.into(),
            orig_quote_order_qty: Decimal::ZERO,
            cummulative_quote_qty: Decimal::of_product(order.paid),
            status: Status::of(order),
            time_in_force,
            venue_time_in_force,
            kind: OrderType::of(order),
            side: order.side.into(),
            working_time: Time(if is_working(order) { order.entered } else { -1 }),
            stop_price: (order.stop != 0).then(|| order.stop.into()),
            iceberg_qty: (order.display != 0).then(|| order.display.into()),
            trailing_delta: order.trailing_bps,
            self_trade_prevention_mode: SelfTradeMode::of(order),
            expiry_reason: expiry_reason(order),
        }
    }
}

impl OrderResponse {
    pub(super) fn of(exchange: &Exchange, order: &Order) -> Self {
        Self {
            ids: OrderIds::of(&exchange.markets()[order.market].name, exchange.numbers(), order),
            orig_client_order_id: None,
            transact_time: Time(order.changed),
            state: Some(OrderState::of(order)),
            fills: None,
        }
    }

    /// `name` is the id of the cancel.
    pub(super) fn canceled(exchange: &Exchange, order: &Order, name: String) -> Self {
        let mut response = Self::of(exchange, order);
        response.orig_client_order_id =
            Some(std::mem::replace(&mut response.ids.client_order_id, name));
        response
    }

    pub(super) fn with_fills(self, exchange: &Exchange, order: &Order, fills: &[Fill]) -> Self {
        let fills = fills.iter().filter(|fill| fill.order == order.id).map(|fill| OrderFill {
            price: fill.price.into(),
            qty: fill.quantity.into(),
            commission: fill.fee.into(),
            commission_asset: fee_asset(exchange, fill),
            trade_id: fill.trade,
        });
        Self { fills: Some(fills.collect()), ..self }
    }
}

impl OrderStatus {
    pub(crate) fn of(exchange: &Exchange, order: &Order) -> Self {
        let symbol = &exchange.markets()[order.market].name;
        Self::of_copy(symbol, exchange.numbers(), &order.copy_at(exchange.engine()))
    }

    /// Without the state, from [`Order::copy_at`].
    pub(super) fn of_copy(symbol: &str, numbers: OrderNumbers, order: &Order) -> Self {
        let stop_price = Some(order.stop.into());
        let iceberg_qty = Some(order.display.into());
        Self {
            ids: OrderIds::of(symbol, numbers, order),
            state: OrderState { stop_price, iceberg_qty, ..OrderState::of(order) },
            time: Time(order.entered),
            update_time: Time(order.changed),
            is_working: is_working(order),
        }
    }
}

impl OwnTrade {
    pub(crate) fn of(exchange: &Exchange, fill: &Fill, list: Option<OrderId>) -> Self {
        Self {
            symbol: exchange.markets()[fill.market].name.clone(),
            id: fill.trade,
            order_id: exchange.order_number(fill.order),
            order_list_id: list_number(exchange.numbers(), list),
            price: fill.price.into(),
            qty: fill.quantity.into(),
            quote_qty: Decimal::notional(fill.price, fill.quantity),
            commission: fill.fee.into(),
            commission_asset: fee_asset(exchange, fill),
            time: Time(fill.time),
            is_buyer: fill.side == venue::Side::Buy,
            is_maker: fill.is_maker,
            is_best_match: true,
        }
    }
}

impl ListResponse {
    pub(crate) fn of(exchange: &Exchange, list: &List) -> Self {
        Self::of_copy(&exchange.markets()[list.market].name, exchange.numbers(), list)
    }

    /// Without the state.
    pub(super) fn of_copy(symbol: &str, numbers: OrderNumbers, list: &List) -> Self {
        let is_open = list.ended.is_none();
        let member = |(id, name): (&OrderId, &[u8; 36])| ListMember {
            symbol: symbol.into(),
            order_id: numbers.number(*id),
            client_order_id: unpadded(name),
        };
        Self {
            order_list_id: numbers.number(list.orders[0]),
            contingency_type: if list.kind == ListType::OneCancelsOther { "OCO" } else { "OTO" },
            list_status_type: if is_open { "EXEC_STARTED" } else { "ALL_DONE" },
            list_order_status: if is_open { "EXECUTING" } else { "ALL_DONE" },
            list_client_order_id: unpadded(&list.name),
            transaction_time: Time(list.entered),
            symbol: symbol.into(),
            orders: list.orders.iter().zip(&list.names).map(member).collect(),
            order_reports: None,
        }
    }

    /// With its orders as they are now.
    pub(super) fn canceled(exchange: &Exchange, history: &History, list: &List) -> Self {
        let orders = list.orders.iter().filter_map(|id| history.with_id(*id));
        let reports =
            orders.map(|order| OrderResponse::canceled(exchange, order, unpadded(&order.name)));
        Self { order_reports: Some(reports.collect()), ..Self::of(exchange, list) }
    }
}
