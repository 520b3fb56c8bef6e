//! Order lists of a client. Memory has all open ones; of a list that both have, its state counts.

use super::{Gap, Page, Reader, Unavailable, read};
use crate::App;
use crate::accounts::orders::{List, Name};
use crate::market::Exchange;
use engine::state::indices::SessionIndex;
use engine::state::orders::table::OrderId;
use std::collections::{HashMap, HashSet};

/// How a request names a list. If it has both, both must match.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ListKey {
    pub(crate) first: Option<OrderId>,
    pub(crate) name: Option<Name>,
}

impl ListKey {
    /// The newest such list in memory.
    pub(crate) fn find<'a>(
        &self,
        exchange: &'a Exchange,
        client: SessionIndex,
    ) -> Option<&'a List> {
        let history = exchange.history_of(client);
        let has_name = |list: &&List| self.name.is_none_or(|name| list.name == name);
        match self.first {
            Some(first) => history.list(first).filter(has_name),
            None => history.lists().named(&self.name?),
        }
    }
}

fn gap_of(exchange: &Exchange, client: SessionIndex) -> Option<Gap> {
    exchange.gap_of(client, exchange.history_of(client).evicted_lists())
}

/// Also returns the time up to which an earlier version of the recorder has omitted lists.
async fn read_lists<T: Default + Send + 'static>(
    app: &App,
    gap: Gap,
    query: impl FnOnce(&mut Reader) -> anyhow::Result<T> + Send + 'static,
) -> Result<(T, Option<i64>), Unavailable> {
    read(app, gap, move |records| match records.lists_missing_until()? {
        Some(until) if until >= gap.time => Ok((T::default(), Some(gap.time))),
        until => Ok((query(records)?, until)),
    })
    .await
}

/// One list; `None`: it never existed.
pub(crate) async fn list(
    app: &App,
    client: SessionIndex,
    key: ListKey,
) -> Result<Option<List>, Unavailable> {
    let gap = {
        let exchange = app.exchange();
        if let Some(list) = key.find(&exchange, client) {
            return Ok(Some(list.clone()));
        }
        gap_of(&exchange, client)
    };
    let Some(gap) = gap else { return Ok(None) };
    match read_lists(app, gap, move |records| records.list(client, key.first, key.name)).await? {
        (None, Some(until)) => Err(Unavailable::NotStored { until }),
        (found, _) => Ok(found),
    }
}

/// With `from_id`, lists by `orderListId`. Otherwise in order of entry.
pub(crate) async fn lists(
    app: &App,
    client: SessionIndex,
    page: Page,
) -> Result<Vec<List>, Unavailable> {
    let numbers = app.exchange().numbers();
    let id = |list: &List| numbers.number(list.orders[0]);
    let key = |list: &List| (if page.from_id.is_some() { 0 } else { list.entered }, id(list));
    let (newer, gap) = {
        let exchange = app.exchange();
        (exchange.history_of(client).lists().page(&page, numbers), gap_of(&exchange, client))
    };
    // Whether a list from up to this time could belong to the page.
    let reaches = |lists: &[List], time: i64| {
        let is_full = !page.is_forward() && lists.len() == page.limit;
        time >= if is_full { lists[0].entered } else { page.start.unwrap_or(0) }
    };
    let Some(gap) = gap.filter(|gap| reaches(&newer, gap.time)) else { return Ok(newer) };
    let older = Page { end: page.end.min(gap.time), ..page };
    let (mut lists, missing_until) =
        read_lists(app, gap, move |records| records.lists(client, numbers, &older)).await?;
    let known: HashSet<u64> = newer.iter().map(id).collect();
    lists.retain(|list| !known.contains(&id(list)));
    lists.extend(newer);
    lists.sort_by_key(key);
    let lists = page.cut(lists.into_iter());
    match missing_until.filter(|until| reaches(&lists, *until)) {
        Some(until) => Err(Unavailable::NotStored { until }),
        None => Ok(lists),
    }
}

/// For those of these orders of an instrument that are in a list: its first order.
pub(crate) async fn of_orders(
    app: &App,
    client: SessionIndex,
    market: usize,
    orders: Vec<OrderId>,
) -> Result<HashMap<u64, OrderId>, Unavailable> {
    let mut firsts = HashMap::new();
    let mut evicted = Vec::new();
    let gap = {
        let exchange = app.exchange();
        let history = exchange.history_of(client);
        for id in orders {
            match history.with_id(id) {
                Some(order) => firsts.extend(order.list.map(|first| (id.0, first))),
                None => evicted.push(id),
            }
        }
        super::orders::gap_of(&exchange, client, market)
    };
    // Without records, the list of an evicted order is not known.
    if let Some(gap) = gap
        && !evicted.is_empty()
        && app.past.is_some()
    {
        firsts.extend(read(app, gap, move |records| records.list_ids(&evicted)).await?);
    }
    Ok(firsts)
}
