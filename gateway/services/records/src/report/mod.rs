//! End-of-day statements from a database: trades, positions, fees, balances and movements.
//!
//! All queries see one snapshot of the database, so the recorder may run.
//!
//! | file | job |
//! | --- | --- |
//! | `statements.rs` | for whom they are, and their folders |
//! | `day.rs` | the bounds of a day |
//! | `queries.rs` | the rows of each file |
//! | `sheet.rs` | CSV |

mod day;
mod queries;
mod sheet;
pub mod statements;

use crate::config::Config;
use jiff::civil::Date;
use statements::Recipients;
use std::path::{Path, PathBuf};

/// What was written.
#[derive(Clone, Debug)]
pub struct Report {
    /// It has a folder for each member.
    pub directory: PathBuf,
    /// Members.
    pub members: usize,
    /// The time at which the report ends, if the day has not ended in the database.
    pub partial_until: Option<jiff::Timestamp>,
}

/// Writes the report of a trading day into `out/DAY`, in place of an earlier one.
///
/// # Errors
/// The database does not have the whole day, or a file cannot be written.
pub fn write(
    config: &Config,
    store: Option<&str>,
    date: Date,
    out: &Path,
) -> anyhow::Result<Report> {
    statements::write_for(config, store, date, out, &Recipients::Firms)
}
