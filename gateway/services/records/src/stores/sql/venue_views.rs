//! Views over the tables of all partitions, each with a first column `partition`.
//!
//! PostgreSQL has them in a schema of their own. A SQLite file cannot have views of other files, so
//! it gets a script that attaches them and creates temporary ones.

use super::layout::shown_tables;
use super::{VERSION, connection, schema, views};
use crate::config::StoreTable;
use crate::database::Database;
use crate::facts::money::IN_TRANSIT;
use crate::failure::Failure;
use crate::history::beside;
use std::path::Path;

/// Creates or replaces them. `false`: a partition has no current tables yet.
pub(crate) fn create(store: &StoreTable, count: u32) -> Result<bool, Failure> {
    let stores = Vec::from_iter((1..=count).map(|number| store.of_partition(number)));
    let mut schemas = Vec::new();
    let mut databases = Vec::new();
    for (own, number) in stores.iter().zip(1..) {
        if own.sqlite.as_ref().is_some_and(|path| !path.exists()) {
            return Ok(false);
        }
        let mut database = connection::open(own)?;
        if schema::version(&mut *database)? != VERSION {
            return Ok(false);
        }
        schemas.push(match own.sqlite {
            Some(_) => format!("p{number}"),
            None => database
                .one("SELECT quote_ident(current_schema())")?
                .map_or(String::new(), |(it,)| it),
        });
        databases.push(database);
    }
    let views = queries(&mut databases, &schemas)?;
    let mut first = databases.swap_remove(0);
    match &store.sqlite {
        Some(path) => write_script(path, &stores, &views)?,
        None => {
            let schema = store.namespace_with("venue");
            let exists = format!("SELECT 1 FROM pg_namespace WHERE nspname = '{schema}'");
            if first.one::<(u32,)>(&exists)?.is_none() {
                connection::create_schema(&mut *first, &schema)?;
            }
            first.execute(&format!("SET search_path = \"{schema}\""))?;
            // One at a time, so that no reader of several views deadlocks with it.
            for (name, sql) in views {
                first.begin()?;
                views::update(&mut *first, name, &sql)?;
                first.execute("COMMIT")?;
            }
        }
    }
    Ok(true)
}

/// Name and query of each view. Numbers of accounts and sequences hold within a partition only.
fn queries(
    databases: &mut [Box<dyn Database>],
    schemas: &[String],
) -> Result<Vec<(&'static str, String)>, Failure> {
    let tables = schema::readable_tables().map(|table| table.name).chain(["progress"]);
    let mut all = Vec::new();
    for name in tables.chain(views::derived().map(|(name, _)| name)) {
        // One partition's table or view may have a user's columns, which the others lack.
        let columns = match shown_tables().into_iter().find(|table| table.name == name) {
            Some(table) => table.column_list(),
            None if name == "progress" => "position, time_ns, differences".into(),
            None => common_columns(databases, name)?.join(", "),
        };
        let part = |(schema, number)| {
            format!("SELECT {number} AS partition, {columns} FROM {schema}.{name}")
        };
        all.push((
            name,
            Vec::from_iter(schemas.iter().zip(1..).map(part)).join("\n    UNION ALL "),
        ));
    }
    let total = "SELECT a.firm, a.name AS account, b.asset, SUM(b.amount_e8) / 1e8 AS balance
    FROM balances b JOIN accounts a ON a.partition = b.partition AND a.account = b.account GROUP BY 1, 2, 3";
    let in_transit = format!(
        "SELECT asset, SUM(amount_e8) / 1e8 AS amount FROM balances WHERE account = {IN_TRANSIT} GROUP BY 1"
    );
    all.extend([("total_balances", total.into()), ("in_transit", in_transit)]);
    Ok(all)
}

fn common_columns(databases: &mut [Box<dyn Database>], name: &str) -> Result<Vec<String>, Failure> {
    let mut common = databases[0].columns_of(name)?;
    for database in &mut databases[1..] {
        let own = database.columns_of(name)?;
        common.retain(|column| own.contains(column));
    }
    Ok(common)
}

fn write_script(
    first: &Path,
    stores: &[StoreTable],
    views: &[(&str, String)],
) -> std::io::Result<()> {
    let path = beside(first, "venue", Some("sql".as_ref()));
    let mut script = "-- Views of all partitions, for `sqlite3 -init THIS_FILE`. portcullis-records replaces it.\n".to_owned();
    for (file, number) in stores.iter().filter_map(|store| store.sqlite.as_ref()).zip(1..) {
        let file = std::path::absolute(file)?.to_string_lossy().replace('\'', "''");
        script += &format!("ATTACH '{file}' AS p{number};\n");
    }
    for (name, sql) in views {
        script += &format!("CREATE TEMP VIEW {name} AS {sql};\n");
    }
    let unfinished = path.with_added_extension("new");
    std::fs::write(&unfinished, script).and_then(|()| std::fs::rename(unfinished, path))
}
