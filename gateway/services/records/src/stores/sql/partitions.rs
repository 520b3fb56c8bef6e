//! PostgreSQL's tables by day have a partition for each day, such as `fills_20813`.
//!
//! They are created days ahead, and attached: unlike `PARTITION OF`, that waits for no reader.

use crate::database::{Database, Dialect};
use crate::facts::money::DAY_NS;
use crate::facts::{Changes, Value, tables};
use crate::failure::Failure;
use std::collections::BTreeSet;

/// Days after the current one that have their partitions.
pub(super) const DAYS_AHEAD: u64 = 7;

/// The days since 1970 that are known to have partitions.
#[derive(Default)]
pub(super) struct Partitions(BTreeSet<u64>);

impl Partitions {
    /// Creates those that these rows need.
    pub(super) fn add_for(
        &mut self,
        database: &mut dyn Database,
        changes: &Changes,
    ) -> Result<(), Failure> {
        for (table, rows) in changes.tables().filter(|(table, _)| table.by_day) {
            let at = table.index_of("time_ns").expect("a table by day has it");
            for row in rows {
                if let Value::Int(time_ns) = row[at] {
                    self.add(database, time_ns as u64 / DAY_NS)?;
                }
            }
        }
        Ok(())
    }

    pub(super) fn has(&self, day: u64) -> bool {
        self.0.contains(&day)
    }

    /// Creates those of one day, within a transaction.
    pub(super) fn add(&mut self, database: &mut dyn Database, day: u64) -> Result<(), Failure> {
        if !self.0.insert(day) || database.dialect() == Dialect::Sqlite {
            return Ok(());
        }
        for name in tables::all().filter(|table| table.by_day).map(|table| table.name) {
            if database.columns_of(&format!("{name}_{day}"))?.is_empty() {
                let (from, to) = (day * DAY_NS, (day + 1) * DAY_NS);
                database.execute(&format!(
                    "CREATE TABLE {name}_{day} (LIKE {name} INCLUDING CONSTRAINTS INCLUDING GENERATED);
                     ALTER TABLE {name} ATTACH PARTITION {name}_{day} FOR VALUES FROM ({from}) TO ({to})"
                ))?;
            }
        }
        Ok(())
    }
}

/// Deletes the rows of the tables by day that are before a midnight.
pub(super) fn delete_before(database: &mut dyn Database, before_ns: u64) -> Result<(), Failure> {
    for name in tables::all().filter(|table| table.by_day).map(|table| table.name) {
        if database.dialect() == Dialect::Sqlite {
            database.execute(&format!("DELETE FROM {name} WHERE time_ns < {before_ns}"))?;
            continue;
        }
        let sql = format!(
            "SELECT inhrelid::regclass FROM pg_inherits WHERE inhparent = '{name}'::regclass"
        );
        for (partition,) in database.all::<(String,)>(&sql)? {
            let day = partition.rsplit('_').next().and_then(|day| day.parse::<u64>().ok());
            if day.is_some_and(|day| day < before_ns / DAY_NS) {
                database.execute(&format!("DROP TABLE {partition}"))?;
            }
        }
    }
    Ok(())
}
