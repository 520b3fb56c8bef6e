//! PostgreSQL's partitions by time. Each is named after its first day since 1970: `fills_20813`.
//!
//! A query without a time plans and locks every partition and its indexes, so there are only a few.
//! They are created ahead, and attached: unlike `PARTITION OF`, that waits for no reader.

use super::{access, triggers};
use crate::database::{Database, Dialect};
use crate::failure::Failure;
use sbe_schemas::units::NS_PER_DAY;
use std::collections::HashMap;
use std::ops::Range;

/// Days after the current one that have their partitions.
pub(super) const DAYS_AHEAD: u64 = 7;
const SPAN_DAYS_MAX: u32 = 366;
/// Up to this `keep_days`, each day has a partition.
const DAILY_KEEP_DAYS_MAX: u32 = 8;
/// A longer retention is divided into this many partitions.
const PARTITIONS_KEPT: u32 = 4;

pub(crate) struct Partition {
    /// As an identifier of SQL.
    pub(crate) name: String,
    times_ns: Range<u64>,
}

/// Creates the partitions that rows need.
pub(super) struct Partitions {
    span_ns: u64,
    /// The times that are known to have a partition, by table.
    covered: HashMap<&'static str, Vec<Range<u64>>>,
}

impl Partitions {
    pub(super) fn new(keep_days: Option<u32>) -> Self {
        let span_days = match keep_days {
            None => SPAN_DAYS_MAX,
            Some(..=DAILY_KEEP_DAYS_MAX) => 1,
            Some(days) => days.div_ceil(PARTITIONS_KEPT).min(SPAN_DAYS_MAX),
        };
        Self { span_ns: u64::from(span_days) * NS_PER_DAY, covered: HashMap::new() }
    }

    /// For a rollback or a deletion, which may have removed partitions.
    pub(super) fn clear_cache(&mut self) {
        self.covered.clear();
    }

    /// Makes sure that a table has partitions for these times, within a transaction.
    pub(super) fn cover(
        &mut self,
        database: &mut dyn Database,
        table: &'static str,
        times_ns: impl IntoIterator<Item = u64>,
    ) -> Result<(), Failure> {
        if database.dialect() == Dialect::Sqlite {
            return Ok(());
        }
        let covered = self.covered.entry(table).or_default();
        for time_ns in times_ns {
            if !covered.iter().rev().any(|times| times.contains(&time_ns)) {
                covered.push(find_or_create(database, table, time_ns, self.span_ns)?);
            }
        }
        Ok(())
    }
}

/// Returns the times of the partition that has `time_ns`. A new one ends where the next begins.
fn find_or_create(
    database: &mut dyn Database,
    table: &str,
    time_ns: u64,
    span_ns: u64,
) -> Result<Range<u64>, Failure> {
    let day = time_ns / NS_PER_DAY;
    let mut from = day * NS_PER_DAY;
    let mut to = from + span_ns;
    for Partition { times_ns, .. } in list(database, table)? {
        if times_ns.contains(&time_ns) {
            return Ok(times_ns);
        } else if times_ns.start > time_ns {
            to = to.min(times_ns.start);
        } else {
            from = from.max(times_ns.end);
        }
    }
    database.execute(&format!(
        "CREATE TABLE {table}_{day} (LIKE {table} INCLUDING CONSTRAINTS INCLUDING GENERATED)"
    ))?;
    // Default privileges must not open the rows to a role that cannot read the table.
    access::revoke_where(database, &format!("{table}_{day}"), &access::cannot_read(table))?;
    // A partition does not inherit the replica identity.
    if database
        .exists(&format!("pg_class WHERE oid = '{table}'::regclass AND relreplident = 'f'"))?
    {
        database.execute(&format!("ALTER TABLE {table}_{day} REPLICA IDENTITY FULL"))?;
    }
    database.execute(&format!(
        "ALTER TABLE {table} ATTACH PARTITION {table}_{day} FOR VALUES FROM ({from}) TO ({to})"
    ))?;
    Ok(from..to)
}

/// Renames a table with its partitions.
pub(super) fn rename(database: &mut dyn Database, table: &str, to: &str) -> Result<(), Failure> {
    for Partition { name, times_ns } in list(database, table)? {
        database.execute(&format!(
            "ALTER TABLE {name} RENAME TO {to}_{}",
            times_ns.start / NS_PER_DAY
        ))?;
    }
    database.execute(&format!("ALTER TABLE {table} RENAME TO {to}"))
}

/// The latest time up to `before_ns` before which the rows of these tables can expire.
///
/// Subscribers keep the rows of a partition that is dropped, but would repeat a `DELETE`. So a
/// published table loses only whole partitions.
pub(super) fn expiry_limit(
    database: &mut dyn Database,
    tables: &[&str],
    mut before_ns: u64,
) -> Result<u64, Failure> {
    let mut published = Vec::new();
    for table in tables {
        for Partition { name, times_ns } in list(database, table)? {
            let name = name.replace('\'', "''");
            let publications = format!(
                "pg_publication_tables JOIN pg_publication USING (pubname) WHERE pubdelete
                 AND schemaname = current_schema() AND quote_ident(tablename) IN ('{table}', '{name}')"
            );
            if times_ns.start < before_ns && database.exists(&publications)? {
                published.push(times_ns);
            }
        }
    }
    while let Some(cut) = published.iter().find(|it| it.start < before_ns && before_ns < it.end) {
        before_ns = cut.start;
    }
    Ok(before_ns)
}

/// Deletes the rows of these tables that are before a time, at the end of a transaction.
pub(super) fn delete_before(
    database: &mut dyn Database,
    tables: &[&str],
    before_ns: u64,
) -> Result<(), Failure> {
    let mut drops = String::new();
    for table in tables {
        let delete_from = |name: &str| format!("DELETE FROM {name} WHERE time_ns < {before_ns}");
        if database.dialect() == Dialect::Sqlite {
            database.execute(&delete_from(table))?;
        }
        for Partition { name, times_ns } in list(database, table)? {
            if times_ns.end <= before_ns {
                // An attached partition cannot be dropped while a foreign key refers to its table.
                drops +=
                    &format!("ALTER TABLE {table} DETACH PARTITION {name}; DROP TABLE {name};");
            } else if times_ns.start < before_ns {
                // The rows of a dropped partition fire no trigger either.
                triggers::suspended(database, table, |it| it.execute(&delete_from(&name)))?;
            }
        }
    }
    if drops.is_empty() {
        return Ok(());
    }
    // Last, and without waiting: readers queue behind the exclusive lock of a DROP.
    database.limit_lock_wait("100ms")?;
    database.execute(&drops)
}

/// The partitions of a table, except for a default one.
pub(crate) fn list(database: &mut dyn Database, table: &str) -> Result<Vec<Partition>, Failure> {
    if database.dialect() == Dialect::Sqlite {
        return Ok(Vec::new());
    }
    // A bound without a number is MINVALUE or MAXVALUE.
    let rows: Vec<(String, Option<u64>, Option<u64>)> = database.all(&format!(
        "SELECT oid::regclass, substring(bounds FROM 'FROM [(]''?([0-9]+)'), substring(bounds FROM 'TO [(]''?([0-9]+)')
         FROM pg_inherits JOIN pg_class ON oid = inhrelid, pg_get_expr(relpartbound, 0) bounds
         WHERE inhparent = '{table}'::regclass AND bounds <> 'DEFAULT'"
    ))?;
    let partitions = rows.into_iter().map(|(name, from, to)| Partition {
        name,
        times_ns: from.unwrap_or(0)..to.unwrap_or(u64::MAX),
    });
    Ok(partitions.collect())
}
