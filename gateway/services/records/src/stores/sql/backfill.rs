//! Gives the earlier rows of plain tables their `web_order_id`, and fills their `cl_ord_id`.
//!
//! It takes turns with the recording, after an upgrade or a change of the numbering. Its position
//! is in `progress`, where null means that a table is complete.

use super::chunks::Cursor;
use super::triggers;
use super::views::web_order_id;
use crate::database::Database;
use crate::failure::Failure;

pub(crate) fn restart(database: &mut dyn Database) -> Result<(), Failure> {
    database.execute(
        "UPDATE progress SET backfill_order_id = -1, backfill_trade_id = -1, backfill_exec_id = -1
         WHERE EXISTS (SELECT 1 FROM orders) OR EXISTS (SELECT 1 FROM fills)",
    )
}

pub(crate) fn is_pending(database: &mut dyn Database) -> Result<bool, Failure> {
    database.exists("progress WHERE backfill_trade_id IS NOT NULL")
}

/// Completes one chunk of rows, within a transaction.
pub(super) fn step(database: &mut dyn Database) -> Result<(), Failure> {
    let sql = "SELECT backfill_order_id, backfill_trade_id, backfill_exec_id FROM progress";
    match database.one::<(Option<i64>, Option<i64>, Option<i64>)>(sql)? {
        Some((Some(order_id), ..)) => complete_orders(database, order_id),
        Some((_, Some(trade_id), Some(exec_id))) => complete_fills(database, trade_id, exec_id),
        _ => Ok(()),
    }
}

fn complete_orders(database: &mut dyn Database, after: i64) -> Result<(), Failure> {
    let mut cursor = Cursor::ORDERS;
    cursor.after = after;
    let chunk = cursor.next_chunk(database)?;
    let id = web_order_id("order_id");
    let sql = format!(
        "UPDATE orders SET web_order_id = {id} WHERE {chunk} AND web_order_id IS DISTINCT FROM {id}"
    );
    triggers::suspended(database, "orders", |database| database.execute(&sql))?;
    save(database, "backfill_order_id", cursor)
}

fn complete_fills(database: &mut dyn Database, after: i64, exec_id: i64) -> Result<(), Failure> {
    let mut cursor = Cursor::FILLS;
    cursor.after = after;
    let chunk = cursor.next_chunk(database)?;
    collect_cl_ord_ids(database, &chunk, exec_id)?;
    let id = web_order_id("order_id");
    let sql = format!(
        "UPDATE fills SET web_order_id = {id}, cl_ord_id = COALESCE(cl_ord_id,
            (SELECT r.cl_ord_id FROM reported r WHERE r.order_id = fills.order_id AND r.seq = fills.seq))
         WHERE {chunk} AND (cl_ord_id IS NULL OR web_order_id IS DISTINCT FROM {id});
         DROP TABLE reported"
    );
    triggers::suspended(database, "fills", |database| database.execute(&sql))?;
    save(database, "backfill_trade_id", cursor)
}

/// Creates the temporary table `reported`, with the ClOrdIDs of a chunk of fills. Trade ids and
/// ExecIDs both rise with the log, so the reports of those fills follow `exec_id`.
fn collect_cl_ord_ids(
    database: &mut dyn Database,
    chunk: &str,
    exec_id: i64,
) -> Result<(), Failure> {
    let sql = format!("SELECT COALESCE(MAX(seq + 0), 0) FROM fills WHERE {chunk}");
    let (last_seq,): (u64,) = database.one(&sql)?.unwrap_or_default();
    let mut last_exec_id_before = |seq: u64, after: i64| -> Result<i64, Failure> {
        let found = database.one(&format!(
            "SELECT exec_id - 1 FROM executions WHERE exec_id > {after} AND seq + 0 >= {seq}
             ORDER BY exec_id LIMIT 1"
        ))?;
        Ok(found.map_or(i64::MAX, |(id,)| id))
    };
    // The next chunk may have further fills of the last command.
    let next_start = last_exec_id_before(last_seq, exec_id)?;
    let end = last_exec_id_before(last_seq + 1, next_start)?;
    database.execute(&format!(
        "CREATE TEMPORARY TABLE reported (order_id BIGINT, seq BIGINT, cl_ord_id TEXT, PRIMARY KEY (order_id, seq));
         INSERT INTO reported SELECT order_id, seq, MIN(cl_ord_id) FROM executions
            WHERE exec_id > {exec_id} AND exec_id <= {end} AND what = 'trade' GROUP BY 1, 2;
         UPDATE progress SET backfill_exec_id = {next_start}"
    ))
}

fn save(database: &mut dyn Database, column: &str, cursor: Cursor) -> Result<(), Failure> {
    let position = if cursor.has_ended { "NULL".into() } else { cursor.after.to_string() };
    database.execute(&format!("UPDATE progress SET {column} = {position}"))
}
