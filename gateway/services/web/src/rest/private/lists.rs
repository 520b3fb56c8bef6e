//! Enters order lists. FIX carries all orders of one in a NewOrderList (E).

use super::PrivateRequest;
use super::execution::Step;
use super::payloads::{ListResponse, OrderResponse};
use super::terms::{
    OrderType, ResponseType, SelfTradeMode, Side, Size, Strategy, Terms, TimeInForce, engine_of,
};
use crate::accounts::orders::{List, Order};
use crate::accounts::outcomes::Effect;
use crate::rest::error::ApiError;
use crate::rest::fields::{ClientId, Price, Quantity, Symbol, requests};
use codecs::fix::inbound::TAG_CONTINGENCY_TYPE;
use codecs::fix::tables::{msg_type, tag};
use sbe_schemas::header::fill_text;
use sbe_schemas::types::ListType;

requests! {
    struct Common {
        symbol: Symbol = "symbol",
        name: Option<ClientId> = "listClientOrderId",
        /// The response always has the orders' results
        _response: Option<ResponseType> = "newOrderRespType",
        self_trade: Option<SelfTradeMode> = "selfTradePreventionMode",
    }

    #[derive(Clone, Copy)]
    struct Amount {
        side: Side = "side",
        quantity: Quantity = "quantity",
    }

    struct Leg {
        terms: Terms = "",
        name: Option<ClientId> = "clientOrderId",
        _strategy: Strategy = "",
    }

    struct Oco {
        common: Common = "",
        amount: Amount = "",
        above: Leg = "above",
        below: Leg = "below",
    }

    struct Oto {
        common: Common = "",
        working_amount: Amount = "working",
        working: Leg = "working",
        pending_amount: Amount = "pending",
        pending: Leg = "pending",
    }

    struct Otoco {
        common: Common = "",
        working_amount: Amount = "working",
        working: Leg = "working",
        pending_amount: Amount = "pending",
        above: Leg = "pendingAbove",
        below: Leg = "pendingBelow",
    }

    /// The target is a limit-maker order, and the stop has a limit if it is given one.
    struct TargetAndStop {
        common: Common = "",
        amount: Amount = "",
        price: Price = "price",
        target_name: Option<ClientId> = "limitClientOrderId",
        target_iceberg_qty: Option<Quantity> = "limitIcebergQty",
        stop_price: Option<Price> = "stopPrice",
        trailing_delta: Option<u64> = "trailingDelta",
        stop_limit: Option<Price> = "stopLimitPrice",
        stop_time_in_force: Option<TimeInForce> = "stopLimitTimeInForce",
        stop_name: Option<ClientId> = "stopClientOrderId",
        stop_iceberg_qty: Option<Quantity> = "stopIcebergQty",
        _target_strategy: Strategy = "limit",
        _stop_strategy: Strategy = "stop",
    }
}

pub(crate) async fn place_oco(
    request: &PrivateRequest<'_>,
    it: Oco,
) -> Result<ListResponse, ApiError> {
    let legs = [(it.amount, it.above), (it.amount, it.below)];
    place(request, &it.common, ListType::OneCancelsOther, &legs).await
}

pub(crate) async fn place_oto(
    request: &PrivateRequest<'_>,
    it: Oto,
) -> Result<ListResponse, ApiError> {
    let legs = [(it.working_amount, it.working), (it.pending_amount, it.pending)];
    place(request, &it.common, ListType::OneTriggersOther, &legs).await
}

pub(crate) async fn place_otoco(
    request: &PrivateRequest<'_>,
    it: Otoco,
) -> Result<ListResponse, ApiError> {
    let exits = it.pending_amount;
    let legs = [(it.working_amount, it.working), (exits, it.above), (exits, it.below)];
    place(request, &it.common, ListType::OneTriggersOther, &legs).await
}

pub(crate) async fn place_target_and_stop(
    request: &PrivateRequest<'_>,
    it: TargetAndStop,
) -> Result<ListResponse, ApiError> {
    let target = Terms {
        kind: OrderType::LimitMaker,
        time_in_force: None,
        price: Some(it.price),
        stop_price: None,
        trailing_delta: None,
        iceberg_qty: it.target_iceberg_qty,
    };
    let stop = Terms {
        kind: if it.stop_limit.is_some() { OrderType::StopLossLimit } else { OrderType::StopLoss },
        time_in_force: it.stop_time_in_force,
        price: it.stop_limit,
        stop_price: it.stop_price,
        trailing_delta: it.trailing_delta,
        iceberg_qty: it.stop_iceberg_qty,
    };
    let leg = |terms, name| Leg { terms, name, _strategy: Strategy::default() };
    let above = leg(target, it.target_name);
    let below = leg(stop, it.stop_name);
    place_oco(request, Oco { common: it.common, amount: it.amount, above, below }).await
}

async fn place(
    request: &PrivateRequest<'_>,
    common: &Common,
    kind: ListType,
    legs: &[(Amount, Leg)],
) -> Result<ListResponse, ApiError> {
    let name = request.name(common.name, 0);
    let has_entry = kind == ListType::OneTriggersOther;
    let outcome = request.execute(Step::only(msg_type::NEW_ORDER_LIST), |exchange| {
        let mut fields = vec![
            (tag::LIST_ID, name.clone()),
            (tag::BID_TYPE, "3".to_owned()),
            (TAG_CONTINGENCY_TYPE, if has_entry { "2" } else { "1" }.to_owned()),
            (tag::TOT_NO_ORDERS, legs.len().to_string()),
            (tag::NO_ORDERS, legs.len().to_string()),
        ];
        for (number, (amount, leg)) in (1..).zip(legs) {
            let mut own = vec![
                (tag::CL_ORD_ID, request.name(leg.name, number)),
                (tag::LIST_SEQ_NO, number.to_string()),
            ];
            leg.terms.write(
                request,
                engine_of(exchange)?,
                common.symbol.find(exchange)?,
                amount.side,
                Size::Quantity(amount.quantity.0),
                &mut own,
            )?;
            // An exit trades if its price has been reached: it never leaves a position open.
            own.retain(|(tag, _)| *tag != tag::EXEC_INST || !has_entry || number == 1);
            fields.append(&mut own);
        }
        fields.extend(common.self_trade.map(SelfTradeMode::field));
        Ok(fields)
    });
    let outcome = outcome.await?;
    let entered = outcome.orders.iter().filter(|(effect, _)| *effect == Effect::Entered);
    let orders: Vec<&Order> = entered.map(|(_, order)| order).collect();
    let name = fill_text(name.as_bytes()).filter(|_| !orders.is_empty());
    let mut list = List::new(kind, name.ok_or_else(ApiError::unknown_result)?, &orders);
    list.ended = (!orders.iter().any(|order| order.is_open())).then_some(list.entered);
    let exchange = request.app.exchange();
    let reports = orders.iter().map(|order| OrderResponse::of(&exchange, order)).collect();
    Ok(ListResponse { order_reports: Some(reports), ..ListResponse::of(&exchange, &list) })
}
