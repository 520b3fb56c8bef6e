//! Finds what users have attached to the five tables, and what a view cannot have.
//!
//! PostgreSQL is asked for all dependants, whatever their kind. Views are tried by `swap.rs`.

use crate::database::{Database, Dialect};
use crate::failure::Failure;
use crate::stores::sql::access::{GRANTEE, shown_ids};
use crate::stores::sql::indexes;
use crate::stores::sql::layout::shown_tables;

/// A description of each such object.
pub(super) fn list(database: &mut dyn Database) -> Result<Vec<String>, Failure> {
    let own_indexes = indexes::plain_names(database.dialect()).join("', '");
    let mut found = database.texts(&match database.dialect() {
        Dialect::Postgres => in_postgres(&own_indexes),
        Dialect::Sqlite => in_sqlite(&own_indexes),
    })?;
    for table in shown_tables() {
        for column in database.columns_of(table.name)? {
            if table.index_of(&column).is_none() {
                found.push(format!("column {column} of table {}", table.name));
            }
        }
    }
    Ok(found)
}

fn in_sqlite(own_indexes: &str) -> String {
    let tables = shown_tables().map(|table| table.name).join("', '");
    format!(
        "SELECT type || ' ' || name || ' on table ' || tbl_name FROM sqlite_master
            WHERE type IN ('trigger', 'index') AND sql IS NOT NULL
            AND lower(tbl_name) IN ('{tables}') AND name NOT IN ('{own_indexes}')
         UNION SELECT 'foreign key of table ' || t.name || ' to ' || k.\"table\"
            FROM sqlite_master t, pragma_foreign_key_list(t.name) k
            WHERE t.type = 'table' AND lower(k.\"table\") IN ('{tables}')"
    )
}

/// Leaves out our own objects, and the copies that a partition has of those of its table.
fn in_postgres(own_indexes: &str) -> String {
    let tables = shown_ids();
    format!(
        "WITH replaced AS (SELECT c.*, t.typarray FROM pg_class c JOIN pg_type t ON t.oid = c.reltype
            WHERE c.oid IN ({tables}) OR c.oid IN (SELECT inhrelid FROM pg_inherits WHERE inhparent IN ({tables})))
         SELECT pg_describe_object(d.classid, d.objid, d.objsubid) FROM pg_depend d JOIN replaced t
            ON d.refclassid = 'pg_class'::regclass AND d.refobjid = t.oid
            OR d.refclassid = 'pg_type'::regclass AND d.refobjid IN (t.reltype, t.typarray)
            WHERE d.deptype IN ('n', 'a') AND d.classid <> 'pg_publication_rel'::regclass
            AND (d.classid, d.objid) NOT IN (
                SELECT classid, objid FROM pg_depend WHERE deptype IN ('P', 'i') AND classid <> 'pg_rewrite'::regclass
                    AND objsubid = 0
                UNION ALL SELECT 'pg_class'::regclass, oid FROM replaced
                UNION ALL SELECT tableoid, oid FROM pg_class WHERE relname IN ('{own_indexes}')
                UNION ALL SELECT tableoid, oid FROM pg_constraint WHERE contype IN ('p', 'n') OR NOT conislocal)
            AND (t.relispartition OR (d.classid, d.objid) NOT IN (SELECT r.tableoid, r.oid FROM pg_rewrite r
                JOIN pg_class v ON v.oid = r.ev_class WHERE v.relkind = 'v' AND r.ev_type = '1'))
         UNION SELECT 'row security of table ' || relname FROM replaced WHERE relrowsecurity
         UNION SELECT 'publication ' || pubname FROM pg_publication_tables
            WHERE schemaname = current_schema() AND tablename IN (SELECT relname FROM replaced)
         UNION SELECT format('privilege %s of %s on table %s', privilege_type, {GRANTEE}, relname)
            FROM replaced, aclexplode(relacl)
            WHERE grantee <> relowner AND privilege_type <> 'SELECT' AND NOT relispartition
         UNION SELECT format('the recorder: run this command as %s, who owns the tables', relowner::regrole)
            FROM replaced WHERE pg_get_userbyid(relowner) <> current_user AND NOT relispartition
         ORDER BY 1"
    )
}
