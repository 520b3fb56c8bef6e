//! An account's trades and other movements from the records, newest first.

use super::input::Input;
use super::recorded::{LIMIT_DEFAULT, account_number, amount, number, read, respond, word};
use super::reply::Reply;
use super::trades::engine_of;
use crate::App;
use crate::history::past::Cells;
use admin::audit::timestamp;
use admin::response::Page;
use schemars::JsonSchema;
use serde::Serialize;

/// One side of a trade. Ids and amounts are decimal texts.
#[derive(Serialize, JsonSchema)]
pub(super) struct AccountTrade {
    /// RFC 3339.
    time: String,
    trade_id: String,
    symbol: Option<String>,
    side: String,
    price: Option<String>,
    quantity: Option<String>,
    fee: Option<String>,
    fee_asset: Option<String>,
    is_taker: bool,
    is_busted: bool,
    order_id: String,
    web_order_id: String,
    cl_ord_id: Option<String>,
}

/// A change of a balance other than by a trade, or a hold or its release.
#[derive(Serialize, JsonSchema)]
pub(super) struct Movement {
    /// RFC 3339.
    time: String,
    sequence: u64,
    /// Such as `deposit`, `withdrawal`, `transfer`, `reversal`, `hold` or `release`.
    kind: String,
    asset: String,
    /// What the balance has gained; of a hold or release, the amount concerned.
    amount: Option<String>,
    reference: Option<String>,
    /// The reference of the hold that it has used or released.
    hold: Option<String>,
    /// The other account of a transfer, `FIRM/NAME`.
    counterparty: Option<String>,
}

/// `GET account-trades/{id}`. A page has `limit` trades, so a self-trade adds an item.
pub(super) async fn trades(app: &App, input: &Input) -> Result<Reply, Reply> {
    let account = account_number(app, &input.id)?;
    let limit = input.paging.limit.unwrap_or(LIMIT_DEFAULT);
    let before =
        input.paging.after.as_deref().map_or(Ok(i64::MAX), |after| number("after", after))?;
    let last = engine_of(&app.exchange()).last_trade_id().min(before as u64 - 1);
    let (rows, busted) = read(app, move |records| {
        let rows = records.newest_fills(account, last, limit + 1)?;
        records.busted(&rows).map(|busted| (rows, busted))
    })
    .await?;
    respond(app, |names| {
        let mut trades =
            rows.chunk_by(|a, b| a.optional::<u64>("trade_id") == b.optional("trade_id"));
        let item = |row: &Cells| {
            let trade_id = row.get("trade_id")?;
            let [order_id, web_order_id] = names.order_ids(row)?;
            anyhow::Ok(AccountTrade {
                time: timestamp(row.get("time_ns")?),
                is_busted: busted.contains(&trade_id),
                trade_id: trade_id.to_string(),
                symbol: names.symbol(row),
                side: row.text("side").into(),
                price: amount(row, "price_e8"),
                quantity: amount(row, "quantity_e8"),
                fee: amount(row, "fee_e8"),
                fee_asset: word(row, "fee_asset"),
                is_taker: row.get::<u8>("is_taker")? != 0,
                order_id,
                web_order_id,
                cl_ord_id: word(row, "cl_ord_id"),
            })
        };
        let items: Vec<AccountTrade> =
            trades.by_ref().take(limit).flatten().map(item).collect::<Result<_, _>>()?;
        let next = trades.next().and(items.last()).map(|last| last.trade_id.clone());
        Ok(Page { items, next })
    })
}

/// `GET account-movements/{id}`
pub(super) async fn movements(app: &App, input: &Input) -> Result<Reply, Reply> {
    let account = account_number(app, &input.id)?;
    let limit = input.paging.limit.unwrap_or(LIMIT_DEFAULT);
    let cursor = |after: &str| {
        after.split_once('-').and_then(|(seq, entry)| seq.parse().ok().zip(entry.parse().ok()))
    };
    let before = input.paging.after.as_deref().map_or(Some((i64::MAX, 0)), cursor);
    let (seq, entry) =
        before.ok_or_else(|| Reply::malformed("after must be the `next` of a page"))?;
    let rows = read(app, move |records| records.movements(account, seq, entry, limit + 1)).await?;
    respond(app, |names| {
        let item = |row: &Cells| {
            anyhow::Ok(Movement {
                time: timestamp(row.get("time_ns")?),
                sequence: row.get("seq")?,
                kind: row.text("kind").into(),
                asset: row.text("asset").into(),
                amount: amount(row, "amount_e8"),
                reference: word(row, "reference"),
                hold: word(row, "hold"),
                counterparty: names.account_in(row, "other"),
            })
        };
        let items = rows.iter().take(limit).map(item).collect::<Result<_, _>>()?;
        let next = match rows.get(limit - 1).filter(|_| rows.len() > limit) {
            Some(last) => {
                Some(format!("{}-{}", last.get::<u64>("seq")?, last.get::<u64>("entry")?))
            }
            None => None,
        };
        Ok(Page { items, next })
    })
}
