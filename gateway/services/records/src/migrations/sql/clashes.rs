//! Finds users' tables and columns that have a name which the upgrade of plain tables needs.

use crate::database::Database;
use crate::facts::tables::REGULATORY_FIELDS;
use crate::failure::Failure;

const NEW_TABLES: [&str; 5] =
    ["day_ends", "planned_days", "former_symbols", "numbering", "session_accounts"];
const NEW_COLUMNS: [(&str, &[&str]); 5] = [
    ("orders", &["web_order_id"]),
    ("fills", &["cl_ord_id", "web_order_id"]),
    ("trading_days", &["is_sealed", "last_seq", "accounts"]),
    ("instruments", &["expires_ns", "archived"]),
    ("candles", &["first_trade_id", "last_trade_id"]),
];

/// Rejects an upgrade that would overwrite a user's data.
pub(super) fn check(database: &mut dyn Database) -> Result<(), Failure> {
    let mut clashes = clashes_of_version_5(database)?;
    let table = REGULATORY_FIELDS.name;
    if !database.columns_of(table)?.is_empty()
        && !has_column(database, table, "execution_decision")?
    {
        clashes.push(table.into());
    }
    if clashes.is_empty() {
        return Ok(());
    }
    Err(Failure::Away(format!(
        "the upgrade needs names that are taken: {}\n  fix: rename them. Nothing has changed, so \
         the earlier recorder still works",
        clashes.join(", ")
    )))
}

fn clashes_of_version_5(database: &mut dyn Database) -> Result<Vec<String>, Failure> {
    let mut clashes = Vec::new();
    // Once an upgrade has begun, by this release or by 0.2.0, the names are ours.
    if has_column(database, "progress", "is_migrated")?
        || has_column(database, "migration", "rows_copied")?
    {
        return Ok(clashes);
    }
    for table in NEW_TABLES {
        if !database.columns_of(table)?.is_empty() {
            clashes.push(table.to_owned());
        }
    }
    for (table, columns) in NEW_COLUMNS {
        for column in columns {
            if has_column(database, table, column)? {
                clashes.push(format!("{table}.{column}"));
            }
        }
    }
    Ok(clashes)
}

pub(super) fn has_column(
    database: &mut dyn Database,
    table: &str,
    column: &str,
) -> Result<bool, Failure> {
    Ok(database.columns_of(table)?.iter().any(|name| name.eq_ignore_ascii_case(column)))
}
