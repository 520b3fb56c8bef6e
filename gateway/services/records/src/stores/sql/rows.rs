//! Adds rows to the tables in which a layout stores them, within a transaction.

use super::partitions::Partitions;
use super::{backfill, trading_days};
use crate::config::Layout;
use crate::database::{Arrival, Database, Dialect};
use crate::facts::compact::Compact;
use crate::facts::encoding::Encode;
use crate::facts::plain::{PLAIN_ORDERS, Plain, PlainOrder};
use crate::facts::stored::{SessionAccount, StoredFill, StoredOrder};
use crate::facts::table::{Cell, Table};
use crate::facts::tables::{
    self, DAY_ENDS, EXECUTIONS, FILLS, LEDGER, NUMBERING, Numbering, ORDERS, TRADING_DAYS,
};
use crate::facts::{Changes, Row, Value};
use crate::failure::Failure;
use admin::order_numbers::OrderNumbers;
use engine::state::orders::table::OrderId;
use std::collections::BTreeMap;

/// Each statement must end within the store's timeout.
const STATEMENT_ROWS_MAX: usize = 10_000;

/// The one writer of both layouts.
pub(super) struct RowWriter<'a> {
    pub(super) database: &'a mut dyn Database,
    pub(super) partitions: &'a mut Partitions,
    pub(super) layout: Layout,
}

impl RowWriter<'_> {
    /// Adds rows of the tables that readers see. Each of them stays a row of its own.
    pub(super) fn insert(&mut self, changes: &Changes, arrival: Arrival) -> Result<(), Failure> {
        self.take_numbering(changes)?;
        self.insert_tables(changes, arrival, |_| true)
    }

    /// The same with typed orders and executions. Users' foreign keys rely on the tables' order.
    pub(super) fn insert_plain(&mut self, changes: &Changes, plain: &Plain) -> Result<(), Failure> {
        let is_early = |table: &Table| {
            let mut early = tables::all().take_while(|it| !std::ptr::eq(*it, &EXECUTIONS));
            early.any(|it| std::ptr::eq(it, table))
        };
        self.take_numbering(changes)?;
        self.insert_tables(changes, Arrival::InOrder, is_early)?;
        if !plain.orders.is_empty() {
            self.insert_plain_orders(&plain.orders)?;
        }
        let times = plain.executions.iter().map(|report| report.time_ns);
        self.partitions.cover(self.database, EXECUTIONS.name, times)?;
        self.insert_typed(&EXECUTIONS, plain.executions.iter(), Arrival::New)?;
        self.insert_tables(changes, Arrival::InOrder, |table| !is_early(table))
    }

    /// New orders are copied into the table, which costs PostgreSQL less than a merge.
    fn insert_plain_orders(&mut self, orders: &[PlainOrder]) -> Result<(), Failure> {
        self.add_session_accounts(
            orders.iter().filter_map(|order| Some((order.session, order.account?, order.order_id))),
        )?;
        let numbers = self.numbering()?;
        let numbered = orders.iter().map(|order| PlainOrder {
            web_order_id: numbers.map(|numbers| numbers.number(OrderId(order.order_id))),
            ..*order
        });
        // PostgreSQL has no COPY into a view, or for a user to whom a policy applies.
        let own_table = "pg_class WHERE oid = to_regclass('orders') AND relkind = 'r' \
                         AND NOT row_security_active(oid)";
        let can_copy =
            self.database.dialect() == Dialect::Postgres && self.database.exists(own_table)?;
        let (copied, merged): (Vec<_>, Vec<_>) =
            numbered.partition(|order| can_copy && order.entered_ns.is_some());
        // An order that has ended comes before the one that reuses its ClOrdID.
        self.insert_typed(&PLAIN_ORDERS.table, merged.iter(), Arrival::InOrder)?;
        self.insert_typed(&PLAIN_ORDERS.table, copied.iter(), Arrival::New)
    }

    /// The orders of these changes already have their new numbering.
    fn take_numbering(&mut self, changes: &Changes) -> Result<(), Failure> {
        let Some(Numbering { slots, partition_bits, .. }) = changes.records().last() else {
            return Ok(());
        };
        self.set_numbering(OrderNumbers { slots, partition_bits })
    }

    fn insert_tables(
        &mut self,
        changes: &Changes,
        arrival: Arrival,
        is_included: impl Fn(&Table) -> bool,
    ) -> Result<(), Failure> {
        let mut has_days = false;
        for (table, rows) in changes.tables().filter(|(table, _)| is_included(table)) {
            let is = |other: &Table| std::ptr::eq(table, other);
            let stored = self.stored_table(table);
            if table.by_day {
                let times = column::<u64>(table, rows, "time_ns").flatten();
                self.partitions.cover(self.database, stored.name, times)?;
            }
            if is(&ORDERS) {
                self.insert_orders(changes, rows, arrival)?;
            } else if is(&FILLS) {
                self.insert_fills(changes, rows)?;
            } else if !is(&NUMBERING) {
                self.insert_rows(stored, rows, arrival)?;
            }
            has_days |= is(&TRADING_DAYS) || is(&DAY_ENDS);
        }
        if has_days && self.layout == Layout::Plain {
            trading_days::refresh(self.database)?;
        }
        Ok(())
    }

    /// Adds the rows that stand for several, which only the compact layout has.
    pub(super) fn insert_compact(&mut self, compact: &Compact) -> Result<(), Failure> {
        let Compact { orders, fills, executions, .. } = compact;
        let layout = Layout::Compact;
        self.partitions.cover(
            self.database,
            layout.fills().name,
            fills.iter().map(|fill| fill.time_ns),
        )?;
        self.partitions.cover(
            self.database,
            layout.executions().name,
            executions.iter().map(|report| report.time_ns),
        )?;
        self.add_session_accounts(orders.iter().filter_map(|order| {
            Some((order.session.unsigned_abs(), order.account?, order.order_id))
        }))?;
        let orders =
            |are_new| orders.iter().filter(move |order| order.exec_id.is_some() == are_new);
        self.insert_typed(layout.orders(), orders(true), Arrival::New)?;
        self.insert_typed(layout.orders(), orders(false), Arrival::InOrder)?;
        self.insert_typed(layout.fills(), fills.iter(), Arrival::New)?;
        self.insert_typed(layout.executions(), executions.iter(), Arrival::New)?;
        self.insert(&compact.sums(), Arrival::InOrder)
    }

    /// If the numbering differs from the stored one, the rows of plain tables get new web ids.
    pub(super) fn set_numbering(&mut self, numbers: OrderNumbers) -> Result<(), Failure> {
        if self.numbering()? == Some(numbers) {
            return Ok(());
        }
        let OrderNumbers { slots, partition_bits } = numbers;
        self.database.add([Numbering { one: 1, slots, partition_bits }])?;
        match self.layout {
            Layout::Plain => backfill::restart(self.database),
            Layout::Compact => Ok(()),
        }
    }

    fn numbering(&mut self) -> Result<Option<OrderNumbers>, Failure> {
        let row = self.database.one("SELECT slots, partition_bits FROM numbering")?;
        Ok(row.map(|(slots, partition_bits)| OrderNumbers { slots, partition_bits }))
    }

    fn stored_table(&self, shown: &'static Table) -> &'static Table {
        let places = [
            (&ORDERS, self.layout.orders()),
            (&FILLS, self.layout.fills()),
            (&EXECUTIONS, self.layout.executions()),
            (&LEDGER, self.layout.ledger()),
            (&TRADING_DAYS, self.layout.planned_days()),
        ];
        let place = places.into_iter().find(|(table, _)| std::ptr::eq(*table, shown));
        place.map_or(shown, |(_, stored)| stored)
    }

    fn insert_orders(
        &mut self,
        changes: &Changes,
        rows: &[Row],
        arrival: Arrival,
    ) -> Result<(), Failure> {
        let owners = column(&ORDERS, rows, "session").zip(column(&ORDERS, rows, "account"));
        let orders = owners.zip(column(&ORDERS, rows, "order_id"));
        self.add_session_accounts(
            orders.filter_map(|((session, account), id)| Some((session?, account?, id?))),
        )?;
        let table = self.layout.orders();
        if self.layout == Layout::Plain {
            return self.insert_with_web_ids(table, rows, arrival);
        }
        let orders = changes.records().map(|order| StoredOrder::of(&order));
        let orders = orders.collect::<Option<Vec<_>>>().ok_or_else(text_too_long)?;
        self.insert_typed(table, orders.iter(), arrival)
    }

    fn insert_fills(&mut self, changes: &Changes, rows: &[Row]) -> Result<(), Failure> {
        let table = self.layout.fills();
        if self.layout == Layout::Plain {
            return self.insert_with_web_ids(table, rows, Arrival::New);
        }
        let fills = changes.records().map(|fill| StoredFill::of(&fill));
        let fills = fills.collect::<Option<Vec<_>>>().ok_or_else(text_too_long)?;
        self.insert_typed(table, fills.iter(), Arrival::New)
    }

    /// Adds rows that lack the table's last column, `web_order_id`.
    fn insert_with_web_ids(
        &mut self,
        table: &Table,
        rows: &[Row],
        arrival: Arrival,
    ) -> Result<(), Failure> {
        let numbers = self.numbering()?;
        let mut completed = Vec::with_capacity(rows.len());
        for (row, order_id) in rows.iter().zip(column(table, rows, "order_id")) {
            let web_id = numbers.zip(order_id).map(|(numbers, id)| numbers.number(OrderId(id)));
            let cells = row.iter().cloned().chain([web_id.map_or(Value::Null, Value::from)]);
            completed.push(cells.collect());
        }
        self.insert_rows(table, &completed, arrival)
    }

    fn insert_rows(
        &mut self,
        table: &Table,
        rows: &[Row],
        arrival: Arrival,
    ) -> Result<(), Failure> {
        rows.chunks(STATEMENT_ROWS_MAX)
            .try_for_each(|rows| self.database.insert(table, rows, arrival))
    }

    fn insert_typed<'r>(
        &mut self,
        table: &Table,
        rows: impl Iterator<Item = &'r (impl Encode + 'r)>,
        arrival: Arrival,
    ) -> Result<(), Failure> {
        let rows: Vec<&dyn Encode> = rows.map(|row| row as _).collect();
        rows.chunks(STATEMENT_ROWS_MAX)
            .try_for_each(|rows| self.database.insert_typed(table, rows, arrival))
    }

    /// `orders`: session, account and OrderID of each.
    fn add_session_accounts(
        &mut self,
        orders: impl Iterator<Item = (u32, i64, u64)>,
    ) -> Result<(), Failure> {
        let mut slots = BTreeMap::<(u32, i64), u32>::new();
        for (session, account, order_id) in orders {
            let highest = slots.entry((session, account)).or_default();
            *highest = (*highest).max(order_id as u32);
        }
        let row = |((session, account), slot_max)| SessionAccount { session, account, slot_max };
        self.database.add(slots.into_iter().map(row))
    }
}

/// The cells of one column. `None` stands for null.
fn column<T: Cell>(table: &Table, rows: &[Row], name: &str) -> impl Iterator<Item = Option<T>> {
    let index = table.index_of(name).expect("a column of the table");
    rows.iter().map(move |row| T::from_value(row[index].clone()))
}

fn text_too_long() -> Failure {
    Failure::Refused("a text is too long".into())
}
