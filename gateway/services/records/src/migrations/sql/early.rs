//! Brings the rows of versions 1 to 3 to version 4, once all tables and columns exist.

use crate::database::{Database, Dialect};
use crate::facts::table::{Column, Kind, Table};
use crate::facts::tables::{self, PositionChange};
use crate::failure::Failure;
use crate::stores::sql::candles;
use crate::stores::sql::schema::SQLITE_SUM;
use std::fmt::Write as _;

pub(super) fn reach_version_4(database: &mut dyn Database, from: i64) -> Result<(), Failure> {
    if database.dialect() == Dialect::Sqlite && from < 3 {
        widen_sums(database)?;
    }
    apply_earlier_busts(database)?;
    database.execute(
        "UPDATE progress SET version = 4,
            lists_from_ns = (SELECT COALESCE(MAX(changed_ns) + 1, 0) FROM orders)",
    )
}

/// Stored values stay as they are, so the tables need not be copied, and keep the users' indexes.
fn widen_sums(database: &mut dyn Database) -> Result<(), Failure> {
    let mut sql = "PRAGMA writable_schema = ON;".to_owned();
    for Table { name: table, columns, .. } in tables::all() {
        for Column { name, .. } in columns.iter().filter(|column| column.kind == Kind::Sum) {
            let _ = write!(
                sql,
                "UPDATE sqlite_master SET sql = replace(sql, ' {name} INTEGER', ' {name} {SQLITE_SUM}') \
                 WHERE type = 'table' AND name = '{table}';"
            );
        }
    }
    database.execute(&(sql + "PRAGMA writable_schema = RESET;"))
}

/// Earlier versions left busted trades in the candles, and had no `position_changes`.
fn apply_earlier_busts(database: &mut dyn Database) -> Result<(), Failure> {
    let changes: Vec<PositionChange> = database.all(
        "SELECT x.seq, f.account, f.instrument, 'bust', x.time_ns,
            CASE WHEN f.side = 'Buy' THEN -f.quantity_e8 ELSE f.quantity_e8 END
         FROM busts x JOIN fills f ON f.trade_id = x.trade_id",
    )?;
    changes.into_iter().try_for_each(|change| database.add([change]))?;
    let busted: Vec<(u64,)> = database.all("SELECT trade_id FROM busts")?;
    busted.into_iter().try_for_each(|(trade_id,)| candles::rebuild_for(database, trade_id))
}
