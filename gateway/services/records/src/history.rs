//! Reads the tables again, for programs that serve queries about the past.

use crate::database::Database;
use crate::database::postgres::{Address, Postgres};
use crate::database::sqlite::Sqlite;
use crate::facts::Row;
use crate::facts::table::{Column, Table};
use crate::failure::Failure;
use anyhow::Context;
use postgres::config::SslMode;
use std::path::Path;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(10);
/// The keys with which a PostgreSQL address of `key=value` pairs can begin.
const FIRST_KEYS: [&str; 7] = ["host", "hostaddr", "port", "dbname", "user", "password", "sslmode"];

/// A database of `portcullis-records`. It connects on demand.
pub struct History {
    place: String,
    partition: u8,
    open: Option<Box<dyn Database>>,
}

impl History {
    /// `place`: `postgres://…`, its `key=value` pairs, or a file of SQLite.
    pub fn at(place: String) -> Self {
        Self::of_partition(place, 1)
    }

    /// The rows of a partition, if `place` has those of partition 1.
    pub fn of_partition(place: String, partition: u8) -> Self {
        Self { place, partition, open: None }
    }

    /// Rows of a table. `rest` is the SQL after its name; it must not have text of others.
    ///
    /// # Errors
    /// The database does not respond. The next call connects again.
    pub fn rows(&mut self, table: &Table, rest: &str) -> anyhow::Result<Vec<Row>> {
        let mut database = match self.open.take() {
            Some(database) => database,
            None => self.connect().context("the records cannot be read")?,
        };
        let select = |columns: &str| format!("SELECT {columns} FROM {} {rest}", table.name);
        let rows = match database.query_columns(&select(&table.column_list()), table.columns) {
            Ok(rows) => rows,
            // The recorder may be upgraded later than its readers.
            Err(_) => {
                let known = database.columns_of(table.name)?;
                let name = |column: &Column| match known.iter().any(|name| name == column.name) {
                    true => column.name,
                    false => "NULL",
                };
                let names = Vec::from_iter(table.columns.iter().map(name)).join(",");
                database.query_columns(&select(&names), table.columns)?
            }
        };
        self.open = Some(database);
        Ok(rows)
    }

    /// Otherwise it is SQLite.
    #[doc(hidden)]
    pub fn is_postgres(&self) -> bool {
        is_postgres(&self.place)
    }

    fn connect(&self) -> Result<Box<dyn Database>, Failure> {
        let ending = (self.partition > 1).then(|| format!("p{}", self.partition));
        if !is_postgres(&self.place) {
            let first = Path::new(&self.place);
            let path = ending.map_or(first.into(), |it| beside(first, &it, first.extension()));
            return Ok(Box::new(Sqlite::read_only(&path)?));
        }
        let mut database: Box<dyn Database> = Box::new(Postgres::connect(&self.place, TIMEOUT)?);
        if let Some(ending) = ending {
            let prefix = "COALESCE(NULLIF(current_schema(), 'public') || '_', '')";
            database.all::<Row>(&format!(
                "SELECT set_config('search_path', quote_ident({prefix} || '{ending}'), false)"
            ))?;
        }
        Ok(database)
    }
}

fn is_postgres(place: &str) -> bool {
    let first_key = place.split_once('=').map_or("", |(key, _)| key.trim());
    ["postgres://", "postgresql://"].iter().any(|scheme| place.starts_with(scheme))
        || FIRST_KEYS.contains(&first_key)
}

/// Checks the form of a place for [`History::at`], without connecting.
///
/// # Errors
/// It can never be opened.
pub fn check_place(place: &str) -> anyhow::Result<()> {
    if is_postgres(place) {
        Address::parse(place).map_err(Failure::away)?;
    } else if place.is_empty() || app::redaction::may_have_password(place) {
        anyhow::bail!(
            "write postgres://… or the path of a SQLite file, or pairs that begin with host="
        );
    }
    Ok(())
}

/// A blocking client for an address with libpq's TLS options.
///
/// # Errors
/// The address is invalid, or the server cannot be reached.
pub fn open_postgres(url: &str) -> Result<postgres::Client, postgres::Error> {
    match Address::parse(url) {
        Ok(Address { mut config, tls, attempts }) => {
            config.ssl_mode(attempts[0]);
            postgres::Config::from(config).connect(tls)
        }
        // Only the library can construct its errors, and this always fails.
        Err(_) => {
            url.parse::<postgres::Config>()?.ssl_mode(SslMode::Require).connect(postgres::NoTls)
        }
    }
}

/// `records.db` becomes `records-ENDING.EXTENSION`.
pub(crate) fn beside(
    path: &Path,
    ending: &str,
    extension: Option<&std::ffi::OsStr>,
) -> std::path::PathBuf {
    let mut name = path.file_stem().unwrap_or_default().to_owned();
    name.push(format!("-{ending}"));
    path.with_file_name(name).with_added_extension(extension.unwrap_or_default())
}
