//! Cancels an order, a list, or all orders of an instrument; and cancel-replace.

use super::PrivateRequest;
use super::execution::Step;
use super::orders::NewOrder;
use super::payloads::{ListResponse, OrderResponse};
use super::queries::{OrderRequest, list_key};
use super::terms::{engine_of, referring_to};
use crate::accounts::orders::Order;
use crate::accounts::outcomes::{Effect, Outcome};
use crate::history::orders::OrderKey;
use crate::json::{responses, unpadded};
use crate::market::Exchange;
use crate::rest::body::MaybeKept;
use crate::rest::error::ApiError;
use crate::rest::fields::{ClientId, Symbol, choices, requests};
use crate::rest::long::{ROWS_MAX, ROWS_PER_LOCK};
use crate::rest::market_data::SymbolRequest;
use codecs::fix::tables::{msg_type, tag};
use engine::log::command::TAG_CANCEL_RESTRICTIONS;
use sbe_schemas::types::CxlRejReason;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;
use std::collections::HashSet;
use tokio::task::block_in_place;

choices! {
    enum Restriction {
        OnlyNew = "ONLY_NEW",
        OnlyPartiallyFilled = "ONLY_PARTIALLY_FILLED"
    } else ApiError::invalid;

    enum OverLimit { DoNothing = "DO_NOTHING" } else ApiError::invalid;

    enum ReplaceMode {
        StopOnFailure = "STOP_ON_FAILURE",
        AllowFailure = "ALLOW_FAILURE"
    } else ApiError::invalid;
}

impl Restriction {
    const fn fix_value(self) -> &'static str {
        match self {
            Self::OnlyNew => "1",
            Self::OnlyPartiallyFilled => "2",
        }
    }
}

requests! {
    struct Cancel {
        order: OrderRequest = "",
        /// The id of the cancel
        name: Option<ClientId> = "newClientOrderId",
        restriction: Option<Restriction> = "cancelRestrictions",
    }

    struct CancelReplace {
        mode: ReplaceMode = "cancelReplaceMode",
        new: NewOrder = "",
        old_id: Option<u64> = "cancelOrderId",
        old_name: Option<ClientId> = "cancelOrigClientOrderId",
        /// The id of the cancel
        name: Option<ClientId> = "cancelNewClientOrderId",
        restriction: Option<Restriction> = "cancelRestrictions",
        /// CANCEL_ONLY is not offered
        _over_limit: Option<OverLimit> = "orderRateLimitExceededMode",
    }

    struct CancelList {
        symbol: Symbol = "symbol",
        id: Option<u64> = "orderListId",
        list_name: Option<ClientId> = "listClientOrderId",
        /// The id of the first cancel
        name: Option<ClientId> = "newClientOrderId",
    }
}

responses! {
    /// If a part fails, this is the `data` of the error, with that part's error as its response
    struct Replaced {
        cancel_result: &'static str,
        new_order_result: &'static str,
        cancel_response: OrderResponse,
        new_order_response: OrderResponse,
    }
}

/// An order, or a list with its orders
#[derive(Serialize, JsonSchema)]
#[serde(untagged)]
pub(crate) enum Canceled {
    Order(Box<OrderResponse>),
    List(ListResponse),
}

pub(crate) async fn cancel(
    requested: &PrivateRequest<'_>,
    request: Cancel,
) -> Result<OrderResponse, ApiError> {
    let key = request.order.key(requested)?;
    requested.await_order(key).await;
    let step = Step::only(msg_type::ORDER_CANCEL_REQUEST);
    cancel_order(requested, step, key, request.name, request.restriction).await
}

async fn cancel_order(
    request: &PrivateRequest<'_>,
    step: Step,
    key: OrderKey,
    name: Option<ClientId>,
    restriction: Option<Restriction>,
) -> Result<OrderResponse, ApiError> {
    let outcome = request.execute_for(step, |exchange| {
        let order = key.find(exchange, request.client).filter(|order| order.is_open());
        let order = order.ok_or_else(ApiError::unknown_order)?;
        let engine = engine_of(exchange)?;
        let mut fields = referring_to(engine, order, request.name(name, step.number));
        fields.extend(restriction.map(|it| (TAG_CANCEL_RESTRICTIONS, it.fix_value().to_owned())));
        Ok((order.owner, fields))
    });
    let outcome = outcome.await.map_err(|error| {
        // The cancel repeats the order's terms, so only its restriction can conflict with them.
        let is_conflict = error == ApiError::not_canceled(CxlRejReason::NotChangeable);
        if is_conflict && restriction.is_some() { ApiError::restricted() } else { error }
    })?;
    let is_named =
        |(_, order): &(_, &Order)| key.matches(order) && key.id.is_none_or(|id| id == order.id);
    let (name, order) = canceled(&outcome).find(is_named).ok_or_else(ApiError::unknown_result)?;
    Ok(OrderResponse::canceled(&request.app.exchange(), order, name))
}

/// The orders that a request has cancelled, each with the ClOrdID of its report.
fn canceled(outcome: &Outcome) -> impl Iterator<Item = (String, &Order)> {
    outcome.orders.iter().filter_map(|(effect, order)| match effect {
        Effect::Canceled(name) => Some((unpadded(name), order)),
        _ => None,
    })
}

pub(crate) async fn cancel_and_place(
    requested: &PrivateRequest<'_>,
    request: CancelReplace,
) -> Result<Replaced, ApiError> {
    let CancelReplace { mode, new, old_id, old_name, name, restriction, .. } = request;
    // The order stays if its replacement is invalid or over the rate limit, unless a copy has
    // cancelled it already.
    let checked = new.fields(requested, &requested.app.exchange(), 1);
    if requested.remembered(&requested.app.exchange(), 0).is_none() {
        checked?;
        requested.check_rate_share()?;
    }
    let key = requested.order_key(&new.symbol, old_id, old_name, "cancelOrderId")?;
    requested.await_order(key).await;
    let step = Step { is_last: false, ..Step::only(msg_type::ORDER_CANCEL_REQUEST) };
    let old = certain(cancel_order(requested, step, key, name, restriction).await)?;
    let new = match old.is_err() && mode == ReplaceMode::StopOnFailure {
        true => None,
        false => Some(certain(new.enter(requested, 1).await)?),
    };
    let (old, new) = match (old, new) {
        (Ok(cancel_response), Some(Ok(new_order_response))) => {
            let cancel_result = "SUCCESS";
            let new_order_result = "SUCCESS";
            return Ok(Replaced {
                cancel_result,
                new_order_result,
                cancel_response,
                new_order_response,
            });
        }
        parts => parts,
    };
    let word = |part: &Part| if part.is_ok() { "SUCCESS" } else { "FAILURE" };
    let body = |part: &Part| part.as_ref().map_or_else(ApiError::body, |response| json!(response));
    let data = json!({
        "cancelResult": word(&old),
        "newOrderResult": new.as_ref().map_or("NOT_ATTEMPTED", word),
        "cancelResponse": body(&old),
        "newOrderResponse": new.as_ref().map(body),
    });
    Err(match (old, new) {
        (Err(error), None | Some(Err(_))) => error.of_replace(data),
        _ => ApiError::half_replaced(data),
    })
}

type Part = Result<OrderResponse, ApiError>;

/// A part whose result is not known fails the whole request, which the client then repeats.
fn certain<T>(part: Result<T, ApiError>) -> Result<Result<T, ApiError>, ApiError> {
    match part {
        Err(error) if error.status.is_server_error() => Err(error),
        part => Ok(part),
    }
}

pub(crate) async fn cancel_all(
    requested: &PrivateRequest<'_>,
    request: SymbolRequest,
) -> Result<MaybeKept<Vec<Canceled>>, ApiError> {
    requested.turn.await_earlier().await;
    let outcome = requested.execute(Step::only(msg_type::ORDER_MASS_CANCEL_REQUEST), |exchange| {
        let at = request.symbol.find_for_orders(exchange)?;
        if !exchange.history_of(requested.client).orders().has_more_open(Some(at), 0) {
            return Err(ApiError::unknown_order());
        }
        Ok(vec![
            (tag::CL_ORD_ID, requested.name(None, 0)),
            (tag::MASS_CANCEL_REQUEST_TYPE, "1".to_owned()),
            (tag::SYMBOL, unpadded(&engine_of(exchange)?.instruments()[at].symbol)),
        ])
    });
    let outcome = outcome.await?;
    let entries = match outcome.orders.len() {
        ..=ROWS_MAX => entries_of(requested, &outcome),
        _ => block_in_place(|| entries_of(requested, &outcome)),
    };
    Ok(MaybeKept::of_rows(entries.len(), || entries))
}

fn entries_of(requested: &PrivateRequest<'_>, outcome: &Outcome) -> Vec<Canceled> {
    let mut lists = HashSet::new();
    let mut entries = Vec::new();
    for chunk in Vec::from_iter(canceled(outcome)).chunks_mut(ROWS_PER_LOCK) {
        let exchange = requested.app.exchange();
        let history = exchange.history_of(requested.client);
        for (name, order) in chunk {
            match order.list.and_then(|first| history.list(first)) {
                Some(list) if !lists.insert(list.orders[0].0) => {}
                Some(list) => {
                    entries.push(Canceled::List(ListResponse::canceled(&exchange, history, list)));
                }
                None => {
                    let response = OrderResponse::canceled(&exchange, order, std::mem::take(name));
                    entries.push(Canceled::Order(Box::new(response)));
                }
            }
        }
    }
    entries
}

/// Cancels the orders of a list one by one, exits first, so that none of them enters.
pub(crate) async fn cancel_list(
    requested: &PrivateRequest<'_>,
    request: CancelList,
) -> Result<ListResponse, ApiError> {
    requested.turn.await_earlier().await;
    let find = |exchange: &Exchange| {
        let market = request.symbol.find_for_orders(exchange)?;
        let list =
            list_key(exchange, request.id, request.list_name)?.find(exchange, requested.client);
        list.filter(|list| list.market == market).cloned().ok_or_else(ApiError::unknown_order)
    };
    let list = find(&requested.app.exchange())?;
    let mut name = request.name;
    let mut has_canceled = false;
    for (number, id) in list.orders.iter().enumerate().rev() {
        let step = Step { number, msg_type: msg_type::ORDER_CANCEL_REQUEST, is_last: false };
        let key = OrderKey { market: list.market, id: Some(*id), name: None };
        match cancel_order(requested, step, key, name, None).await {
            Ok(_) => {
                name = None;
                has_canceled = true;
            }
            // It has ended by itself, or with another one.
            Err(error) if error == ApiError::unknown_order() => {}
            Err(error) => return Err(error),
        }
    }
    if !has_canceled {
        return Err(ApiError::unknown_order());
    }
    let exchange = requested.app.exchange();
    let history = exchange.history_of(requested.client);
    Ok(ListResponse::canceled(&exchange, history, history.list(list.orders[0]).unwrap_or(&list)))
}
