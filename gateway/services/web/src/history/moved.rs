//! Joins the history of an instrument that has traded in several partitions.
//!
//! Each partition keeps what has happened there, and an instrument is closed while it moves. So
//! time orders all of its trades, although their ids rise only within a partition.

use super::{Page, Unavailable, candles, trades};
use crate::App;
use crate::market::candles::{Candle, Interval};
use crate::market::trades::Trade;
use engine::state::partitions::handovers::has_moved;
use engine::state::partitions::partition_of_trade;
use std::collections::BTreeMap;

/// The partitions that can have history of an instrument: all, if it has ever moved.
///
/// # Errors
/// One of them is not loaded, and a part must not pass for the whole.
pub(crate) fn sources(app: &App, market: usize) -> Result<Vec<&App>, Unavailable> {
    let (is_moved, unconfigured) = {
        let exchange = app.exchange();
        let is_moved = exchange.engine().is_some_and(|engine| has_moved(engine, market));
        (is_moved, app.unconfigured_partition(&exchange))
    };
    if !is_moved {
        return Ok(vec![app]);
    }
    let has_it = |other: &App| other.is_current() && market < other.exchange().markets().len();
    let all = Vec::from_iter(app.partitions().iter().map(AsRef::as_ref));
    if unconfigured.is_some() || !all.iter().all(|other| has_it(other)) {
        return Err(Unavailable::Loading);
    }
    Ok(all)
}

/// One page of rows that have a trade id. `fetch` reads the source with an index, and `place` gives
/// a row's time and id. Rows with the same id stay together.
pub(crate) async fn join<T, F: Future<Output = Result<Vec<T>, Unavailable>>>(
    sources: &[&App],
    page: Page,
    fetch: impl Fn(usize, Page) -> F,
    place: impl Fn(&T) -> (i64, u64),
) -> Result<Vec<T>, Unavailable> {
    if sources.len() == 1 {
        return fetch(0, page).await;
    }
    // An id says where to continue in its own partition. For the others, that becomes a time.
    let from_id = page.from_id.filter(|id| *id > 1);
    let issuer = from_id.and_then(|id| {
        sources.iter().position(|source| u64::from(source.number) == partition_of_trade(id))
    });
    let mut start = page.start.or(page.from_id.map(|_| 0));
    if let Some(id) = from_id {
        let Some(issuer) = issuer else { return Ok(Vec::new()) };
        let mut anchor = fetch(issuer, Page { to_id: id - 1, ..Page::newest(1) }).await?;
        if anchor.is_empty() {
            anchor = fetch(issuer, Page { limit: 1, ..page }).await?;
        }
        let Some(anchor) = anchor.first() else { return Ok(Vec::new()) };
        start = start.max(Some(place(anchor).0));
    }

    let mut rows = Vec::new();
    for index in 0..sources.len() {
        let own = if Some(index) == issuer { page } else { Page { from_id: None, start, ..page } };
        rows.extend(fetch(index, own).await?);
    }
    rows.sort_by_key(&place);
    let places = page.cut(rows.iter().map(&place));
    rows.retain(|row| places.binary_search(&place(row)).is_ok());
    Ok(rows)
}

/// The public trades of all sources.
pub(crate) async fn all_trades(
    sources: &[&App],
    market: usize,
    page: Page,
) -> Result<Vec<Trade>, Unavailable> {
    let fetch = |index: usize, page| trades::trades(sources[index], market, page);
    join(sources, page, fetch, |trade: &Trade| (trade.time, trade.id)).await
}

/// Their candles. Each source repeats its own last price while another one trades.
pub(crate) async fn all_candles(
    sources: &[&App],
    market: usize,
    interval: Interval,
    page: Page,
) -> Result<Vec<Candle>, Unavailable> {
    if let [only] = sources {
        return candles::candles(only, market, interval, page).await;
    }
    let mut parts: BTreeMap<i64, Vec<Candle>> = BTreeMap::new();
    for source in sources {
        for candle in candles::candles(source, market, interval, page).await? {
            parts.entry(candle.begin).or_default().push(candle);
        }
    }
    let last_until = |end| all_trades(sources, market, Page { end, ..Page::newest(1) });
    let mut joined: Vec<Candle> = Vec::new();
    for (begin, parts) in page.cut(parts.into_iter()) {
        let traded = Vec::from_iter(parts.iter().filter(|part| part.trades != 0));
        let mut candle = Candle::quiet(begin, joined.last().unwrap_or(&parts[0]).close);
        traded.iter().for_each(|part| candle.add(part));
        if traded.len() > 1 {
            let from_begin = Page { start: Some(begin), ..Page::newest(1) };
            if let Some(first) = all_trades(sources, market, from_begin).await?.first() {
                candle.open = first.price;
                candle.first_id = first.id;
            }
            if let Some(last) = last_until(interval.next(begin) - 1).await?.first() {
                candle.close = last.price;
                candle.last_id = last.id;
            }
        } else if traded.is_empty()
            && joined.is_empty()
            && parts.len() > 1
            && let Some(last) = last_until(begin).await?.first()
        {
            candle = Candle::quiet(begin, last.price);
        }
        joined.push(candle);
    }
    Ok(joined)
}
