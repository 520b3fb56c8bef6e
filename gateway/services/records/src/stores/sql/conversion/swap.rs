//! The end of a conversion: views take the names of the tables, with their readers and the views
//! that users have built on them.

use super::obstacles;
use crate::config::Layout;
use crate::database::{Database, Dialect};
use crate::failure::Failure;
use crate::stores::sql::access::{self, GRANTEE, VIEW_DEPENDENCIES};
use crate::stores::sql::layout::shown_tables;
use crate::stores::sql::{partitions, views};

/// The tables whose rows are elsewhere in the compact layout.
const DROPPED: [&str; 3] = ["orders", "fills", "trading_days"];

/// Returns the objects that would stop working. If there are any, the caller must roll back.
pub(super) fn replace_tables_by_views(database: &mut dyn Database) -> Result<Vec<String>, Failure> {
    let mut obstacles = obstacles::list(database)?;
    let dependants = match database.dialect() {
        Dialect::Postgres => views_and_grants(database)?,
        Dialect::Sqlite => working_views(database)?,
    };
    rename_tables(database)?;
    let derived = views::derived_for(Layout::Compact, database.dialect());
    for (name, query) in views::of_compact_layout(database.dialect()).into_iter().chain(derived) {
        views::replace(database, name, &query)?;
    }
    // Default privileges must not restore what was revoked on a table.
    for view in shown_tables() {
        access::revoke_where(database, view.name, "true")?;
    }
    for (description, sql) in dependants {
        match database.attempt(|database| database.execute(&sql)) {
            Ok(()) => {}
            Err(failure) if failure.is_lock_timeout() => return Err(failure),
            Err(failure) => obstacles.push(format!("{description}: {failure}")),
        }
    }
    if obstacles.is_empty() {
        for table in DROPPED {
            database.execute(&format!("DROP TABLE {table}_replaced"))?;
        }
        for view in shown_tables() {
            close_stored_table(database, view.name)?;
        }
        for view in shown_tables() {
            access::secure(database, view.name)?;
        }
    }
    Ok(obstacles)
}

/// Of a view's readers, only those with default privileges, such as a backup, keep its stored table.
fn close_stored_table(database: &mut dyn Database, view: &str) -> Result<(), Failure> {
    let condition = format!(
        "{} OR grantee NOT IN (SELECT d.grantee FROM pg_default_acl, aclexplode(defaclacl) d
            WHERE defaclobjtype = 'r' AND defaclrole = relowner AND defaclnamespace IN (0, relnamespace))",
        access::cannot_read(view)
    );
    access::revoke_where(database, &format!("{view}_stored"), &condition)
}

fn rename_tables(database: &mut dyn Database) -> Result<(), Failure> {
    if database.dialect() == Dialect::Sqlite {
        // Otherwise views would follow their tables to the new names.
        database.execute("PRAGMA legacy_alter_table = ON")?;
    }
    for table in DROPPED {
        database.execute(&format!("ALTER TABLE {table} RENAME TO {table}_replaced"))?;
    }
    for table in [Layout::executions, Layout::ledger, Layout::planned_days] {
        partitions::rename(database, table(Layout::Plain).name, table(Layout::Compact).name)?;
    }
    Ok(())
}

/// The views of SQLite that work now, each with a statement that shows whether it still does.
fn working_views(database: &mut dyn Database) -> Result<Vec<(String, String)>, Failure> {
    let mut views: Vec<(String, String)> = database.all(
        "SELECT 'view ' || name, printf('SELECT * FROM \"%w\" LIMIT 0', name) FROM sqlite_master
         WHERE type = 'view'",
    )?;
    views.retain(|(_, sql)| database.execute(sql).is_ok());
    Ok(views)
}

/// The views and read permissions on the tables, each with the statement that moves it to our views.
fn views_and_grants(database: &mut dyn Database) -> Result<Vec<(String, String)>, Failure> {
    let tables = access::shown_ids();
    database.all(&format!(
        "SELECT 'view ' || oid::regclass, format('CREATE OR REPLACE VIEW %s %s AS %s', oid::regclass,
            'WITH (' || array_to_string(reloptions, ', ') || ')', pg_get_viewdef(oid))
         FROM pg_class WHERE relkind = 'v'
            AND oid IN (SELECT r.ev_class FROM {VIEW_DEPENDENCIES} WHERE d.refobjid IN ({tables}))
         UNION ALL SELECT 'grant to ' || {GRANTEE}, format('GRANT SELECT %s ON %s TO %s %s', columns, id::regclass,
            {GRANTEE}, CASE WHEN is_grantable THEN 'WITH GRANT OPTION' END)
         FROM (SELECT oid AS id, '' AS columns, relacl AS acl FROM pg_class
            UNION ALL SELECT attrelid, format('(%I)', attname), attacl FROM pg_attribute WHERE NOT attisdropped) lists,
            aclexplode(acl)
         WHERE id IN ({tables}) AND privilege_type = 'SELECT'"
    ))
}
