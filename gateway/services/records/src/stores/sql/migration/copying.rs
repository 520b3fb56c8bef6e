//! Copies the orders and fills of version 4, a chunk at a time, and adds what those lacked.

use super::Migration;
use crate::database::Database;
use crate::facts::codes::{SELF_TRADES, SIDES, STATUSES, TIMES_IN_FORCE, TYPES};
use crate::facts::money::{CANDLE_SECONDS, DAY_NS, SECOND_NS};
use crate::facts::stored::{FILLS_STORED, SessionAccount};
use crate::facts::table::table;
use crate::failure::Failure;
use crate::stores::sql::partitions;
use std::collections::BTreeMap;

/// About a second of work.
const CHUNK_ROWS: u64 = 20_000;

table! {
    static CANDLE_IDS = "candles", by_day: false;
    struct CandleIds {
        instrument: u32 = Key,
        seconds: u64 = Key,
        begins_ns: u64 = Key,
        first_trade_id: u64 = Least,
        last_trade_id: u64 = Greatest,
    }
}

/// `false`: all has been copied.
pub(super) fn next_chunk(
    database: &mut dyn Database,
    state: &mut Migration,
) -> Result<bool, Failure> {
    if let Some(which) =
        chunk(database, "orders", "order_id", &mut state.order_id, &mut state.rows_copied)?
    {
        copy_orders(database, &which)?;
    } else if let Some(which) =
        chunk(database, "fills", "trade_id", &mut state.trade_id, &mut state.rows_copied)?
    {
        copy_fills(database, &which)?;
        add_trade_ids(database, &which)?;
    } else {
        return Ok(false);
    }
    Ok(true)
}

/// SQL for the next rows of a table. Advances `after` and `copied` over them.
fn chunk(
    database: &mut dyn Database,
    table: &str,
    id: &str,
    after: &mut i64,
    copied: &mut u64,
) -> Result<Option<String>, Failure> {
    let next =
        format!("SELECT {id} FROM {table} WHERE {id} > {after} ORDER BY {id} LIMIT {CHUNK_ROWS}");
    let (last, count): (Option<i64>, u64) = database
        .one(&format!("SELECT MAX({id}), COUNT(*) FROM ({next}) chunk"))?
        .unwrap_or_default();
    *copied += count;
    Ok(last.map(|last| {
        format!("{table}.{id} > {} AND {table}.{id} <= {last}", std::mem::replace(after, last))
    }))
}

fn copy_orders(database: &mut dyn Database, which: &str) -> Result<(), Failure> {
    let same = "order_id, account, instrument, entered_ns, trailing_bps, list_order_id, changed_seq, changed_ns,
        display_e8, filled_e8, average_price_e8, session, conditions, reason, list_type, list_id";
    let columns = [
        SIDES.encoded("side"),
        SELF_TRADES.encoded("self_trade"),
        STATUSES.encoded("status"),
        TYPES.encoded("type"),
        TIMES_IN_FORCE.encoded("time_in_force"),
    ];
    database.execute(&format!(
        "INSERT INTO orders_stored ({same}, last_price_e8, last_stop_price_e8, last_quantity_e8, last_cl_ord_id,
            side, self_trade, status, last_type, last_time_in_force)
         SELECT {same}, price_e8, stop_price_e8, quantity_e8, cl_ord_id, {} FROM orders WHERE {which}",
        columns.join(", ")
    ))?;
    let accounts = database.all::<SessionAccount>(&format!(
        "SELECT session, account, MAX(order_id % 4294967296) FROM orders
         WHERE {which} AND account IS NOT NULL GROUP BY 1, 2"
    ))?;
    database.add(accounts)
}

fn copy_fills(database: &mut dyn Database, which: &str) -> Result<(), Failure> {
    let sql = format!("SELECT DISTINCT time_ns / {DAY_NS} FROM fills WHERE {which}");
    for (day,) in database.all::<(u64,)>(&sql)? {
        partitions::create(database, FILLS_STORED.table.name, day)?;
    }
    let same =
        "trade_id, seq, time_ns, instrument, account, order_id, price_e8, quantity_e8, fee_e8,
        is_taker, is_auction, side, fee_asset";
    database.execute(&format!(
        "INSERT INTO fills_stored ({same}, cl_ord_id) SELECT {same},
            (SELECT e.cl_ord_id FROM executions e WHERE e.order_id = fills.order_id
             AND e.time_ns = fills.time_ns AND e.seq = fills.seq AND e.what = 'trade' LIMIT 1)
         FROM fills WHERE {which}"
    ))
}

fn add_trade_ids(database: &mut dyn Database, which: &str) -> Result<(), Failure> {
    let sql = format!(
        "SELECT instrument, time_ns / {SECOND_NS}, MIN(trade_id), MAX(trade_id) FROM fills WHERE {which}
         AND NOT EXISTS (SELECT 1 FROM busts WHERE busts.trade_id = fills.trade_id) GROUP BY 1, 2"
    );
    let mut all = BTreeMap::new();
    database.each(&sql, |(instrument, second, first, last): (u32, u64, u64, u64)| {
        for seconds in CANDLE_SECONDS {
            let begins_ns = second / seconds * seconds * SECOND_NS;
            let ids = all.entry((instrument, seconds, begins_ns)).or_insert((first, last));
            *ids = (ids.0.min(first), ids.1.max(last));
        }
        Ok(())
    })?;
    database.add(all.into_iter().map(
        |((instrument, seconds, begins_ns), (first_trade_id, last_trade_id))| CandleIds {
            instrument,
            seconds,
            begins_ns,
            first_trade_id,
            last_trade_id,
        },
    ))
}
