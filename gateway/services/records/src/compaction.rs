//! `portcullis-records compact`. It needs neither the venue nor a stopped recorder.
//!
//! Next: `stores/sql/conversion/`.

use crate::config::{Config, StoreTable};
use crate::partitions::with_store;
use crate::repair::Scope;
use crate::stores::sql::conversion::{self, Outcome};
use crate::stores::sql::{VERSION, connection, schema};
use anyhow::{bail, ensure};
use std::io::Write;
use std::time::Duration;

/// For one statement, such as an index of all fills.
const STATEMENT_TIMEOUT: Duration = Duration::from_secs(24 * 3600);

/// Converts databases to the compact layout, each by itself, and prints the results.
///
/// # Errors
/// A database is unreachable, or has objects that would stop working. It is then unchanged.
pub fn compact(config: &Config, scope: Scope<'_>, out: &mut dyn Write) -> anyhow::Result<()> {
    let mut failed = Vec::new();
    for partition in with_store(config, scope.store) {
        for store in partition.databases(scope.store)? {
            match compact_store(store, scope.dry_run) {
                Ok(result) => writeln!(out, "{}: {result}", store.name)?,
                Err(error) => {
                    writeln!(out, "{}: {error:#}", store.name)?;
                    failed.push(store.name.clone());
                }
            }
        }
    }
    ensure!(failed.is_empty(), "cannot convert: {}", failed.join(", "));
    Ok(())
}

fn compact_store(store: &StoreTable, is_dry_run: bool) -> anyhow::Result<&'static str> {
    let mut database = connection::open(store)?;
    ensure!(
        schema::version(&mut *database)? == VERSION,
        "start the recorder first, to create or upgrade the tables"
    );
    database.set_timeout(STATEMENT_TIMEOUT)?;
    let mut outcome = conversion::rehearse(&mut *database)?;
    if matches!(outcome, Outcome::Converted) && !is_dry_run {
        outcome = conversion::convert(&mut *database, store.keep_days)?;
    }
    match outcome {
        Outcome::AlreadyCompact => Ok("nothing to do: it has the compact layout"),
        Outcome::Converted if is_dry_run => {
            Ok("can be converted; no object in the database would stop working")
        }
        Outcome::Converted => Ok("converted to the compact layout"),
        Outcome::Blocked(objects) => bail!(
            "nothing was changed, because these would stop working:\n    {}\n  fix: keep the plain \
             layout, or drop them and build them on the stored tables afterwards",
            objects.join("\n    ")
        ),
    }
}
