//! Order lists from the table `orders`, and the open orders of a snapshot with their lists.

use super::orders::{FIRST_OF_LIST, LIST_EXEC_IDS, Series, command};
use super::shares::any_of;
use super::{Cells, NS_PER_MS, Reader, number, orders_of, part_of, quoted, set_of};
use crate::accounts::orders::{List, Name, Order};
use crate::accounts::{Restored, Unseeded};
use crate::gap::Page;
use admin::order_numbers::OrderNumbers;
use anyhow::Context;
use engine::state::indices::SessionIndex;
use engine::state::orders::table::OrderId;
use records::facts::tables::Table;
use records::facts::tables::{EXECUTIONS, ORDERS};
use sbe_schemas::header::fill_text;
use sbe_schemas::types::ListType;
use std::collections::HashMap;

/// Orders in one `IN (…)`.
const CHUNK_ORDERS: usize = 10_000;

static LIST_IDS: Table = part_of("orders", &[number("order_id"), number("list_order_id")]);

impl Reader {
    /// Lists that were entered up to this time are missing; `None`: the records have all.
    pub(crate) fn lists_missing_until(&mut self) -> anyhow::Result<Option<i64>> {
        // Without the column, the recorder is of an earlier version.
        let from = self.progress()?.optional("lists_from_ns");
        Ok(from.map_or(Some(i64::MAX), |ns: i64| (ns > 0).then_some(ns / NS_PER_MS)))
    }

    /// The newest list with this first order and name, as far as they are given.
    pub(crate) fn list(
        &mut self,
        client: SessionIndex,
        first: Option<OrderId>,
        name: Option<Name>,
    ) -> anyhow::Result<Option<List>> {
        let mut rest = format!("WHERE {} AND {FIRST_OF_LIST}", any_of(&self.shares(client)?));
        rest.extend(first.map(|id| format!(" AND order_id = {}", id.0 as i64)));
        rest.extend(name.map(|name| format!(" AND list_id = {}", quoted(&name))));
        let rest = format!(
            "{rest} ORDER BY ({}) DESC, COALESCE(entered_ns, 0) DESC LIMIT 1",
            orders_of(client)
        );
        let rows = self.select(&ORDERS, &rest)?;
        Ok(self.lists_of(&rows)?.pop())
    }

    /// At least the lists of a page, unsorted.
    pub(crate) fn lists(
        &mut self,
        client: SessionIndex,
        numbers: OrderNumbers,
        page: &Page,
    ) -> anyhow::Result<Vec<List>> {
        let rows = self.page_of_orders(client, Series::Lists, numbers, page)?;
        self.lists_of(&rows)
    }

    /// For those of these orders that are in a list: its first order.
    pub(crate) fn list_ids(&mut self, orders: &[OrderId]) -> anyhow::Result<HashMap<u64, OrderId>> {
        let which = self.of_orders(orders.iter().map(|id| id.0));
        let rest = format!("WHERE {which} AND list_order_id IS NOT NULL");
        let pair = |row: &Cells| {
            Some((row.optional("order_id")?, OrderId(row.optional("list_order_id")?)))
        };
        Ok(self.select(&LIST_IDS, &rest)?.iter().filter_map(pair).collect())
    }

    /// The lists of these first orders.
    fn lists_of(&mut self, rows: &[Cells]) -> anyhow::Result<Vec<List>> {
        let members = self.members(rows)?;
        let list = |row: &Cells| {
            let (kind, name) = terms(row).with_context(|| row.invalid("list_type"))?;
            let orders = members.get(&row.get("order_id")?).context("an order has been deleted")?;
            let last_change = orders.iter().map(|order| order.changed).max();
            let ended = last_change.filter(|_| !orders.iter().any(Order::is_open));
            Ok(List { ended, ..List::new(kind, name, &orders.iter().collect::<Vec<_>>()) })
        };
        rows.iter().map(list).collect()
    }

    /// All orders of the lists of these orders, oldest first, by the first order of each list.
    fn members(&mut self, rows: &[Cells]) -> anyhow::Result<HashMap<u64, Vec<Order>>> {
        let firsts =
            Vec::from_iter(rows.iter().filter_map(|row| row.optional::<u64>("list_order_id")));
        let mut members: HashMap<u64, Vec<Order>> = HashMap::new();
        if firsts.is_empty() {
            return Ok(members);
        }
        let rest =
            format!("WHERE list_order_id IS NOT NULL AND list_order_id IN {}", set_of(firsts));
        let rows = self.select(&ORDERS, &rest)?;
        let mut orders = self.complete(&rows)?;
        orders.sort_by_key(|order| (order.list != Some(order.id), order.entry_exec_id));
        for order in orders {
            members.entry(order.list.unwrap_or(order.id).0).or_default().push(order);
        }
        Ok(members)
    }

    /// Those of these orders that the records have.
    pub(crate) fn restored(&mut self, wanted: &[Unseeded]) -> anyhow::Result<Vec<Restored>> {
        let mut all = Vec::new();
        for chunk in wanted.chunks(CHUNK_ORDERS) {
            let known: HashMap<u64, &Unseeded> = chunk.iter().map(|it| (it.1.0, it)).collect();
            let ids = set_of(known.keys().copied());
            let rows = self.select(&ORDERS, &format!("WHERE order_id IN {ids}"))?;
            let members = self.members(&rows)?;
            for (row, order) in rows.iter().zip(self.complete(&rows)?) {
                let &(client, _, is_listed) = known[&order.id.0];
                let list = match order.list {
                    Some(first) => members.get(&first.0).cloned().unwrap_or_default(),
                    None if is_listed => self.entered_with(&order)?,
                    None => Vec::new(),
                };
                all.push(Restored { client, order, list, terms: terms(row) });
            }
        }
        Ok(all)
    }

    /// The orders that the command of this one has entered, for rows without a list.
    fn entered_with(&mut self, order: &Order) -> anyhow::Result<Vec<Order>> {
        let own = order.entry_exec_id;
        let ids = set_of(own.saturating_sub(LIST_EXEC_IDS)..=own + LIST_EXEC_IDS);
        let mut entries = Vec::new();
        for row in self.select(&EXECUTIONS, &format!("WHERE exec_id IN {ids} AND what = 'new'"))? {
            entries.push((row.get::<u64>("order_id")?, command(&row)?));
        }
        let Some(&(_, its)) = entries.iter().find(|(id, _)| *id == order.id.0) else {
            return Ok(Vec::new());
        };
        let ids = set_of(entries.iter().filter(|(_, command)| *command == its).map(|(id, _)| *id));
        let rows = self.select(&ORDERS, &format!("WHERE order_id IN {ids}"))?;
        let mut orders = self.complete(&rows)?;
        orders.sort_by_key(|order| order.entry_exec_id);
        Ok(orders)
    }
}

fn terms(row: &Cells) -> Option<(ListType, Name)> {
    Some((
        row.optional_variant("list_type", &ListType::ALL)?,
        fill_text(row.text("list_id").as_bytes())?,
    ))
}
