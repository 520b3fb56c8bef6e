//! Finds orders in the records by any of their ids, and shows the timeline of one.

use super::input::Input;
use super::recorded::{LIMIT_DEFAULT, Names, account_number, amount, number, read, respond, word};
use super::reply::Reply;
use crate::App;
use crate::history::past::Cells;
use admin::Response;
use admin::audit::timestamp;
use sbe_schemas::types::AdminResult;
use schemars::JsonSchema;
use serde::Serialize;
use std::collections::HashMap;

/// An order as it is, or was when it ended. Ids and amounts are decimal texts, and times RFC 3339.
#[derive(Serialize, JsonSchema)]
pub(super) struct RecordedOrder {
    /// In a search, which of its ids was found: `order_id`, `web_order_id`, `trade_id`, `exec_id`,
    /// `cl_ord_id` or `list_id`.
    #[serde(skip_serializing_if = "Option::is_none")]
    matched: Option<&'static str>,
    /// OrderID (37).
    order_id: String,
    /// `orderId` of the REST and WebSocket API.
    web_order_id: String,
    /// Its latest ClOrdID (11), which may be that of its cancel.
    cl_ord_id: String,
    list_id: Option<String>,
    /// `FIRM/NAME`
    account: Option<String>,
    session: Option<String>,
    symbol: Option<String>,
    side: String,
    r#type: String,
    time_in_force: String,
    price: Option<String>,
    stop_price: Option<String>,
    quantity: Option<String>,
    filled: Option<String>,
    average_price: Option<String>,
    status: String,
    reason: Option<String>,
    /// Null: before the records began.
    entered: Option<String>,
    changed: String,
}

/// Orders that have an id.
#[derive(Serialize, JsonSchema)]
pub(super) struct FoundOrders {
    items: Vec<RecordedOrder>,
    /// Further ones are left out. Name an account in `filter`, or raise `limit`.
    more: bool,
}

/// Rejected orders that have a ClOrdID, newest first.
#[derive(Serialize, JsonSchema)]
pub(super) struct RejectedOrders {
    items: Vec<RejectedOrder>,
    /// Further ones are left out. Name an account in `filter`, or raise `limit`.
    more: bool,
}

/// An order that the engine has rejected. It has no OrderID.
#[derive(Serialize, JsonSchema)]
struct RejectedOrder {
    time: String,
    cl_ord_id: String,
    /// `FIRM/NAME`
    account: Option<String>,
    session: Option<String>,
    symbol: Option<String>,
    side: Option<String>,
    price: Option<String>,
    quantity: Option<String>,
    reason: Option<String>,
}

/// An order with its reports, oldest first.
#[derive(Serialize, JsonSchema)]
pub(super) struct Timeline {
    order: RecordedOrder,
    items: Vec<OrderEvent>,
    /// The `after` of the next page.
    next: Option<String>,
}

/// One report, with the order's values after it.
#[derive(Serialize, JsonSchema)]
struct OrderEvent {
    time: String,
    sequence: u64,
    /// ExecID (17).
    exec_id: String,
    /// `new`, `trade`, `replaced`, `restated`, `cancelled`, `expired` or `bust`.
    what: String,
    status: String,
    reason: Option<String>,
    cl_ord_id: String,
    price: Option<String>,
    quantity: Option<String>,
    filled: Option<String>,
    /// This and the following are set for a trade and its bust.
    trade_id: Option<String>,
    last_price: Option<String>,
    last_quantity: Option<String>,
    fee: Option<String>,
    fee_asset: Option<String>,
}

/// The parameters of a search.
struct Wanted {
    id: String,
    account: Option<u64>,
    limit: usize,
}

impl Wanted {
    fn of(app: &App, input: &Input) -> Result<Self, Reply> {
        let missing = || Reply::malformed("add search=ID; open orders are in state/orders");
        Ok(Self {
            id: input.search.as_deref().ok_or_else(missing)?.trim().to_owned(),
            account: input.filter.as_deref().map(|name| account_number(app, name)).transpose()?,
            limit: input.paging.limit.unwrap_or(LIMIT_DEFAULT),
        })
    }
}

/// `GET rejected-orders`
pub(super) async fn rejected(app: &App, input: &Input) -> Result<Reply, Reply> {
    let Wanted { id, account, limit } = Wanted::of(app, input)?;
    let rows = read(app, move |records| records.rejections(&id, account, limit + 1)).await?;
    respond(app, |names| {
        let item = |row: &Cells| {
            anyhow::Ok(RejectedOrder {
                time: timestamp(row.get("time_ns")?),
                cl_ord_id: row.text("cl_ord_id").into(),
                account: names.account(row),
                session: names.session(row),
                symbol: names.symbol(row),
                side: word(row, "side"),
                price: amount(row, "price_e8"),
                quantity: amount(row, "quantity_e8"),
                reason: word(row, "reason"),
            })
        };
        let items = rows.iter().take(limit).map(item).collect::<Result<_, _>>()?;
        Ok(RejectedOrders { items, more: rows.len() > limit })
    })
}

/// `GET orders`
pub(super) async fn search(app: &App, input: &Input) -> Result<Reply, Reply> {
    let Wanted { id, account, limit } = Wanted::of(app, input)?;
    let numbers = app.exchange().numbers();
    let found =
        read(app, move |records| records.search_orders(&id, account, numbers, limit + 1)).await?;
    respond(app, |names| {
        let items = found.iter().take(limit).map(|(kind, row)| order(names, row, Some(kind)));
        Ok(FoundOrders { items: items.collect::<anyhow::Result<_>>()?, more: found.len() > limit })
    })
}

/// `GET orders/{id}`
pub(super) async fn timeline(app: &App, input: &Input) -> Result<Reply, Reply> {
    let id = number("the OrderID", &input.id)?;
    let limit = input.paging.limit.unwrap_or(LIMIT_DEFAULT);
    let after = input.paging.after.as_deref().map_or(Ok(0), |after| number("after", after))?;
    let (row, [executions, fills]) = read(app, move |records| {
        Ok((records.order_row(id)?, records.timeline(id, after, limit + 1)?))
    })
    .await?;
    let missing = "the records have no order with this OrderID; orders?search= takes the other ids";
    let row = row.ok_or_else(|| Response::rejected(AdminResult::NotFound, missing))?;
    let fills: HashMap<Option<u64>, &Cells> =
        fills.iter().map(|it| (it.optional("trade_id"), it)).collect();
    respond(app, |names| {
        let events = executions
            .iter()
            .take(limit)
            .map(|it| event(it, fills.get(&it.optional("trade_id")).copied()));
        let items: Vec<OrderEvent> = events.collect::<anyhow::Result<_>>()?;
        let next =
            items.last().filter(|_| executions.len() > limit).map(|last| last.exec_id.clone());
        Ok(Timeline { order: order(names, &row, None)?, items, next })
    })
}

fn order(
    names: &Names<'_>,
    row: &Cells,
    matched: Option<&'static str>,
) -> anyhow::Result<RecordedOrder> {
    let [order_id, web_order_id] = names.order_ids(row)?;
    Ok(RecordedOrder {
        matched,
        order_id,
        web_order_id,
        cl_ord_id: row.text("cl_ord_id").into(),
        list_id: word(row, "list_id"),
        account: names.account(row),
        session: names.session(row),
        symbol: names.symbol(row),
        side: row.text("side").into(),
        r#type: row.text("type").into(),
        time_in_force: row.text("time_in_force").into(),
        price: amount(row, "price_e8"),
        stop_price: amount(row, "stop_price_e8"),
        quantity: amount(row, "quantity_e8"),
        filled: amount(row, "filled_e8"),
        average_price: amount(row, "average_price_e8"),
        status: row.text("status").into(),
        reason: word(row, "reason"),
        entered: row.optional("entered_ns").map(timestamp),
        changed: timestamp(row.get("changed_ns")?),
    })
}

fn event(row: &Cells, fill: Option<&Cells>) -> anyhow::Result<OrderEvent> {
    let of_fill = |column| fill.and_then(|fill| amount(fill, column));
    Ok(OrderEvent {
        time: timestamp(row.get("time_ns")?),
        sequence: row.get("seq")?,
        exec_id: row.get::<u64>("exec_id")?.to_string(),
        what: row.text("what").into(),
        status: row.text("status").into(),
        reason: word(row, "reason"),
        cl_ord_id: row.text("cl_ord_id").into(),
        price: amount(row, "price_e8"),
        quantity: amount(row, "quantity_e8"),
        filled: amount(row, "filled_e8"),
        trade_id: row.optional::<u64>("trade_id").map(|id| id.to_string()),
        last_price: of_fill("price_e8"),
        last_quantity: of_fill("quantity_e8"),
        fee: of_fill("fee_e8"),
        fee_asset: fill.and_then(|fill| word(fill, "fee_asset")),
    })
}
