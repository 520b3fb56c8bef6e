//! Public trades, aggregate trades and a client's fills, in the order of their ids.

use super::{Page, Unavailable, read};
use crate::App;
use crate::accounts::orders::Fill;
use crate::market::assets_of;
use crate::market::trades::{Aggregate, Trade, Trades};
use engine::state::indices::SessionIndex;
use engine::state::orders::table::OrderId;

/// Most trades that are read at once for aggregate trades.
const CHUNK_TRADES_MAX: usize = 16_384;

/// Trades of an instrument. Without records, the newest trades may be fewer than the limit.
pub(crate) async fn trades(
    app: &App,
    market: usize,
    page: Page,
) -> Result<Vec<Trade>, Unavailable> {
    let (newer, gap) = {
        let exchange = app.exchange();
        let trades = &exchange.markets()[market].trades;
        (trades.page(&page), trades.gap)
    };
    let Some(gap) = gap.filter(|gap| page.reaches(gap, newer.len())) else { return Ok(newer) };
    if app.past.is_none() && !page.is_forward() && !newer.is_empty() {
        return Ok(newer);
    }
    let older = Page { to_id: page.to_id.min(gap.trade_id), ..page };
    let older = read(app, gap, move |records| records.trades(market, &older)).await?;
    Ok(page.cut(older.into_iter().chain(newer)))
}

/// Aggregate trades. The id of one is that of its first trade, and a page never splits one.
pub(crate) async fn aggregates(
    app: &App,
    market: usize,
    page: Page,
) -> Result<Vec<Aggregate>, Unavailable> {
    let mut chunk = Page { limit: 2 * page.limit + 1, ..page };
    let mut sums: Vec<Aggregate> = Vec::new();
    if let Some(id) = page.from_id.filter(|id| *id > 1) {
        // The id may lie within an aggregate, which the previous page has had.
        let previous = Page { to_id: id - 1, ..Page::newest(1) };
        sums = Trades::aggregated(or_none(trades(app, market, previous).await)?.iter());
    }
    let skipped = sums.len();
    // The aggregate beyond the page proves that the last one is complete.
    while sums.len() <= skipped + page.limit {
        let found = trades(app, market, chunk).await;
        let found = if page.is_forward() || sums.is_empty() { found? } else { or_none(found)? };
        let (Some(first), Some(last)) = (found.first(), found.last()) else { break };
        if page.is_forward() {
            found.iter().for_each(|trade| Aggregate::append(&mut sums, Aggregate::of(*trade)));
            chunk.from_id = Some(last.id + 1);
        } else {
            let newer = std::mem::replace(&mut sums, Trades::aggregated(found.iter()));
            newer.into_iter().for_each(|sum| Aggregate::append(&mut sums, sum));
            chunk.to_id = first.id - 1;
        }
        if found.len() < chunk.limit {
            break;
        }
        chunk.limit = (2 * chunk.limit).min(CHUNK_TRADES_MAX);
    }
    Ok(page.cut(sums.into_iter().skip(skipped)))
}

/// For a look across the start of memory, which never splits an aggregate.
fn or_none(found: Result<Vec<Trade>, Unavailable>) -> Result<Vec<Trade>, Unavailable> {
    match found {
        Err(Unavailable::NotStored { .. }) => Ok(Vec::new()),
        found => found,
    }
}

/// Fills of a client, or of one of its orders. The two fills of a self-trade share their id, so a
/// page exceeds its limit by one rather than separating them.
pub(crate) async fn fills(
    app: &App,
    client: SessionIndex,
    market: usize,
    order: Option<OrderId>,
    page: Page,
) -> Result<Vec<Fill>, Unavailable> {
    let wider = Page { limit: page.limit + 1, ..page };
    let (mut fills, gap) = {
        let exchange = app.exchange();
        let history = exchange.history_of(client);
        let gap = exchange.gap_of(client, history.evicted_fills(market));
        let has_all = order
            .and_then(|id| history.with_id(id))
            .is_some_and(|order| gap.is_some_and(|gap| order.entered > gap.time));
        let after = |trade: u64| history.fills().page(market, order, &wider, trade);
        let fills = after(0);
        match gap.filter(|gap| !has_all && page.reaches(gap, fills.len())) {
            Some(gap) => (after(gap.trade_id), Some(gap)),
            None => (fills, None),
        }
    };
    if let Some(gap) = gap {
        let base = app.exchange().engine().map(|engine| assets_of(engine, market).0);
        let base = base.unwrap_or_default();
        let older = Page { to_id: gap.trade_id, ..wider.without_newest(fills.len()) };
        let query =
            move |records: &mut super::Reader| records.fills(client, market, &base, order, &older);
        fills.extend(read(app, gap, query).await?);
    }
    fills.sort_by_key(|fill| (fill.trade, fill.side as u8));
    let mut fills = wider.cut(fills.into_iter());
    if fills.len() > page.limit {
        let (extra, neighbour) =
            if page.is_forward() { (page.limit, page.limit - 1) } else { (0, 1) };
        if fills[extra].trade != fills[neighbour].trade {
            fills.remove(extra);
        }
    }
    Ok(fills)
}
