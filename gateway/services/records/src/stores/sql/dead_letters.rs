//! Keeps the rows of a rejected batch as JSON, and adds them later.
//!
//! A retry needs neither the log nor the writer's lock, so it works while the recorder runs.

use super::partitions::Partitions;
use super::rows::RowWriter;
use super::schema::{DeadLetter, DeadLetterPart};
use super::{candles, schema};
use crate::database::{Arrival, Database};
use crate::facts::tables::{self, Bust, Fill};
use crate::facts::{Changes, Wants};
use crate::failure::Failure;
use sbe_schemas::units::NS_PER_S;
use std::collections::BTreeMap;

/// The end of the reason where an earlier version has kept only some rows.
const INCOMPLETE: &str = "rows is listed)";

/// Keeps a part; the last one has `to_seq`.
pub(super) fn keep(
    database: &mut dyn Database,
    changes: &Changes,
    after_seq: u64,
    to_seq: Option<u64>,
    reason: &str,
) -> Result<(), Failure> {
    let tables = changes.tables().map(|(table, rows)| {
        (table.name.to_owned(), rows.iter().map(|row| table.object(row)).collect())
    });
    let table_rows = serde_json::Value::Object(tables.collect()).to_string();
    let Some(to_seq) = to_seq else {
        let part = parts(database, after_seq)?;
        return database.add([DeadLetterPart { after_seq, part, table_rows }]);
    };
    database.add([DeadLetter { after_seq, to_seq, reason: reason.into(), table_rows }])
}

/// The first and last command of each dead letter, oldest first.
pub(crate) fn list(database: &mut dyn Database) -> Result<Vec<(u64, u64)>, Failure> {
    database.all("SELECT after_seq + 1, to_seq FROM set_aside ORDER BY after_seq")
}

/// Adds the rows of the dead letter that begins at `first_seq` and deletes it, or does nothing.
pub(crate) fn retry(
    database: &mut dyn Database,
    first_seq: u64,
    keep_days: Option<u32>,
) -> Result<(), Failure> {
    let of_letter = format!("WHERE after_seq = {}", first_seq - 1);
    database.transaction(|database| {
        let layout = schema::take_turn(database)?;
        let Some(letter) = database.select::<DeadLetter>(&of_letter)?.pop() else { return Ok(()) };
        if letter.reason.ends_with(INCOMPLETE) {
            let why = "an earlier version has kept only some of its rows; fill an empty database";
            return Err(Failure::Refused(why.into()));
        }
        let mut partitions = Partitions::new(keep_days);
        let mut trades = BTreeMap::new();
        let mut busted = Vec::new();
        let mut add = |database: &mut dyn Database, json: &str| {
            let changes = parse(json).ok_or(Failure::Refused("its rows are damaged".into()))?;
            let second_of =
                |fill: Fill| ((fill.instrument, fill.time_ns / NS_PER_S), fill.trade_id);
            trades.extend(changes.records().map(second_of));
            busted.extend(changes.records().map(|bust: Bust| bust.trade_id));
            RowWriter { database, partitions: &mut partitions, layout }
                .insert(&changes, Arrival::Late)
        };
        for part in 0..parts(database, letter.after_seq)? {
            for found in
                database.select::<DeadLetterPart>(&format!("{of_letter} AND part = {part}"))?
            {
                add(database, &found.table_rows)?;
            }
        }
        add(database, &letter.table_rows)?;
        // Open and close depend on the order of the trades.
        for trade_id in trades.into_values().chain(busted) {
            candles::rebuild_for(database, trade_id)?;
        }
        database.execute(&format!(
            "DELETE FROM set_aside {of_letter}; DELETE FROM set_aside_parts {of_letter}"
        ))
    })
}

fn parts(database: &mut dyn Database, after_seq: u64) -> Result<u64, Failure> {
    let sql = format!("SELECT COUNT(*) FROM set_aside_parts WHERE after_seq = {after_seq}");
    Ok(database.one::<(u64,)>(&sql)?.unwrap_or_default().0)
}

fn parse(json: &str) -> Option<Changes> {
    let by_table: BTreeMap<String, Vec<serde_json::Value>> = serde_json::from_str(json).ok()?;
    let mut changes = Changes::new(Wants::default());
    for (name, objects) in by_table {
        let table = tables::all().find(|table| table.name == name)?;
        for object in objects {
            changes.add(table, table.row(&object)?);
        }
    }
    Some(changes)
}
