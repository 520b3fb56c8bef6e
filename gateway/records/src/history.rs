//! Reads the tables again, for programs that answer questions about the past.

use crate::facts::tables::{FEE_ASSET, Kind, Table};
use crate::facts::{Row, Value};
use anyhow::Context;
use postgres::{Client, NoTls, SimpleQueryMessage};
use rusqlite::types::ValueRef;
use rusqlite::{Connection, OpenFlags};
use std::sync::Arc;
use tokio_postgres_rustls::MakeRustlsConnect;

/// A database of `portcullis-records`. It connects when it is asked.
pub struct History {
    place: String,
    open: Option<Database>,
}

enum Database {
    Sqlite(Connection),
    Postgres(Client),
}

impl History {
    /// `place`: `postgres://…`, or a file of SQLite.
    pub fn at(place: String) -> Self {
        Self { place, open: None }
    }

    /// Rows of a table. `rest` is the SQL after its name; it must not have text of others.
    ///
    /// # Errors
    /// The database does not answer. The next call connects again.
    pub fn rows(&mut self, table: &Table, rest: &str) -> anyhow::Result<Vec<Row>> {
        let mut database = match self.open.take() {
            Some(database) => database,
            None => Database::at(&self.place).with_context(|| "the records cannot be read")?,
        };
        let names: Vec<&str> = table.columns.iter().map(|column| column.name).collect();
        let select = |names: &str| format!("SELECT {names} FROM {} {rest}", table.name);
        let rows = match database.ask(table, &select(&names.join(", "))) {
            // The recorder may be upgraded later than its readers.
            Err(_) if names.contains(&FEE_ASSET) => {
                database.ask(table, &select(&names.join(", ").replace(FEE_ASSET, "NULL")))?
            }
            rows => rows?,
        };
        self.open = Some(database);
        Ok(rows)
    }
}

impl Database {
    fn at(place: &str) -> anyhow::Result<Self> {
        if place.starts_with("postgres") {
            return Ok(Self::Postgres(open_postgres(place)?));
        }
        let flags = OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_NO_MUTEX;
        Ok(Self::Sqlite(Connection::open_with_flags(place, flags)?))
    }

    fn ask(&mut self, table: &Table, sql: &str) -> anyhow::Result<Vec<Row>> {
        match self {
            Self::Sqlite(connection) => {
                let mut statement = connection.prepare_cached(sql)?;
                let rows = statement.query_map([], |row| {
                    let columns = table.columns.iter().enumerate();
                    columns
                        .map(|(at, column)| Ok(of_sqlite(row.get_ref(at)?, column.kind)))
                        .collect()
                })?;
                Ok(rows.collect::<rusqlite::Result<_>>()?)
            }
            Self::Postgres(client) => {
                let answers = client.simple_query(sql)?;
                let rows = answers.iter().filter_map(|answer| match answer {
                    SimpleQueryMessage::Row(row) => Some(row),
                    _ => None,
                });
                let cells = |row: &postgres::SimpleQueryRow| {
                    let columns = table.columns.iter().enumerate();
                    columns.map(|(at, column)| of_text(row.get(at), column.kind)).collect()
                };
                Ok(rows.map(cells).collect())
            }
        }
    }
}

fn of_sqlite(value: ValueRef<'_>, kind: Kind) -> Value {
    match (value, kind) {
        (ValueRef::Text(text), Kind::Text) => {
            Value::Text(String::from_utf8_lossy(text).into_owned())
        }
        _ => crate::stores::sql::sqlite::number(value).map_or(Value::Null, Value::Int),
    }
}

fn of_text(text: Option<&str>, kind: Kind) -> Value {
    match (text, kind) {
        (None, _) => Value::Null,
        (Some(text), Kind::Text) => Value::Text(text.to_owned()),
        (Some(number), _) => number.parse().map_or(Value::Null, Value::Int),
    }
}

/// With `sslmode=require` the server must have a certificate that this host trusts.
///
/// # Errors
/// The server cannot be reached, or refuses the connection.
pub fn open_postgres(url: &str) -> Result<Client, postgres::Error> {
    if !url.contains("sslmode=require") {
        return Client::connect(url, NoTls);
    }
    let mut roots = rustls::RootCertStore::empty();
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let tls = rustls::ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .expect("the provider has cipher suites for TLS 1.2 and 1.3")
        .with_root_certificates(roots)
        .with_no_client_auth();
    Client::connect(url, MakeRustlsConnect::new(tls))
}
