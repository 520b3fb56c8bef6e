//! `portcullis-records compact`: converts a database from the plain layout to the compact one.
//!
//! The conversion is one transaction, after a rehearsal without rows that is rolled back. A running
//! recorder waits for it, and then continues in the layout that it finds.
//!
//! Next: `obstacles.rs` (what would stop working), `copying.rs` and `swap.rs`.

mod copying;
mod obstacles;
mod swap;

use super::partitions::Partitions;
use super::{access, backfill, indexes, schema};
use crate::config::Layout;
use crate::database::Database;
use crate::failure::Failure;
use std::time::{Duration, Instant};

/// How long the swap tries to get its exclusive locks.
const SWAP_TIMEOUT: Duration = Duration::from_secs(60);
/// Readers run for this time between two attempts.
const SWAP_PAUSE: Duration = Duration::from_millis(500);

/// The result of a conversion, or of its rehearsal.
pub(crate) enum Outcome {
    AlreadyCompact,
    /// Nothing has changed, because these objects would stop working.
    Blocked(Vec<String>),
    Converted,
}

/// Tries the conversion without rows, and changes nothing. While it waits for readers, it holds no
/// lock that the recorder needs.
pub(crate) fn rehearse(database: &mut dyn Database) -> Result<Outcome, Failure> {
    retry_between_readers(|| {
        database.begin()?;
        let outcome = change_layout(database, None);
        let rolled_back = database.rollback();
        outcome.and_then(|outcome| rolled_back.map(|()| outcome))
    })
}

pub(crate) fn convert(
    database: &mut dyn Database,
    keep_days: Option<u32>,
) -> Result<Outcome, Failure> {
    database.begin()?;
    let outcome = change_layout(database, Some(Partitions::new(keep_days)));
    if matches!(outcome, Ok(Outcome::Converted)) {
        database.execute("COMMIT")?;
    } else {
        // If this fails too, the connection is lost, which also ends the transaction.
        let _ = database.rollback();
    }
    outcome
}

/// Rows are copied only if there are `partitions` for them.
fn change_layout(
    database: &mut dyn Database,
    partitions: Option<Partitions>,
) -> Result<Outcome, Failure> {
    if schema::take_turn(database)? == Layout::Compact {
        return Ok(Outcome::AlreadyCompact);
    }
    access::require_support(database)?;
    schema::create_typed_tables(database)?;
    let is_rehearsal = partitions.is_none();
    if let Some(partitions) = partitions {
        while backfill::is_pending(database)? {
            backfill::step(database)?;
        }
        copying::copy_rows(database, partitions)?;
    }
    for index in indexes::of_typed_tables(database.dialect()) {
        database.execute(&index.statement())?;
    }
    // The swap gives way to readers long before PostgreSQL would end one of them for a deadlock.
    database.limit_lock_wait("100ms")?;
    let mut swap = || database.attempt(swap::replace_tables_by_views);
    let obstacles = if is_rehearsal { swap()? } else { retry_between_readers(swap)? };
    if !obstacles.is_empty() {
        return Ok(Outcome::Blocked(obstacles));
    }
    schema::set_layout(database, Layout::Compact)?;
    Ok(Outcome::Converted)
}

fn retry_between_readers<T>(mut work: impl FnMut() -> Result<T, Failure>) -> Result<T, Failure> {
    let deadline = Instant::now() + SWAP_TIMEOUT;
    loop {
        match work() {
            Err(failure) if failure.is_lock_timeout() && Instant::now() < deadline => {
                std::thread::sleep(SWAP_PAUSE)
            }
            result => return result,
        }
    }
}
