//! `keep_days`: deletes old rows, and carries their movements forward so that statements add up.

use super::partitions;
use super::rows::RowWriter;
use crate::config::Layout;
use crate::database::{Arrival, Database};
use crate::facts::table::Record;
use crate::facts::tables::LedgerEntry;
use crate::failure::Failure;
use problems::ProblemKind;
use sbe_schemas::units::NS_PER_DAY;
use std::collections::BTreeMap;

/// Entries that are written at once.
const CHUNK: usize = 20_000;

/// Amounts by account and asset.
type Totals = BTreeMap<(i64, String), i128>;

/// Deletes what is before a midnight, within a transaction. Balances, positions, open orders and
/// candles of a minute and longer stay.
pub(super) fn delete_before(rows: RowWriter<'_>, midnight_ns: u64) -> Result<(), Failure> {
    let RowWriter { database, partitions, layout } = rows;
    let before_ns = partitions::expiry_limit(database, &layout.partitioned(), midnight_ns)?;
    if before_ns < midnight_ns {
        ProblemKind::SetupIsLimited.raise("keep_days", format!("all tables keep {} days more than `keep_days`, because a published table loses only \
             whole partitions. To delete to the day, publish no deletions",
            (midnight_ns - before_ns).div_ceil(NS_PER_DAY)));
    }
    let (kept_from_ns,): (Option<u64>,) =
        database.one("SELECT kept_from_ns FROM progress")?.unwrap_or_default();
    if kept_from_ns.is_some_and(|kept| kept >= before_ns) {
        return Ok(());
    }
    let carried = match kept_from_ns {
        Some(_) => totals(database, &format!("ledger WHERE time_ns < {before_ns}"))?,
        // An earlier version may have deleted movements without carrying them forward.
        None => {
            let mut balances = totals(database, "balances")?;
            for (key, kept) in totals(database, &format!("ledger WHERE time_ns >= {before_ns}"))? {
                *balances.entry(key).or_default() -= kept;
            }
            balances
        }
    };
    let (seq,): (Option<u64>,) = database
        .one(&format!("SELECT MAX(seq + 0) FROM ledger WHERE time_ns < {before_ns}"))?
        .unwrap_or_default();
    let seq = seq.unwrap_or(0);
    database.execute(&format!(
        "DELETE FROM {} WHERE COALESCE(changed_ns, entered_ns) < {before_ns} AND NOT {};
         DELETE FROM candles WHERE seconds < 60 AND begins_ns < {before_ns};
         DELETE FROM regulatory_fields WHERE time_ns < {before_ns};
         UPDATE progress SET kept_from_ns = {before_ns}",
        layout.orders().name,
        layout.is_open()
    ))?;
    if layout == Layout::Compact {
        // The execution `new` of an order that stays expires like all others.
        database.execute(&format!(
            "UPDATE orders_stored SET exec_id = NULL WHERE entered_ns < {before_ns} AND exec_id IS NOT NULL"
        ))?;
    }
    // The entries of the new rows must follow those of the deleted ones, which still exist.
    let (entries,): (Option<u64>,) = database
        .one(&format!("SELECT MAX(entry) FROM ledger WHERE seq = {seq}"))?
        .unwrap_or_default();
    let carried = carried.into_iter().filter(|(_, amount)| *amount != 0);
    let mut entries = (entries.unwrap_or(0) + 1..).zip(carried).peekable();
    while entries.peek().is_some() {
        let rows = entries.by_ref().take(CHUNK).map(|(entry, ((account, asset), amount_e8))| {
            let time_ns = before_ns;
            let cause = "carried forward".into();
            let trade_id = None;
            LedgerEntry { seq, entry, time_ns, account, asset, amount_e8, cause, trade_id }
                .into_row()
        });
        partitions.cover(database, layout.ledger().name, [before_ns])?;
        database.insert(layout.ledger(), &Vec::from_iter(rows), Arrival::New)?;
    }
    partitions.clear_cache();
    partitions::delete_before(database, &layout.partitioned(), before_ns)
}

fn totals(database: &mut dyn Database, from: &str) -> Result<Totals, Failure> {
    let total = database.dialect().total();
    let mut totals = Totals::new();
    let sql = format!("SELECT account, asset, {total}(amount_e8) FROM {from} GROUP BY 1, 2");
    database.each(&sql, |(account, asset, amount)| {
        totals.insert((account, asset), amount);
        Ok(())
    })?;
    Ok(totals)
}
