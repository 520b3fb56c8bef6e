//! Writes the statements of a day for members or for accounts, and replaces earlier ones at once.

use super::Report;
use super::day::{BeginsLater, Day};
use super::queries::{SHEETS, Scope};
use super::sheet::{Sheets, folder};
use crate::config::{Config, Layout};
use crate::database::{Database, Dialect};
use crate::facts::table::timestamp;
use crate::failure::Failure;
use crate::stores::sql::{LONG_TIMEOUT, VERSION, backfill, connection, schema};
use anyhow::{Context, ensure};
use engine::state::sessions::session::OWN_FIRM;
use jiff::civil::Date;
use std::path::{Path, PathBuf};

/// Who gets a statement.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Recipients {
    /// Each member, with all its accounts.
    Firms,
    /// Each account that has a balance, a position or a movement.
    Accounts,
    /// The account with this firm and name.
    Account(u32, String),
}

/// Writes into `out/DAY` for members, and into `out/DAY-accounts` for accounts.
///
/// # Errors
/// The database does not have the whole day, or a file cannot be written.
pub fn write_for(
    config: &Config,
    store: Option<&str>,
    date: Date,
    out: &Path,
    recipients: &Recipients,
) -> anyhow::Result<Report> {
    let mut parts = open_parts(config, store, date, recipients)?;
    let first = &parts[0].scope;
    let part = match recipients {
        Recipients::Account(firm, name) => folder(*firm, Some(name)),
        _ => PathBuf::new(),
    };
    let name = format!("{date}{}", if first.is_by_account { "-accounts" } else { "" });
    let unfinished =
        out.join(format!(".{name}{}", first.account.map_or(String::new(), |it| format!("-{it}"))));
    let directory: PathBuf = out.join(name).join(&part).components().collect();
    let partial_until =
        parts.iter().filter_map(|it| it.scope.day.partial_until).min().map(timestamp);
    let mut write_all = || -> Result<usize, Failure> {
        remove_if_exists(&unfinished)?;
        std::fs::create_dir_all(&unfinished)?;
        let members = write_sheets(&mut parts, recipients, &unfinished)?;
        remove_if_exists(&directory)?;
        directory.parent().map_or(Ok(()), std::fs::create_dir_all)?;
        std::fs::rename(unfinished.join(&part), &directory)?;
        Ok(remove_if_exists(&unfinished).map(|()| members)?)
    };
    let members = write_all().with_context(|| directory.display().to_string())?;
    Ok(Report { directory, members, partial_until })
}

/// A snapshot of one partition's database.
struct Part {
    partition: u32,
    database: Box<dyn Database>,
    scope: Scope,
}

/// Partition 1, and the others that had begun on that day.
fn open_parts(
    config: &Config,
    store: Option<&str>,
    date: Date,
    recipients: &Recipients,
) -> anyhow::Result<Vec<Part>> {
    let first = config.databases(store)?[0];
    let mut parts = Vec::new();
    for partition in 1..=config.partition.len() as u32 + 1 {
        let store = first.of_partition(partition);
        let mut database = connection::open(&store).with_context(|| store.name.clone())?;
        ensure!(
            schema::version(&mut *database)? == VERSION,
            "{}: start the recorder first",
            store.name
        );
        database.set_timeout(LONG_TIMEOUT)?;
        database.execute(match database.dialect() {
            Dialect::Postgres => "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY",
            Dialect::Sqlite => "BEGIN",
        })?;
        let layout = Layout::of(&mut *database, VERSION)?;
        let lacks_cl_ord_ids = layout == Layout::Plain && backfill::is_pending(&mut *database)?;
        let day = match Day::find(&mut *database, layout, date) {
            Err(error) if partition > 1 && error.is::<BeginsLater>() => continue,
            day => day.with_context(|| format!("{}: {date}", store.name))?,
        };
        let account = match recipients {
            Recipients::Account(firm, name) => Some(
                find_account(&mut *database, *firm, name).with_context(|| store.name.clone())?,
            ),
            _ => None,
        };
        let scope = Scope {
            day,
            account,
            layout,
            lacks_cl_ord_ids,
            is_by_account: *recipients != Recipients::Firms,
        };
        parts.push(Part { partition, database, scope });
    }
    let Part { database, scope, .. } = &mut parts[0];
    let count = partition_count(&mut **database, &scope.day)?;
    ensure!(
        count <= config.partition.len() + 1,
        "{date}: the venue has {count} partitions, and a report would lack some\n  fix: add a \
         [[partition]] table for each, and let the recorder catch up"
    );
    Ok(parts)
}

/// How many the venue had at the end of a day.
fn partition_count(database: &mut dyn Database, day: &Day) -> Result<usize, Failure> {
    let sql = &format!(
        "SELECT fields FROM operator_actions WHERE command = 'PartitionDefine' AND time_ns < {} \
         ORDER BY seq DESC LIMIT 1",
        day.ends_ns
    );
    let count =
        |(fields,): (String,)| fields.split_once("count=")?.1.split(' ').next()?.parse().ok();
    Ok(database.one(sql)?.and_then(count).unwrap_or(1))
}

/// Returns the number of recipients.
fn write_sheets(
    parts: &mut [Part],
    recipients: &Recipients,
    directory: &Path,
) -> Result<usize, Failure> {
    let headers = SHEETS.iter().map(|(name, header, _)| (*name, *header)).collect();
    let column = (parts.len() > 1).then_some(1);
    let mut sheets = Sheets::new(directory, headers, *recipients != Recipients::Firms, column);
    for Part { partition, database, scope } in parts {
        sheets.partition = column.and(Some(*partition));
        match recipients {
            Recipients::Firms => {
                let last = scope.day.accounts.unwrap_or(u32::MAX);
                let ends_ns = scope.day.ends_ns;
                // A session without a firm, such as the web gateway's, is a member once it trades.
                let sql = format!(
                    "SELECT DISTINCT firm FROM accounts WHERE account <= {last} AND (firm < {OWN_FIRM} \
                     OR EXISTS (SELECT 1 FROM fills WHERE fills.account = accounts.account \
                     AND time_ns < {ends_ns}))"
                );
                database.each(&sql, |(firm,)| Ok(sheets.create(firm, "").map(drop)?))?;
            }
            Recipients::Accounts => {}
            Recipients::Account(firm, name) => drop(sheets.create(*firm, name)?),
        }
        for (name, _, write) in SHEETS {
            sheets.begin(name)?;
            write(&mut **database, scope, &mut sheets)?;
        }
    }
    Ok(sheets.finish().map(|()| sheets.recipients())?)
}

fn find_account(database: &mut dyn Database, firm: u32, name: &str) -> anyhow::Result<i64> {
    // In hexadecimal, no character of the name has a meaning in SQL.
    let hex = hex::encode(name);
    let literal = match database.dialect() {
        Dialect::Postgres => format!("convert_from(decode('{hex}', 'hex'), 'UTF8')"),
        Dialect::Sqlite => format!("CAST(x'{hex}' AS TEXT)"),
    };
    let found = database
        .one(&format!("SELECT account FROM accounts WHERE firm = {firm} AND name = {literal}"))?;
    found
        .map(|(account,)| account)
        .with_context(|| format!("the records have no account {firm}/{name}"))
}

fn remove_if_exists(directory: &Path) -> std::io::Result<()> {
    if directory.exists() { std::fs::remove_dir_all(directory) } else { Ok(()) }
}
