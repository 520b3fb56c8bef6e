//! Orders from the table `orders`, completed from their executions and fills.
//!
//! Rows that an earlier version has written lack conditions, displayed quantity, self-trade mode
//! and list. Next: `lists.rs`.

use super::shares::{Share, any_of};
use super::{
    Cells, NOT_BUSTED, NS_PER_MS, Reader, likely, number, orders_of, part_of, quoted, set_of, text,
    within,
};
use crate::accounts::orders::{Name, Order, is_requested};
use crate::gap::Page;
use crate::history::orders::OrderKey;
use admin::order_numbers::OrderNumbers;
use anyhow::Context;
use engine::state::indices::SessionIndex;
use engine::state::orders::table::OrderId;
use records::facts::tables::{ORDERS, Table};
use records::indexes::{ORDER_KEY, orders_within};
use sbe_schemas::header::fill_text;
use sbe_schemas::types::{
    CancelCause, Conditions, OrdStatus, OrdType, SelfTrade, Side, TimeInForce,
};
use std::collections::HashMap;
use std::ops::RangeInclusive;

/// Orders that have had a client order id, of which the newest that still has it is wanted.
const NAMESAKES_MAX: usize = 100;
/// The reports that one event causes for the orders of a list are at most this many ExecIDs apart.
pub(super) const LIST_EXEC_IDS: u64 = 2;

/// SQL for the first order of each list. It selects the partial indexes.
pub(super) const FIRST_OF_LIST: &str = "list_order_id = order_id";

static EXECUTIONS: Table = part_of(
    "executions",
    &[
        number("exec_id"),
        number("seq"),
        number("session"),
        number("order_id"),
        text("cl_ord_id"),
        text("what"),
        text("reason"),
    ],
);
static FILLS: Table =
    part_of("fills", &[number("order_id"), number("price_e8"), number("quantity_e8")]);

/// The orders from which a page is taken.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Series {
    /// With its number.
    Instrument(usize),
    /// The first of each list.
    Lists,
}

impl Series {
    fn sql(self) -> String {
        match self {
            Self::Instrument(number) => format!("instrument = {number}"),
            Self::Lists => FIRST_OF_LIST.into(),
        }
    }
}

impl Reader {
    /// The newest order with this key.
    pub(crate) fn order(
        &mut self,
        client: SessionIndex,
        key: &OrderKey,
    ) -> anyhow::Result<Option<Order>> {
        let shares = self.shares(client)?;
        let which = match (key.id, &key.name) {
            // SQL has no unsigned numbers, and no order has such an id.
            (Some(id), _) => format!("order_id = {}", id.0 as i64),
            (None, Some(name)) => self.named(&shares, key.market, name)?,
            (None, None) => return Ok(None),
        };
        let found = self.newest_orders(client, &format!("{which} AND {}", any_of(&shares)))?;
        Ok(found.into_iter().find(|order| key.matches(order)))
    }

    /// Those that the client has entered itself come first, and then the newest.
    pub(crate) fn newest_orders(
        &mut self,
        client: SessionIndex,
        which: &str,
    ) -> anyhow::Result<Vec<Order>> {
        let own = orders_of(client);
        let rest =
            format!("WHERE {which} ORDER BY ({own}) DESC, changed_seq DESC LIMIT {NAMESAKES_MAX}");
        let rows = self.select(&ORDERS, &rest)?;
        self.complete(&rows)
    }

    /// SQL for the orders that have had a client order id. A cancel gives its own to the row in
    /// `orders`, so that counts only for orders whose first execution is not stored.
    fn named(&mut self, shares: &[Share], market: usize, name: &Name) -> anyhow::Result<String> {
        let accounts = set_of(shares.iter().map(|it| it.account));
        let name = quoted(name);
        let kept_from_ns = self.progress()?.optional("kept_from_ns");
        let expired = orders_within(market + 1, 0, kept_from_ns.unwrap_or(i64::MAX) / NS_PER_MS);
        let old = format!(
            "SELECT order_id FROM orders WHERE account IN {accounts} AND cl_ord_id = {name}"
        );
        Ok(format!(
            "order_id IN (SELECT order_id FROM executions \
                WHERE cl_ord_id = {name} AND what IN ('new', 'replaced') \
             UNION ALL {old} AND {ORDER_KEY} IS NULL UNION ALL {old} AND {expired})"
        ))
    }

    /// At least the orders of a page, unsorted.
    pub(crate) fn orders(
        &mut self,
        client: SessionIndex,
        market: usize,
        numbers: OrderNumbers,
        page: &Page,
    ) -> anyhow::Result<Vec<Order>> {
        let rows = self.page_of_orders(client, Series::Instrument(market + 1), numbers, page)?;
        self.complete(&rows)
    }

    /// At least a page of a client's series, unsorted.
    pub(super) fn page_of_orders(
        &mut self,
        client: SessionIndex,
        series: Series,
        numbers: OrderNumbers,
        page: &Page,
    ) -> anyhow::Result<Vec<Cells>> {
        let mut rows = Vec::new();
        for share in self.shares(client)? {
            rows.append(&mut match page.from_id {
                Some(from) => self.orders_by_id(share, series, numbers.ranges_from(from), page)?,
                None => self.orders_by_time(share, series, page)?,
            });
        }
        Ok(rows)
    }

    fn orders_by_id(
        &mut self,
        share: Share,
        series: Series,
        ranges: impl Iterator<Item = (RangeInclusive<u64>, OrderId)>,
        page: &Page,
    ) -> anyhow::Result<Vec<Cells>> {
        let times = within("COALESCE(entered_ns, changed_ns)", page.start.unwrap_or(0), page.end);
        let own = share.sql();
        let which = series.sql();
        let limit = page.limit;
        let mut rows = Vec::new();
        for (slots, first) in ranges.filter(|(slots, _)| *slots.start() <= share.slot_max) {
            let first = first.0.min(i64::MAX as u64);
            let (low, high) = slots.into_inner();
            let filter =
                likely(&format!("{times} AND order_id % 4294967296 BETWEEN {low} AND {high}"));
            let rest = format!(
                "WHERE {own} AND {which} AND order_id >= {first} AND {filter} \
                 ORDER BY order_id LIMIT {limit}"
            );
            rows.extend(self.select(&ORDERS, &rest)?);
        }
        Ok(rows)
    }

    fn orders_by_time(
        &mut self,
        share: Share,
        series: Series,
        page: &Page,
    ) -> anyhow::Result<Vec<Cells>> {
        let own = share.sql();
        let limit = page.limit;
        let mut rows = Vec::new();
        let order = if page.is_forward() { "ASC" } else { "DESC" };
        let key = if series == Series::Lists { "entered_ns" } else { ORDER_KEY };
        // An order that was open when the records began has no time of entry.
        for (time, sorted_by) in [("entered_ns", key), ("changed_ns", "changed_ns")] {
            let between = |start, end| match (series, time) {
                (Series::Instrument(number), "entered_ns") => orders_within(number, start, end),
                (Series::Lists, "entered_ns") => {
                    format!("{FIRST_OF_LIST} AND {}", within(time, start, end))
                }
                (Series::Instrument(number), _) => {
                    format!(
                        "{key} IS NULL AND instrument + 0 = {number} AND {}",
                        within(time, start, end)
                    )
                }
                (Series::Lists, _) => {
                    format!("{key} IS NULL AND {FIRST_OF_LIST} AND {}", within(time, start, end))
                }
            };
            let which = between(page.start.unwrap_or(0), page.end);
            let rest =
                format!("WHERE {own} AND {which} ORDER BY {sorted_by} {order} LIMIT {limit}");
            let mut found = self.select(&ORDERS, &rest)?;
            if let Some(last) = found.last()
                && found.len() == limit
            {
                // The caller sorts the orders of one millisecond, so it needs all of them.
                let ms = last.ms(time)?;
                found.retain(|row| row.ms(time).is_ok_and(|other| other != ms));
                found
                    .extend(self.select(&ORDERS, &format!("WHERE {own} AND {}", between(ms, ms)))?);
            }
            rows.append(&mut found);
        }
        Ok(rows)
    }

    pub(crate) fn complete(&mut self, rows: &[Cells]) -> anyhow::Result<Vec<Order>> {
        let mut orders: Vec<Order> = rows.iter().map(order).collect::<anyhow::Result<_>>()?;
        if !orders.is_empty() {
            self.add_executions(&mut orders)?;
            self.add_fills(&mut orders)?;
        }
        Ok(orders)
    }

    /// SQL for the rows of these orders.
    pub(super) fn of_orders(&self, ids: impl Iterator<Item = u64>) -> String {
        if !self.history.is_postgres() {
            return format!("order_id IN {}", set_of(ids));
        }
        // For a long list, PostgreSQL scans a table that is young or has no statistics. The subquery
        // hides the length from its planner.
        let list = Vec::from_iter(ids.map(|id| id.to_string())).join(",");
        format!("order_id = ANY((SELECT '{{{list}}}'::int8[])::int8[])")
    }

    fn add_executions(&mut self, orders: &mut [Order]) -> anyhow::Result<()> {
        let places: HashMap<u64, usize> =
            orders.iter().zip(0..).map(|(it, at)| (it.id.0, at)).collect();
        let rest = format!(
            "WHERE {} \
             AND (what IN ('new', 'replaced', 'restated') OR reason = 'OtherOrder') ORDER BY exec_id",
            self.of_orders(places.keys().copied())
        );
        // Orders that their list has cancelled: place, ExecID, and the command with its session.
        let mut followers: Vec<(usize, u64, (u64, u32))> = Vec::new();
        for row in self.select(&EXECUTIONS, &rest)? {
            let at = places[&row.get("order_id")?];
            let order = &mut orders[at];
            match row.text("what") {
                "new" => {
                    order.entry_exec_id = row.get("exec_id")?;
                    order.name = name(&row)?;
                }
                "replaced" => order.name = name(&row)?,
                "restated" => {
                    order.is_waiting &= row.text("reason") != "Triggered";
                    order.is_pending &= row.text("reason") != "Entered";
                }
                _ if cause(&row) == Some(CancelCause::OtherOrder) => {
                    followers.push((at, row.get("exec_id")?, command(&row)?));
                }
                _ => {}
            }
        }
        if followers.is_empty() {
            return Ok(());
        }
        // Such an order counts as cancelled on request if the one before it was.
        let before = |exec_id: u64| exec_id.saturating_sub(LIST_EXEC_IDS)..exec_id;
        let ids = set_of(followers.iter().flat_map(|(_, exec_id, _)| before(*exec_id)));
        let mut cancels = HashMap::new();
        for row in self.select(
            &EXECUTIONS,
            &format!("WHERE exec_id IN {ids} AND what IN ('cancelled', 'expired')"),
        )? {
            cancels.insert((row.get::<u64>("exec_id")?, command(&row)?), cause(&row));
        }
        for (at, exec_id, command) in followers {
            let mut causes = before(exec_id).rev().map_while(|id| *cancels.get(&(id, command))?);
            let first = causes.find(|cause| *cause != CancelCause::OtherOrder);
            orders[at].cause = first.filter(|cause| is_requested(*cause)).or(orders[at].cause);
        }
        Ok(())
    }

    /// Replaces the rounded average prices, unless old fills have been deleted.
    fn add_fills(&mut self, orders: &mut [Order]) -> anyhow::Result<()> {
        let traded = orders.iter().filter(|order| order.filled > 0);
        let which = self.of_orders(traded.map(|order| order.id.0));
        let mut sums: HashMap<u64, (i64, i128)> = HashMap::new();
        for row in self.select(&FILLS, &format!("WHERE {which} AND {NOT_BUSTED}"))? {
            let quantity: i64 = row.get("quantity_e8")?;
            let (filled, paid) = sums.entry(row.get("order_id")?).or_default();
            *filled += quantity;
            *paid += row.get::<i128>("price_e8")? * i128::from(quantity);
        }
        for order in orders {
            let exact = sums.get(&order.id.0).filter(|(filled, _)| *filled == order.filled);
            order.paid = exact.map_or(order.paid, |(_, paid)| *paid);
        }
        Ok(())
    }
}

/// The log sequence and session of an execution.
pub(super) fn command(row: &Cells) -> anyhow::Result<(u64, u32)> {
    Ok((row.get("seq")?, row.get("session")?))
}

fn cause(row: &Cells) -> Option<CancelCause> {
    row.optional_variant("reason", &CancelCause::ALL)
}

fn entered_ns(row: &Cells) -> anyhow::Result<i64> {
    row.optional("entered_ns").map_or_else(|| row.get("changed_ns"), Ok)
}

fn name(row: &Cells) -> anyhow::Result<[u8; 36]> {
    fill_text(row.text("cl_ord_id").as_bytes()).with_context(|| row.invalid("cl_ord_id"))
}

fn order(row: &Cells) -> anyhow::Result<Order> {
    let filled: i64 = row.get("filled_e8")?;
    let stop = row.optional("stop_price_e8");
    Ok(Order {
        id: OrderId(row.get("order_id")?),
        market: row.market()?,
        name: name(row)?,
        price: row.optional("price_e8").unwrap_or(0),
        stop: stop.unwrap_or(0),
        display: row.optional("display_e8").unwrap_or(0),
        quantity: row.get("quantity_e8")?,
        filled,
        paid: i128::from(filled) * row.get::<i128>("average_price_e8")?,
        side: row.variant("side", &Side::ALL)?,
        kind: row.variant("type", &OrdType::ALL)?,
        time_in_force: row.variant("time_in_force", &TimeInForce::ALL)?,
        conditions: row.optional("conditions").map_or(Conditions::EMPTY, Conditions),
        status: row.variant("status", &OrdStatus::ALL)?,
        is_waiting: stop.is_some(),
        cause: cause(row),
        entered: entered_ns(row)? / NS_PER_MS,
        changed: row.ms("changed_ns")?,
        list: row.optional("list_order_id").map(OrderId),
        entry_exec_id: 0,
        changed_seq: row.get("changed_seq")?,
        is_pending: row.text("list_type") == "OneTriggersOther"
            && row.optional::<u64>("list_order_id") != row.optional("order_id"),
        owner: None,
        trailing_bps: row.optional("trailing_bps"),
        self_trade: row.optional_variant("self_trade", &SelfTrade::ALL),
    })
}
