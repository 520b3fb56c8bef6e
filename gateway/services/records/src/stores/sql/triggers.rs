//! Keeps users' triggers from firing for maintenance, which is no event of the exchange.

use crate::database::{Database, Dialect};
use crate::failure::Failure;

/// Runs `work` without the triggers of a table, within a transaction. No other connection sees them
/// off. After a failure, the rollback restores them.
pub(crate) fn suspended(
    database: &mut dyn Database,
    table: &str,
    work: impl FnOnce(&mut dyn Database) -> Result<(), Failure>,
) -> Result<(), Failure> {
    let sql = match database.dialect() {
        Dialect::Sqlite => format!(
            "SELECT printf('DROP TRIGGER \"%w\"', name), sql FROM sqlite_master
             WHERE type = 'trigger' AND lower(tbl_name) = '{table}' ORDER BY rowid"
        ),
        Dialect::Postgres => format!(
            "SELECT format('ALTER TABLE ONLY %s DISABLE TRIGGER %I', tgrelid::regclass, tgname),
                format('ALTER TABLE ONLY %s ENABLE %s TRIGGER %I', tgrelid::regclass,
                    CASE tgenabled WHEN 'A' THEN 'ALWAYS' END, tgname)
             FROM pg_trigger WHERE NOT tgisinternal AND tgenabled IN ('O', 'A')
             AND (tgrelid = '{table}'::regclass OR tgrelid IN (SELECT relid FROM pg_partition_tree('{table}')))"
        ),
    };
    let switches: Vec<(String, String)> = database.all(&sql)?;
    switches.iter().try_for_each(|(off, _)| database.execute(off))?;
    work(database)?;
    switches.iter().try_for_each(|(_, on)| database.execute(on))
}
