//! Walks through a large table in ranges of its key, so that each statement is short.

use crate::database::Database;
use crate::failure::Failure;

const CHUNK_ROWS: u64 = 10_000;

/// A position in `orders` or `fills`.
#[derive(Clone, Copy)]
pub(crate) struct Cursor {
    table: &'static str,
    key: &'static str,
    /// The highest key of the chunks so far.
    pub(super) after: i64,
    /// The number of their rows.
    pub(crate) rows: u64,
    /// The last chunk reached the end of the table.
    pub(crate) has_ended: bool,
}

impl Cursor {
    pub(crate) const ORDERS: Self =
        Self { table: "orders", key: "order_id", after: -1, rows: 0, has_ended: false };
    pub(crate) const FILLS: Self = Self { table: "fills", key: "trade_id", ..Self::ORDERS };

    /// Advances over the next rows, and returns the SQL condition for them.
    pub(crate) fn next_chunk(&mut self, database: &mut dyn Database) -> Result<String, Failure> {
        let Self { table, key, after, .. } = *self;
        let (last, rows): (i64, u64) = database.one(&format!(
                "SELECT COALESCE(MAX({key}), {after}), COUNT(*) FROM
                 (SELECT {key} FROM {table} WHERE {key} > {after} ORDER BY {key} LIMIT {CHUNK_ROWS}) chunk"
            ))?.unwrap_or_default();
        self.after = last;
        self.rows += rows;
        self.has_ended = rows < CHUNK_ROWS;
        Ok(format!("{table}.{key} > {after} AND {table}.{key} <= {last}"))
    }
}

/// The number of rows in `orders` and `fills`.
pub(crate) fn count_rows(database: &mut dyn Database) -> Result<u64, Failure> {
    let sql = "SELECT (SELECT COUNT(*) FROM orders) + (SELECT COUNT(*) FROM fills)";
    Ok(database.one::<(u64,)>(sql)?.unwrap_or_default().0)
}
