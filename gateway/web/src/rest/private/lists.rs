//! Order lists: enters, cancels and shows them.
//!
//! Each order of a list is read like an order alone (`orders.rs`), after its parameters have got the
//! names that they have there. FIX carries all of them in one NewOrderList (E).

use super::super::Answer;
use super::super::error::ApiError;
use super::super::parameters::Parameters;
use super::orders::{client_name, new_name, new_order, send, symbol_at};
use super::{Asked, Caller, payloads};
use crate::App;
use crate::accounts::orders::{History, List, Order};
use crate::market::Exchange;
use codecs::fix::inbound::{TAG_CONTINGENCY_TYPE, TAG_SELF_TRADE};
use codecs::fix::tables::{msg_type, tag};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::OrdRejReason;
use serde_json::Value;

/// What a request enters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// `order/oco`: a target and a stop, with parameters of their own.
    TargetAndStop,
    /// `orderList/oco`: one order above the market and one below.
    Oco,
    /// `orderList/oto`: an order that waits for another one.
    Oto,
    /// `orderList/otoco`: two that wait, and cancel each other.
    Otoco,
}

/// What the parameters of an order have in common, by their names for an order alone.
const TERMS: [(&str, &str); 7] = [
    ("Type", "type"),
    ("Price", "price"),
    ("StopPrice", "stopPrice"),
    ("TrailingDelta", "trailingDelta"),
    ("IcebergQty", "icebergQty"),
    ("TimeInForce", "timeInForce"),
    ("ClientOrderId", "newClientOrderId"),
];

/// One order of the list: the prefix of its parameters, and the names of its side and quantity.
type Leg = (&'static str, &'static str, &'static str);

impl Kind {
    fn legs(self) -> &'static [Leg] {
        match self {
            Self::TargetAndStop => &[],
            Self::Oco => &[("above", "side", "quantity"), ("below", "side", "quantity")],
            Self::Oto => &[
                ("working", "workingSide", "workingQuantity"),
                ("pending", "pendingSide", "pendingQuantity"),
            ],
            Self::Otoco => &[
                ("working", "workingSide", "workingQuantity"),
                ("pendingAbove", "pendingSide", "pendingQuantity"),
                ("pendingBelow", "pendingSide", "pendingQuantity"),
            ],
        }
    }

    const fn has_entry(self) -> bool {
        matches!(self, Self::Oto | Self::Otoco)
    }
}

/// `POST orderList/…`
pub(super) async fn place(
    app: &App,
    asked: &Asked<'_>,
    mut parameters: Parameters,
    kind: Kind,
) -> Answer {
    let fields = fields(&app.exchange(), &mut parameters, kind)?;
    parameters.finish()?;
    let answer = send(asked, msg_type::NEW_ORDER_LIST, fields).await?;
    let rejected = answer.reports.iter().filter_map(|r| r.get::<oe::ExecutionReportRejected>());
    let reasons = rejected.filter_map(|rejected| rejected.reason.known());
    // The others are refused because of one.
    if let Some(reason) = reasons.max_by_key(|reason| *reason != OrdRejReason::OtherOrderRefused) {
        return Err(ApiError::rejected(reason));
    }
    let exchange = app.exchange();
    let (_, history) = exchange.history(&asked.caller.session).ok_or_else(ApiError::not_ready)?;
    let first = answer.orders.first().and_then(|order| order.list);
    let list = first.and_then(|first| find(history, |list| list.orders.first() == Some(&first)));
    let list = list.ok_or_else(ApiError::unknown_result)?;
    Ok((with_reports(&exchange, history, list), 1))
}

/// `DELETE orderList`: its orders one by one, exits first, so that none enters.
pub(super) async fn cancel(app: &App, asked: &Asked<'_>, mut parameters: Parameters) -> Answer {
    let names = ["orderListId", "listClientOrderId"];
    let (requests, list) = {
        let exchange = app.exchange();
        let at = parameters.symbol(&exchange)?;
        client_name(&mut parameters, "newClientOrderId")?; // It cannot name several requests.
        let history = exchange.history(&asked.caller.session);
        let (_, history) = history.ok_or_else(ApiError::not_ready)?;
        let list = named(&exchange, history, &mut parameters, names)?;
        let list = list.ok_or_else(ApiError::unknown_order)?;
        let open: Vec<&Order> = orders(history, list).filter(|order| order.is_open()).collect();
        if open.first().is_none_or(|order| order.market != at) {
            return Err(ApiError::unknown_order());
        }
        let requests: Vec<Vec<(u16, String)>> = open
            .iter()
            .rev()
            .map(|order| {
                vec![
                    (tag::CL_ORD_ID, new_name()),
                    (tag::ORDER_ID, order.id.0.to_string()),
                    (tag::SYMBOL, symbol_at(&exchange, at)),
                    (tag::SIDE, (order.side as u8).to_string()),
                ]
            })
            .collect();
        (requests, list.clone())
    };
    parameters.finish()?;
    for request in requests {
        // One that has ended with another one is refused, which is fine.
        send(asked, msg_type::ORDER_CANCEL_REQUEST, request).await?;
    }
    let exchange = app.exchange();
    let (_, history) = exchange.history(&asked.caller.session).ok_or_else(ApiError::not_ready)?;
    Ok((with_reports(&exchange, history, &list), 1))
}

/// `GET orderList`.
pub(crate) fn one(exchange: &Exchange, caller: &Caller, parameters: &mut Parameters) -> Answer {
    let (_, history) = exchange.history(&caller.session).ok_or_else(ApiError::not_ready)?;
    let list = named(exchange, history, parameters, ["orderListId", "origClientOrderId"])?;
    let list = list.ok_or_else(ApiError::no_such_order)?;
    Ok((payloads::list(exchange, history, list), 4))
}

/// `GET openOrderList`.
pub(crate) fn open(exchange: &Exchange, caller: &Caller, _: &mut Parameters) -> Answer {
    let (_, history) = exchange.history(&caller.session).ok_or_else(ApiError::not_ready)?;
    let is_open = |list: &&List| orders(history, list).any(Order::is_open);
    let open = history.lists().filter(is_open).map(|list| payloads::list(exchange, history, list));
    Ok((open.collect(), 6))
}

/// `GET allOrderList`.
pub(crate) fn all(exchange: &Exchange, caller: &Caller, parameters: &mut Parameters) -> Answer {
    let (_, history) = exchange.history(&caller.session).ok_or_else(ApiError::not_ready)?;
    let from = parameters.number("fromId")?.map(|number| exchange.order_id(number));
    let (begin, end) = (parameters.time("startTime")?, parameters.time("endTime")?);
    let limit = parameters.limit(500, 1000)?;
    let within = begin.unwrap_or(0)..=end.unwrap_or(i64::MAX);
    let later = history
        .lists()
        .skip_while(|list| from.is_some_and(|from| list.orders.first() != Some(&from)));
    let its = later.filter(|list| within.contains(&list.entered)).take(limit);
    Ok((its.map(|list| payloads::list(exchange, history, list)).collect(), 20))
}

/// Fields of the NewOrderList.
fn fields(
    exchange: &Exchange,
    parameters: &mut Parameters,
    kind: Kind,
) -> Result<Vec<(u16, String)>, ApiError> {
    let at = parameters.symbol(exchange)?;
    let name = client_name(parameters, "listClientOrderId")?.unwrap_or_else(new_name);
    let _ = parameters.text("newOrderRespType"); // The answer always has the orders.
    let self_trade = parameters.text("selfTradePreventionMode").map(str::to_owned);
    let orders = match kind {
        Kind::TargetAndStop => target_and_stop(parameters)?,
        kind => kind.legs().iter().map(|leg| terms(parameters, leg)).collect(),
    };
    let list_type = if kind.has_entry() { "2" } else { "1" };
    let count = orders.len().to_string();
    let mut fields = vec![
        (tag::LIST_ID, name),
        (tag::BID_TYPE, "3".to_owned()),
        (TAG_CONTINGENCY_TYPE, list_type.to_owned()),
        (tag::TOT_NO_ORDERS, count.clone()),
        (tag::NO_ORDERS, count),
    ];
    let mut mode = None;
    for (number, order) in orders.into_iter().enumerate() {
        let mut order = order;
        order.set("symbol", &exchange.markets()[at].name);
        self_trade.iter().for_each(|mode| order.set("selfTradePreventionMode", mode));
        let new = new_order(exchange, &mut order)?;
        order.finish()?;
        for (tag, value) in new.fields {
            let is_exit = kind.has_entry() && number > 0;
            match tag {
                TAG_SELF_TRADE => mode = Some(value),
                // An exit trades if its price has been reached: it never leaves a position open.
                tag::EXEC_INST if is_exit => {}
                tag => fields.push((tag, value)),
            }
            if tag == tag::CL_ORD_ID {
                fields.push((tag::LIST_SEQ_NO, (number + 1).to_string()));
            }
        }
    }
    fields.extend(mode.map(|mode| (TAG_SELF_TRADE, mode)));
    Ok(fields)
}

/// The parameters of one order, under the names that they have for an order alone.
fn terms(parameters: &mut Parameters, (prefix, side, quantity): &Leg) -> Parameters {
    let own = TERMS.iter().map(|(name, alone)| (format!("{prefix}{name}"), *alone));
    let names: Vec<_> =
        own.chain([((*side).to_owned(), "side"), ((*quantity).to_owned(), "quantity")]).collect();
    parameters.part(&names)
}

/// `order/oco`: the target is a limit-maker order, and the stop has a limit if it is given one.
fn target_and_stop(parameters: &mut Parameters) -> Result<Vec<Parameters>, ApiError> {
    let names = |own: &[(&str, &'static str)]| -> Vec<(String, &'static str)> {
        let all = [("side", "side"), ("quantity", "quantity")];
        all.iter().chain(own).map(|(from, to)| ((*from).to_owned(), *to)).collect()
    };
    let mut target = parameters.part(&names(&[
        ("price", "price"),
        ("limitClientOrderId", "newClientOrderId"),
        ("limitIcebergQty", "icebergQty"),
    ]));
    target.set("type", "LIMIT_MAKER");
    let mut stop = parameters.part(&names(&[
        ("stopPrice", "stopPrice"),
        ("trailingDelta", "trailingDelta"),
        ("stopLimitPrice", "price"),
        ("stopLimitTimeInForce", "timeInForce"),
        ("stopClientOrderId", "newClientOrderId"),
        ("stopIcebergQty", "icebergQty"),
    ]));
    let has_limit = stop.text("price").is_some();
    stop.set("type", if has_limit { "STOP_LOSS_LIMIT" } else { "STOP_LOSS" });
    Ok(vec![target, stop])
}

fn find(history: &History, is_it: impl Fn(&List) -> bool) -> Option<&List> {
    history.lists().rev().find(|list| is_it(list))
}

fn orders<'a>(history: &'a History, list: &'a List) -> impl Iterator<Item = &'a Order> {
    list.orders.iter().filter_map(|id| history.with_id(*id))
}

/// The list with this id or name.
fn named<'a>(
    exchange: &Exchange,
    history: &'a History,
    parameters: &mut Parameters,
    [id, name]: [&str; 2],
) -> Result<Option<&'a List>, ApiError> {
    let (number, name) = (parameters.number(id)?, client_name(parameters, name)?);
    if number.is_none() && name.is_none() {
        return Err(ApiError::missing(id));
    }
    let first = number.map(|number| exchange.order_id(number));
    let name = name.map(|name| super::orders::padded(&name));
    Ok(find(history, |list| {
        first.is_none_or(|first| list.orders.first() == Some(&first))
            && name.is_none_or(|name| list.name == name)
    }))
}

/// The list with its orders as they are now.
fn with_reports(exchange: &Exchange, history: &History, list: &List) -> Value {
    let mut body = payloads::list(exchange, history, list);
    let reports = orders(history, list).map(|order| {
        let mut report = payloads::acknowledged(exchange, order);
        payloads::add_result(&mut report, order);
        report
    });
    body["orderReports"] = reports.collect();
    body
}
