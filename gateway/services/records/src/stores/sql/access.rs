//! Makes the views of the compact layout apply the grants and row policies of their readers.
//!
//! A view of PostgreSQL reads with the rights of its owner, unless it has `security_invoker`. With
//! that option, each reader needs all stored columns behind the view. A *restricted* reader, who may
//! see only some columns or another view on top, must not get those. So:
//!
//! | restricted readers | row security | the view |
//! | --- | --- | --- |
//! | no | any | gets `security_invoker`, and its readers get its stored columns |
//! | yes | yes | shows only the rows whose addresses the reader can see |
//! | yes | no | stays as it is, until row security is enabled |
//!
//! An upgrade leaves a view without row security alone, so that a grant of it still admits a reader.
//! A reader that loses a view also loses the stored columns that it got with it.

use super::layout::shown_tables;
use super::views;
use crate::database::{Database, Dialect};
use crate::failure::Failure;
use problems::ProblemKind;

/// The first version with `security_invoker`, as in `server_version_num`.
const SERVER_VERSION_MIN: u32 = 150_000;
/// SQL for the role of a row of `aclexplode`, as GRANT takes it.
pub(super) const GRANTEE: &str =
    "CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END";
/// SQL that joins each view's rule `r` with its dependencies `d` on other relations.
pub(super) const VIEW_DEPENDENCIES: &str = "pg_rewrite r JOIN pg_depend d ON d.objid = r.oid
    AND d.classid = 'pg_rewrite'::regclass AND d.refclassid = 'pg_class'::regclass AND d.refobjid <> r.ev_class";
/// A grant of this system column marks the roles that read a stored table only for our views.
/// Unlike a list of our own, it follows a role that is renamed, dropped or restored.
const MARKER: &str = "cmax";

/// Whether the server is too old to apply a reader's rights in a view.
pub(crate) fn lacks_support(database: &mut dyn Database) -> Result<bool, Failure> {
    if database.dialect() == Dialect::Sqlite {
        return Ok(false);
    }
    Ok(database.one("SHOW server_version_num")? < Some((SERVER_VERSION_MIN,)))
}

pub(super) fn require_support(database: &mut dyn Database) -> Result<(), Failure> {
    if lacks_support(database)? {
        let why = "before PostgreSQL 15, the views of the compact layout bypass row policies\n  \
                   fix: upgrade the server, or use the plain layout";
        return Err(Failure::Away(why.into()));
    }
    Ok(())
}

/// Whether a view reads a table with row security, and ignores the policies of its readers.
pub(crate) fn bypasses_policies(database: &mut dyn Database, view: &str) -> Result<bool, Failure> {
    if database.dialect() == Dialect::Sqlite || is_invoker(database, view)? {
        return Ok(false);
    }
    let sources = sources(database, view)?;
    let is_filtered = sources.iter().any(|(name, _)| name.ends_with("_visible"));
    Ok(!is_filtered && sources.iter().any(|(_, has_row_security)| *has_row_security))
}

/// Our views that read a table with row security as their owner, and that another role may read.
/// Any explicit `security_invoker` is the user's decision.
pub(super) fn views_that_bypass_policies(
    database: &mut dyn Database,
) -> Result<Vec<String>, Failure> {
    let tables = super::schema::readable_tables().map(|table| table.name);
    let names = Vec::from_iter(tables.chain(views::derived().map(|(name, _)| name))).join("', '");
    database.texts(&format!(
        "WITH RECURSIVE above (view, id) AS (
            SELECT v.oid, v.oid FROM {VIEW_DEPENDENCIES}
            JOIN pg_class t ON t.oid = d.refobjid JOIN pg_class v ON v.oid = r.ev_class
            WHERE t.relrowsecurity AND t.relnamespace = quote_ident(current_schema())::regnamespace
            AND v.relowner = t.relowner AND v.relkind = 'v' AND v.relname IN ('{names}')
            AND COALESCE(v.reloptions::text, '') NOT LIKE '%security_invoker%'
            AND NOT EXISTS (SELECT 1 FROM pg_depend f JOIN pg_class filter ON filter.oid = f.refobjid
                WHERE f.classid = d.classid AND f.objid = r.oid AND filter.relname = t.relname || '_visible')
            UNION SELECT view, r.ev_class FROM {VIEW_DEPENDENCIES} JOIN above ON id = d.refobjid)
         SELECT DISTINCT view::regclass::text FROM above JOIN pg_class ON oid = id
         WHERE EXISTS (SELECT 1 FROM aclexplode(relacl) WHERE grantee <> relowner)
            OR EXISTS (SELECT 1 FROM pg_attribute WHERE attrelid = id AND attacl IS NOT NULL) ORDER BY 1"
    ))
}

/// Applies the table at the top of this file to a view, within a transaction.
pub(crate) fn secure(database: &mut dyn Database, view: &str) -> Result<(), Failure> {
    if database.dialect() == Dialect::Sqlite || is_invoker(database, view)? {
        return Ok(());
    }
    require_support(database)?;
    let restricted = restricted_readers(database, view)?;
    if restricted.is_empty() {
        database.execute_each(&format!(
            "SELECT format('GRANT SELECT ({MARKER}, %s) ON %s TO %s', string_agg(quote_ident(attname), ', '),
                attrelid::regclass, {GRANTEE})
             FROM {VIEW_DEPENDENCIES} JOIN pg_attribute ON attrelid = d.refobjid AND attnum = d.refobjsubid
             JOIN pg_class v ON v.oid = r.ev_class, aclexplode(v.relacl)
             WHERE v.oid = '{view}'::regclass AND privilege_type = 'SELECT'
             AND NOT has_table_privilege(grantee, attrelid, 'SELECT') GROUP BY attrelid, grantee"
        ))?;
        return database.execute(&format!("ALTER VIEW {view} SET (security_invoker = true)"));
    }
    if bypasses_policies(database, view)? {
        filter_rows(database, view)?;
        ProblemKind::SetupIsLimited.raise(format!("view {view}"), format!("the view {view} checks row policies row by row, which is slow, because these roles may \
             read only a part of it: {}. The plain layout has no such cost",
            restricted.join(", ")));
    }
    Ok(())
}

/// Takes back the grants of [`secure`] that no view needs any more.
pub(super) fn revoke_from_former_readers(database: &mut dyn Database) -> Result<(), Failure> {
    if database.dialect() == Dialect::Sqlite {
        return Ok(());
    }
    let views = shown_ids();
    database.execute_each(&format!(
        "SELECT format('REVOKE SELECT (%s) ON %s FROM %s', string_agg(quote_ident(attname), ', '),
            attrelid::regclass, {GRANTEE})
         FROM pg_attribute, aclexplode(attacl) granted
         WHERE attrelid IN (SELECT d.refobjid FROM {VIEW_DEPENDENCIES} WHERE r.ev_class IN ({views}))
         AND (attnum > 0 OR attname = '{MARKER}') AND privilege_type = 'SELECT'
         AND granted.grantee IN (SELECT marked.grantee FROM pg_attribute m, aclexplode(m.attacl) marked
            WHERE m.attrelid = pg_attribute.attrelid AND m.attname = '{MARKER}')
         AND NOT EXISTS (SELECT 1 FROM {VIEW_DEPENDENCIES} WHERE r.ev_class IN ({views})
            AND d.refobjid = attrelid AND (d.refobjsubid = attnum OR attnum < 0)
            AND has_table_privilege(grantee, r.ev_class, 'SELECT'))
         GROUP BY attrelid, grantee"
    ))
}

/// Revokes the grants of a relation and of its partitions from the roles that meet an SQL condition.
pub(super) fn revoke_where(
    database: &mut dyn Database,
    relation: &str,
    condition: &str,
) -> Result<(), Failure> {
    if database.dialect() == Dialect::Sqlite {
        return Ok(());
    }
    database.execute_each(&format!(
        "SELECT DISTINCT format('REVOKE ALL ON %s FROM %s CASCADE', oid::regclass, {GRANTEE})
         FROM pg_class, aclexplode(relacl) WHERE grantee <> relowner AND ({condition})
         AND (oid = '{relation}'::regclass OR oid IN (SELECT relid FROM pg_partition_tree('{relation}')))"
    ))
}

/// For [`revoke_where`]: the role may not read all columns of a relation.
pub(super) fn cannot_read(relation: &str) -> String {
    format!("NOT has_table_privilege(grantee, '{relation}', 'SELECT')")
}

/// SQL for the ids of the five relations whose kind depends on the layout.
pub(super) fn shown_ids() -> String {
    shown_tables().map(|table| format!("'{}'::regclass", table.name)).join(", ")
}

/// Lets the roles that may read all of one table read another.
pub(crate) fn share_readers(
    database: &mut dyn Database,
    from: &str,
    to: &str,
) -> Result<(), Failure> {
    if database.dialect() == Dialect::Sqlite {
        return Ok(());
    }
    database.execute_each(&format!(
        "SELECT 'GRANT SELECT ON {to} TO ' || {GRANTEE} FROM pg_class, aclexplode(relacl)
         WHERE oid = '{from}'::regclass AND privilege_type = 'SELECT'"
    ))
}

fn is_invoker(database: &mut dyn Database, view: &str) -> Result<bool, Failure> {
    database.exists(&format!(
        "pg_class, pg_options_to_table(reloptions) WHERE oid = '{view}'::regclass
         AND CASE option_name WHEN 'security_invoker' THEN option_value::boolean END"
    ))
}

/// The relations that a view reads, and whether each has row security.
fn sources(database: &mut dyn Database, view: &str) -> Result<Vec<(String, bool)>, Failure> {
    database.all(&format!(
        "SELECT DISTINCT t.oid::regclass, t.relrowsecurity::integer FROM {VIEW_DEPENDENCIES}
         JOIN pg_class t ON t.oid = d.refobjid WHERE r.ev_class = '{view}'::regclass"
    ))
}

/// The roles that may read something of a view or of the views on top of it, but not all of it.
fn restricted_readers(database: &mut dyn Database, view: &str) -> Result<Vec<String>, Failure> {
    database.texts(&format!(
        "WITH RECURSIVE above (id) AS (SELECT '{view}'::regclass::oid
            UNION SELECT r.ev_class FROM {VIEW_DEPENDENCIES} JOIN above ON id = d.refobjid)
         SELECT DISTINCT {GRANTEE} FROM (SELECT relacl AS acl FROM pg_class JOIN above ON id = oid
            UNION ALL SELECT attacl FROM pg_attribute JOIN above ON id = attrelid) lists, aclexplode(acl)
         WHERE privilege_type = 'SELECT' AND NOT has_table_privilege(grantee, '{view}', 'SELECT')"
    ))
}

/// Replaces each table in a view by those of its rows that the reader's policies admit. Only the
/// addresses of the rows are read with the reader's rights.
fn filter_rows(database: &mut dyn Database, view: &str) -> Result<(), Failure> {
    let mut filtered = Vec::new();
    for (table, _) in sources(database, view)? {
        database.execute(&format!(
            "CREATE OR REPLACE VIEW {table}_visible WITH (security_invoker = true)
                AS SELECT tableoid AS table_id, ctid AS row_id FROM {table};
             GRANT SELECT (tableoid, ctid) ON {table} TO PUBLIC"
        ))?;
        filtered.push(format!(
            "{table} AS NOT MATERIALIZED (SELECT * FROM {table} t
                WHERE (SELECT NOT row_security_active('{table}'::regclass))
                OR EXISTS (SELECT 1 FROM {table}_visible WHERE table_id = t.tableoid AND row_id = t.ctid OFFSET 0))"
        ));
    }
    let mut all = views::of_compact_layout(Dialect::Postgres).into_iter();
    let (_, query) = all.find(|(name, _)| *name == view).expect("a view of the compact layout");
    views::replace(database, view, &format!("WITH {} {query}", filtered.join(", ")))?;
    database.execute(&format!("ALTER VIEW {view} SET (security_barrier = true)"))
}
