//! Derives `trading_days` from the planned ends of days and from those that have passed.

use crate::config::Layout;
use crate::database::Database;
use crate::failure::Failure;

/// A date ends once. If the calendar is changed so that it would end again, the next day continues.
pub(super) fn query(layout: Layout) -> String {
    let planned = layout.planned_days().name;
    format!(
        "
SELECT e.day, e.ends_ns, COALESCE(p.changed_seq, e.last_seq) AS changed_seq, 1 AS is_sealed, e.last_seq, e.accounts
    FROM day_ends e LEFT JOIN {planned} p ON p.day = e.day
    WHERE NOT EXISTS (SELECT 1 FROM day_ends x WHERE x.day >= e.day AND x.ends_ns < e.ends_ns)
UNION ALL SELECT day, ends_ns, changed_seq, 0, NULL, NULL FROM {planned}
    WHERE day > (SELECT COALESCE(MAX(day), '') FROM day_ends)"
    )
}

/// Brings the plain layout's table up to date. Rows that are right stay untouched.
pub(crate) fn refresh(database: &mut dyn Database) -> Result<(), Failure> {
    let days = query(Layout::Plain);
    let columns = "day, ends_ns, changed_seq, is_sealed, last_seq, accounts";
    // Without a WHERE, SQLite would take the ON for that of a join.
    database.execute(&format!(
        "DELETE FROM trading_days WHERE day NOT IN (SELECT day FROM ({days}) days);
         INSERT INTO trading_days ({columns})
         SELECT * FROM ({days}) days EXCEPT SELECT {columns} FROM trading_days WHERE 1 = 1
         ON CONFLICT (day) DO UPDATE SET ends_ns = excluded.ends_ns, changed_seq = excluded.changed_seq,
            is_sealed = excluded.is_sealed, last_seq = excluded.last_seq, accounts = excluded.accounts"
    ))
}
